//! Checks whether any rounds are missing from the bundle of a continuous inquiry.

use std::collections::BTreeSet;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::format::counted;

use super::audit::Audit;
use super::ledger::Entries;
use crate::entries::parse_time;
use crate::layout::Attempt;

/// Checks for missing rounds. A host drops only the oldest rounds of a step. So if the bundle has a round of
/// a step, it must also have every later round that the ledger records for that step.
pub(super) fn check(audit: &mut Audit, entries: &Entries, plan: &Plan) {
    let kept: BTreeSet<(usize, u32)> =
        audit.members().filter_map(|(path, _)| Attempt::at(path)).map(|one| (one.step, one.round)).collect();
    let of_step = |step: usize| kept.range((step, 0)..=(step, u32::MAX)).map(|(_, round)| *round);
    for (attempt, entry) in entries.attempts.iter().filter(|(_, entry)| entry.said.is_final) {
        if !audit.has(&attempt.path())
            && of_step(attempt.step).next().is_none_or(|oldest| oldest <= attempt.round)
        {
            audit.differs(
                &attempt.path(),
                format!("this round was left out, although {} records it", entry.member),
            );
        }
    }
    // The centre of a site records a round only when the outcome changes.
    if plan.site.is_some() {
        return;
    }
    let lasted = parse_time(&entries.time).abs_diff(entries.began);
    for (position, step) in plan.steps.iter().enumerate() {
        let Some(due) =
            plan.probe_interval(step).and_then(|interval| lasted.as_nanos().checked_div(interval.as_nanos()))
        else {
            continue;
        };
        let due = due.saturating_sub(of_step(position).next().unwrap_or(0).into());
        if let missing @ 1.. = due.saturating_sub(of_step(position).count() as u64) {
            audit.found.not_proved.push(format!(
                "Why the step `{}` has no record of {missing} of the {} that were due. A host skips rounds while it is down or busy.",
                step.name, counted(due, "round")
            ));
        }
    }
}
