//! Reads the latest readings of an inquiry, and applies the same calibrations and axioms as its finding does.

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;

use inquisitor_engine::{Revisions, SeriesReader, observed_for, observed_in};
use inquisitor_findings::numbers::Numbers;
use inquisitor_findings::reading::Observed;
use inquisitor_findings::revisions::Combined;
use inquisitor_journal::LineageStore as _;
use inquisitor_journal::lineage::{Chunks, Link};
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
    let mut lacking = BTreeSet::new();
    for (position, step) in &steps {
        let rounds = depth.rounds.div_ceil(steps.len());
        let attempts = app.conductor.attempts(id, *position, 0..=u32::MAX, rounds, true).await?;
        if attempts.len() < rounds.min(plan.execution.history as usize) {
            lacking.extend(step.action.instrument());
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
    let mut observed = before_the_edit(app, id, &plan, &lacking).await?;
    let in_records: usize = records.iter().map(|(_, record)| record.result.readings()).sum();
    let in_series: usize = observed.iter().map(|one| one.observation.len()).sum();
    let room = room(app, principal, in_records + in_series).await;
    for (step, record) in records {
        observed.extend(observed_in(app.conductor.as_ref(), step, &record).await?);
    }
    judged(app, principal, plan, observed, room, take).await
}

/// Returns the latest readings of these instruments from before a running inquiry took over, as far back as its history
/// can reach. Readings under another calibration are left out.
async fn before_the_edit(
    app: &App,
    id: &InquiryId,
    plan: &Plan,
    instruments: &BTreeSet<&str>,
) -> Result<Vec<Observed>> {
    let journal = app.conductor.as_ref();
    let is_running_edit =
        matches!(journal.lineage(id).await?.0, Link { takeover: Some(_), successor: None, .. });
    if instruments.is_empty() || !is_running_edit {
        return Ok(Vec::new());
    }
    let from = Timestamp::now() - plan.longest_interval() * plan.execution.history.into();
    let mut revisions = Revisions::of(journal, id, &(from..Timestamp::MAX)).await?;
    let question = Combined::of(plan, &revisions.replaced());
    let times = from..revisions.newest.submitted;
    let Some(predecessor) = revisions.earlier.pop() else { return Ok(Vec::new()) };
    revisions.newest = predecessor;

    let reader = SeriesReader::open(journal, &revisions, Chunks::Touching(times.clone()), None).await?;
    let latest = reader.latest_window(&times);
    let mut observed = observed_for(reader.read(journal, latest, u64::MAX).await?, &question);
    observed.retain(|one| instruments.contains(one.instrument.as_str()));
    Ok(observed)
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
