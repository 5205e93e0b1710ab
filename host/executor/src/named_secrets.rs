//! The secrets of a whole inquiry. A device or a file may repeat the secret of one instrument to another.

use std::collections::BTreeSet;
use std::num::NonZero;
use std::sync::Arc;

use inquisitor_journal::Inquiry;
use inquisitor_net::redact::Redactor;
use inquisitor_net::secrets::Resolver;
use inquisitor_values::InquiryId;
use lru::LruCache;
use parking_lot::Mutex;

const MAX_INQUIRIES: NonZero<usize> = NonZero::new(16_384).unwrap();

/// Keeps the names, because finding them takes a pass over the plan. The values may change at any time.
pub(crate) struct NamedSecrets(Mutex<LruCache<InquiryId, Arc<BTreeSet<String>>>>);

impl NamedSecrets {
    pub(crate) fn new() -> Self {
        Self(Mutex::new(LruCache::new(MAX_INQUIRIES)))
    }

    pub(crate) fn redactor(&self, resolver: &Resolver<'_>, inquiry: &Inquiry) -> Redactor {
        let names =
            self.0.lock().get_or_insert(inquiry.id.clone(), || inquiry.plan.secret_names().into()).clone();
        resolver.redactor_with(names.iter())
    }
}
