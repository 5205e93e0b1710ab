//! Holds the [`Worker`] that runs steps on this member at the leader's request.

use std::sync::{Arc, Weak};

use inquisitor_journal::execution::Worker;
use parking_lot::Mutex;

/// Holds a weak reference to this member's worker. No worker is available before one is set, or after it is
/// dropped.
#[derive(Default)]
pub(crate) struct Slot(Mutex<Option<Weak<dyn Worker>>>);

impl Slot {
    pub(crate) fn set(&self, worker: &Arc<dyn Worker>) {
        *self.0.lock() = Some(Arc::downgrade(worker));
    }

    /// Returns the worker.
    ///
    /// # Errors
    /// If there is no worker.
    pub(crate) fn worker(&self) -> Result<Arc<dyn Worker>, String> {
        let there = self.0.lock().clone();
        there.and_then(|worker| worker.upgrade()).ok_or_else(|| "it runs no steps yet".to_owned())
    }
}
