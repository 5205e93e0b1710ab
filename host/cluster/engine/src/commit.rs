//! Journal helpers for callers that treat a missing inquiry or a refusal as an error.

use inquisitor_journal::{Applied, Command, Inquiry, Journal};
use inquisitor_values::InquiryId;

use crate::error::EngineError;

pub(crate) async fn load(journal: &dyn Journal, id: &InquiryId) -> Result<Inquiry, EngineError> {
    journal.inquiry(id).await?.ok_or_else(|| EngineError::NoSuchInquiry(id.to_string()))
}

/// Proposes a command and turns a refusal into an error. `doing` describes the command in that error's
/// message.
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
