//! The clock of a test bench.

use std::cell::Cell;
use std::time::Duration;

use crate::duration::nanoseconds;

/// Moves only when the instrument waits.
pub(super) struct Clock {
    pub(super) wall: Cell<i64>,
    pub(super) passed: Cell<u64>,
}

impl Clock {
    pub(super) fn pass(&self, duration: Duration) {
        let nanoseconds = nanoseconds(duration);
        self.passed.set(self.passed.get().saturating_add(nanoseconds));
        self.wall.set(self.wall.get().saturating_add(i64::try_from(nanoseconds).unwrap_or(i64::MAX)));
    }
}
