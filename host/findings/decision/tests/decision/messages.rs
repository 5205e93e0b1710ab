//! Readings that say more about themselves: that they may be older, are faulty, or are of a second sensor.

use inquisitor_decision::revisions::keeps_source;
use inquisitor_decision::{Carryover, Clock, Draft, conclude_running};
use inquisitor_manifest::spec::{Allowance, Requirement, Subject, Substrate};
use inquisitor_model::finding::{Decision, Verdict};
use inquisitor_model::reading::{Observed, Series, Value};
use inquisitor_values::TimeSpan;
use serde_json::json;

use crate::common::{SECOND, START, of_series, plan, shifted_by, strict_consensus, temperatures, why};

const HISTORY: usize = 20;
const ROUNDS: i64 = 80;

fn reading(second: i64, value: f64, attributes: &[(&str, Value)]) -> Series {
    Series {
        times: vec![shifted_by(START, second)],
        attributes: attributes
            .iter()
            .map(|(name, value)| (format!("inquisitor:{name}"), value.clone()))
            .collect(),
        ..temperatures(&[value], 0.1)
    }
}

/// Watches an instrument for 2 to 8 °C, with excursions of up to `allowed`. `readings` gives those of each second.
fn watch(of: Subject, allowed: TimeSpan, max_gap: TimeSpan, readings: impl Fn(i64) -> Vec<Series>) -> Draft {
    let mut plan = plan(&["a"]);
    plan.arbitration.max_faulty = 0;
    let allowance = Allowance {
        up_to: Some(15.0),
        down_to: None,
        per_excursion: Some(allowed),
        in_total: None,
        longest: None,
        kinetic: None,
    };
    plan.requirements = vec![Requirement {
        of: Some(of),
        max_gap: Some(max_gap),
        allow: vec![allowance],
        ..strict_consensus()
    }];
    plan.execution.history = HISTORY as u32;
    for instrument in plan.instruments.values_mut() {
        instrument.probe_interval = Some(SECOND);
        instrument.source = Some(Substrate::Push { parameters: Default::default() });
    }
    let mut memory = Carryover::default();
    let mut kept = Vec::new();
    let mut last = None;
    for round in 0..=ROUNDS {
        let now = shifted_by(START, round);
        let mut observed = Observed { time: now, ..of_series("a", temperatures(&[], 0.1)) };
        observed.observation.series = readings(round);
        kept.push(observed);
        kept.drain(..kept.len().saturating_sub(HISTORY));
        let clock = Clock { since: START, now, has_ended: round == ROUNDS };
        let (finding, next) = conclude_running(&plan, &kept, &[], clock, &memory);
        memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
        last = Some(finding);
    }
    last.unwrap()
}

#[test]
fn a_kept_reading_may_have_lasted_for_the_whole_outage() {
    for (of, value, allowed, verdict) in [
        (Subject::EachInstrument, 5.0, 8, Verdict::Verified),
        (Subject::EachInstrument, 9.5, 8, Verdict::Inconclusive),
        (Subject::EachInstrument, 9.5, 20, Verdict::Verified),
        (Subject::Consensus, 5.0, 8, Verdict::Verified),
        (Subject::Consensus, 9.5, 8, Verdict::Inconclusive),
    ] {
        let finding = watch(of, allowed * SECOND, 100 * SECOND, |second| match second {
            11..28 => Vec::new(),
            28 => {
                let since = Value::Integer(shifted_by(START, 10).as_nanos());
                let times = [3, 2, 1].map(|early| shifted_by(START, 28) - TimeSpan::from_nanos(early));
                let kept = reading(28, 0.0, &[("not-before", since)]);
                vec![Series { times: times.to_vec(), values: vec![5.0, value, 5.0], ..kept }]
            }
            _ => vec![reading(second, 5.0, &[])],
        });
        assert_eq!(finding.verdict, verdict, "{value} °C, {allowed} s: {}", why(&finding));
    }
}

#[test]
fn a_faulty_reading_counts_only_as_bad_news() {
    for (value, verdict) in [(5.0, Verdict::Inconclusive), (12.0, Verdict::Falsified)] {
        let finding = watch(Subject::EachInstrument, 8 * SECOND, 5 * SECOND, |second| match second {
            20..40 => vec![reading(second, value, &[("faulty", Value::Boolean(true))])],
            _ => vec![reading(second, 5.0, &[])],
        });
        assert_eq!(finding.verdict, verdict, "{value} °C: {}", why(&finding));
    }
}

#[test]
fn the_first_sensor_keeps_its_past_when_a_second_one_appears() {
    let text = |text: &str| Value::Text(text.to_owned());
    for (second_appears, past, expected) in [
        (2, 5.0, [Decision::Conforms; 2]),
        (60, 5.0, [Decision::Conforms, Decision::Undecided]),
        (60, 20.0, [Decision::DoesNotConform, Decision::Undecided]),
    ] {
        let finding = watch(Subject::EachInstrument, 8 * SECOND, 5 * SECOND, |second| {
            if second < second_appears {
                vec![reading(second, if second == 1 { past } else { 5.0 }, &[])]
            } else if second == second_appears {
                vec![reading(second, 4.0, &[("channel", text("y")), ("first-channel", text("x"))])]
            } else {
                ["x", "y"].map(|channel| reading(second, 5.0, &[("channel", text(channel))])).to_vec()
            }
        });
        let subjects = finding.requirements[0].subjects.iter();
        let found = Vec::from_iter(subjects.map(|subject| (subject.subject.as_str(), subject.decision)));
        assert_eq!(found, [("a@[x]", expected[0]), ("a@[y]", expected[1])], "{}", why(&finding));
    }
}

#[test]
fn only_the_columns_of_a_source_may_change_without_changing_its_sensors() {
    let with = |parameters: serde_json::Value| {
        let mut plan = plan(&["a"]);
        let parameters = serde_json::from_value(parameters).unwrap();
        plan.instruments.get_mut("a").unwrap().source =
            Some(Substrate::Stream { url: "mqtt://broker".to_owned(), parameters });
        plan
    };
    let before = with(json!({ "topics": ["x", "y"] }));
    assert!(keeps_source(&before, &with(json!({ "topics": ["x", "y"], "types": { "v": "number" } })), "a"));
    assert!(!keeps_source(&before, &with(json!({ "topics": ["x"] })), "a"));
}
