//! A running inquiry drops its old rounds. These tests check that this never turns a doubt or a violation
//! into a confirmation.

use inquisitor_decision::{Carryover, Clock, Draft, conclude_running};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Requirement, Subject};
use inquisitor_model::finding::{Finding, SubjectReason, Unjudged, Verdict};
use inquisitor_model::reading::{Observed, Series};

use crate::common::{
    SECOND, START, bounds, cold_chain, of_series, plan, shifted_by, strict_consensus, temperatures, why,
};

const HISTORY: usize = 20;
const ROUNDS: i64 = 80;

/// Returns a plan with two instruments. Both are read every second, and each must stay between 2 and 8 °C.
fn two_places() -> Plan {
    let mut plan = plan(&["a", "b"]);
    let max_gap = Some(100 * SECOND);
    plan.requirements =
        vec![Requirement { of: Some(Subject::EachInstrument), max_gap, ..strict_consensus() }];
    plan.execution.history = HISTORY as u32;
    for instrument in plan.instruments.values_mut() {
        instrument.probe_interval = Some(SECOND);
        instrument.quantities.clear();
    }
    plan
}

/// Returns one reading near `value`, dated `second` seconds after the start.
fn reading(second: i64, value: f64) -> Series {
    Series {
        times: vec![shifted_by(START, second)],
        ..temperatures(&[value + 0.03 * (second as f64 + value).sin()], 0.1)
    }
}

/// Runs all rounds and returns the final finding. `of_b` may replace the reading of instrument `b` in any
/// round. All other readings are within the limits.
fn run(plan: &Plan, of_b: impl Fn(i64) -> Option<Series>) -> Draft {
    let mut memory = Carryover::default();
    let mut kept = Vec::new();
    let mut last = None;
    for round in 0..=ROUNDS {
        let now = shifted_by(START, round);
        for (id, series) in [("a", reading(round, 5.0)), ("b", of_b(round).unwrap_or(reading(round, 5.1)))] {
            kept.push(Observed { time: now, ..of_series(id, series) });
        }
        kept.drain(..kept.len().saturating_sub(2 * HISTORY));
        let clock = Clock { since: START, now, has_ended: round == ROUNDS };
        let (finding, next) = conclude_running(plan, &kept, &[], clock, &memory);
        memory = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
        last = Some(finding);
    }
    last.unwrap()
}

#[track_caller]
fn assert_undecided(finding: &Finding, is_the_cause: impl Fn(&SubjectReason) -> bool) {
    assert_eq!(finding.verdict, Verdict::Inconclusive, "{}", why(finding));
    let mut reasons = finding.requirements[0].subjects.iter().flat_map(|subject| &subject.reasons_details);
    assert!(reasons.any(is_the_cause), "{}", why(finding));
}

#[test]
fn a_good_record_is_confirmed_whatever_was_before_the_inquiry() {
    let finding = run(&two_places(), |round| (round == 0).then(|| reading(-50, 20.0)));
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn a_violation_stays_when_its_instrument_goes_on_with_another_quantity() {
    let other = |round| Series { quantity: "dew_point".to_owned(), ..reading(round, 1.0) };
    let finding =
        run(&two_places(), |round| Some(if round < 15 { reading(round, 20.0) } else { other(round) }));
    assert_eq!(finding.verdict, Verdict::Falsified, "{}", why(&finding));
}

#[test]
fn a_reading_that_is_forgotten_before_its_time_comes_withholds_the_confirmation() {
    assert_undecided(&run(&two_places(), |round| (round == 3).then(|| reading(33, 20.0))), |reason| {
        matches!(reason, SubjectReason::Unjudged { cause: Unjudged::EarlyReading { .. } })
    });
}

#[test]
fn a_clock_that_is_set_back_hides_no_violation() {
    assert_undecided(&run(&two_places(), |round| (round == 30).then(|| reading(-1000, 20.0))), |reason| {
        matches!(reason, SubjectReason::Unjudged { cause: Unjudged::BackdatedReading { .. } })
    });
}

#[test]
fn a_late_reading_that_an_axiom_excludes_may_still_be_true() {
    let mut plan = two_places();
    plan.falsification.axioms = vec![bounds("temperature", "Cel", 2.0, 8.0)];
    assert_undecided(&run(&plan, |round| (round == 30).then(|| reading(3, 11.0))), |reason| {
        matches!(reason, SubjectReason::Unjudged { cause: Unjudged::LateReadings { .. } })
    });
}

#[test]
fn an_inquiry_that_ends_before_the_period_does_not_confirm_it() {
    let mut plan = two_places();
    plan.requirements[0].until = Some(START + 86_400 * SECOND);
    assert_undecided(&run(&plan, |_| None), |reason| matches!(reason, SubjectReason::Unseen { .. }));
}

#[test]
fn readings_may_be_rarer_than_the_history_is_long() {
    let finding = run(&two_places(), |round| (round % 45 != 0).then(|| temperatures(&[], 0.1)));
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
}

#[test]
fn a_belief_outlasts_the_history_and_so_does_every_doubt() {
    let plan = Plan { requirements: Vec::new(), belief: Some(cold_chain()), ..two_places() };
    let finding = run(&plan, |_| None);
    assert_eq!(finding.verdict, Verdict::Verified, "{}", why(&finding));
    for second in [3, 30, 60] {
        assert_ne!(
            run(&plan, |round| (round == 30).then(|| reading(second, 20.0))).verdict,
            Verdict::Verified,
            "{second}"
        );
    }
    assert_ne!(run(&plan, |round| (round == 0).then(|| reading(0, 20.0))).verdict, Verdict::Verified);
    for silent in [1..=ROUNDS, 30..=36, 30..=ROUNDS] {
        let finding = run(&plan, |round| silent.contains(&round).then(|| temperatures(&[], 0.1)));
        assert_eq!(finding.verdict, Verdict::Inconclusive, "{silent:?}");
    }
}
