//! Detects that the host's clock was set, by comparing it with a clock that is never set.

use std::time::Instant;

use inquisitor_values::{TimeSpan, Timestamp};

/// Remembers the last reading of both clocks.
#[derive(Debug, Default)]
pub struct ClockSteps(Option<(Timestamp, Instant)>);

impl ClockSteps {
    /// Returns what the calendar would show if nobody had set it since the last call. `calendar` and `instant` are
    /// readings of the two clocks at one moment.
    pub fn expected(&mut self, calendar: Timestamp, instant: Instant) -> Timestamp {
        match self.0.replace((calendar, instant)) {
            Some((before, then)) => before + TimeSpan::from(instant.duration_since(then)),
            None => calendar,
        }
    }
}
