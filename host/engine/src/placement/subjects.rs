//! Caches the constant part of inquiries whose steps run here for other drivers, so that ten thousand steps of one plan do not
//! read it ten thousand times.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use inquisitor_journal::execution::Lost;
use inquisitor_journal::{Inquiry, Journal};
use tokio::sync::OnceCell;

/// Most inquiries that are kept.
const MAX_INQUIRIES: usize = 256;
/// Most bytes of memory of all kept plans together. The plan that was used last is always kept.
const MAX_MEMORY: usize = 64 << 20;

/// The inquiries that were used last, by id, without the states of their steps: those change.
#[derive(Default)]
pub(crate) struct InquiryCache(Mutex<State>);

#[derive(Default)]
struct State {
    known: HashMap<String, Known>,
    uses: u64,
}

#[derive(Default)]
struct Known {
    used: u64,
    /// With the memory that its plan takes.
    inquiry: Arc<OnceCell<(Arc<Inquiry>, usize)>>,
}

impl InquiryCache {
    /// The inquiry. Callers that ask for the same one at the same time share one read.
    pub(crate) async fn get(&self, journal: &dyn Journal, id: &str) -> Result<Arc<Inquiry>, Lost> {
        let cell = self.lock().used(id);
        let read = cell.get_or_try_init(|| read(journal, id)).await;
        match read {
            Ok((inquiry, _)) => {
                let inquiry = inquiry.clone();
                self.lock().make_room();
                Ok(inquiry)
            }
            Err(lost) => {
                self.lock().forget_unread(id);
                Err(lost)
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

async fn read(journal: &dyn Journal, id: &str) -> Result<(Arc<Inquiry>, usize), Lost> {
    match tokio::try_join!(journal.inquiry(id), journal.outline(id)) {
        Ok((Some(mut inquiry), Some(outline))) => {
            inquiry.steps.clear();
            Ok((Arc::new(inquiry), outline.plan_memory))
        }
        Ok(_) => Err(Lost::new(format!("the inquiry {id} is not known there"))),
        Err(error) => Err(Lost::new(error.to_string())),
    }
}

impl State {
    fn used(&mut self, id: &str) -> Arc<OnceCell<(Arc<Inquiry>, usize)>> {
        self.uses += 1;
        let known = self.known.entry(id.to_owned()).or_default();
        known.used = self.uses;
        known.inquiry.clone()
    }

    fn forget_unread(&mut self, id: &str) {
        if self.known.get(id).is_some_and(|known| !known.inquiry.initialized()) {
            self.known.remove(id);
        }
    }

    fn make_room(&mut self) {
        let memory = |known: &Known| known.inquiry.get().map_or(0, |(_, memory)| *memory);
        let mut kept: usize = self.known.values().map(memory).sum();
        while self.known.len() > 1 && (self.known.len() > MAX_INQUIRIES || kept > MAX_MEMORY) {
            let oldest = self.known.iter().min_by_key(|(_, known)| known.used).map(|(id, _)| id.clone());
            let Some(gone) = oldest.and_then(|id| self.known.remove(&id)) else { return };
            kept -= memory(&gone);
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::plan::memory_of;

    use super::*;
    use crate::testing::{MemoryJournal, plan};

    fn kept(subjects: &InquiryCache) -> usize {
        subjects.lock().known.len()
    }

    #[tokio::test]
    async fn an_inquiry_is_read_once_and_the_oldest_go_first() {
        let (journal, subjects) = (MemoryJournal::default(), InquiryCache::default());
        for number in 0..=MAX_INQUIRIES {
            journal.submit(&number.to_string(), "default", plan("", ""));
        }
        let first = subjects.get(&journal, "0").await.unwrap();
        assert!(Arc::ptr_eq(&first, &subjects.get(&journal, "0").await.unwrap()));
        for number in 1..=MAX_INQUIRIES {
            subjects.get(&journal, &number.to_string()).await.unwrap();
        }
        assert_eq!(kept(&subjects), MAX_INQUIRIES);
        assert!(!Arc::ptr_eq(&first, &subjects.get(&journal, "0").await.unwrap()), "it went and came back");
    }

    #[tokio::test]
    async fn one_that_is_not_there_is_asked_for_again() {
        let (journal, subjects) = (MemoryJournal::default(), InquiryCache::default());
        let lost = subjects.get(&journal, "q").await.unwrap_err();
        assert!(lost.reason.contains("the inquiry q is not known there"), "{lost}");
        assert_eq!(kept(&subjects), 0);
        journal.submit("q", "default", plan("", ""));
        assert_eq!(subjects.get(&journal, "q").await.unwrap().id, "q");
    }

    #[tokio::test]
    async fn long_plans_leave_room_for_themselves_alone() {
        let (journal, subjects) = (MemoryJournal::default(), InquiryCache::default());
        for id in ["a", "b", "c"] {
            let mut plan = plan("", "");
            plan.name = "[".repeat(MAX_MEMORY / 2 / memory_of(b"[["));
            journal.submit(id, "default", plan);
            subjects.get(&journal, id).await.unwrap();
            assert_eq!(kept(&subjects), 1, "{id}");
        }
    }
}
