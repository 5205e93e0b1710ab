//! The growing wait between the attempts at one generation of a resource.

use std::time::{Duration, Instant};

const FIRST_WAIT: Duration = Duration::from_secs(2);
const LONGEST_WAIT: Duration = Duration::from_secs(300);

#[derive(Default)]
pub(super) struct Backoff {
    wait: Duration,
    last_attempt: Option<Instant>,
}

impl Backoff {
    pub(super) fn is_waiting(&self) -> bool {
        self.last_attempt.is_some_and(|attempt| attempt.elapsed() < self.wait)
    }

    pub(super) fn count_attempt(&mut self) {
        self.wait = (self.wait * 2).clamp(FIRST_WAIT, LONGEST_WAIT);
        self.last_attempt = Some(Instant::now());
    }
}
