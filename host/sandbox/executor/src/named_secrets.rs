//! Finds all secrets of an inquiry, for redaction. Redacting only an instrument's own secrets is not enough,
//! because a device or a file may reveal one instrument's secret to another.

use std::collections::BTreeSet;
use std::num::NonZero;
use std::sync::Arc;

use inquisitor_attempts::Inquiry;
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::Resolver;
use inquisitor_values::InquiryId;
use lru::LruCache;
use parking_lot::Mutex;

const MAX_INQUIRIES: NonZero<usize> = NonZero::new(16_384).unwrap();

/// A cache of each inquiry's secret names, because finding them takes a pass over the plan. The values are
/// not cached, because they may change at any time.
pub(crate) struct NamedSecrets(Mutex<LruCache<InquiryId, Arc<BTreeSet<String>>>>);

impl NamedSecrets {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(LruCache::new(MAX_INQUIRIES)))
    }

    pub(crate) fn redactor(&self, resolver: &Resolver<'_>, inquiry: &Inquiry) -> Redactor {
        resolver.redactor_with(self.names(inquiry).iter())
    }

    /// Returns the present value of each of the inquiry's secrets, or `None` for one that cannot be read.
    pub(crate) fn values(&self, resolver: &Resolver<'_>, inquiry: &Inquiry) -> Vec<Option<String>> {
        self.names(inquiry).iter().map(|name| resolver.look_up(name).ok()).collect()
    }

    fn names(&self, inquiry: &Inquiry) -> Arc<BTreeSet<String>> {
        self.0.lock().get_or_insert_ref(&inquiry.id, || inquiry.plan.secret_names().into()).clone()
    }
}
