//! Caches the last response that had an `ETag` (RFC 9110), so that the next round can send a conditional
//! request. An inquiry that polls every few seconds then puts little load on the API.

use std::collections::HashMap;
use std::fs::File;
use std::time::{Duration, Instant};

use http::HeaderValue;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::{InquiryId, TenantName};
use parking_lot::Mutex;

use super::pages::Fetched;

/// The maximum number of cached answers, and the maximum size of each in bytes.
const MAX_ANSWERS: usize = 64;
const MAX_BYTES: u64 = 16 << 20;
/// How long an unused response stays in the cache.
const KEPT_FOR: Duration = Duration::from_secs(3600);

/// Cached responses. Only sources whose response is always a single page are cached.
pub(super) struct Cache {
    answers: Mutex<HashMap<Key, Cached>>,
    slots: Shares,
}

#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Key {
    pub(super) inquiry: InquiryId,
    /// The digest of the source's URL and parameters.
    pub(super) source: String,
}

struct Cached {
    tag: HeaderValue,
    rows: File,
    is_json: bool,
    used: Instant,
    _slot: Share,
}

impl Default for Cache {
    fn default() -> Self {
        Self { answers: Mutex::default(), slots: Shares::new(MAX_ANSWERS) }
    }
}

impl Cache {
    pub(super) fn get(&self, key: &Key) -> Option<Fetched> {
        let mut answers = self.answers.lock();
        let cached = answers.get_mut(key)?;
        cached.used = Instant::now();
        let file = cached.rows.try_clone().ok()?;
        let tag = Some(cached.tag.clone());
        Some(Fetched { file, is_json: cached.is_json, missing: Vec::new(), total: None, tag })
    }

    /// Caches a response if it has an `ETag`, it is small, and the tenant has a free cache slot.
    pub(super) fn keep(&self, tenant: &TenantName, key: &Key, fetched: &Fetched) {
        let Fetched { file: rows, is_json, tag: Some(tag), .. } = fetched else { return };
        let is_small = rows.metadata().is_ok_and(|metadata| metadata.len() <= MAX_BYTES);
        let mut answers = self.answers.lock();
        answers.retain(|known, cached| cached.used.elapsed() < KEPT_FOR && known != key);
        if is_small
            && let Ok(rows) = rows.try_clone()
            && let Ok(slot) = self.slots.take(Some(tenant), 1, "answers")
        {
            answers.insert(
                key.clone(),
                Cached { tag: tag.clone(), rows, is_json: *is_json, used: Instant::now(), _slot: slot },
            );
        }
    }

    pub(super) fn forget(&self, inquiry: &InquiryId) {
        self.answers.lock().retain(|key, _| key.inquiry != *inquiry);
    }
}
