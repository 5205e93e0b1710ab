//! The summaries that a driver stores with a record, so that the next driver can continue from them.

use inquisitor_alarms::Summary;
use inquisitor_decision::Carryover;
use inquisitor_journal::StepRecord;

/// The summaries that the journal does not have yet.
#[derive(Default)]
pub(crate) struct Summaries {
    pub(super) of_verdict: Option<Box<Carryover>>,
    pub(super) of_judge: Option<Box<Summary>>,
}

impl Summaries {
    pub(crate) fn is_empty(&self) -> bool {
        self.of_verdict.is_none() && self.of_judge.is_none()
    }

    /// Replaces each summary of which `later` has a newer one.
    pub(crate) fn add(&mut self, later: Self) {
        self.of_verdict = later.of_verdict.or(self.of_verdict.take());
        self.of_judge = later.of_judge.or(self.of_judge.take());
    }

    /// Moves the summaries into a record.
    pub(crate) fn move_to(&mut self, record: &mut StepRecord) {
        record.memory = self.of_verdict.take();
        record.judge = self.of_judge.take();
    }
}
