//! Caches of responses. Callers check the client's API key before each use of a cache.

use std::any::{Any, TypeId};
use std::collections::HashMap;
use std::num::NonZeroUsize;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use bytes::Bytes;
use inquisitor_access::error::Result;
use inquisitor_conductor::Summary;
use inquisitor_journal::figures::Figures;
use inquisitor_resources::sized_cache::SizedCache;
use inquisitor_values::{InquiryId, TenantName, Timestamp};
use lru::LruCache;
use parking_lot::Mutex;

use super::plan_facts::PlanFacts;

/// The bound of each cache of values that never change, in bytes.
const MAX_KEPT: usize = 8 << 20;
/// The size in bytes of the largest answer that is cached. Sending a larger answer takes long anyway.
const MAX_ANSWER: usize = 64 << 10;
/// The minimum time for which an answer is reused. Several Prometheus servers or pages often ask at nearly
/// the same time.
const MIN_FRESH: Duration = Duration::from_secs(1);
/// The maximum time for which a response is reused. The longer a response took to compute, the longer it is
/// reused. The cap is needed because a response may have been slow only because it had to wait.
const MAX_FRESH: Duration = Duration::from_secs(30);

/// All caches of responses.
#[derive(Default)]
pub struct Caches {
    /// The details of ended inquiries.
    pub ended: EndedInquiries,
    pub(crate) plan_facts: FactsOfPlans,
    pub(crate) final_figures: FinalFigures,
    /// Responses that are slow to compute and may be slightly out of date.
    pub(crate) recent: Recent,
    /// The names of steps, for use in event streams.
    pub step_names: StepNames,
    pub(crate) sites: Mutex<HashMap<TenantName, Arc<SiteIndex>>>,
    /// The latest pushes that contained no reading.
    pub empty_pushes: EmptyPushes,
    /// The last text of `/metrics`, and when it was written.
    pub metrics: tokio::sync::Mutex<Option<(Instant, Bytes)>>,
}

/// The running inquiries of a tenant's sites, at one size of the ledger.
pub(crate) struct SiteIndex {
    pub(crate) ledger_size: u64,
    /// By the name of the site.
    pub(crate) watches: HashMap<String, Arc<[Summary]>>,
    /// The manifest id and the labels of every watch of the tenant, with or without a site.
    pub(crate) labels: Vec<(String, inquisitor_values::Labels)>,
}

/// What lists need from plans, by the id of their inquiry.
pub(crate) struct FactsOfPlans(SizedCache<InquiryId, Arc<PlanFacts>>);

impl Default for FactsOfPlans {
    fn default() -> Self {
        Self(SizedCache::new(MAX_KEPT))
    }
}

impl FactsOfPlans {
    pub(crate) fn get(&self, id: &InquiryId) -> Option<Arc<PlanFacts>> {
        self.0.get(id)
    }

    pub(crate) fn keep(&self, id: &InquiryId, facts: &Arc<PlanFacts>) {
        self.0.put(id.clone(), facts.clone(), id.len() + facts.bytes());
    }
}

/// The figures of the findings of ended inquiries, by id.
pub(crate) struct FinalFigures(pub(crate) SizedCache<InquiryId, Arc<Figures>>);

impl Default for FinalFigures {
    fn default() -> Self {
        Self(SizedCache::new(MAX_KEPT))
    }
}

/// The details of ended inquiries as JSON, by id. These details do not change after the inquiry has ended.
pub struct EndedInquiries(SizedCache<String, Bytes>);

impl Default for EndedInquiries {
    fn default() -> Self {
        Self(SizedCache::new(MAX_KEPT))
    }
}

impl EndedInquiries {
    /// The JSON of this inquiry, if it is cached.
    pub fn get(&self, id: &str) -> Option<Bytes> {
        self.0.get(id)
    }

    /// Caches the JSON of an inquiry, unless it is large.
    pub fn keep(&self, id: &str, answer: &Bytes) {
        if answer.len() <= MAX_ANSWER {
            self.0.put(id.to_owned(), answer.clone(), id.len() + answer.len());
        }
    }
}

/// Caches the latest response for each type and key, until that response expires.
#[derive(Default)]
pub(crate) struct Recent(Mutex<Slots>);

#[derive(Default)]
struct Slots {
    by_key: HashMap<(TypeId, String), Slot>,
    /// When the expired entries were last dropped.
    swept: Option<Instant>,
}

/// A cache entry. It is locked while its response is computed, so that other requests wait for that response
/// instead of computing their own.
type Slot = Arc<tokio::sync::Mutex<Option<CachedValue>>>;

struct CachedValue {
    value: Arc<dyn Any + Send + Sync>,
    until: Instant,
}

impl Recent {
    /// Returns the cached value if it is still fresh, and otherwise the result of `make`. A value stays fresh
    /// for `reuse` times as long as it took to compute.
    pub(crate) async fn get_or_make<T: Send + Sync + 'static>(
        &self,
        key: &str,
        reuse: u32,
        make: impl Future<Output = Result<T>>,
    ) -> Result<Arc<T>> {
        let slot = self.slot((TypeId::of::<T>(), key.to_owned()));
        let mut answer = slot.lock().await;
        let began = Instant::now();
        let fresh = answer.as_ref().filter(|answer| began < answer.until);
        if let Some(value) = fresh.and_then(|answer| answer.value.clone().downcast().ok()) {
            return Ok(value);
        }
        let value = Arc::new(make.await?);
        let until = Instant::now() + (began.elapsed() * reuse).clamp(MIN_FRESH, MAX_FRESH);
        *answer = Some(CachedValue { value: value.clone(), until });
        Ok(value)
    }

    /// Returns the cache entry for `key`. Also drops expired entries that no request is waiting for.
    fn slot(&self, key: (TypeId, String)) -> Slot {
        let now = Instant::now();
        let mut slots = self.0.lock();
        // A page may ask for thousands of entries, and must not look at all others for each.
        if slots.swept.is_none_or(|swept| now >= swept + MIN_FRESH) {
            slots.swept = Some(now);
            slots.by_key.retain(|_, slot| {
                let is_fresh =
                    |answer: &Option<CachedValue>| answer.as_ref().is_some_and(|answer| now < answer.until);
                slot.try_lock().map_or(true, |answer| is_fresh(&answer) || Arc::strong_count(slot) > 1)
            });
        }
        slots.by_key.entry(key).or_default().clone()
    }
}

/// The name and the instrument of each step, indexed by the step's position.
pub type Names = [(String, Option<String>)];

/// The step names of each inquiry that has an open event stream. All streams of one inquiry share the names.
#[derive(Default)]
pub struct StepNames(tokio::sync::Mutex<HashMap<String, Weak<Names>>>);

impl StepNames {
    /// Returns the step names of this inquiry. Reuses the names if another stream holds them, and otherwise
    /// awaits `read`.
    pub async fn get_or_read(
        &self,
        id: &str,
        read: impl Future<Output = Result<Option<Arc<Names>>>>,
    ) -> Result<Arc<Names>> {
        if let Some(names) = self.0.lock().await.get(id).and_then(Weak::upgrade) {
            return Ok(names);
        }
        let read = read.await?.unwrap_or_default();
        let mut known = self.0.lock().await;
        known.retain(|_, names| names.strong_count() > 0);
        // Another stream may have read the names in the meantime.
        let names: Arc<Names> = known.get(id).and_then(Weak::upgrade).unwrap_or(read);
        known.insert(id.to_owned(), Arc::downgrade(&names));
        Ok(names)
    }
}

/// Records the time and the reason for each inquiry whose latest push to this host contained no reading.
pub struct EmptyPushes(Mutex<LruCache<InquiryId, (Timestamp, String)>>);

impl Default for EmptyPushes {
    fn default() -> Self {
        const INQUIRIES: NonZeroUsize = NonZeroUsize::new(256).expect("not zero");
        Self(Mutex::new(LruCache::new(INQUIRIES)))
    }
}

impl EmptyPushes {
    /// Records the inquiry's latest push. `push` is `None` if the push contained a reading.
    pub fn note(&self, inquiry: &InquiryId, push: Option<(Timestamp, String)>) {
        match push {
            Some(push) => self.0.lock().put(inquiry.clone(), push),
            None => self.0.lock().pop(inquiry),
        };
    }

    /// Returns the time and the reason if the latest push to this inquiry contained no reading.
    pub fn of(&self, inquiry: &InquiryId) -> Option<(Timestamp, String)> {
        self.0.lock().peek(inquiry).cloned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_kept_within_their_bound() {
        let answers = EndedInquiries::default();
        let answer = Bytes::from(vec![b'x'; MAX_ANSWER]);
        for number in 0..1000 {
            answers.keep(&number.to_string(), &answer);
            answers.keep(&number.to_string(), &answer);
            assert!(answers.get(&number.to_string()).is_some());
        }
        assert_eq!(answers.get("0"), None);
        let kept = (0..1000).map(|number| number.to_string()).filter(|id| answers.get(id).is_some());
        assert!(kept.map(|id| id.len() + MAX_ANSWER).sum::<usize>() <= MAX_KEPT);
    }

    #[test]
    fn a_large_answer_is_not_kept() {
        let answers = EndedInquiries::default();
        answers.keep("a", &Bytes::from(vec![b'x'; MAX_ANSWER + 1]));
        assert_eq!(answers.get("a"), None);
    }
}
