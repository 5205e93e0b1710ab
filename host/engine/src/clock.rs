//! What time it is, for schedules.

use inquisitor_values::Timestamp;

/// Where schedules take the time from.
#[derive(Clone, Copy)]
pub(crate) enum Clock {
    /// The system's clock, so that every member means the same moment.
    Wall,
    /// The timer's clock, which begins at `epoch`. Tests can pause it.
    Timer { epoch: Timestamp, start: tokio::time::Instant },
}

impl Clock {
    /// Nanoseconds since the Unix epoch.
    pub(crate) fn now(&self) -> Timestamp {
        match self {
            Self::Wall => Timestamp::now(),
            Self::Timer { epoch, start } => *epoch + start.elapsed().into(),
        }
    }
}
