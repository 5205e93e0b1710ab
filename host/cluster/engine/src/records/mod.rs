//! Reads the record of an attempt: its readings, its failure, and the round that it gives for a log.

mod once;
pub(crate) mod readings;
mod round;

use inquisitor_journal::{Inquiry, Journal, StepRecord, StepResult};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_values::Timestamp;

pub(crate) use self::once::OnceRecorded;
use self::readings::readings_in;
pub(crate) use self::round::{damaged_round, load_round};
use crate::error::EngineError;

/// Returns whether the readings of a step are used in the finding.
pub(crate) fn counts(step: &PlannedStep) -> bool {
    matches!(step.action, Action::Observe { counts: true, .. })
}

/// Returns whether later measurements rely on a step whose own readings are not used in the finding.
pub(crate) fn only_sets(plan: &Plan, step: &PlannedStep) -> bool {
    !counts(step) && plan.sets_device(step)
}

/// Returns the memory in bytes that the recorded readings of an inquiry that runs once take while its finding is computed.
pub(crate) fn readings_memory(inquiry: &Inquiry) -> usize {
    inquiry.steps.values().flat_map(|state| &state.record).map(StepRecord::readings_memory).sum()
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
    if let (None, Some(failure)) = (&readings, failure_of(&record.result)) {
        return Err(failure);
    }
    Ok(with_readings(step, record.started, record.data_written, readings.unwrap_or_default()))
}

fn with_readings(
    step: &PlannedStep,
    started: Timestamp,
    data_written: Option<Timestamp>,
    observation: Observation,
) -> Observed {
    Observed {
        instrument: step.action.instrument().unwrap_or_default().into(),
        step: step.name.clone(),
        time: data_written.map_or(started, |written| written.min(started)),
        observation,
    }
}

/// Returns why a round did not complete.
pub(crate) fn failure_of(result: &StepResult) -> Option<String> {
    match result {
        StepResult::Failed(failure) => Some(failure.to_string()),
        StepResult::Skipped { reason } => Some(format!("skipped: {reason}")),
        StepResult::Inline(_) | StepResult::Blob { .. } => None,
    }
}
