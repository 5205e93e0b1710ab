//! The state that is carried from one applied command to the next.

use bytes::Bytes;
use inquisitor_ledger::Frontier;
use inquisitor_values::InquiryId;

/// The state that is carried from one applied command to the next.
#[derive(Debug, Clone)]
pub(crate) struct Progress {
    /// The frontier of the ledger's Merkle tree, at which entries are appended.
    pub(crate) ledger: Frontier,
    /// Sequence number of the next inquiry.
    pub(crate) next_sequence: u64,

    /// The term of the log entry that is being applied.
    pub(crate) term: u64,
    /// The format number of the log entry that is being applied. Some commands behave differently in later
    /// formats, and an old entry must keep the effect that it had when it was first applied.
    pub(crate) format: u16,
    /// The gathered entries that were added since this list was last emptied. They are sent to subscribers.
    pub(crate) gathered: Vec<Gathered>,
    /// The inquiries to whose logs a block of a site may have been appended.
    pub(crate) copied: Vec<InquiryId>,
}

/// An entry about a round of a continuous inquiry, other than the first round. One ledger entry covers many
/// such entries.
#[derive(Debug, Clone)]
pub struct Gathered {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// The canonical bytes of the entry. The index in the entry counts this inquiry's gathered entries, not
    /// ledger entries.
    pub entry: Bytes,
}
