//! The effect of one change, and helpers that build the common effects.

use inquisitor_journal::{Applied, Refusal};
use inquisitor_values::InquiryId;

use crate::command::entry::Note;
use crate::error::Result;

/// The outcome of a change, with extra information for its ledger entry.
pub(super) struct Effect {
    pub(super) applied: Applied,
    /// Whether the state changed in a way that needs a ledger entry.
    pub(super) changed: bool,
    pub(super) note: Note,
}

impl From<Applied> for Effect {
    fn from(applied: Applied) -> Self {
        let changed = matches!(applied, Applied::Done | Applied::Leased(_));
        Self { applied, changed, note: Note::None }
    }
}

pub(super) fn refused(refusal: Refusal) -> Result<Effect> {
    Ok(Applied::Refused(refusal).into())
}

pub(super) fn done() -> Result<Effect> {
    Ok(Applied::Done.into())
}

/// Returns the effect of a change that succeeded but gets no ledger entry, because it is only bookkeeping.
pub(super) fn done_without_entry() -> Result<Effect> {
    Ok(Effect { applied: Applied::Done, changed: false, note: Note::None })
}

pub(super) fn already_done() -> Result<Effect> {
    Ok(Applied::AlreadyDone.into())
}

pub(super) fn no_such_inquiry(inquiry: &InquiryId) -> Result<Effect> {
    refused(Refusal::NoSuchInquiry { inquiry: inquiry.to_owned() })
}
