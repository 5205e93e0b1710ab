//! Measures how long ago a stored time was, on a clock that is never set.

use std::collections::HashMap;

use inquisitor_values::{TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::time::Instant;

/// The ages of the times that the outbox waits for. The calendar gives an age only when its time is first seen.
pub(crate) struct Ages {
    /// When the present pass over the outbox began.
    pass: Instant,
    known: Mutex<HashMap<Timestamp, Age>>,
}

struct Age {
    at_first_sight: TimeSpan,
    first_pass: Instant,
    last_pass: Instant,
}

impl Ages {
    pub(crate) fn new() -> Self {
        Self { pass: Instant::now(), known: Mutex::default() }
    }

    /// Moves on to the present, and forgets the times that the last pass did not ask for.
    pub(crate) fn begin_pass(&mut self) {
        self.known.get_mut().retain(|_, age| age.last_pass == self.pass);
        self.pass = Instant::now();
    }

    /// Returns how long ago `time` was. `now` is the calendar's present.
    pub(crate) fn of(&self, time: Timestamp, now: Timestamp) -> TimeSpan {
        let first = Age { at_first_sight: now.since(time), first_pass: self.pass, last_pass: self.pass };
        let mut known = self.known.lock();
        let age = known.entry(time).or_insert(first);
        age.last_pass = self.pass;
        age.at_first_sight + TimeSpan::from(self.pass.duration_since(age.first_pass))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_step_of_the_calendar_changes_no_age() {
        let mut ages = Ages::new();
        let sent = Timestamp::from_secs(1_800_000_000);
        assert_eq!(ages.of(sent, sent + TimeSpan::MINUTE), TimeSpan::MINUTE);
        tokio::time::advance(TimeSpan::MINUTE.into()).await;
        for now in [sent - TimeSpan::HOUR, sent + TimeSpan::DAY] {
            ages.begin_pass();
            assert_eq!(ages.of(sent, now), 2 * TimeSpan::MINUTE);
        }
    }
}
