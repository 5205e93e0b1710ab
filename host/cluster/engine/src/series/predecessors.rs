//! Finds out since when an instrument has been watched. A log that could not be read during an edit has rows from
//! before that edit, and they belong to the series.

use inquisitor_decision::revisions::reads_alike;
use inquisitor_journal::{Inquiry, Journal, JournalError};
use inquisitor_values::Timestamp;

/// The inquiries that an inquiry has taken over from, newest first. Each is loaded when it is first needed.
pub(super) struct Predecessors<'a> {
    inquiry: &'a Inquiry,
    loaded: Vec<Inquiry>,
}

impl<'a> Predecessors<'a> {
    pub(super) fn of(inquiry: &'a Inquiry) -> Self {
        Self { inquiry, loaded: Vec::new() }
    }

    /// Returns since when the instrument has read the same values from the same source, or `earliest` if that is
    /// later. Edits before `earliest` are not loaded.
    pub(super) async fn watched_since(
        &mut self,
        journal: &dyn Journal,
        instrument: &str,
        earliest: Timestamp,
    ) -> Result<Timestamp, JournalError> {
        let plan = &self.inquiry.plan;
        let mut since = self.inquiry.submitted;
        let mut position = 0;
        while since > earliest
            && let Some(earlier) = self.get(journal, position).await?
        {
            let has_same_source = earlier.plan.source_of_id(instrument) == plan.source_of_id(instrument);
            if !has_same_source || !reads_alike(&earlier.plan, plan, instrument) {
                break;
            }
            since = since.min(earlier.submitted);
            position += 1;
        }
        Ok(since.max(earliest))
    }

    /// Returns the predecessor at `position`. All before it must have been asked for.
    async fn get(
        &mut self,
        journal: &dyn Journal,
        position: usize,
    ) -> Result<Option<&Inquiry>, JournalError> {
        if position == self.loaded.len() {
            let later = self.loaded.last().unwrap_or(self.inquiry);
            if let Some(predecessor) = journal.replaced(&later.id).await? {
                self.loaded.extend(journal.definition(&predecessor).await?);
            }
        }
        Ok(self.loaded.get(position))
    }
}
