//! The inquiries of a lineage that cover a range of time. Each edit of a manifest creates a new inquiry.

use std::ops::Range;
use std::sync::Arc;

use inquisitor_findings::revisions::Replaced;
use inquisitor_journal::{Inquiry, LineageStore};
use inquisitor_values::{InquiryId, Timestamp};

use crate::error::EngineError;

/// A chain of inquiries in which each took over from the previous one. The states of their steps are not
/// included.
#[derive(Clone)]
pub struct Revisions {
    /// The inquiries before `newest`, oldest first.
    pub earlier: Vec<Arc<Inquiry>>,
    /// The last inquiry of the chain.
    pub newest: Arc<Inquiry>,
}

impl Revisions {
    /// Loads the inquiry `id` and its stored predecessors, and keeps those that ran within `times`. If none
    /// ran within `times`, the result holds the oldest inquiry.
    ///
    /// # Errors
    /// If the journal cannot be read, or has no such inquiry.
    pub async fn of(
        store: &dyn LineageStore,
        id: &InquiryId,
        times: &Range<Timestamp>,
    ) -> Result<Self, EngineError> {
        let mut all = Vec::<Arc<Inquiry>>::new();
        let mut next = Some(id.to_owned());
        while let Some(id) = next
            && let Some(inquiry) = store.definition(&id).await?
        {
            next = if inquiry.submitted > times.start { store.predecessor(&id).await? } else { None };
            all.retain(|later| later.submitted < times.end);
            all.insert(0, Arc::new(inquiry));
        }
        Ok(Self {
            newest: all.pop().ok_or_else(|| EngineError::NoSuchInquiry(id.to_string()))?,
            earlier: all,
        })
    }

    /// Iterates over all inquiries of the chain, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<Inquiry>> {
        self.earlier.iter().chain([&self.newest])
    }

    /// Returns the inquiry that was running at `time`, or the oldest inquiry if none had started.
    pub fn at(&self, time: Timestamp) -> &Inquiry {
        self.iter().rfind(|one| one.submitted <= time).or(self.earlier.first()).unwrap_or(&self.newest)
    }

    /// Returns the plan of each earlier inquiry, with the time at which it was replaced.
    pub fn replaced(&self) -> Vec<Replaced> {
        let edits = self.earlier.iter().zip(self.iter().skip(1));
        edits.map(|(before, after)| Replaced { plan: before.plan.clone(), until: after.submitted }).collect()
    }
}
