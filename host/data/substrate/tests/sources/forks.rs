//! The forks of a file find what separate passes over the file find.

use inquisitor_substrate::batch::{Batch, Scalar, Selection, Source};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::json;

use crate::common::open_text;

const SENSORS: [&str; 4] = ["a", "b", "Kühlraum 3", "17"];

/// Returns the lines of a row as CSV and as JSON. Most rows are whole.
fn row(minute: usize, sensor: &str, flaw: u8) -> (String, String) {
    let time = format!("2026-03-{:02}T{:02}:{:02}:00Z", 1 + minute / 1440, minute / 60 % 24, minute % 60);
    let (time, sensor, value) = match flaw {
        0 => (time.as_str(), "", "4.5"),
        1 => (time.as_str(), sensor, "ERR"),
        2 => ("yesterday", sensor, "4.5"),
        3 => (time.as_str(), sensor, "4,5,6"),
        4 => return (time[..12].to_owned(), format!("{{\"time\":\"{}", &time[..12])),
        5 => return (String::new(), String::new()),
        _ => (time.as_str(), sensor, "5.25"),
    };
    let number = value.parse::<f64>().map_or(json!(value), |number| json!(number));
    (format!("{time},{sensor},{value}"), json!({ "time": time, "sensor": sensor, "v": number }).to_string())
}

fn read(source: &dyn Source, sensor: &str) -> String {
    let selection = Selection {
        columns: vec!["time".to_owned(), "v".to_owned()],
        where_equal: vec![("sensor".to_owned(), Scalar::Text(sensor.into()))],
        ..Selection::default()
    };
    let mut rows = source.open(&selection).unwrap();
    let batches: Vec<Batch> = std::iter::from_fn(|| rows.next(50).unwrap()).collect();
    format!("{batches:?} {:?} {:?}", source.lost(0), source.description())
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 24,
        rng_seed: RngSeed::Fixed(0x666f_726b),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_fork_has_the_rows_the_losses_and_the_counts_of_a_whole_pass(
        rows in prop::collection::vec((0..SENSORS.len(), 0..60_u8), 300..700),
        is_json: bool,
        has_trailer: bool,
    ) {
        let mut text = if is_json { String::new() } else { "time,sensor,v\n".to_owned() };
        for (minute, (sensor, flaw)) in rows.into_iter().enumerate() {
            let (csv, json) = row(minute, SENSORS[sensor], if minute < 8 { u8::MAX } else { flaw });
            text += if is_json { &json } else { &csv };
            text.push('\n');
        }
        if has_trailer && !is_json {
            text += "\nEnd of the export\n";
        }
        let name = if is_json { "export.jsonl" } else { "export.csv" };
        let mut parameters = json!({ "types": { "time": "timestamp", "sensor": "text", "v": "number" } });
        if !is_json {
            // Two damaged rows in a row may look like the start of another table.
            parameters["skip_rows"] = json!(0);
        }
        let (_folder, shared) = open_text(name, &text, &parameters);
        let shared = shared.unwrap();
        for sensor in SENSORS.into_iter().chain(["nobody"]) {
            let (_folder, own) = open_text(name, &text, &parameters);
            let fork = shared.fork(Default::default()).unwrap();
            prop_assert_eq!(read(&*fork, sensor), read(&*own.unwrap(), sensor));
        }
    }
}
