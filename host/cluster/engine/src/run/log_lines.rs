//! Log lines for the operator about failed steps and ended inquiries. The lines are rate-limited, because a
//! tenant can end any number of inquiries.

use std::num::NonZeroU32;

use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use inquisitor_journal::Inquiry;
use inquisitor_journal::events::Ending;
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_values::Failure;
use inquisitor_values::text::bounded;

/// The maximum number of lines of each kind per second.
const MOST: NonZeroU32 = NonZeroU32::new(10).unwrap();

pub(crate) struct LogLines {
    failures: DefaultDirectRateLimiter,
    ends: DefaultDirectRateLimiter,
}

impl Default for LogLines {
    fn default() -> Self {
        let limiter = || RateLimiter::direct(Quota::per_second(MOST));
        Self { failures: limiter(), ends: limiter() }
    }
}

impl LogLines {
    /// Logs that an attempt at a step failed. `is_final` is true if the round will not be retried.
    pub(crate) fn failed(&self, inquiry: &Inquiry, step: &PlannedStep, failure: &Failure, is_final: bool) {
        if self.failures.check().is_err() {
            return;
        }
        let instrument = step.action.instrument();
        let plugin =
            instrument.and_then(|id| inquiry.plan.instruments.get(id)).map(|planned| &planned.plugin);
        tracing::info!(
            inquiry = inquiry.id.as_str(),
            tenant = inquiry.bounds.tenant.as_str(),
            step = step.name,
            plugin,
            is_final,
            failure = bounded(failure.to_string()),
            "a step failed"
        );
    }

    pub(crate) fn ended(&self, inquiry: &Inquiry, ending: &Ending, took_ms: u64) {
        if self.ends.check().is_ok() {
            let tenant = inquiry.bounds.tenant.as_str();
            tracing::info!(
                inquiry = inquiry.id.as_str(),
                tenant,
                outcome = ending.name(),
                took_ms,
                "an inquiry ended"
            );
        }
    }
}
