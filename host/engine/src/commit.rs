//! Reads and commits for callers to whom a missing inquiry or a refusal is an error.

use inquisitor_journal::{Applied, Command, Inquiry, Journal};
use inquisitor_values::InquiryId;

use crate::error::EngineError;

pub(crate) async fn load(journal: &dyn Journal, id: &InquiryId) -> Result<Inquiry, EngineError> {
    journal.inquiry(id).await?.ok_or_else(|| EngineError::NoSuchInquiry(id.to_string()))
}

/// `doing` describes the command in the message of a refusal.
pub(crate) async fn commit(
    journal: &dyn Journal,
    doing: &'static str,
    command: Command,
) -> Result<Applied, EngineError> {
    match journal.propose(command).await? {
        Applied::Refused(refusal) => Err(EngineError::Refused { doing, refusal }),
        applied => Ok(applied),
    }
}
