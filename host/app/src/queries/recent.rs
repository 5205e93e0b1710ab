//! Reads the latest readings of an inquiry, and applies the same calibrations and axioms as its finding does.

use std::sync::atomic::AtomicBool;

use inquisitor_engine::{Revisions, observed_in};
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::reading::Observed;
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::Link;
use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_resources::shares::Share;
use inquisitor_values::{InquiryId, Timestamp};

use super::inquiries::missing;
use super::plan::from_plan;
use crate::error::Result;
use crate::gate::Principal;
use crate::state::{App, off_thread};

/// The number of readings that fit in one MiB while they are evaluated.
const READINGS_IN_A_MIB: usize = 8000;

/// Limits on how much is read. The last round of each step is always read completely.
#[derive(Clone, Copy)]
pub(super) struct Depth {
    /// The number of rounds to read, summed over all steps.
    pub(super) rounds: usize,
    /// The number of readings to read, summed over all steps.
    pub(super) readings: usize,
}

/// Calls `take` with the latest numeric readings of the instruments that `is_wanted` selects.
pub(super) async fn latest<T: Send + 'static>(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    is_wanted: impl Fn(&str) -> bool,
    depth: Depth,
    take: impl FnOnce(&Numbers<'_>) -> T + Send + 'static,
) -> Result<T> {
    let plan = plan(app, id).await?;
    let steps = plan.steps.iter().enumerate().filter(|(_, step)| {
        matches!(&step.action, Action::Observe { counts: true, instrument, .. } if is_wanted(instrument))
    });
    let steps: Vec<_> = steps.collect();
    let mut records = Vec::new();
    let earlier = predecessors(app, id, &plan).await?;
    for (position, step) in &steps {
        let rounds = depth.rounds.div_ceil(steps.len());
        let mut attempts = app.conductor.attempts(id, *position, 0..=u32::MAX, rounds, true).await?;
        for (id, before) in &earlier {
            // Use a predecessor's rounds only if its calibrations are the same, because all readings are
            // corrected with the current calibration.
            let is_alike = |id: &str| {
                let [old, new] =
                    [before, &plan].map(|plan| plan.instruments.get(id).map(|one| &one.calibrations));
                old == new
            };
            let same = before.steps.iter().position(|old| old.name == step.name && old.action == step.action);
            let Some(position) = same.filter(|_| step.action.instrument().is_some_and(is_alike)) else {
                break;
            };
            let lacking = rounds.min(plan.execution.history as usize).saturating_sub(attempts.len());
            attempts.extend(app.conductor.attempts(id, position, 0..=u32::MAX, lacking, true).await?);
        }
        let first = records.len();
        let mut readings = 0;
        for attempt in attempts.into_iter().filter(|attempt| attempt.record.result.is_completed()) {
            readings += attempt.record.result.readings();
            if readings > depth.readings / steps.len() && records.len() > first {
                break;
            }
            records.push((*step, attempt.record));
        }
        records[first..].reverse();
    }
    let readings = records.iter().map(|(_, record)| record.result.readings()).sum();
    let room = room(app, principal, readings).await;
    let mut observed = Vec::with_capacity(records.len());
    for (step, record) in records {
        observed.extend(observed_in(app.conductor.as_ref(), step, &record).await?);
    }
    judged(app, principal, plan, observed, room, take).await
}

/// Returns the predecessors of a running inquiry, newest first, as far back in time as its history can reach.
/// Their rounds fill the part of the history that lies before the inquiry began.
async fn predecessors(app: &App, id: &InquiryId, plan: &Plan) -> Result<Vec<(InquiryId, Plan)>> {
    if !matches!(app.conductor.lineage(id).await?.0, Link { takeover: Some(_), successor: None, .. }) {
        return Ok(Vec::new());
    }
    let from = Timestamp::now() - plan.longest_interval() * plan.execution.history.into();
    let earlier = Revisions::of(app.conductor.as_ref(), id, &(from..Timestamp::MAX)).await?.earlier;
    Ok(earlier.iter().rev().map(|one| (one.id.clone(), one.plan.clone())).collect())
}

pub(super) async fn plan(app: &App, id: &InquiryId) -> Result<Plan> {
    from_plan(app, id, |plan| plan).await?.ok_or_else(|| missing(id))
}

/// Reserves the memory for this many readings, and waits if necessary.
pub(super) async fn room(app: &App, principal: &Principal, readings: usize) -> Option<Share> {
    match readings / READINGS_IN_A_MIB {
        0 => None,
        mib => Some(app.budgets.reading.wait(principal.sees(), mib).await),
    }
}

/// Applies the plan's calibrations and axioms, and calls `take` with the result.
pub(super) async fn judged<T: Send + 'static>(
    app: &App,
    principal: &Principal,
    plan: Plan,
    observed: Vec<Observed>,
    room: Option<Share>,
    take: impl FnOnce(&Numbers<'_>) -> T + Send + 'static,
) -> Result<T> {
    let is_large = room.is_some();
    let work = move || {
        let _held = room;
        take(&Numbers::new(&plan, &observed, &AtomicBool::new(false)))
    };
    if is_large { app.in_turn(principal, work).await } else { off_thread(work).await }
}
