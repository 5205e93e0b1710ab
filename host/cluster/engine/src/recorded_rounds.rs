//! Walks over the recorded rounds of a step.

use std::collections::VecDeque;

use inquisitor_journal::{Journal, JournalError, StepRecord};
use inquisitor_values::InquiryId;

/// The rounds of one step that the history still has, oldest first. They are read in batches.
pub struct RecordedRounds {
    inquiry: InquiryId,
    position: usize,
    /// The first round of the next batch.
    first: u32,
    batch: VecDeque<(u32, StepRecord)>,
}

impl RecordedRounds {
    /// Begins at the round `first` of the step at `position`.
    pub fn new(inquiry: &InquiryId, position: usize, first: u32) -> Self {
        Self { inquiry: inquiry.to_owned(), position, first, batch: VecDeque::new() }
    }

    /// Returns the number and the final record of the next round.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn next(&mut self, journal: &dyn Journal) -> Result<Option<(u32, StepRecord)>, JournalError> {
        if self.batch.is_empty() {
            self.batch = journal.rounds(&self.inquiry, self.position, self.first).await?.into();
        }
        let next = self.batch.pop_front();
        if let Some((round, _)) = &next {
            self.first = round.saturating_add(1);
        }
        Ok(next)
    }
}
