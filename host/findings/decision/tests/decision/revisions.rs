//! Tests of records during which the manifest was edited.

use std::sync::atomic::AtomicBool;

use inquisitor_decision::revisions::{Combined, Replaced};
use inquisitor_decision::{Carryover, conclude_period};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Axiom, Requirement, Subject};
use inquisitor_model::finding::Decision::{self, Conforms, DoesNotConform};

use crate::common::{MINUTE, START, fridge, logger, plan, record};

fn watching(ids: &[&str], asked: &Requirement) -> Plan {
    let from = Some(START);
    let until = Some(START + 99 * MINUTE);
    Plan {
        requirements: vec![Requirement {
            id: "r".into(),
            of: Some(Subject::EachInstrument),
            from,
            until,
            ..asked.clone()
        }],
        ..plan(ids)
    }
}

/// Checks the answers for a record of 100 minutes whose manifest is edited at minute 50.
fn assert_answers(
    before: Plan,
    after: &Plan,
    readings: &[(&str, &[f64])],
    expected: &[(&str, &str, Decision)],
) {
    let question = Combined::of(after, &[Replaced { plan: before, until: START + 50 * MINUTE }]);
    let observed = Vec::from_iter(readings.iter().map(|(id, values)| logger(id, 1, values)));
    let finding =
        conclude_period(&AtomicBool::new(false), &question, &observed, &observed, &Carryover::default())
            .unwrap();
    let answers = finding.requirements.iter().flat_map(|asked| {
        asked.subjects.iter().map(|one| (asked.id.as_str(), one.subject.as_str(), one.decision))
    });
    assert_eq!(Vec::from_iter(answers), expected);
}

#[test]
fn added_and_removed_instruments_answer_for_their_own_time_and_the_others_keep_their_totals() {
    let allow = vec![Allowance { up_to: Some(15.0), in_total: Some(30 * MINUTE), ..Allowance::default() }];
    let asked = Requirement { allow, ..fridge() };
    let twice = record(100, &[(5, 20, 11.0), (70, 20, 11.0)]);
    let late = record(100, &[(0, 50, f64::NAN)]);
    assert_answers(
        watching(&["a", "old"], &asked),
        &watching(&["a", "new"], &asked),
        &[("a", &twice), ("new", &late), ("old", &[5.0; 50])],
        &[("r", "a", DoesNotConform), ("r", "new", Conforms), ("r", "old", Conforms)],
    );
}

#[test]
fn a_changed_limit_applies_from_its_moment() {
    let wider = watching(&["a"], &Requirement { max: Some(10.0), ..fridge() });
    for (minute, before) in [(49, DoesNotConform), (50, Conforms)] {
        let values = record(100, &[(minute, 1, 9.0)]);
        assert_answers(
            watching(&["a"], &fridge()),
            &wider,
            &[("a", &values)],
            &[("r", "a", Conforms), ("r (before edit 1)", "a", before)],
        );
    }
}

#[test]
fn a_new_axiom_excludes_no_earlier_reading() {
    let mut after = watching(&["a"], &fridge());
    after.falsification.axioms.push(Axiom::Bounds {
        quantity: "temperature".into(),
        unit: None,
        min: None,
        max: Some(20.0),
    });
    let values = record(100, &[(20, 1, 30.0), (70, 1, 30.0)]);
    assert_answers(
        watching(&["a"], &fridge()),
        &after,
        &[("a", &values)],
        &[("r", "a", Conforms), ("r (before edit 1)", "a", DoesNotConform)],
    );
}

#[test]
fn no_edit_renews_an_allowance() {
    let half_hour = Some(30 * MINUTE);
    let per_excursion = Allowance { up_to: Some(15.0), per_excursion: half_hour, ..Allowance::default() };
    let in_total = Allowance { up_to: Some(15.0), in_total: half_hour, ..Allowance::default() };
    for (allowance, warm, decision) in [
        (&per_excursion, &[(34, 31, 11.0)][..], DoesNotConform),
        (&per_excursion, &[(35, 29, 11.0)], Conforms),
        (&in_total, &[(5, 20, 11.0), (70, 11, 11.0)], DoesNotConform),
        (&in_total, &[(5, 20, 11.0), (70, 8, 11.0)], Conforms),
    ] {
        let asked = Requirement { allow: vec![allowance.to_owned()], ..fridge() };
        let values = record(100, warm);
        let before = watching(&["a"], &asked);
        for (min, max) in [(1.0, 8.0), (2.0, 7.0), (2.0, 9.0)] {
            let after = watching(&["a"], &Requirement { min: Some(min), max: Some(max), ..asked.clone() });
            assert_answers(
                before.clone(),
                &after,
                &[("a", &values)],
                &[("r", "a", decision), ("r (before edit 1)", "a", Conforms)],
            );
        }
        let mut slower = before.clone();
        let later = [&[f64::NAN; 50], &values[50..]].concat();
        slower.instruments.get_mut("a").unwrap().probe_interval = Some(2 * MINUTE);
        assert_answers(
            before,
            &slower,
            &[("a", &later), ("a (before edit 1)", &values[..50])],
            &[("r", "a", decision), ("r", "a (before edit 1)", Conforms)],
        );
    }
}
