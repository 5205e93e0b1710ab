//! Most instruments need little memory, but most manifests set no limit, and so a call may take much. If that much were
//! reserved for each call, a small host could run only few at once.
//!
//! So a call first runs with little memory. If it needs more, it runs again with its full limit, and gets that at once from
//! then on.

use std::collections::HashSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use inquisitor_journal::Failure;
use inquisitor_runtime::request::{Limits, Report};

use crate::breaker::Use;

/// Bytes of memory that a call gets first. Instruments in Rust take 1 to 2 MiB.
const MEMORY: u64 = 8 << 20;
/// Most uses that are remembered as needing more. When there are more, all are forgotten.
const MAX_KNOWN: usize = 10_000;

/// Remembers which uses of plugins need more memory.
#[derive(Default)]
pub(crate) struct FirstRunMemory(Mutex<HashSet<Use>>);

impl FirstRunMemory {
    /// The limits of a first run with little memory. `None` if it would fail anyway, or if the call may not have more.
    pub(crate) fn limits(&self, of: &Use, minimum: u64, limits: &Limits) -> Option<Limits> {
        let is_possible = limits.memory > MEMORY && minimum <= MEMORY / 2 && !self.known().contains(of);
        is_possible.then(|| limits.clone().within(MEMORY))
    }

    /// Whether the call hit the limits of its first run, and may succeed with its own.
    pub(crate) fn wants_more(&self, of: &Use, report: &Report) -> bool {
        let wants = report.outgrew_memory || matches!(report.result, Err(Failure::ResultLimit { .. }));
        if wants {
            let mut known = self.known();
            if known.len() >= MAX_KNOWN {
                known.clear();
            }
            known.insert(of.clone());
        }
        wants
    }

    fn known(&self) -> MutexGuard<'_, HashSet<Use>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::attempt::failed;

    #[test]
    fn who_wants_more_is_known_for_one_tenant() {
        let modest = FirstRunMemory::default();
        let of = |tenant: &str| Use { tenant: tenant.to_owned(), digest: "d".to_owned() };
        let usual = Limits::default();
        assert_eq!(modest.limits(&of("a"), 1 << 20, &usual).unwrap().memory, MEMORY);
        assert!(modest.limits(&of("a"), 40 << 20, &usual).is_none(), "an interpreter takes more at once");
        assert!(modest.limits(&of("a"), 0, &usual.clone().within(1 << 20)).is_none());

        let mut report = failed(Failure::Failed { message: String::new() });
        assert!(!modest.wants_more(&of("a"), &report));
        report.outgrew_memory = true;
        assert!(modest.wants_more(&of("a"), &report));
        assert!(modest.limits(&of("a"), 0, &usual).is_none());
        assert!(modest.limits(&of("b"), 0, &usual).is_some());
    }
}
