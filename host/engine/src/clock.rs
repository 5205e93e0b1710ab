//! The source of the current time for schedules.

use inquisitor_values::Timestamp;

/// The source of the current time for scheduling.
#[derive(Clone, Copy)]
pub(crate) enum Clock {
    /// The system clock, so that all members agree on when something is due.
    Wall,
    /// Tokio's clock, which tests can pause. The instant `start` corresponds to the time `epoch`.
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
