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
        let names =
            self.0.lock().get_or_insert(inquiry.id.clone(), || inquiry.plan.secret_names().into()).clone();
        resolver.redactor_with(names.iter())
    }
}
