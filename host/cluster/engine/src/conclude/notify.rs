//! Puts the verdicts of an inquiry into the queue of notices, from which the server sends them.
//!
//! A crash never loses a verdict. The final verdict is queued before the inquiry concludes. When a host
//! resumes a continuous inquiry, it queues the stored verdict again.

use inquisitor_journal::saved::VerdictNotice;
use inquisitor_journal::{Applied, Command, Inquiry, Journal};
use inquisitor_model::finding::Verdict;
use inquisitor_values::Timestamp;
use parking_lot::Mutex;

use crate::error::EngineError;

/// Queues the verdict notices of one inquiry.
pub(crate) struct Notices<'a> {
    pub(crate) journal: &'a dyn Journal,
    pub(crate) inquiry: &'a Inquiry,
    /// The last verdict that was queued.
    pub(crate) last: Mutex<Option<Verdict>>,
}

impl Notices<'_> {
    /// Queues a notice for each webhook of the plan. If `interim` holds an interim verdict and its time,
    /// notices are queued only if the verdict has changed. If `interim` is `None`, they are always queued,
    /// and announce the inquiry's final verdict.
    pub(crate) async fn queue(&self, interim: Option<(Verdict, Timestamp)>) -> Result<(), EngineError> {
        let (Inquiry { id, plan, bounds, .. }, before, (verdict, at)) =
            (self.inquiry, *self.last.lock(), interim.unzip());
        for webhook in (0..plan.notify.len()).filter(|_| verdict.is_none() || verdict != before) {
            // The zero-padded timestamp makes the names sort chronologically.
            let name = format!("{id} {webhook} {:019}", at.unwrap_or(Timestamp::MAX).as_nanos());
            let value = VerdictNotice { inquiry: id.clone(), webhook, interim, before };
            let command = Command::save(&bounds.tenant, &name, &value);
            if let Applied::Refused(refusal) = self.journal.propose(command).await? {
                tracing::warn!(inquiry = id.as_str(), why = %refusal, "a notice of the verdict cannot be queued");
            }
        }
        *self.last.lock() = verdict;
        Ok(())
    }
}
