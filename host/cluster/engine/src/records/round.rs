//! Turns the answer of a call into its round for the log.

use inquisitor_journal::{Answer, Attached, Journal, JournalError, StepResult};
use inquisitor_log::{Delivery, Origin, Round, Trouble};
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::call::LogLevel;
use inquisitor_model::cause::{Cause, SkipReason};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::Observation;
use inquisitor_values::Timestamp;

use super::readings::readings_of;
use super::{failure_of, with_readings};
use crate::error::EngineError;

/// Loads the readings of an answer, and returns its round. Damaged readings become a loss.
pub(crate) async fn load_round(
    journal: &dyn Journal,
    plan: &Plan,
    step: &PlannedStep,
    number: u32,
    answer: &Answer,
) -> Result<Round, EngineError> {
    match readings_of(journal, &step.name, &answer.salvaged, &answer.result).await {
        Err(EngineError::Journal(damage @ JournalError::Damaged { .. })) => {
            Ok(damaged_round(plan, step, number, answer, &damage))
        }
        readings => Ok(round_of(plan, step, number, answer, readings?)),
    }
}

/// Returns the round of an answer whose readings cannot be read any more.
pub(crate) fn damaged_round(
    plan: &Plan,
    step: &PlannedStep,
    number: u32,
    answer: &Answer,
    damage: &JournalError,
) -> Round {
    let mut round = round_of(plan, step, number, answer, None);
    round.failure = Some(damage.to_string());
    round.losses.push(Loss::new(Part::Round, answer.trace.started, answer.trace.ended, Cause::Damaged));
    round
}

pub(super) fn round_of(
    plan: &Plan,
    step: &PlannedStep,
    number: u32,
    answer: &Answer,
    readings: Option<Observation>,
) -> Round {
    let source = plan.source_of_step(step);
    let interval = plan.probe_interval(step);
    let has_rejected_rows = has_rejected_rows(plan, step, answer);
    let mut losses = answer.trace.losses.clone();
    losses.retain(|loss| loss.what != Part::Round);
    // A server's next answer may lack the rejected rows. A file can be corrected, and pushed rows wait for the next round.
    if let StepResult::Failed(failure) = &answer.result
        && has_rejected_rows
        && interval.is_some()
        && source.and_then(Substrate::url).is_some()
    {
        let mut cause = Cause::Failed { message: failure.to_string() };
        cause.shorten();
        losses.push(Loss::new(Part::Round, answer.trace.started, answer.trace.ended, cause));
    }
    Round {
        number,
        origin: origin(source),
        started: answer.trace.started,
        ended: answer.trace.ended,
        // The rows of a first round may be from any time, unless a broker passes them on as they come.
        previous_due: interval
            .filter(|_| number > 0 || matches!(source, Some(Substrate::Stream { .. })))
            .map_or(Timestamp::EPOCH, |interval| answer.trace.started - interval),
        delivery: readings.as_ref().map(Delivery::of),
        is_backlog: false,
        failure: failure_of(&answer.result),
        has_rejected_rows,
        is_cut_off: matches!(answer.result, StepResult::Skipped { reason: SkipReason::InquiryStopped }),
        losses,
        trouble: trouble(answer),
        observed: with_readings(
            step,
            answer.trace.started,
            answer.trace.data_written,
            readings.unwrap_or_default(),
        ),
    }
}

fn trouble(answer: &Answer) -> Option<Box<Trouble>> {
    let mut warning = None;
    if let Some(Attached::Inline(lines)) = &answer.trace.logs {
        warning = lines.iter().find(|line| line.level == LogLevel::Warn).map(|line| line.message.clone());
    }
    match (answer.result.failure(), warning) {
        (None, None) => None,
        (failure, warning) => Some(Box::new(Trouble { failure: failure.cloned(), warning })),
    }
}

fn origin(source: Option<&Substrate>) -> Origin {
    match source {
        Some(source) if source.reads_host_files() => Origin::HostFile,
        Some(source) if source.is_read_again() => Origin::ReadAgain,
        Some(source) if source.is_read_once() => Origin::Pushed,
        _ => Origin::Polled,
    }
}

fn has_rejected_rows(plan: &Plan, step: &PlannedStep, answer: &Answer) -> bool {
    let StepResult::Failed(failure) = &answer.result else { return false };
    let rows_came =
        answer.trace.usage.peak_memory > 0 || plan.source_of_step(step).is_some_and(Substrate::is_read_once);
    // If an instrument has capabilities of its own and has read no rows, its device is the more likely cause.
    let instrument = step.action.instrument().and_then(|id| plan.instruments.get(id));
    let is_reader = answer.trace.usage.rows > 0 || instrument.is_some_and(|own| own.capabilities.is_empty());
    answer.has_unreadable_row() || (!failure.is_transient() && rows_came && is_reader)
}

#[cfg(test)]
mod tests {
    use inquisitor_values::{Failure, TimeSpan};

    use super::*;

    #[test]
    fn a_broker_that_refuses_the_first_round_has_no_rows_from_long_before_it() {
        let mut plan = inquisitor_testing::plan(", probeInterval: 10s", "");
        plan.substrate =
            Some(Substrate::Stream { url: "mqtt://broker".to_owned(), parameters: Default::default() });
        let step = plan.steps.iter().find(|step| plan.probe_interval(step).is_some()).unwrap();
        let started = Timestamp::from_secs(1_800_000_000);
        let refusal = Failure::Failed { message: "the password is wrong".to_owned() };
        let answer = Answer::without_call(StepResult::Failed(refusal), started, started);
        assert_eq!(round_of(&plan, step, 0, &answer, None).previous_due, started - TimeSpan::from_secs(10));
    }
}
