//! Finds out since when an instrument has been watched. A log that could not be read during an edit has rows from
//! before that edit, and they belong to the series.

use inquisitor_findings::revisions::reads_alike;
use inquisitor_journal::{Inquiry, Journal, JournalError};
use inquisitor_values::Timestamp;

/// The number of edits that are looked back over. It keeps the cost of an edit the same, however many came before.
const MAX_EDITS: usize = 16;

/// The inquiries that an inquiry has taken over from, newest first. They are loaded when they are first needed.
pub(super) struct Predecessors<'a> {
    inquiry: &'a Inquiry,
    loaded: Option<Vec<Inquiry>>,
}

impl<'a> Predecessors<'a> {
    pub(super) fn of(inquiry: &'a Inquiry) -> Self {
        Self { inquiry, loaded: None }
    }

    /// Returns since when the instrument has read the same values from the same source.
    pub(super) async fn watched_since(
        &mut self,
        journal: &dyn Journal,
        instrument: &str,
    ) -> Result<Timestamp, JournalError> {
        if self.loaded.is_none() {
            self.loaded = Some(self.load(journal).await?);
        }
        let plan = &self.inquiry.plan;
        let mut since = self.inquiry.submitted;
        for earlier in self.loaded.iter().flatten() {
            let has_same_source = earlier.plan.source_of_id(instrument) == plan.source_of_id(instrument);
            if !has_same_source || !reads_alike(&earlier.plan, plan, instrument) {
                break;
            }
            since = since.min(earlier.submitted);
        }
        Ok(since)
    }

    async fn load(&self, journal: &dyn Journal) -> Result<Vec<Inquiry>, JournalError> {
        let mut all: Vec<Inquiry> = Vec::new();
        while all.len() < MAX_EDITS {
            let later = all.last().unwrap_or(self.inquiry);
            let Some(takeover) = journal.lineage(&later.id).await?.0.takeover else { break };
            let Some(earlier) = journal.definition(&takeover.predecessor).await? else { break };
            all.push(earlier);
        }
        Ok(all)
    }
}
