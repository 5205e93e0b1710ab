//! Tests that an undecided requirement has a reason, and that applying its suggested remedies makes it
//! decidable.

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Axiom, DecisionRule, Subject};
use inquisitor_model::finding::{ExcludedBy, Remedy, Rule, SubjectReason, Verdict};
use inquisitor_model::reading::Observed;
use inquisitor_values::{Parameter, TimeSpan};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::common::{MINUTE, START, checked, logger, record, subject_reasons, why};

fn remedies(observed: &[Observed]) -> Vec<Remedy> {
    checked(observed, |_| ()).requirements[0].advice_details.clone()
}

fn accept_gap(minutes: u64) -> Remedy {
    Remedy::AcceptGap { gap: TimeSpan::from_mins(minutes), max_gap: TimeSpan::from_mins(minutes) }
}

#[test]
fn a_gap_asks_for_max_gap_and_a_late_start_for_from() {
    assert_eq!(remedies(&[logger("a", 10, &record(50, &[(20, 11, f64::NAN)]))]), [accept_gap(120)]);
    let late = [logger("a", 10, &record(50, &[])), logger("b", 10, &record(50, &[(0, 6, f64::NAN)]))];
    assert_eq!(remedies(&late), [Remedy::BeginLater { from: START + 60 * MINUTE }]);
}

#[test]
fn a_skipped_hour_asks_for_the_time_zone() {
    let spring = [logger("a", 10, &record(50, &[(20, 6, f64::NAN)]))];
    assert_eq!(remedies(&spring), [Remedy::StateTimeZone, accept_gap(70)]);
}

#[test]
fn the_widest_accuracy_that_decides_is_named() {
    let observed = [logger("a", 10, &record(50, &[(20, 1, 7.7)]))];
    assert_eq!(remedies(&observed), [Remedy::StateAccuracy { widest: Some(0.31) }, Remedy::SimpleAcceptance]);
}

#[test]
fn no_accuracy_is_advised_for_a_plugin_without_that_parameter() {
    let finding = checked(&[logger("a", 10, &record(50, &[(20, 1, 7.7)]))], |plan| {
        plan.lacking_parameters.insert(plan.instruments["a"].plugin.clone(), vec![Parameter::Accuracy]);
    });
    assert_eq!(finding.requirements[0].advice_details, [Remedy::SimpleAcceptance]);
}

#[test]
fn an_axiom_that_excludes_every_reading_is_named() {
    let frozen = Axiom::Frozen { quantity: "temperature".to_owned(), longest: TimeSpan::HOUR };
    let finding =
        checked(&[logger("a", 10, &[5.0; 61])], |plan| plan.falsification.axioms = vec![frozen.clone()]);
    let [
        SubjectReason::NoReading {
            excluded_by: Some(ExcludedBy { axiom: Some(axiom), is_all: true, .. }),
            ..
        },
    ] = subject_reasons(&finding)
    else {
        panic!("{}", why(&finding))
    };
    assert_eq!((axiom.position, &axiom.rule), (0, &Rule::from(&frozen)));
    assert_eq!(
        finding.requirements[0].advice_details[0],
        Remedy::LengthenFrozen { frozen: TimeSpan::from_hours(11) }
    );
}

/// A record with gaps, and with readings near the upper limit.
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
            prop_assert!(finding.requirements[0].advice_details.is_empty());
            return Ok(());
        }
        let settled = checked(&observed, |plan| {
            of(plan);
            let asked = &mut plan.requirements[0];
            for remedy in &finding.requirements[0].advice_details {
                match remedy {
                    Remedy::AcceptGap { max_gap, .. } => asked.max_gap = Some(*max_gap),
                    Remedy::BeginLater { from } | Remedy::BeginWithRecord { from } => asked.from = Some(*from),
                    Remedy::EndEarlier { until } | Remedy::EndWithRecord { until } => asked.until = Some(*until),
                    Remedy::SimpleAcceptance => asked.decision = DecisionRule::SimpleAcceptance,
                    Remedy::JudgeEachInstrument => asked.of = Some(Subject::EachInstrument),
                    // Skip these remedies, which are alternatives to simple acceptance and to a longer
                    // `max_gap`.
                    Remedy::StateAccuracy { .. } | Remedy::StateTimeZone => {}
                    other => panic!("{other:?}"),
                }
            }
        });
        prop_assert_ne!(settled.verdict, Verdict::Inconclusive, "{}\n{}", why(&finding), why(&settled));
    }
}
