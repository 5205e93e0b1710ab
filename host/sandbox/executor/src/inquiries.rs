//! Caches the inquiries whose steps this host runs for another host's driver. Without the cache, a plan with
//! ten thousand steps would be read ten thousand times.

use std::sync::Arc;

use inquisitor_attempts::execution::Lost;
use inquisitor_attempts::{AttemptStore, Inquiry};
use inquisitor_manifest::plan::memory_of;
use inquisitor_values::InquiryId;
use inquisitor_values::json::Json as _;
use lru::LruCache;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

/// The maximum number of cached inquiries.
const MAX_INQUIRIES: usize = 1024;
/// The maximum total memory of the cached plans, in bytes. The most recently used plan is always kept.
const MAX_MEMORY: usize = 64 << 20;

/// An inquiry, with the memory that its plan takes.
type Entry = OnceCell<(Arc<Inquiry>, usize)>;

/// Inquiries by id. The states of their steps are left out, because they change.
pub(crate) struct InquiryCache(Mutex<LruCache<InquiryId, Arc<Entry>>>);

impl Default for InquiryCache {
    fn default() -> Self {
        Self(Mutex::new(LruCache::unbounded()))
    }
}

impl InquiryCache {
    /// Returns the inquiry from the cache or the store. Concurrent callers that ask for the same inquiry
    /// share one read.
    pub(crate) async fn get(&self, store: &dyn AttemptStore, id: &InquiryId) -> Result<Arc<Inquiry>, Lost> {
        let entry = self.0.lock().get_or_insert(id.clone(), Arc::default).clone();
        if let Some((inquiry, _)) = entry.get() {
            return Ok(inquiry.clone());
        }
        let read = entry.get_or_try_init(|| read(store, id)).await;
        let mut known = self.0.lock();
        if read.is_err() && known.peek(id).is_some_and(|entry| !entry.initialized()) {
            known.pop(id);
        }
        let memory = |entry: &Entry| entry.get().map_or(0, |(_, memory)| *memory);
        let mut kept: usize = known.iter().map(|(_, entry)| memory(entry)).sum();
        while known.len() > 1 && (known.len() > MAX_INQUIRIES || kept > MAX_MEMORY) {
            kept = kept.saturating_sub(known.pop_lru().map_or(0, |(_, entry)| memory(&entry)));
        }
        read.map(|(inquiry, _)| inquiry.clone())
    }
}

async fn read(store: &dyn AttemptStore, id: &InquiryId) -> Result<(Arc<Inquiry>, usize), Lost> {
    match store.definition(id).await {
        Ok(Some(inquiry)) => {
            let memory = inquiry.plan.to_json().map_or(0, |plan| memory_of(&plan));
            Ok((Arc::new(inquiry), memory))
        }
        Ok(None) => Err(Lost::new(format!("the inquiry {id} is not known there"))),
        Err(error) => Err(Lost::new(error.to_string())),
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_testing::{MemoryJournal, plan};

    use super::*;

    fn kept(cache: &InquiryCache) -> usize {
        cache.0.lock().len()
    }

    #[tokio::test]
    async fn an_inquiry_is_read_once_and_the_oldest_go_first() {
        let journal = MemoryJournal::default();
        let cache = InquiryCache::default();
        let mut small = plan("", "");
        small.instruments.clear();
        small.steps.clear();
        for number in 0..=MAX_INQUIRIES {
            journal.submit(&number.to_string(), "default", small.clone());
        }
        let first = cache.get(&journal, &InquiryId::new("0")).await.unwrap();
        assert!(Arc::ptr_eq(&first, &cache.get(&journal, &InquiryId::new("0")).await.unwrap()));
        for number in 1..=MAX_INQUIRIES {
            cache.get(&journal, &InquiryId::new(number.to_string())).await.unwrap();
        }
        assert_eq!(kept(&cache), MAX_INQUIRIES);
        assert!(
            !Arc::ptr_eq(&first, &cache.get(&journal, &InquiryId::new("0")).await.unwrap()),
            "it went and came back"
        );
    }

    #[tokio::test]
    async fn one_that_is_not_there_is_asked_for_again() {
        let journal = MemoryJournal::default();
        let cache = InquiryCache::default();
        let lost = cache.get(&journal, &InquiryId::new("q")).await.unwrap_err();
        assert!(lost.reason.contains("the inquiry q is not known there"), "{lost}");
        assert_eq!(kept(&cache), 0);
        journal.submit("q", "default", plan("", ""));
        assert_eq!(cache.get(&journal, &InquiryId::new("q")).await.unwrap().id, "q");
    }

    #[tokio::test]
    async fn long_plans_leave_room_for_themselves_alone() {
        let journal = MemoryJournal::default();
        let cache = InquiryCache::default();
        for id in ["a", "b", "c"] {
            let mut plan = plan("", "");
            plan.name = "[".repeat(MAX_MEMORY / 2 / memory_of(b"[["));
            journal.submit(id, "default", plan);
            cache.get(&journal, &InquiryId::new(id)).await.unwrap();
            assert_eq!(kept(&cache), 1, "{id}");
        }
    }
}
