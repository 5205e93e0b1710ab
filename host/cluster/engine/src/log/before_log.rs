//! Reads the rounds of an inquiry that has no log, as the log would have them. Such an inquiry is from before data
//! format 13, or has run each step only once.

use inquisitor_journal::{Inquiry, Journal};
use inquisitor_log::{Repeats, Round};
use inquisitor_values::Timestamp;

use crate::error::EngineError;
use crate::recorded_rounds::RecordedRounds;
use crate::records::load_round;

/// The rounds in the history of one step, oldest first. Each lacks the rows of the delivery before it.
pub struct RoundsInRecords<'a> {
    inquiry: &'a Inquiry,
    position: usize,
    records: RecordedRounds,
    repeats: Repeats,
}

impl<'a> RoundsInRecords<'a> {
    /// Begins with the oldest round of the step at this position.
    pub fn new(inquiry: &'a Inquiry, position: usize) -> Self {
        let records = RecordedRounds::new(&inquiry.id, position, 0);
        Self { inquiry, position, records, repeats: Repeats::new(Timestamp::MIN) }
    }

    /// Returns the next round.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn next(&mut self, journal: &dyn Journal) -> Result<Option<Round>, EngineError> {
        let Some((number, record)) = self.records.next(journal).await? else { return Ok(None) };
        let plan = &self.inquiry.plan;
        let mut round = load_round(journal, plan, &plan.steps[self.position], number, &record.into()).await?;
        self.repeats.remove(&mut round);
        Ok(Some(round))
    }
}
