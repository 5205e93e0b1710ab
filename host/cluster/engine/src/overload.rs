//! Notices when the host has more polls than it can do.
//!
//! A watch also misses rounds if its device is slow, or while no host drives it. Neither counts here.

use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Skipped polls are counted, and logged, once in this time.
const WINDOW: Duration = Duration::from_secs(30);
/// The host is overloaded if it has skipped more than one of this many polls. A hiccup of the disk skips fewer.
const POLLS_PER_SKIP: u64 = 10;

/// Counts the polls of all watches that this host drives.
#[derive(Default)]
pub(crate) struct Overload(Mutex<State>);

#[derive(Default)]
struct State {
    window_began: Option<Instant>,
    due: u64,
    skipped: u64,
    /// The warning about the last whole window.
    warning: Option<String>,
}

impl Overload {
    /// Returns a warning for the operator if the host has lately skipped many polls.
    pub(crate) fn warning(&self) -> Option<String> {
        let state = self.0.lock();
        if state.window_began?.elapsed() >= 2 * WINDOW {
            return None;
        }
        state.warning.clone()
    }

    /// Notes that a poll begins, after the host has skipped some that its device had time for.
    pub(crate) fn note_poll(&self, skipped: u64) {
        let mut state = self.0.lock();
        state.due += skipped + 1;
        state.skipped += skipped;
        if state.window_began.get_or_insert_with(Instant::now).elapsed() < WINDOW {
            return;
        }
        let mut warning = None;
        if state.skipped * POLLS_PER_SKIP > state.due {
            let text = format!(
                "the host has too much to do, and has skipped {} of the last {} polls; lengthen `probeInterval`, add \
                 processors or workers, or raise MAX_MEMORY if many devices answer slowly",
                state.skipped, state.due
            );
            tracing::warn!("{text}");
            warning = Some(text);
        }
        *state = State { window_began: Some(Instant::now()), due: 0, skipped: 0, warning };
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    async fn poll_for_a_window(overload: &Overload, skipped: impl Fn(u64) -> u64) {
        for second in 0..=WINDOW.as_secs() {
            overload.note_poll(skipped(second));
            advance(Duration::from_secs(1)).await;
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_warning_lasts_while_many_polls_are_skipped() {
        let overload = Overload::default();
        poll_for_a_window(&overload, |_| 1).await;
        assert!(overload.warning().unwrap().contains("skipped 31 of the last 62 polls"));
        poll_for_a_window(&overload, |second| u64::from(second == 5)).await;
        assert_eq!(overload.warning(), None);
    }

    #[tokio::test(start_paused = true)]
    async fn a_warning_ends_with_the_watches() {
        let overload = Overload::default();
        poll_for_a_window(&overload, |_| 1).await;
        advance(2 * WINDOW).await;
        assert_eq!(overload.warning(), None);
    }
}
