//! Durations for the host's clock and for messages.

use std::time::Duration;

pub(crate) fn nanoseconds(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

/// Displays a duration for people.
pub(crate) struct Words(pub(crate) Duration);

impl std::fmt::Display for Words {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.0 < Duration::from_secs(1) {
            write!(formatter, "{} ms", self.0.as_millis())
        } else {
            write!(formatter, "{} s", (self.0.as_secs_f64() * 10.0).round() / 10.0)
        }
    }
}
