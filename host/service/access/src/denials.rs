//! Counts the requests that the gate denies.

use prometheus::IntCounterVec;
use strum::VariantArray as _;

/// Why access is denied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, strum::IntoStaticStr, strum::VariantArray)]
#[strum(serialize_all = "snake_case")]
pub(crate) enum Denied {
    /// The request has no key, or its key is not valid.
    Unauthenticated,
    /// The key's role does not allow the action.
    Role,
    /// The tenant's policy does not allow it.
    Policy,
    /// A rate limit or a concurrency limit was exceeded.
    Rate,
}

/// The counters of denied requests. Clones share the counters.
#[derive(Clone)]
pub struct Denials(IntCounterVec);

impl Denials {
    /// Starts the counter of each reason at zero. `counters` must have one label, which gets the reason.
    pub fn new(counters: IntCounterVec) -> Self {
        for &reason in Denied::VARIANTS {
            counters.with_label_values(&[<&str>::from(reason)]);
        }
        Self(counters)
    }

    pub(crate) fn count(&self, reason: Denied) {
        self.0.with_label_values(&[<&str>::from(reason)]).inc();
    }
}
