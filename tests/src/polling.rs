//! Waits for something that a test can only find out by asking.

use std::time::{Duration, Instant};

use crate::server::PATIENCE;

/// The pause after a question lasts this many times as long as the question did. A question may start the binary, and
/// tests that wait must leave the processors to those that compute.
const PAUSE_FACTOR: u32 = 9;
const SHORTEST_PAUSE: Duration = Duration::from_millis(20);
/// Some tests send a reading with each question, and their sensors must not fall silent.
const LONGEST_PAUSE: Duration = Duration::from_millis(500);

/// Asks until there is an answer. Returns `None` if there is none within [`PATIENCE`].
pub fn patiently<T>(mut ask: impl FnMut() -> Option<T>) -> Option<T> {
    let end = Instant::now() + PATIENCE;
    loop {
        let asked = Instant::now();
        let answer = ask();
        if answer.is_some() || Instant::now() >= end {
            return answer;
        }
        std::thread::sleep((asked.elapsed() * PAUSE_FACTOR).clamp(SHORTEST_PAUSE, LONGEST_PAUSE));
    }
}

/// Waits until a condition holds.
///
/// # Panics
/// If it does not hold within [`PATIENCE`].
#[track_caller]
pub fn until(what: &str, mut holds: impl FnMut() -> bool) {
    assert!(patiently(|| holds().then_some(())).is_some(), "waited in vain for {what}");
}
