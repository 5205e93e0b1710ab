//! Converts the journal's records into the rounds of a history, and decides whether the history stays in
//! memory.

use inquisitor_journal::{Inquiry, Journal, JournalError, StepRecord, StepResult};
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::Watch;
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_resources::shares::Shares;
use inquisitor_sources::Sources;
use inquisitor_values::{TenantName, TimeSpan, Timestamp};

use super::losses::Reported;
use super::readings::readings_in;
use super::short::can_be_short;
use super::{Added, History, HistoryLocation, MAX_HELD, Round, counts, only_sets};
use crate::error::EngineError;

/// Returns whether the round failed because of the rows that it received. See [`Round::broken_at`].
fn failed_on_rows(plan: &Plan, step: &PlannedStep, record: &StepRecord) -> bool {
    let StepResult::Failed(failure) = &record.result else { return false };
    let rows_came =
        record.usage.peak_memory > 0 || plan.source_of_step(step).is_some_and(Substrate::is_read_once);
    // If an instrument has capabilities of its own and has read no rows, its failure was probably caused by
    // its device and not by the rows.
    let instrument = step.action.instrument().and_then(|id| plan.instruments.get(id));
    let is_reader = record.usage.rows > 0 || instrument.is_some_and(|own| own.capabilities.is_empty());
    record.has_unreadable_row() || (!failure.is_transient() && rows_came && is_reader)
}

/// Collects the losses of a round. If the round failed on rows from a server, those rows count as lost,
/// because the server's next response may not include them. Other rows are not lost: a file can be corrected,
/// and pushed rows stay for the next round.
fn reported(plan: &Plan, step: &PlannedStep, record: &StepRecord, number: u32) -> Reported {
    let mut losses: Vec<Loss> =
        record.losses.iter().filter(|loss| loss.what != Part::Round).cloned().collect();
    let interval = plan.probe_interval(step);
    if let StepResult::Failed(failure) = &record.result
        && interval.is_some()
        && plan.source_of_step(step).and_then(Substrate::url).is_some()
        && failed_on_rows(plan, step, record)
    {
        let mut cause = Cause::Failed { message: failure.to_string() };
        cause.shorten();
        losses.push(Loss::new(Part::Round, record.started, record.ended, cause));
    }
    Reported {
        instrument: step.action.instrument().unwrap_or_default().to_owned(),
        started: record.started,
        // A first round has no previous round, and its rows may be from any time. So it uses the epoch.
        previous: interval
            .filter(|_| number > 0)
            .map_or(Timestamp::EPOCH, |interval| record.started - interval),
        losses,
        is_of_file: plan.source_of_step(step).is_some_and(Substrate::reads_host_files),
    }
}

/// Keeps a history in memory until the next finding, if necessary [in short](super::short). If there is no room for that, the
/// history is dropped and later read from the journal again.
pub(crate) fn keep_history(memory: &Shares, inquiry: &Inquiry, mut history: Box<History>) -> HistoryLocation {
    let tenant = &inquiry.bounds.tenant;
    if !history.is_short && reserve(memory, tenant, &mut history) {
        return HistoryLocation::Here(history);
    }
    if !can_be_short(&inquiry.plan) {
        return HistoryLocation::Stored;
    }
    history.shorten(&inquiry.plan);
    // Other watches may hold all the memory. As much as this is held between two findings anyway.
    if reserve(memory, tenant, &mut history) || history.kept.bytes_at_rest <= MAX_HELD {
        return HistoryLocation::Here(history);
    }
    HistoryLocation::Stored
}

/// Reserves the memory of a history's readings. Returns whether there was room.
fn reserve(memory: &Shares, tenant: &TenantName, history: &mut History) -> bool {
    // Release the old memory share first, because it was sized for other readings.
    history._share = None;
    history.kept_with = history.kept.bytes_at_rest;
    let size = history.kept.bytes_at_rest >> 10;
    if size <= memory.whole() {
        history._share = memory.take(Some(tenant), size, "histories").ok();
    }
    history._share.is_some()
}

/// Returns the positions of the steps that have not yet read all rows that reached the host. Unread broker
/// messages count only if `has_ended` is true, because the messages of a round in progress also look unread.
pub(crate) async fn behind(
    journal: &dyn Journal,
    sources: &Sources,
    inquiry: &Inquiry,
    has_ended: bool,
) -> Result<Vec<usize>, EngineError> {
    let plan = &inquiry.plan;
    let source = |position: &usize| plan.source_of_step(plan.steps.get(*position)?);
    let mut behind = Vec::new();
    if plan.pushed_source().is_some() {
        behind = journal.behind(&inquiry.id).await?;
        // The journal tracks pushed rows for every step, including steps with a different source. Keep only
        // the steps that read the pushed source.
        behind.retain(|position| source(position) == plan.pushed_source());
    }
    if has_ended {
        behind.extend(sources.behind(&inquiry.id));
    }
    Ok(behind)
}

/// How long after its end a pause is still taken into account. This matters only for readings that were taken
/// during the pause and arrive even later than this.
const PAUSES_MATTER: TimeSpan = TimeSpan::from_days(31);

/// Reads the alarms and pauses of an inquiry. Returns `None` if it has no alarms.
pub(crate) async fn read_watch(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    now: Timestamp,
) -> Result<Option<Watch>, EngineError> {
    if !inquiry.plan.has_alarms() {
        return Ok(None);
    }
    Ok(Some(journal.watch(&inquiry.id, now - PAUSES_MATTER).await?))
}

/// Returns the memory in bytes that the recorded readings of all steps take while a finding is computed from
/// them.
pub(crate) fn readings_memory(inquiry: &Inquiry) -> usize {
    let records = inquiry
        .steps
        .values()
        .flat_map(|state| state.history.iter().map(|(_, record)| record).chain(&state.record));
    records.map(StepRecord::readings_memory).sum()
}

/// Builds a history from the inquiry's own records, without inheriting from a predecessor.
pub(crate) async fn read_rounds(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    is_continuous: bool,
) -> Result<History, EngineError> {
    let mut history = History::new(&inquiry.plan, is_continuous.then_some(inquiry.submitted));
    add_rounds(journal, inquiry, &mut history).await.map(|()| history)
}

/// Adds the rounds that the history lacks, taking them from the records in `inquiry`.
pub(crate) async fn add_rounds(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    history: &mut History,
) -> Result<(), EngineError> {
    for (position, _) in inquiry.plan.steps.iter().enumerate().filter(|(_, step)| counts(step)) {
        let Some(state) = inquiry.steps.get(&position) else { continue };
        let earlier = state.history.iter().map(|(number, record)| (*number, record));
        let last = state.record.iter().map(|record| (state.round, record));
        let next = history.next_round(position);
        for (number, record) in earlier.chain(last).filter(|(number, _)| *number >= next) {
            history.adopt_summaries(record);
            history.push(round(journal, &inquiry.plan, position, number, record).await?);
        }
    }
    if history.since.is_none() {
        let has_checks = inquiry.plan.has_checks();
        for (position, state) in &inquiry.steps {
            if let Some(record) = &state.record
                && inquiry.plan.steps.get(*position).is_some_and(|step| only_sets(&inquiry.plan, step))
            {
                let step = &inquiry.plan.steps[*position];
                let outcome = if has_checks {
                    outcome(journal, step, record).await?
                } else {
                    observed(step, record, None)
                };
                history.push_setting(&inquiry.plan, *position, record, outcome);
            }
        }
    }
    Ok(())
}

/// Converts the record of a round into an addition to the history of a continuous inquiry.
pub(crate) async fn added(
    journal: &dyn Journal,
    plan: &Plan,
    position: usize,
    number: u32,
    record: &StepRecord,
) -> Result<Added, EngineError> {
    if !counts(&plan.steps[position]) {
        return Ok(Added::Nothing);
    }
    // Compare with four times `MAX_HELD`, because `memory()` overestimates the memory that the rows of a
    // series take between findings. `HistoryLocation::add` counts them more exactly.
    if record.readings_memory() > 4 * MAX_HELD {
        return Ok(Added::InJournal);
    }
    Ok(Added::Round(Box::new(round(journal, plan, position, number, record).await?)))
}

async fn round(
    journal: &dyn Journal,
    plan: &Plan,
    position: usize,
    number: u32,
    record: &StepRecord,
) -> Result<Round, EngineError> {
    match outcome(journal, &plan.steps[position], record).await {
        Err(EngineError::Journal(damage @ JournalError::Damaged { .. })) => {
            let mut round = round_of(plan, position, number, record, Err(damage.to_string()));
            round.reported.losses.push(Loss::new(Part::Round, record.started, record.ended, Cause::Damaged));
            Ok(round)
        }
        read => Ok(round_of(plan, position, number, record, read?)),
    }
}

pub(crate) fn round_of(
    plan: &Plan,
    position: usize,
    number: u32,
    record: &StepRecord,
    outcome: Result<Observed, String>,
) -> Round {
    let step = &plan.steps[position];
    Round {
        position,
        number,
        outcome,
        failure: failure_of(record),
        broken_at: failed_on_rows(plan, step, record).then_some(record.started),
        ended: record.ended,
        reported: reported(plan, step, record, number),
    }
}

/// Returns the readings of a record, or the reason why it has none. A round may have readings although it has failed.
///
/// # Errors
/// If the readings are in a blob that is missing or damaged.
pub async fn outcome(
    journal: &dyn Journal,
    step: &PlannedStep,
    record: &StepRecord,
) -> Result<Result<Observed, String>, EngineError> {
    Ok(observed(step, record, readings_in(journal, &step.name, record).await?))
}

/// Like [`outcome`], for a caller that has already loaded the record's readings.
pub(crate) fn observed(
    step: &PlannedStep,
    record: &StepRecord,
    readings: Option<Observation>,
) -> Result<Observed, String> {
    if let (None, Some(failure)) = (&readings, failure_of(record)) {
        return Err(failure);
    }
    Ok(Observed {
        instrument: step.action.instrument().unwrap_or_default().into(),
        step: step.name.clone(),
        time: record.data_written.map_or(record.started, |written| written.min(record.started)),
        observation: readings.unwrap_or_default(),
    })
}

/// Returns why a round did not complete.
pub(crate) fn failure_of(record: &StepRecord) -> Option<String> {
    match &record.result {
        StepResult::Failed(failure) => Some(failure.to_string()),
        StepResult::Skipped { reason } => Some(format!("skipped: {reason}")),
        StepResult::Inline(_) | StepResult::Blob { .. } => None,
    }
}
