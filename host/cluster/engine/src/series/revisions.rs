//! The inquiries of a lineage that cover a range of time. Each edit of a manifest creates a new inquiry.

use std::ops::Range;
use std::sync::Arc;

use inquisitor_decision::revisions::Replaced;
use inquisitor_journal::{Inquiry, LineageStore};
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

    /// Returns as losses the times from the end of each inquiry until the watch was resumed. A short stop may be
    /// within `max_gap`, but a sensor that reports only changes may have sent one then.
    pub(crate) async fn stops(&self, store: &dyn LineageStore) -> Result<Losses, EngineError> {
        let mut losses = Losses::default();
        for inquiry in self.iter() {
            if let Some(stop) = stop_after(store, inquiry).await? {
                for id in inquiry.plan.instruments.keys() {
                    losses.add(id, Loss::new(Part::Window, stop.start, stop.end, Cause::WatchStopped));
                }
            }
        }
        Ok(losses)
    }

    /// Returns when the record of these inquiries ends, or `None` if the newest is running. A stop after the newest
    /// belongs to the record if the watch was resumed.
    pub(crate) async fn end(&self, store: &dyn LineageStore) -> Result<Option<Timestamp>, EngineError> {
        let stop = stop_after(store, &self.newest).await?;
        Ok(stop.map(|stop| stop.end).or(self.newest.status.ended()))
    }

    /// Like [`Self::replaced`], but without the plans that were only resumed unchanged.
    pub(crate) async fn edited(&self, store: &dyn LineageStore) -> Result<Vec<Replaced>, EngineError> {
        let mut edited = Vec::new();
        for (replaced, successor) in self.replaced().into_iter().zip(self.iter().skip(1)) {
            if store.lineage(&successor.id).await?.0.edit().is_some() {
                edited.push(replaced);
            }
        }
        Ok(edited)
    }

    /// Returns the plan of each earlier inquiry, with the time at which it was replaced.
    pub fn replaced(&self) -> Vec<Replaced> {
        let edits = self.earlier.iter().zip(self.iter().skip(1));
        edits.map(|(before, after)| Replaced { plan: before.plan.clone(), until: after.submitted }).collect()
    }
}

/// Returns the time from the end of an inquiry until the start of the one that has resumed its watch.
async fn stop_after(
    store: &dyn LineageStore,
    inquiry: &Inquiry,
) -> Result<Option<Range<Timestamp>>, EngineError> {
    let Some(ended) = inquiry.status.ended() else { return Ok(None) };
    let Some(successor) = store.lineage(&inquiry.id).await?.0.successor else { return Ok(None) };
    if !store.lineage(&successor).await?.0.is_resumption {
        return Ok(None);
    }
    Ok(store.definition(&successor).await?.map(|successor| ended..successor.submitted.max(ended)))
}
