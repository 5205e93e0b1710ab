//! A short-lived cache of digests for which some fact is known, for example that the digest's blob is stored.

use std::borrow::Borrow;
use std::hash::Hash;
use std::num::NonZeroUsize;
use std::time::{Duration, Instant};

use lru::LruCache;
use parking_lot::Mutex;

/// How long a digest stays valid after it is added to the cache. This is less than the age at which a journal
/// may delete an unreferenced blob.
pub const COUNTS_FOR: Duration = Duration::from_secs(300);
/// The maximum number of digests in the cache.
const MAX_REMEMBERED: NonZeroUsize = NonZeroUsize::new(65_536).unwrap();

/// A set of recently recorded digests, each with the time at which it was recorded.
#[derive(Debug)]
pub struct RecentDigests<D: Eq + Hash>(Mutex<LruCache<D, Instant>>);

impl<D: Eq + Hash> Default for RecentDigests<D> {
    fn default() -> Self {
        Self(Mutex::new(LruCache::sparse(MAX_REMEMBERED)))
    }
}

impl<D: Eq + Hash> RecentDigests<D> {
    /// Returns whether the digest was recorded within the last [`COUNTS_FOR`].
    pub fn has<Q: Eq + Hash + ?Sized>(&self, digest: &Q) -> bool
    where
        D: Borrow<Q>,
    {
        self.has_at(digest, Instant::now())
    }

    /// Adds the digest to the cache, with the current time.
    pub fn note(&self, digest: D) {
        self.0.lock().put(digest, Instant::now());
    }

    /// Removes the digest from the cache. Call this when the cached fact about the digest may have become
    /// false.
    pub fn forget<Q: Eq + Hash + ?Sized>(&self, digest: &Q)
    where
        D: Borrow<Q>,
    {
        self.0.lock().pop(digest);
    }

    fn has_at<Q: Eq + Hash + ?Sized>(&self, digest: &Q, now: Instant) -> bool
    where
        D: Borrow<Q>,
    {
        self.0.lock().peek(digest).is_some_and(|at| now.saturating_duration_since(*at) < COUNTS_FOR)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_note_counts_until_it_is_old_or_forgotten() {
        let recent = RecentDigests::<String>::default();
        recent.note("a".into());
        assert!(recent.has("a") && !recent.has("b"));
        assert!(!recent.has_at("a", Instant::now() + COUNTS_FOR));
        recent.forget("a");
        assert!(!recent.has("a"));
    }
}
