//! Decides how long to wait before a retry, and when to give up. This module reads no clock: callers pass in
//! the elapsed time.

use std::time::Duration;

/// The delay before the first retry. The delay doubles with each further retry.
const FIRST: Duration = Duration::from_millis(250);
/// The longest wait, unless the host asks for a longer one.
const LONGEST: Duration = Duration::from_secs(5);

/// Returns how long to wait before the next retry, after `failures` failures in the time `elapsed`. Returns
/// `None` if waiting would take the total time beyond `budget`. If the host asked for a specific wait
/// (`asked`), that wait takes precedence over the backoff.
pub(crate) fn wait(
    failures: u32,
    elapsed: Duration,
    budget: Duration,
    asked: Option<Duration>,
) -> Option<Duration> {
    let doubled = FIRST.saturating_mul(1 << failures.saturating_sub(1).min(16)).min(LONGEST);
    let wait = asked.map_or(doubled, |asked| asked.max(FIRST));
    // Use saturating addition, because the host may ask for an arbitrarily long wait.
    (elapsed.saturating_add(wait) <= budget).then_some(wait)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUDGET: Duration = Duration::from_secs(30);

    #[test]
    fn waits_double_up_to_a_bound_and_end_within_the_budget() {
        let mut elapsed = Duration::ZERO;
        let mut waits = Vec::new();
        while let Some(next) = wait(waits.len() as u32 + 1, elapsed, BUDGET, None) {
            elapsed += next;
            waits.push(next.as_millis());
        }
        assert_eq!(waits, [250, 500, 1000, 2000, 4000, 5000, 5000, 5000, 5000]);
        assert!(elapsed <= BUDGET);
    }

    #[test]
    fn what_the_host_asks_for_is_kept_where_there_is_time() {
        let asked = |seconds| wait(1, Duration::from_secs(10), BUDGET, Some(Duration::from_secs(seconds)));
        assert_eq!(asked(20), Some(Duration::from_secs(20)));
        assert_eq!(asked(21), None);
        assert_eq!(asked(0), Some(FIRST));
        assert_eq!(asked(u64::MAX), None);
    }

    #[test]
    fn without_a_budget_nothing_is_asked_twice() {
        assert_eq!(wait(1, Duration::ZERO, Duration::ZERO, None), None);
    }
}
