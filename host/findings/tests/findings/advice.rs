//! An undecided requirement has a reason, and the lines that it suggests settle it.

use inquisitor_findings::finding::{Advice, Verdict};
use inquisitor_findings::reading::Observed;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Axiom, DecisionRule, Subject};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::common::{MINUTE, checked, logger, record};

fn lines(observed: &[Observed], change: impl FnOnce(&mut Plan)) -> Vec<String> {
    checked(observed, change).requirements[0].advice.iter().map(Advice::line).collect()
}

fn nanoseconds(duration: &str) -> u64 {
    let (number, unit) = duration.split_at(duration.find(char::is_alphabetic).unwrap());
    let (_, minutes) =
        [("min", 1), ("h", 60), ("d", 1440)].into_iter().find(|(name, _)| *name == unit).unwrap();
    number.parse::<u64>().unwrap() * minutes * MINUTE.unsigned_abs()
}

#[test]
fn a_gap_asks_for_max_gap_and_a_late_start_for_from() {
    assert_eq!(lines(&[logger("a", 10, &record(50, &[(20, 11, f64::NAN)]))], |_| ()), ["max_gap: 2h"]);
    let late = [logger("a", 10, &record(50, &[])), logger("b", 10, &record(50, &[(0, 6, f64::NAN)]))];
    assert_eq!(lines(&late, |_| ()), ["from: 2026-01-01T01:00:00Z"]);
}

#[test]
fn a_skipped_hour_asks_for_the_time_zone() {
    let spring = [logger("a", 10, &record(50, &[(20, 6, f64::NAN)]))];
    assert_eq!(lines(&spring, |_| ()), ["time_zone: AREA/CITY", "max_gap: 70min"]);
}

#[test]
fn the_widest_accuracy_that_decides_is_named() {
    let observed = [logger("a", 10, &record(50, &[(20, 1, 7.7)]))];
    assert_eq!(lines(&observed, |_| ()), ["accuracy: 0.31", "decision: { rule: simple_acceptance }"]);
}

#[test]
fn an_axiom_that_excludes_every_reading_is_named() {
    let frozen = Axiom::Frozen { quantity: "temperature".to_owned(), longest: nanoseconds("1h") };
    let finding = checked(&[logger("a", 10, &[5.0; 61])], |plan| plan.falsification.axioms = vec![frozen]);
    let reason = "axiom 1 (temperature changes at least once in 1 h) excluded every reading";
    assert!(finding.reasons[0].contains(reason), "{}", finding.reasons[0]);
    assert_eq!(finding.requirements[0].advice[0].line(), "frozen: 11h");
}

/// A record with missing stretches, and with readings near the upper limit.
fn records() -> impl Strategy<Value = Vec<f64>> {
    let run = (0..80_usize, 1..20_usize, prop_oneof![2 => Just(f64::NAN), 1 => 7.0..8.4_f64]);
    prop::collection::vec(run, 0..3).prop_map(|runs| record(100, &runs))
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::with_cases(500) })]

    #[test]
    fn following_the_advice_settles_the_requirement(a in records(), b in records(), is_consensus in any::<bool>()) {
        let observed = [logger("a", 10, &a), logger("b", 7, &b)];
        let of = |plan: &mut Plan| plan.requirements[0].of = Some(if is_consensus { Subject::Consensus } else { Subject::EachInstrument });
        let finding = checked(&observed, of);
        if finding.verdict != Verdict::Inconclusive {
            prop_assert!(finding.requirements[0].advice.is_empty());
            return Ok(());
        }
        let settled = checked(&observed, |plan| {
            of(plan);
            let asked = &mut plan.requirements[0];
            for Advice { field, value, .. } in &finding.requirements[0].advice {
                let time = || i64::try_from(value.parse::<jiff::Timestamp>().unwrap().as_nanosecond()).ok();
                match field.as_str() {
                    "max_gap" => asked.max_gap = Some(nanoseconds(value)),
                    "from" => asked.from = time(),
                    "until" => asked.until = time(),
                    "decision" => asked.decision = DecisionRule::SimpleAcceptance,
                    "of" => asked.of = Some(Subject::EachInstrument),
                    // Alternatives to `decision` and `max_gap`.
                    other => assert!(["accuracy", "time_zone"].contains(&other), "{other}"),
                }
            }
        });
        prop_assert_ne!(settled.verdict, Verdict::Inconclusive, "{:?}\n{:?}", finding.reasons, settled.reasons);
    }
}
