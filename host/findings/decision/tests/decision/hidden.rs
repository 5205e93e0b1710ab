//! Tests with records that could hide a violation of the limits. None of these records may be reported as
//! conforming.

use inquisitor_decision::conclude;
use inquisitor_manifest::spec::{Calibration, CalibrationPoint, Requirement, Subject};
use inquisitor_model::finding::{Remark, SubjectReason, Verdict};
use inquisitor_model::reading::{Observed, Value};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::common::{
    START, bounds, cold_chain, noise, of_series, over_a_file, plan, storage, strict_consensus,
    subject_reasons, temperatures, why,
};

const MINUTE: TimeSpan = TimeSpan::MINUTE;

/// Returns a logger with the given readings, each a pair of minute and value.
fn logger(id: &str, readings: &[(f64, f64)], uncertainty: f64) -> Observed {
    let values: Vec<f64> = readings.iter().map(|(_, value)| *value).collect();
    let mut series = temperatures(&values, uncertainty);
    series.times = readings.iter().map(|(minute, _)| START + MINUTE.mul_f64(*minute)).collect();
    of_series(id, series)
}

/// Returns a reading every ten minutes for twelve hours, with a little noise around `level`.
fn steady(level: f64, seed: u64) -> Vec<(f64, f64)> {
    (0..72).map(|i| f64::from(i) * 10.0).zip(noise(seed).map(|unit| level + 0.1 * (unit - 0.5))).collect()
}

fn certificate(correction: f64) -> Calibration {
    Calibration {
        points: vec![CalibrationPoint {
            at: 8.0,
            correction,
            expanded_uncertainty: 0.02,
            coverage_factor: 2.0,
        }],
        ..Calibration::default()
    }
}

#[test]
fn in_a_belief_a_copied_column_outvotes_nobody_whatever_else_differs() {
    let mut plan = over_a_file(&["a", "b", "c"]);
    plan.arbitration.max_faulty = 1;
    plan.belief = Some(cold_chain());
    let copied = steady(5.0, 1);
    let observed =
        [logger("a", &copied, 0.1), logger("b", &copied, 0.12), logger("c", &steady(15.0, 2), 0.1)];
    let finding = conclude(&plan, &observed, &[]);
    assert_ne!(finding.verdict, Verdict::Verified, "{}", why(&finding));
    assert!(
        finding.remarks_details.contains(&Remark::SameData { instrument: "a".into(), original: "b".into() }),
        "{}",
        why(&finding)
    );
}

#[test]
fn of_two_names_for_one_sensor_the_calibrated_one_counts() {
    let mut plan = over_a_file(&["a", "b"]);
    plan.instruments.get_mut("b").unwrap().calibrations = vec![certificate(0.6)];
    plan.requirements = vec![Requirement {
        allow: Vec::new(),
        instruments: vec!["b".to_owned()],
        ..storage(Subject::EachInstrument)
    }];
    let warm = steady(7.7, 3);
    let finding = conclude(&plan, &[logger("a", &warm, 0.05), logger("b", &warm, 0.05)], &[]);
    assert_eq!(finding.verdict, Verdict::Falsified, "{}", why(&finding));
}

#[test]
fn a_certificate_is_in_the_unit_that_its_instrument_shows() {
    // 46.5 °F is 8.06 °C. With the calibration's correction it is 8.6 °C.
    let mut plan = plan(&["a", "b"]);
    let correction = Calibration {
        points: vec![CalibrationPoint {
            at: 46.0,
            correction: 1.0,
            expanded_uncertainty: 0.02,
            coverage_factor: 2.0,
        }],
        ..Calibration::default()
    };
    plan.instruments.get_mut("b").unwrap().calibrations = vec![correction];
    plan.requirements = vec![Requirement { allow: Vec::new(), ..storage(Subject::EachInstrument) }];
    let mut fahrenheit = logger("b", &steady(46.0, 4), 0.05);
    fahrenheit.observation.series[0].unit = "[degF]".to_owned();
    let finding = conclude(&plan, &[logger("a", &steady(5.0, 5), 0.05), fahrenheit], &[]);
    let of_b = &finding.requirements[0].subjects[1];
    let greatest = of_b.greatest.as_ref().unwrap().value;
    assert!((greatest - 8.33).abs() < 0.1, "{greatest}");
}

#[test]
fn several_rows_of_one_time_do_not_average_each_other() {
    let mut rows = Vec::new();
    for (minute, value) in steady(5.0, 6) {
        rows.extend([(minute, value), (minute, value + 5.0)]);
    }
    let mut plan = plan(&["a"]);
    plan.requirements = vec![strict_consensus()];
    let finding = conclude(&plan, &[logger("a", &rows, 0.1)], &[]);
    assert_ne!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn an_alarm_shortly_after_a_regular_reading_is_seen() {
    // A compressor cycles on and off. Twelve times, all loggers read 11 °C twenty seconds after a regular
    // reading.
    let with_alarms = |seed| {
        let mut rows = Vec::new();
        for (number, (minute, value)) in steady(5.0, seed).into_iter().enumerate() {
            rows.push((minute, if number % 2 == 0 { value - 1.5 } else { value + 1.5 }));
            if number % 6 == 0 {
                rows.push((minute + 1.0 / 3.0, 11.0));
            }
        }
        rows
    };
    let mut plan = plan(&["a", "b", "c"]);
    plan.requirements = vec![strict_consensus()];
    let observed = [("a", 7), ("b", 8), ("c", 9)].map(|(id, seed)| logger(id, &with_alarms(seed), 0.1));
    let finding = conclude(&plan, &observed, &[]);
    assert_ne!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn belief_holds_of_no_time_whose_readings_were_excluded() {
    let mut plan = plan(&["a"]);
    plan.falsification.axioms = vec![bounds("temperature", "Cel", -20.0, 11.0)];
    plan.belief = Some(cold_chain());
    let rows: Vec<(f64, f64)> = steady(5.0, 10)
        .into_iter()
        .enumerate()
        .map(|(number, (minute, value))| (minute, if number % 3 == 0 { value } else { 12.0 }))
        .collect();
    let finding = conclude(&plan, &[logger("a", &rows, 0.1)], &[]);
    assert_ne!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn a_logger_that_reads_more_often_while_it_is_warm_does_not_warm_the_mean() {
    // Three of the twelve hours are at 9 °C and are read every minute. The other hours are at 5 °C and are
    // read every 15 minutes.
    let mut rows: Vec<(f64, f64)> = (0..180).map(|minute| (f64::from(minute), 9.0)).collect();
    rows.extend((0..=36).map(|quarter| (180.0 + 15.0 * f64::from(quarter), 5.0)));
    let finding = conclude(&plan(&["a"]), &[logger("a", &rows, 0.1)], &[]);
    let mean = finding.estimates[0].value;
    assert!((mean - 6.0).abs() < 0.1, "{mean}");
}

/// Returns a requirement of 2 to 8 °C for each of these instruments, with no excursions allowed.
fn at_each(ids: &[&str]) -> Requirement {
    let instruments = ids.iter().map(|id| (*id).to_owned()).collect();
    Requirement { allow: Vec::new(), instruments, ..storage(Subject::EachInstrument) }
}

#[test]
fn a_place_whose_line_was_copied_was_not_seen() {
    let mut plan = over_a_file(&["back", "door"]);
    plan.instruments.get_mut("door").unwrap().parameters = plan.instruments["back"].parameters.clone();
    plan.requirements = vec![at_each(&["back", "door"])];
    let same = steady(5.0, 4);
    let finding = conclude(&plan, &[logger("back", &same, 0.1), logger("door", &same, 0.1)], &[]);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
    let copy = finding.requirements[0].subjects.last().unwrap();
    assert!(matches!(copy.reasons_details[..], [SubjectReason::SameData { .. }]), "{}", why(&finding));
}

#[test]
fn a_copy_is_known_by_its_parameters_where_its_values_hardly_change() {
    let mut plan = over_a_file(&["a", "b", "c"]);
    plan.arbitration.max_faulty = 1;
    plan.requirements = vec![strict_consensus()];
    let copied = plan.instruments["a"].parameters.clone();
    let copy = &mut plan.instruments.get_mut("b").unwrap().parameters;
    *copy = copied;
    copy.insert("uncertainty".to_owned(), 0.2.into());
    let coarse: Vec<(f64, f64)> = steady(5.0, 1).into_iter().map(|(minute, _)| (minute, 5.0)).collect();
    let observed = [logger("a", &coarse, 0.1), logger("b", &coarse, 0.2), logger("c", &steady(12.0, 2), 0.1)];
    let finding = conclude(&plan, &observed, &[]);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
}

#[test]
fn of_two_accuracies_for_one_sensor_the_worse_counts() {
    for (a, b) in [(0.01, 0.5), (0.5, 0.01)] {
        let mut plan = over_a_file(&["a", "b"]);
        plan.instruments.get_mut("b").unwrap().parameters = plan.instruments["a"].parameters.clone();
        plan.requirements = vec![at_each(&["b"])];
        let warm = steady(7.6, 3);
        let finding = conclude(&plan, &[logger("a", &warm, a), logger("b", &warm, b)], &[]);
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{a} {b}: {}", why(&finding));
    }
}

#[test]
fn a_belief_does_not_bridge_an_excursion_that_an_axiom_takes_away() {
    let mut record = steady(6.0, 5);
    let mut plan = plan(&["a"]);
    plan.falsification.axioms = vec![bounds("temperature", "Cel", -10.0, 10.0)];
    plan.belief = Some(cold_chain());
    // A temperature that is impossible in a room counts as a sensor error.
    for (excluded, verdict) in [(12.0, Verdict::Inconclusive), (85.0, Verdict::Verified)] {
        record[30].1 = excluded;
        let finding = conclude(&plan, &[logger("a", &record, 0.1)], &[]);
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn a_course_that_goes_to_and_fro_is_no_noise() {
    let mut plan = plan(&["a"]);
    plan.belief = Some(cold_chain());
    let swings: Vec<(f64, f64)> =
        (0..72).map(|i| (f64::from(i) * 10.0, [3.0, 4.0, 9.0][i as usize % 3])).collect();
    let finding = conclude(&plan, &[logger("a", &swings, 0.1)], &[]);
    assert_ne!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn a_logger_that_wrote_down_its_silence_was_silent_at_the_end() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![at_each(&["a"])];
    let mut observed = logger("a", &steady(5.0, 6), 0.1);
    assert_eq!(conclude(&plan, &[observed.clone()], &[]).verdict, Verdict::Verified);
    let series = &mut observed.observation.series[0];
    let last = series.times[71] + 5 * 60 * MINUTE;
    series.attributes.insert("record_from".to_owned(), Value::Integer(START.as_nanos()));
    series.attributes.insert("record_until".to_owned(), Value::Integer(last.as_nanos()));
    let finding = conclude(&plan, &[observed], &[]);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
}

#[test]
fn single_readings_state_the_span_of_their_record_too() {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![at_each(&["a"])];
    let mut observed = logger("a", &steady(5.0, 6), 0.1);
    let series = observed.observation.series.remove(0);
    let single = |time: &Timestamp| inquisitor_model::reading::Reading {
        quantity: series.quantity.clone(),
        value: Value::Integer(5),
        unit: series.unit.clone(),
        uncertainty: Some(0.1),
        confidence: 1.0,
        time: Some(*time),
        attributes: Default::default(),
    };
    observed.observation.readings = series.times.iter().map(single).collect();
    assert_eq!(conclude(&plan, &[observed.clone()], &[]).verdict, Verdict::Verified);
    let span = [("record_from", START), ("record_until", series.times[71] + 5 * 60 * MINUTE)];
    observed.observation.readings[71]
        .attributes
        .extend(span.map(|(name, at)| (name.to_owned(), Value::Integer(at.as_nanos()))));
    let finding = conclude(&plan, &[observed], &[]);
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(&finding));
}

#[test]
fn a_certificate_with_one_point_reaches_as_far_in_every_unit() {
    let verdict = |unit: &str, at: f64, value: f64, max: f64| {
        let mut plan = plan(&["a"]);
        let point = CalibrationPoint { at, correction: 0.0, expanded_uncertainty: 0.1, coverage_factor: 2.0 };
        plan.instruments.get_mut("a").unwrap().calibrations =
            vec![Calibration { points: vec![point], ..Calibration::default() }];
        plan.requirements =
            vec![Requirement { unit: Some(unit.to_owned()), min: None, max: Some(max), ..at_each(&["a"]) }];
        let mut observed = logger("a", &[(0.0, value), (1.0, value)], 0.1);
        let series = &mut observed.observation.series[0];
        (series.unit, series.uncertainties) = (unit.to_owned(), Vec::new());
        conclude(&plan, &[observed], &[]).verdict
    };
    assert_eq!(verdict("Cel", 5.0, 7.0, 8.0), Verdict::Verified);
    assert_eq!(verdict("Cel", 5.0, 24.0, 25.0), Verdict::Inconclusive);
    assert_eq!(verdict("K", 278.15, 297.15, 298.15), Verdict::Inconclusive);
    assert_eq!(verdict("[degF]", 41.0, 75.0, 77.0), Verdict::Inconclusive);
}

/// Three meters are polled one after the other. Each takes two readings within milliseconds.
#[test]
fn instruments_that_read_several_times_in_a_call_are_compared_and_outvoted() {
    let mut plan = plan(&["a", "b", "c"]);
    plan.arbitration.max_faulty = 1;
    plan.requirements = vec![strict_consensus()];
    let meter = |id: &str, second: f64, value: f64| {
        let minute = second / 60.0;
        logger(id, &[(minute, value), (minute + 0.000_05, value + 0.01)], 0.1)
    };
    let healthy = [meter("a", 0.0, 5.0), meter("b", 0.4, 5.1), meter("c", 0.9, 4.9)];
    let finding = conclude(&plan, &healthy, &[]);
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
    let finding = conclude(&plan, &[healthy[0].clone(), healthy[1].clone(), meter("c", 0.9, 20.0)], &[]);
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
    let [SubjectReason::Outvoted { readings }] = subject_reasons(&finding) else {
        panic!("{}", why(&finding))
    };
    assert_eq!((readings[0].instrument.as_str(), readings[0].reading.value.trunc()), ("c", 20.0));
}
