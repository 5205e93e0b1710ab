//! Tests of lost data, which existed but were not read. A loss prevents confirmation, unless other
//! instruments outvote the affected one or the manifest tolerates the loss.

use std::sync::atomic::AtomicBool;

use inquisitor_decision::{Carryover, Clock, Draft, conclude_running, conclude_unless};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Allowance, Belief, Requirement};
use inquisitor_model::cause::{Cause, CellProblem, Excerpt, Place, RowFault, UnreadableRow};
use inquisitor_model::finding::{Reason, Remark, Remedy, SubjectReason, Verdict, Withheld};
use inquisitor_model::loss::{Loss, LostData, Part};
use inquisitor_values::TimeSpan;

use crate::common::{
    MINUTE, SECOND, START, cold_chain, fridge, logger, plan, shifted_by, strict_consensus, subject_reasons,
    why,
};

/// Returns a loss of 10 s that begins 5 s after the reading at `minute`. Readings are a minute apart.
fn after(minute: u64) -> Loss {
    let from = START + minute * MINUTE + 5 * SECOND;
    Loss::new(
        Part::Window,
        from,
        from + 10 * SECOND,
        Cause::Failed { message: "the broker closed the connection".to_owned() },
    )
}

fn asking(ids: &[&str], asked: Requirement) -> Plan {
    let mut plan = plan(ids);
    plan.requirements = vec![asked];
    plan.arbitration.max_faulty = u32::from(ids.len() > 2);
    plan
}

/// Computes the finding from ten readings per instrument. The last reading of each is near `last`.
fn find(plan: &Plan, last: f64, losses: &[(&str, Loss)]) -> Draft {
    let observed = plan.instruments.keys().zip(0..).map(|(id, own)| {
        let value = |minute: i32| if minute == 9 { last } else { 5.0 } + 0.01 * f64::from((minute + own) % 4);
        logger(id, 1, &Vec::from_iter((0..10).map(value)))
    });
    let mut memory = Carryover::default();
    for (id, loss) in losses {
        memory.losses.add(id, loss.clone());
    }
    conclude_unless(&AtomicBool::new(false), plan, &Vec::from_iter(observed), &[], None, &memory).unwrap().0
}

#[test]
fn a_loss_is_unseen_time_that_the_finding_names_with_the_line_that_tolerates_it() {
    let finding = find(&asking(&["a"], fridge()), 5.0, &[("a", after(3))]);
    assert_eq!(finding.verdict, Verdict::Inconclusive);
    assert_eq!(finding.losses[0].loss, after(3));
    let asked = &finding.requirements[0];
    assert_eq!(asked.subjects[0].unassessed, MINUTE);
    assert_eq!(subject_reasons(&finding), [SubjectReason::DataLost { lost: LostData::from(&after(3)) }]);
    assert_eq!(asked.advice_details, [Remedy::AcceptLoss { max_loss: TimeSpan::from_secs(10) }]);
    assert_eq!(
        finding.remarks_details[0],
        Remark::DataLost { instrument: "a".into(), latest: after(3), has_earlier: false }
    );
}

#[test]
fn max_loss_tolerates_each_loss_up_to_its_length_and_the_finding_still_lists_them() {
    for (seconds, verdict) in [(10, Verdict::Verified), (9, Verdict::Inconclusive)] {
        let plan = asking(&["a"], Requirement { max_loss: Some(seconds * SECOND), ..fridge() });
        let finding = find(&plan, 5.0, &[("a", after(3)), ("a", after(6))]);
        assert_eq!((finding.verdict, finding.losses.len()), (verdict, 2));
    }
}

#[test]
fn a_loss_hides_no_violation() {
    assert_eq!(find(&asking(&["a"], fridge()), 20.0, &[("a", after(3))]).verdict, Verdict::Falsified);
}

#[test]
fn a_loss_after_the_last_reading_counts_unless_the_requirement_ends_before_it() {
    for (until, verdict) in [(None, Verdict::Inconclusive), (Some(START + 9 * MINUTE), Verdict::Verified)] {
        assert_eq!(
            find(&asking(&["a"], Requirement { until, ..fridge() }), 5.0, &[("a", after(9))]).verdict,
            verdict
        );
    }
}

#[test]
fn a_consensus_outvotes_one_loss_at_a_time() {
    let plan = asking(&["a", "b", "c"], strict_consensus());
    for (of_b, verdict) in [(6, Verdict::Verified), (3, Verdict::Inconclusive)] {
        let finding = find(&plan, 5.0, &[("a", after(3)), ("b", after(of_b))]);
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn a_belief_is_withheld_after_a_loss_that_it_does_not_tolerate() {
    for (max_loss, verdict) in [(None, Verdict::Inconclusive), (Some(MINUTE), Verdict::Verified)] {
        let plan = Plan { belief: Some(Belief { max_loss, ..cold_chain() }), ..plan(&["a"]) };
        let finding = find(&plan, 5.0, &[("a", after(3))]);
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn a_running_inquiry_counts_a_loss_of_settled_time_and_forgets_one_that_was_recovered() {
    let plan = asking(&["a"], fridge());
    let observed = [logger("a", 1, &[5.0, 5.1, 5.0, 5.2, 5.0, 5.1])];
    let clock = Clock { since: START, now: START + 5 * MINUTE, has_ended: false };
    let mut memory = Carryover::default();
    memory.recoverable.add("a", Loss { is_recoverable: true, ..after(3) });
    let (finding, next) = conclude_running(&plan, &observed, &[], clock, &memory);
    assert_eq!(finding.verdict, Verdict::Inconclusive);
    let mut stored: Carryover = serde_json::from_str(&serde_json::to_string(&next).unwrap()).unwrap();
    assert_eq!(conclude_running(&plan, &observed, &[], clock, &stored).0.verdict, Verdict::Verified);
    stored.losses.add("a", after(1));
    assert_eq!(conclude_running(&plan, &observed, &[], clock, &stored).0.verdict, Verdict::Inconclusive);
}

/// Returns the loss caused by an unreadable cell that contains `text`. Its row is dated 30 s after the
/// reading at `minute`.
fn cell(minute: i64, text: &str) -> Loss {
    let at = shifted_by(START, minute * 60) + 30 * SECOND;
    let fault =
        RowFault::Cell { column: Excerpt::of("t"), text: Excerpt::of(text), problem: CellProblem::NoNumber };
    let place = Some(Place { line: minute.unsigned_abs(), item: None });
    Loss::new(Part::Message, at, at, UnreadableRow { place, ..UnreadableRow::new(fault) }.into())
}

#[test]
fn an_unreadable_row_prevents_verified_wherever_it_is_until_it_is_accepted() {
    for minute in [-5, 0, 4, 9, 500] {
        let lost = [("a", cell(minute, "E04"))];
        let finding = find(&asking(&["a"], fridge()), 5.0, &lost);
        assert_eq!(finding.verdict, Verdict::Inconclusive);
        assert_eq!(
            finding.requirements[0].advice_details,
            [
                Remedy::DeclareNullValues { values: vec!["E04".into()] },
                Remedy::AcceptUnreadableRows { max_loss: TimeSpan::SECOND }
            ]
        );
        let accepting = Requirement { max_loss: Some(SECOND), ..fridge() };
        assert_eq!(find(&asking(&["a"], accepting), 5.0, &lost).verdict, Verdict::Verified);
        let failed = find(&asking(&["a"], fridge()), 20.0, &lost);
        assert_eq!(failed.verdict, Verdict::Falsified);
        assert_eq!(
            failed.remarks_details[0],
            Remark::UnreadableRows {
                instrument: "a".into(),
                rows: 1,
                first: cell(minute, "E04"),
                has_times: true
            }
        );
    }
}

#[test]
fn placeholders_are_proposed_only_if_they_explain_every_unreadable_row() {
    let torn =
        Loss::new(Part::Message, START + 6 * MINUTE, START + 8 * MINUTE, RowFault::UnclosedList.into());
    let finding = find(&asking(&["a"], fridge()), 5.0, &[("a", cell(2, "E04")), ("a", torn)]);
    assert_eq!(
        finding.requirements[0].advice_details,
        [Remedy::AcceptLoss { max_loss: TimeSpan::from_mins(2) }]
    );
    let first = Some(LostData::from(&cell(2, "E04")));
    assert_eq!(subject_reasons(&finding), [SubjectReason::UnreadableRows { rows: 2, first }]);
}

#[test]
fn an_unreadable_row_does_not_cut_an_excursion_in_two() {
    let allowance = Allowance { per_excursion: Some(5 * MINUTE), ..Allowance::default() };
    let plan = asking(&["a"], Requirement { allow: vec![allowance], ..fridge() });
    let observed = [logger("a", 1, &[5.0, 12.0, 12.1, 12.0, 12.1, 12.0, 12.1, 12.0, 12.1, 5.0])];
    let torn =
        Loss::new(Part::Message, START + 4 * MINUTE, START + 5 * MINUTE, RowFault::UnclosedList.into());
    for (loss, verdict) in
        [(cell(4, "E04"), Verdict::Falsified), (torn, Verdict::Falsified), (after(4), Verdict::Inconclusive)]
    {
        let mut memory = Carryover::default();
        memory.losses.add("a", loss);
        let (finding, _) =
            conclude_unless(&AtomicBool::new(false), &plan, &observed, &[], None, &memory).unwrap();
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn a_consensus_does_not_outvote_unreadable_rows_of_nearly_one_moment() {
    let plan = asking(&["a", "b", "c"], strict_consensus());
    for (of_b, verdict) in [(8, Verdict::Verified), (2, Verdict::Inconclusive)] {
        let finding = find(&plan, 5.0, &[("a", cell(1, "E04")), ("b", cell(of_b, "E04"))]);
        assert_eq!(finding.verdict, verdict, "{}", why(&finding));
    }
}

#[test]
fn an_unreadable_row_withholds_only_the_asserted_state_of_a_belief() {
    let plan = Plan { belief: Some(cold_chain()), ..plan(&["a"]) };
    let finding = find(&plan, 5.0, &[("a", cell(3, "E04"))]);
    assert_eq!(finding.verdict, Verdict::Inconclusive);
    let Reason::StateWithheld { cause: Withheld::Lost { max_loss, .. } } = finding.reasons_details[0] else {
        panic!("{}", why(&finding))
    };
    assert_eq!(max_loss, Some(TimeSpan::SECOND));
    assert_eq!(find(&plan, 40.0, &[("a", cell(3, "E04"))]).verdict, find(&plan, 40.0, &[]).verdict);
}
