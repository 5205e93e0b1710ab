//! The inquiries of a lineage that cover a range of time. Each edit of a manifest creates a new inquiry.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use inquisitor_decision::revisions::Replaced;
use inquisitor_journal::lineage::Succession;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Losses, Part};
use inquisitor_values::{InquiryId, Timestamp};

use crate::error::EngineError;

/// A chain of inquiries in which each follows the previous one. The states of their steps are not
/// included.
#[derive(Clone)]
pub struct Revisions {
    /// The inquiries before `newest`, oldest first.
    pub earlier: Vec<Arc<Inquiry>>,
    /// The last inquiry of the chain.
    pub newest: Arc<Inquiry>,
    /// The inquiry after `newest`, which is not part of the chain.
    pub(crate) successor: Option<Arc<Inquiry>>,
    /// How each of these inquiries has continued the watch.
    successions: BTreeMap<InquiryId, Succession>,
}

impl Revisions {
    /// Loads the inquiry `id` and its stored predecessors, and keeps those that ran within `times`. If none
    /// ran within `times`, the result holds the oldest inquiry.
    ///
    /// # Errors
    /// If the journal cannot be read, or has no such inquiry.
    pub async fn of(
        store: &dyn Journal,
        id: &InquiryId,
        times: &Range<Timestamp>,
    ) -> Result<Self, EngineError> {
        let mut chain = Vec::<Arc<Inquiry>>::new();
        let mut successor = None;
        let mut successions = BTreeMap::new();
        let mut next = Some(id.to_owned());
        while let Some(id) = next.take()
            && let Some(inquiry) = store.definition(&id).await?
        {
            let (link, _) = store.lineage(&id).await?;
            if let Some(succession) = link.succession() {
                if inquiry.submitted > times.start {
                    next = Some(succession.earlier().predecessor.clone());
                }
                successions.insert(id, succession);
            }
            if chain.is_empty()
                && let Some(later) = link.successor
            {
                successor = store.definition(&later).await?.map(Arc::new);
                if let Some(succession) = store.lineage(&later).await?.0.succession() {
                    successions.insert(later, succession);
                }
            }
            if let Some(later) = chain.pop_if(|later| later.submitted >= times.end) {
                successor = Some(later);
            }
            chain.push(Arc::new(inquiry));
        }
        chain.reverse();
        let newest = chain.pop().ok_or_else(|| EngineError::NoSuchInquiry(id.to_string()))?;
        Ok(Self { earlier: chain, newest, successor, successions })
    }

    /// Ends the chain one inquiry earlier. Returns `false` and changes nothing if it has only one.
    pub(crate) fn drop_newest(&mut self) -> bool {
        let Some(predecessor) = self.earlier.pop() else { return false };
        self.successor = Some(std::mem::replace(&mut self.newest, predecessor));
        true
    }

    /// Iterates over all inquiries of the chain, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<Inquiry>> {
        self.earlier.iter().chain([&self.newest])
    }

    /// Returns the inquiry that was running at `time`, or the oldest inquiry if none had started.
    pub fn at(&self, time: Timestamp) -> &Inquiry {
        self.iter().rfind(|one| one.submitted <= time).or(self.earlier.first()).unwrap_or(&self.newest)
    }

    /// Returns as losses the times from the end of each inquiry until the watch was resumed. A short stop may be
    /// within `max_gap`, but a sensor that reports only changes may have sent one then.
    pub(crate) fn stops(&self) -> Losses {
        let mut losses = Losses::default();
        for (before, after) in self.iter().zip(self.iter().skip(1).chain(&self.successor)) {
            if let Some(stop) = self.stop_between(before, after) {
                for id in before.plan.instruments.keys() {
                    losses.add(id, Loss::new(Part::Stop, stop.start, stop.end, Cause::WatchStopped));
                }
            }
        }
        losses
    }

    /// Returns when the record of these inquiries ends, or `None` if the newest is running. A stop after the newest
    /// belongs to the record if the watch was resumed.
    pub(crate) fn end(&self) -> Option<Timestamp> {
        if let Some(successor) = &self.successor
            && let Some(stop) = self.stop_between(&self.newest, successor)
        {
            return Some(stop.end);
        }
        self.newest.status.ended()
    }

    /// Returns each plan that an edit has replaced, with the time of the edit.
    pub fn replaced(&self) -> Vec<Replaced> {
        let mut replaced = Vec::new();
        for (before, after) in self.iter().zip(self.iter().skip(1)) {
            if self.succession(after).is_some_and(Succession::is_edit) {
                replaced.push(Replaced { plan: before.plan.clone(), until: after.submitted });
            }
        }
        replaced
    }

    /// Returns how one of these inquiries has continued the watch, or `None` if it has begun it.
    pub(crate) fn succession(&self, inquiry: &Inquiry) -> Option<&Succession> {
        self.successions.get(&inquiry.id)
    }

    /// Returns the time between two inquiries, if the second has resumed the watch.
    fn stop_between(&self, before: &Inquiry, after: &Inquiry) -> Option<Range<Timestamp>> {
        let ended = before.status.ended()?;
        match self.succession(after)? {
            Succession::Resumption(_) => Some(ended..after.submitted.max(ended)),
            Succession::Takeover(_) | Succession::Reversal(_) | Succession::Continuation(_) => None,
        }
    }
}
