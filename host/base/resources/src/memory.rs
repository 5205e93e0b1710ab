//! The memory that instruments, compilations and findings share, in MiB.
//!
//! A quarter of the pool is reserved for small requests. A large request waits until enough is free, and the
//! requests behind it wait too. Without the reserve, most inquiries would wait for the few large inquiries of
//! other tenants.

use crate::shares::{Share, Shares};

/// Requests of up to this many MiB are small.
pub const LITTLE: usize = 12;
/// The maximum size of the reserve for small requests, in MiB. This is enough for more small requests than
/// are ever active at once.
const MOST_KEPT: usize = 1024;

/// A pool of memory that tenants share. Clones refer to the same pool.
#[derive(Clone)]
pub struct MemoryPool {
    usual: Shares,
    little: Shares,
}

impl MemoryPool {
    /// Creates a pool with a total size of `whole` MiB.
    pub fn new(whole: usize) -> Self {
        let little = (whole / 4).min(MOST_KEPT);
        Self { usual: Shares::new(whole - little), little: Shares::with_least(little, LITTLE) }
    }

    /// Waits for `amount` MiB. A request for more than the whole pool gets the whole pool.
    pub async fn wait(&self, tenant: Option<&str>, amount: usize) -> Share {
        let shares = if amount <= LITTLE { &self.little } else { &self.usual };
        shares.wait(tenant, amount).await
    }

    /// Returns whether a tenant would get `amount` MiB without waiting, and `amount` is at most an eighth of
    /// the pool.
    pub fn has_plenty(&self, tenant: &str, amount: usize) -> bool {
        amount.saturating_mul(8) <= self.whole() && self.usual.has_room(Some(tenant), amount)
    }

    /// Returns the largest amount that one request can get, in MiB.
    pub fn whole(&self) -> usize {
        self.usual.whole()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn what_takes_little_waits_for_nothing_large() {
        let memory = MemoryPool::new(320);
        assert_eq!(memory.whole(), 240);
        let _all = memory.wait(Some("a"), 1000).await;
        let waits = memory.wait(Some("a"), 100);
        assert!(tokio::time::timeout(std::time::Duration::from_millis(10), waits).await.is_err());
        let _little = memory.wait(Some("b"), LITTLE).await;
    }
}
