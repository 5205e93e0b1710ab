//! The memory that instruments, compilations and findings share, in MiB.
//!
//! A large request waits until enough is free, and the requests behind it wait too. So a quarter of the pool is set aside
//! for small requests. Small calls have their own part of it, because a call may wait long for its device, and judging
//! must not wait for that.
//!
//! Sessions that stay open between calls may keep up to half of the pool. They never wait, and large requests get what they
//! leave.

use crate::shares::{Share, Shares};

/// Requests of up to this many MiB are small.
pub const LITTLE: usize = 12;

/// A pool of memory that tenants share. Clones refer to the same pool.
#[derive(Clone)]
pub struct MemoryPool {
    large: Shares,
    small_calls: Shares,
    small_tasks: Shares,
    kept: Shares,
}

impl MemoryPool {
    /// Creates a pool with a total size of `whole` MiB.
    pub fn new(whole: usize) -> Self {
        let small = whole / 4;
        let small_tasks = small / 5;
        let kept = Shares::new((whole / 2).saturating_mul(1024));
        let kept_mib = {
            let kept = kept.clone();
            move || kept.taken() / 1024
        };
        Self {
            large: Shares::less_lent(whole - small, kept_mib),
            small_calls: Shares::with_least(small - small_tasks, LITTLE),
            small_tasks: Shares::with_least(small_tasks.max(LITTLE), LITTLE),
            kept,
        }
    }

    /// Waits for `amount` MiB. A request for more than the whole pool gets the whole pool. A call takes a
    /// [`Reservation`](crate::reservation::Reservation) instead.
    pub async fn wait(&self, tenant: Option<&str>, amount: usize) -> Share {
        let shares = if amount <= LITTLE { &self.small_tasks } else { &self.large };
        shares.wait(tenant, amount).await
    }

    /// Returns the largest amount that one request can get, in MiB.
    pub fn whole(&self) -> usize {
        self.large.whole()
    }

    /// Returns the memory of the sessions that stay open between calls, in KiB.
    pub fn kept(&self) -> &Shares {
        &self.kept
    }

    pub(crate) fn large(&self) -> &Shares {
        &self.large
    }

    pub(crate) fn small_calls(&self) -> &Shares {
        &self.small_calls
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn what_takes_little_waits_for_nothing_large() {
        let memory = MemoryPool::new(320);
        assert_eq!(memory.whole(), 240);
        let _all = memory.wait(Some("a"), 1000).await;
        assert!(timeout(MINUTE, memory.wait(Some("a"), 100)).await.is_err());
        let _little = memory.wait(Some("b"), LITTLE).await;
    }

    #[tokio::test(start_paused = true)]
    async fn open_sessions_leave_less_for_large_requests_but_stop_none() {
        let memory = MemoryPool::new(320);
        let _sessions = memory.kept().take(None, 160 * 1024, "KiB").unwrap();
        let first = timeout(MINUTE, memory.wait(None, 100)).await.unwrap();
        assert!(timeout(MINUTE, memory.wait(None, 100)).await.is_err());
        drop(first);
        timeout(MINUTE, memory.wait(None, 240)).await.unwrap();
    }
}
