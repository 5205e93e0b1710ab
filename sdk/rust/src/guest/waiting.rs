//! Waiting for the host with a time limit.

use std::time::Duration;

use wasip2::clocks::monotonic_clock;
use wasip2::io::poll::{Pollable, poll};

use crate::duration::nanoseconds;

/// The end of a time limit.
#[derive(Clone, Copy)]
pub(super) struct Until(u64);

impl Until {
    pub(super) fn after(wait: Duration) -> Self {
        Self(monotonic_clock::now().saturating_add(nanoseconds(wait)))
    }

    /// Wait until something is ready. Returns false if the time is over.
    pub(super) fn ready(self, pollable: &Pollable) -> bool {
        if pollable.ready() {
            return true;
        }
        let end = monotonic_clock::subscribe_instant(self.0);
        poll(&[pollable, &end]).contains(&0)
    }
}
