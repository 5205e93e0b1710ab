//! What time it is, for schedules.

/// Where schedules take the time from.
#[derive(Clone, Copy)]
pub(crate) enum Clock {
    /// The system's clock, so that every member means the same moment.
    Wall,
    /// The timer's clock, which begins at `epoch`. Tests can pause it.
    Timer { epoch: i64, start: tokio::time::Instant },
}

impl Clock {
    /// Nanoseconds since the Unix epoch.
    pub(crate) fn now(&self) -> i64 {
        match self {
            Self::Wall => inquisitor_journal::now(),
            Self::Timer { epoch, start } => {
                epoch.saturating_add(i64::try_from(start.elapsed().as_nanos()).unwrap_or(i64::MAX))
            }
        }
    }
}
