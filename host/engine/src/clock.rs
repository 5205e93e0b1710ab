//! The source of the current time for schedules.

use inquisitor_values::Timestamp;

/// Where schedules take the time from.
#[derive(Clone, Copy)]
pub(crate) enum Clock {
    /// The system clock, so that all members agree on when something is due.
    Wall,
    /// The timer's clock, which begins at `epoch`. Tests can pause it.
    Timer { epoch: Timestamp, start: tokio::time::Instant },
}

impl Clock {
    /// The current time.
    pub(crate) fn now(&self) -> Timestamp {
        match self {
            Self::Wall => Timestamp::now(),
            Self::Timer { epoch, start } => *epoch + start.elapsed().into(),
        }
    }
}
