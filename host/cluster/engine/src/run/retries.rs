//! Decides whether and when a failed call is made again.

use std::time::Duration;

use inquisitor_journal::events::Event;
use inquisitor_journal::{StepResult, StepState};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::text::bounded;
use inquisitor_values::{Failure, Timestamp};

use super::call::Calls;
use super::context::Run;

/// The longest wait between two attempts, whatever the backoff or the instrument asks for.
const MAX_WAIT: Duration = Duration::from_secs(300);

/// The smallest number of attempts at a cleanup step, whatever the manifest's retry policy says.
const CLEANUP_ATTEMPTS: u32 = 4;

/// A failed call that is made again.
pub(super) struct Retry {
    failure: Failure,
    wait: Duration,
}

impl Run<'_> {
    /// Returns `None` if the step or its round ends with this result. `failed` is the number of failed calls before it.
    pub(super) fn retry(&self, calls: &Calls, result: &StepResult, failed: u32) -> Option<Retry> {
        let execution = &self.inquiry.plan.execution;
        let step = &self.inquiry.plan.steps[calls.position];
        let failure = result.failure()?;
        let max_attempts = if step.is_cleanup {
            execution.max_attempts.max(CLEANUP_ATTEMPTS)
        } else {
            execution.max_attempts
        };
        if step.at_most_once || failed + 1 >= max_attempts {
            return None;
        }
        let wait = wait_before_retry(failure, failed, execution.backoff_factor)?;
        if self.begins_in_time(calls, wait) { Some(Retry { failure: failure.clone(), wait }) } else { None }
    }

    /// Announces a retry, and waits for it. Returns false if the inquiry was handed back first.
    pub(super) async fn wait_for(&self, calls: &Calls, Retry { failure, wait }: Retry) -> bool {
        let step = &self.inquiry.plan.steps[calls.position];
        self.log_lines.failed(self.inquiry, step, &failure, false);
        self.emit(Event::StepRetried {
            step: step.name.clone(),
            attempt: calls.number,
            failure: bounded(failure.to_string()),
            wait_ms: u64::try_from(wait.as_millis()).unwrap_or(u64::MAX),
        });
        self.pause(wait).await
    }
}

/// Returns the time at which a failed step is retried, or `None` if no retry is due.
pub fn next_attempt(plan: &Plan, step: &StepState) -> Option<Timestamp> {
    let (last, before) = step.earlier.split_last().filter(|_| step.record.is_none())?;
    let StepResult::Failed(failure) = &last.result else { return None };
    let before = u32::try_from(before.len()).unwrap_or(u32::MAX);
    let wait = wait_before_retry(failure, before, plan.execution.backoff_factor)?;
    Some(last.ended + wait.into())
}

/// How long to wait before another attempt; `None` if another attempt is pointless.
fn wait_before_retry(failure: &Failure, failed_before: u32, backoff_factor: f64) -> Option<Duration> {
    if !failure.is_transient() {
        return None;
    }
    let backoff = backoff_factor * f64::from(2_u32.saturating_pow(failed_before));
    let asked = match failure {
        Failure::Unavailable { retry_after: Some(wait), .. } => Duration::from(*wait),
        _ => Duration::ZERO,
    };
    let backoff = Duration::try_from_secs_f64(backoff).unwrap_or(MAX_WAIT);
    Some(backoff.max(asked).min(MAX_WAIT))
}

#[cfg(test)]
mod tests {
    use inquisitor_values::TimeSpan;

    use super::*;

    #[test]
    fn waits_double_and_honour_what_the_instrument_asks() {
        let gone = Failure::Unavailable { message: String::new(), retry_after: None };
        assert_eq!(wait_before_retry(&gone, 0, 1.0), Some(Duration::from_secs(1)));
        assert_eq!(wait_before_retry(&gone, 2, 0.5), Some(Duration::from_secs(2)));
        let later =
            Failure::Unavailable { message: String::new(), retry_after: Some(TimeSpan::from_secs(7)) };
        assert_eq!(wait_before_retry(&later, 0, 1.0), Some(Duration::from_secs(7)));
        assert_eq!(wait_before_retry(&gone, 31, 10.0), Some(MAX_WAIT));
        assert_eq!(wait_before_retry(&gone, 200, 10.0), Some(MAX_WAIT));
    }

    #[test]
    fn what_will_fail_again_is_not_tried_again() {
        assert_eq!(wait_before_retry(&Failure::Failed { message: String::new() }, 0, 1.0), None);
        assert_eq!(wait_before_retry(&Failure::Trap { message: String::new() }, 0, 1.0), None);
    }
}
