use inquisitor_model::reading::Observation;
use inquisitor_values::TimeSpan;
use proptest::prelude::*;

use super::*;

const MINUTE: TimeSpan = TimeSpan::MINUTE;
const START: Timestamp = Timestamp::from_secs(1_800_000_000);

fn round(time: Timestamp, times: Vec<Timestamp>, values: Vec<f64>) -> Observed {
    let series = Series {
        quantity: "temperature".into(),
        unit: "Cel".into(),
        times,
        values,
        uncertainties: vec![0.3 / 3_f64.sqrt()],
        confidence: 1.0,
        attributes: [("record_from".to_owned(), Value::Integer(time.as_nanos()))].into(),
    };
    let observation = Observation { readings: Vec::new(), series: vec![series] };
    Observed { instrument: "shelf".into(), step: "execution/shelf".into(), time, observation }
}

fn archive(rounds: impl IntoIterator<Item = Observed>, is_read_again: bool) -> Archive {
    let mut archive = Archive::default();
    rounds.into_iter().for_each(|observed| {
        archive.add_round(
            observed,
            Provenance { submitted: Timestamp::from_nanos(7), round: 3, index: 0, batch: 5 },
            is_read_again,
        );
    });
    archive
}

fn values(archive: &Archive) -> Vec<(Timestamp, Value)> {
    archive.entries().map(|entry| (entry.time, entry.value)).collect()
}

proptest! {
    #[test]
    fn every_time_and_value_comes_back(
        rows in prop::collection::vec((any::<i64>().prop_map(Timestamp::from_nanos), prop_oneof![
            prop::num::f64::NORMAL | prop::num::f64::SUBNORMAL,
            (-100_000_i32..100_000).prop_map(|hundredths| f64::from(hundredths) / 100.0),
        ]), 0..8),
    ) {
        let (times, numbers) = rows.into_iter().unzip();
        let written = archive([round(START, times, numbers)], false);
        prop_assert_eq!(Archive::decode(&written.encode().unwrap(), None).unwrap().columns, written.columns);
    }
}

#[test]
fn texts_large_integers_and_failures_come_back() {
    let reading = |value| Reading {
        quantity: "door".into(),
        value,
        unit: "1".into(),
        uncertainty: None,
        confidence: 1.0,
        time: Some(START),
        attributes: BTreeMap::new(),
    };
    let readings = vec![reading(Value::Text("open".into())), reading(Value::Integer(i64::MAX))];
    let observation = Observation { readings, series: Vec::new() };
    let observed = Observed { observation, ..round(START, Vec::new(), Vec::new()) };
    let mut written = archive([observed.clone()], false);
    written.add_failure("shelf", "execution/shelf", START, "no answer".into());
    let read = Archive::decode(&written.encode().unwrap(), None).unwrap();
    assert_eq!(read.failures().collect::<Vec<_>>(), [("execution/shelf", 1, "no answer")]);
    assert_eq!(read.into_observed(), [observed]);
}

#[test]
fn a_day_of_a_polled_logger_takes_less_than_four_bytes_a_reading() {
    let noise = |minute: u64, salt: i64| {
        ((minute * minute * 7919).cast_signed() + salt).wrapping_mul(2_654_435_761) >> 11
    };
    let rounds = (0..1440).map(|minute| {
        let late = noise(minute, 1).rem_euclid(20_000_000).unsigned_abs();
        round(
            START + minute * MINUTE + TimeSpan::from_nanos(late),
            Vec::new(),
            vec![(40 + noise(minute, 2).rem_euclid(20)) as f64 / 10.0],
        )
    });
    let bytes = archive(rounds, false).encode().unwrap().len();
    assert!(bytes < 4 * 1440, "{bytes}");
}

#[test]
fn a_row_that_is_read_again_counts_once_and_a_repeated_sample_twice() {
    let rounds = [
        round(Timestamp::EPOCH, vec![Timestamp::from_nanos(1), Timestamp::from_nanos(2)], vec![5.0, 6.0]),
        round(
            Timestamp::EPOCH,
            vec![
                Timestamp::from_nanos(1),
                Timestamp::from_nanos(2),
                Timestamp::from_nanos(2),
                Timestamp::from_nanos(3),
            ],
            vec![5.0, 6.0, 6.5, 7.0],
        ),
    ];
    let numbers = |rows: &[(Timestamp, f64)]| {
        Vec::from_iter(rows.iter().map(|(time, value)| (*time, Value::Number(*value))))
    };
    let file = archive(rounds.clone(), true).filtered(|_| true);
    assert_eq!(
        values(&file),
        numbers(&[
            (Timestamp::from_nanos(1), 5.0),
            (Timestamp::from_nanos(2), 6.0),
            (Timestamp::from_nanos(2), 6.5),
            (Timestamp::from_nanos(3), 7.0)
        ])
    );
    assert_eq!(
        values(&file.without(&archive([rounds[0].clone()], true))),
        numbers(&[(Timestamp::from_nanos(2), 6.5), (Timestamp::from_nanos(3), 7.0)])
    );
    assert_eq!(archive(rounds, false).filtered(|_| true).readings(), 6);
}

#[test]
fn bytes_that_are_cut_are_refused() {
    let bytes = archive(
        [round(Timestamp::EPOCH, vec![Timestamp::from_nanos(1), Timestamp::from_nanos(2)], vec![5.0, 6.0])],
        false,
    )
    .encode()
    .unwrap();
    assert!((0..bytes.len()).all(|length| Archive::decode(&bytes[..length], None).is_err()));
}

#[test]
fn one_instrument_is_read_alone_in_both_formats() {
    let other = Observed {
        instrument: "other".into(),
        ..round(Timestamp::EPOCH, vec![Timestamp::from_nanos(3)], vec![7.0])
    };
    let written = archive(
        [
            round(Timestamp::EPOCH, vec![Timestamp::from_nanos(1), Timestamp::from_nanos(2)], vec![5.0, 6.0]),
            other,
        ],
        false,
    );
    for (bytes, round) in [(encoding::as_in_format_7(&written), 0), (written.encode().unwrap(), 3)] {
        let read = Archive::decode(&bytes, Some("other")).unwrap();
        let entries = Vec::from_iter(read.entries().map(|one| (one.time.as_nanos(), one.provenance.round)));
        assert_eq!(entries, [(3, round)]);
    }
}
