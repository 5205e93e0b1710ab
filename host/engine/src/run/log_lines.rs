//! Log lines about failed steps and ended inquiries, for the operator. Their rate is limited, because a tenant may end as many
//! inquiries as it likes.

use std::num::NonZeroU32;

use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use inquisitor_journal::Inquiry;
use inquisitor_journal::events::Ending;
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_values::Failure;
use inquisitor_values::text::bounded;

/// Most lines of each kind in a second.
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
            tenant = inquiry.bounds.tenant,
            step = step.name,
            plugin,
            is_final,
            failure = bounded(failure.to_string()),
            "a step failed"
        );
    }

    pub(crate) fn ended(&self, inquiry: &Inquiry, ending: &Ending, took_ms: u64) {
        if self.ends.check().is_ok() {
            let tenant = &inquiry.bounds.tenant;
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
