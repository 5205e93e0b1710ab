//! The state that applying carries from one command to the next.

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

    /// Term of the log entry.
    pub(crate) term: u64,
    /// The format of the log entry. An old entry must have the same effect as when it was first applied.
    pub(crate) format: u16,
    /// Entries that were gathered since this was last emptied, for subscribers.
    pub(crate) gathered: Vec<Gathered>,
}

/// An entry about a later round of a continuous inquiry. The ledger gets one entry for many of them.
#[derive(Debug, Clone)]
pub struct Gathered {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// Canonical bytes of its entry; the index counts within the inquiry.
    pub entry: Bytes,
}
