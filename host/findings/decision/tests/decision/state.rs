//! Tests that a subject's present state follows its latest reading, regardless of the verdict.

use inquisitor_decision::{Carryover, Clock, Draft, conclude_running};
use inquisitor_manifest::spec::{Allowance, Requirement, WarningLimits};
use inquisitor_model::finding::{State, Verdict};
use inquisitor_model::reading::{Observed, Series};

use crate::common::{MINUTE, START, checked, fridge, logger, of_series, plan, record, temperatures};

const HISTORY: usize = 20;

/// Returns the finding after each minute, for a logger whose old rounds are dropped. NaN is a missing
/// reading.
fn watch(asked: Requirement, values: &[f64]) -> Vec<Draft> {
    let mut plan = plan(&["a"]);
    plan.requirements = vec![asked];
    plan.execution.history = HISTORY as u32;
    plan.instruments.values_mut().for_each(|one| one.probe_interval = Some(MINUTE));
    let mut memory = Carryover::default();
    let mut kept = Vec::new();
    let mut findings = Vec::new();
    for (minute, value) in (0..).zip(values) {
        let now = START + minute * MINUTE;
        if !value.is_nan() {
            let series = Series { times: vec![now], ..temperatures(&[*value], 0.1) };
            kept.push(Observed { time: now, ..of_series("a", series) });
        }
        kept.drain(..kept.len().saturating_sub(HISTORY));
        let clock = Clock { since: START, now, has_ended: false };
        let (finding, next) = conclude_running(&plan, &kept, &[], clock, &memory);
        memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
        findings.push(finding);
    }
    findings
}

/// Returns the sequence of states in `findings`, each with the minute at which it began.
fn states(findings: &[Draft]) -> Vec<(State, u64)> {
    let present = findings.iter().map(|finding| finding.requirements[0].subjects[0].present.unwrap());
    let mut states: Vec<_> = present
        .map(|present| (present.state, present.since.since(START).as_nanos() / MINUTE.as_nanos()))
        .collect();
    states.dedup();
    states
}

#[test]
fn a_second_excursion_shows_although_the_verdict_stays_falsified() {
    let findings = watch(fridge(), &record(200, &[(10, 5, 9.0), (60, 70, -2.0)]));
    let expected =
        [(State::Ok, 0), (State::Alarm, 10), (State::Ok, 15), (State::Alarm, 60), (State::Ok, 130)];
    assert_eq!(states(&findings), expected);
    assert!(findings[10..].iter().all(|finding| finding.verdict == Verdict::Falsified));
}

#[test]
fn a_silence_is_no_data_since_the_last_reading_and_ends_with_the_next() {
    let findings = watch(fridge(), &record(100, &[(5, 2, f64::NAN), (20, 50, f64::NAN)]));
    assert_eq!(states(&findings), [(State::Ok, 0), (State::NoData, 19), (State::Ok, 70)]);
    assert_eq!(findings[50].requirements[0].states().next().unwrap().value, None);
    assert_eq!(findings[99].verdict, Verdict::Inconclusive);
}

#[test]
fn an_instrument_that_never_answered_has_no_data_since_the_start() {
    let asked = Requirement { instruments: vec!["a".to_owned()], ..fridge() };
    assert_eq!(states(&watch(asked, &[f64::NAN; 30])), [(State::NoData, 0)]);
}

#[test]
fn warning_limits_are_in_the_unit_of_the_requirement_and_leave_the_verdict_alone() {
    let warning = Some(WarningLimits { min: Some(276.15), max: Some(280.15) });
    let asked =
        Requirement { unit: Some("K".into()), min: Some(275.15), max: Some(281.15), warning, ..fridge() };
    let findings = watch(asked, &record(40, &[(10, 5, 7.5), (20, 5, 2.5)]));
    let expected =
        [(State::Ok, 0), (State::Warning, 10), (State::Ok, 15), (State::Warning, 20), (State::Ok, 25)];
    assert_eq!(states(&findings), expected);
    assert_eq!(findings[39].verdict, Verdict::Verified);
}

#[test]
fn a_permitted_excursion_is_a_warning_until_its_time_is_over_or_it_goes_too_far() {
    let defrost = Allowance { up_to: Some(15.0), per_excursion: Some(30 * MINUTE), ..Allowance::default() };
    let asked = Requirement { allow: vec![defrost], ..fridge() };
    let findings = watch(asked, &record(150, &[(10, 20, 11.0), (50, 40, 11.0), (120, 2, 16.0)]));
    let expected = [
        (State::Ok, 0),
        (State::Warning, 10),
        (State::Ok, 30),
        (State::Warning, 50),
        (State::Alarm, 80),
        (State::Ok, 90),
        (State::Alarm, 120),
        (State::Ok, 122),
    ];
    assert_eq!(states(&findings), expected);
}

#[test]
fn a_finished_record_has_no_present_state() {
    let finding = checked(&[logger("a", 1, &record(10, &[]))], |_| ());
    assert_eq!(finding.requirements[0].states().count(), 0);
}
