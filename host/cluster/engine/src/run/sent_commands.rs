//! An edit of a watch does not send its one-time commands again. They may be a dose, and the device is still as they have left it.
//!
//! A command such as a reset undoes later ones. So once a device gets a step that is new, it gets the following steps too.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_executor::Devices;
use inquisitor_journal::{Inquiry, Journal, JournalError, StepResult};
use inquisitor_manifest::plan::{Plan, PlannedStep};

use super::call::not_repeated;
use super::cleanup::{cleans_up_too, cleanup_steps};

/// Returns the result of each one-time step that an earlier inquiry of the watch has run, by position. The readings stay with
/// that inquiry.
pub(crate) async fn sent_before(
    journal: &dyn Journal,
    inquiry: &Inquiry,
) -> Result<BTreeMap<usize, StepResult>, JournalError> {
    let plan = &inquiry.plan;
    let mut results = BTreeMap::new();
    let mut wanted: BTreeSet<&str> = plan
        .steps
        .iter()
        .filter(|step| is_setting(plan, step))
        .filter_map(|step| step.action.instrument())
        .collect();
    let mut later = inquiry.id.clone();
    // An inquiry may have been replaced before it came to a step, so the search goes on in its own predecessor.
    while !wanted.is_empty()
        && let Some(id) = journal.replaced(&later).await?
        && let Some(before) = journal.inquiry(&id).await?
    {
        wanted.retain(|instrument| add_results(&mut results, plan, &before, instrument));
        later = id;
    }
    Ok(results)
}

/// Adds the results of one instrument. Returns whether `before` has a step in common with the plan that it never began.
fn add_results(
    results: &mut BTreeMap<usize, StepResult>,
    plan: &Plan,
    before: &Inquiry,
    instrument: &str,
) -> bool {
    let mut cleanups =
        cleanup_steps(&before.plan).filter(|(_, step)| step.action.instrument() == Some(instrument));
    if cleanups.any(|(_, step)| !cleans_up_too(plan, &before.plan, step)) {
        return false;
    }
    for ((position, step), (earlier_position, earlier)) in
        settings(plan, instrument).zip(settings(&before.plan, instrument))
    {
        let is_same = step.action == earlier.action
            && plan.instruments[instrument].selects_alike(&before.plan.instruments[instrument])
            && Devices::of_step(plan, step) == Devices::of_step(&before.plan, earlier);
        if !is_same {
            return false;
        }
        let Some(state) = before.steps.get(&earlier_position) else { return true };
        let result = match state.record.as_ref().map(|record| &record.result) {
            Some(StepResult::Skipped { .. }) => return true,
            Some(result) if result.is_completed() => StepResult::Inline(Default::default()),
            _ if step.at_most_once => StepResult::Failed(not_repeated("it did not complete before the edit")),
            _ => return false,
        };
        results.entry(position).or_insert(result);
    }
    false
}

fn settings<'p>(plan: &'p Plan, instrument: &'p str) -> impl Iterator<Item = (usize, &'p PlannedStep)> {
    let steps = plan.steps.iter().enumerate();
    steps.filter(move |(_, step)| step.action.instrument() == Some(instrument) && is_setting(plan, step))
}

fn is_setting(plan: &Plan, step: &PlannedStep) -> bool {
    (step.at_most_once || plan.sets_device(step)) && plan.probe_interval(step).is_none()
}
