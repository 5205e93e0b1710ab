//! Measures how long a condition has held, or has not held.

use std::time::Duration;

use tokio::time::Instant;

/// Whether a condition holds, and since when.
pub(crate) struct Lasting {
    holds: bool,
    since: Instant,
}

impl Lasting {
    pub(crate) fn new() -> Self {
        Self { holds: false, since: Instant::now() }
    }

    pub(crate) fn holds(&self) -> bool {
        self.holds
    }

    /// Notes the present state, and returns how long it has lasted.
    pub(crate) fn note(&mut self, holds: bool) -> Duration {
        if self.holds != holds {
            *self = Self { holds, since: Instant::now() };
        }
        self.since.elapsed()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_time_begins_anew_with_each_change() {
        let mut condition = Lasting::new();
        let mut minutes = Vec::new();
        for holds in [true, false, false, true, true, true] {
            minutes.push(condition.note(holds).as_secs() / 60);
            tokio::time::advance(Duration::from_mins(1)).await;
        }
        assert_eq!(minutes, [0, 0, 1, 0, 1, 2]);
    }
}
