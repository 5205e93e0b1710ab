//! Journal helpers for callers that treat a missing inquiry or a refusal as an error.

use inquisitor_journal::{Applied, Command, Inquiry, Journal, JournalError, StepRecord, StepResult};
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

/// Returns the latest record of a step that was not skipped.
pub(crate) async fn last_attempt(
    journal: &dyn Journal,
    inquiry: &InquiryId,
    position: usize,
) -> Result<Option<StepRecord>, JournalError> {
    for count in [1, usize::MAX] {
        let mut records = journal.latest_records(inquiry, position, count).await?.into_iter();
        if let Some(record) = records.find(|record| !matches!(record.result, StepResult::Skipped { .. })) {
            return Ok(Some(record));
        }
    }
    Ok(None)
}
