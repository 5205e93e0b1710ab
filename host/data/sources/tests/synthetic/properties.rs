//! Properties that hold for all parameters of a generator.

use inquisitor_sources::open_local;
use inquisitor_substrate::batch::{Scalar, Selection};
use proptest::prelude::*;
use serde_json::json;

use crate::text::{batches, cells, rows};
use crate::{SEED, synthetic};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn a_filter_gives_what_looking_at_every_row_gives(
        samples in 1_u64..40,
        sensor in 1_u32..4,
        from_row in 0_u64..50,
        max_rows in 1_usize..20,
        seed: [u8; 32],
    ) {
        let parameters = json!({
            "samples": samples, "sensors": 3, "faults": [{"kind": "dropout", "probability": 0.3}],
        });
        let source = open_local(&synthetic("random_walk", &parameters), None, seed).unwrap();
        let name = format!("sensor-{sensor}");
        let where_equal = vec![("sensor".to_owned(), Scalar::Text(name.clone()))];
        let selection = Selection { where_equal, from_row, columns: vec!["value".into(), "sensor".into()], ..Selection::default() };
        let all = rows(&*source, &Selection::default(), 1000).unwrap();
        let expected: Vec<(u64, Vec<String>)> = (0_u64..)
            .zip(all)
            .filter(|(row, cells)| *row >= from_row && cells[1] == format!("{name:?}"))
            .map(|(row, cells)| (row, vec![cells[2].clone(), cells[1].clone()]))
            .collect();
        let read = batches(&*source, &selection, max_rows).unwrap();
        let first_rows: Vec<u64> = read.iter().map(|batch| batch.first_row).collect();
        let expected_first: Vec<u64> = expected.chunks(max_rows).map(|chunk| chunk[0].0).collect();
        prop_assert_eq!(first_rows, expected_first);
        let read: Vec<Vec<String>> = read.iter().flat_map(cells).collect();
        prop_assert_eq!(read, expected.into_iter().map(|(_, cells)| cells).collect::<Vec<_>>());
    }

    #[test]
    fn generators_take_any_parameters_without_panic(
        generator in prop::sample::select(vec!["echo", "gaussian", "temperature_simulator", "random_walk"]),
        name in prop::sample::select(vec![
            "count", "samples", "mean", "stddev", "step", "min", "max", "interval", "period", "start", "sensors", "seed", "noise",
        ]),
        value in prop_oneof![
            any::<i64>().prop_map(|value| json!(value)),
            any::<f64>().prop_map(|value| json!(value)),
            "\\PC{0,8}".prop_map(|value| json!(value)),
            Just(json!("292y")), Just(json!("106751d")), Just(json!("1678-01-01T00:00:00Z")), Just(json!([])), Just(json!({})),
        ],
    ) {
        if let Ok(source) = open_local(&synthetic(generator, &json!({name: value})), None, SEED) {
            let mut reader = source.open(&Selection::default()).unwrap();
            let batch = reader.next(100).unwrap();
            prop_assert!(batch.is_none_or(|batch| batch.rows <= 100));
        }
    }
}
