//! Summarizes how each step of an inquiry ended.

use inquisitor_journal::{Inquiry, RoundCounts, StepRecord, StepResult, StepState};
use inquisitor_model::files::FileRead;
use inquisitor_report::{StepOutcome, StepStatus};

use crate::run::reads_inbox;

/// Returns how each step ended, for reports and for displays of the inquiry. For a repeated step, the outcome
/// is that of the last round. The step's attempts are counted over all rounds, and its readings over the
/// rounds that are kept. Its message says how many rounds failed or were missed.
pub fn outcomes(inquiry: &Inquiry) -> Vec<StepOutcome> {
    let steps = inquiry.plan.steps.iter().enumerate();
    steps
        .map(|(position, step)| {
            let state = inquiry.steps.get(&position);
            let (outcome, message, readings) = state.map_or((StepStatus::NotRun, None, 0), |state| {
                outcome(state, reads_inbox(&inquiry.plan, step))
            });
            StepOutcome {
                step: step.name.clone(),
                phase: step.phase.clone(),
                instrument: step.action.instrument().map(str::to_owned),
                is_cleanup: step.is_cleanup,
                attempts: state.map_or(0, |state| state.token.attempt),
                outcome,
                message,
                readings,
                files: state.map(files_read).unwrap_or_default(),
            }
        })
        .collect()
}

fn outcome(state: &StepState, rows_wait: bool) -> (StepStatus, Option<String>, usize) {
    let records: Vec<&StepRecord> =
        state.history.iter().map(|(_, record)| record).chain(&state.record).collect();
    let Some(last) = records.last() else { return (StepStatus::NotRun, None, 0) };
    let mut counts = state.counted;
    for record in &records {
        counts.add(record);
    }
    let RoundCounts { rounds, failed, empty, readings } = counts;
    let (outcome, message) = match &last.result {
        StepResult::Inline(_) | StepResult::Blob { .. } => (StepStatus::Completed, None),
        StepResult::Failed(failure) => {
            (StepStatus::Failed(failure.name().to_owned()), Some(failure.to_string()))
        }
        StepResult::Skipped { reason } => (StepStatus::Skipped, Some(reason.to_string())),
    };
    if state.round == 0 && state.missed == 0 {
        return (outcome, message, readings);
    }
    let mut notes = Vec::new();
    if failed > 0 {
        let how = if empty == failed { "brought no readings" } else { "did not complete" };
        notes.push(format!("{failed} of the last {rounds} rounds {how}"));
    }
    if state.missed > 0 && !rows_wait {
        notes.push(match state.missed {
            1 => "1 round was missed".to_owned(),
            missed => format!("{missed} rounds were missed"),
        });
    }
    notes.extend(message.map(|message| format!("the last: {message}")));
    let message = if notes.is_empty() { None } else { Some(notes.join("; ")) };
    (outcome, message, readings)
}

/// Returns details of the files that the latest round of a step read.
fn files_read(state: &StepState) -> Vec<FileRead> {
    let latest = state.record.as_ref().or(state.history.last().map(|(_, record)| record));
    latest.map(|record| record.files.clone()).unwrap_or_default()
}
