//! What can be wrong with a ledger, an entry or a proof.

use crate::hash::{Hash, ParseHashError};

/// An error in a ledger, an entry or a proof, with its location.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LedgerError {
    /// A text is not a valid hash.
    #[error(transparent)]
    HashText(#[from] ParseHashError),
    /// A text is not a valid checkpoint.
    #[error(
        "not a checkpoint: {problem}; the form is three lines, `inquisitor ledger 1`, the size, the root"
    )]
    CheckpointText {
        /// What is wrong.
        problem: String,
    },
    /// A value has no canonical form.
    #[error("no canonical JSON at `{pointer}`: {problem}")]
    NotCanonical {
        /// JSON Pointer to the value.
        pointer: String,
        /// A description of the problem and of how to correct it.
        problem: String,
    },
    /// An entry is larger than an entry may be.
    #[error(
        "entry of {bytes} bytes; at most {limit} are allowed, put the data into a blob and its digest here"
    )]
    EntryTooLarge {
        /// The size of the entry in bytes.
        bytes: usize,
        /// The maximum size of an entry in bytes.
        limit: usize,
    },
    /// An entry is malformed.
    #[error("entry {index}: {problem}")]
    BadEntry {
        /// Position in the log, from 0.
        index: u64,
        /// What is wrong.
        problem: String,
    },
    /// An exported log ends without its checkpoint, or has more lines after the checkpoint.
    #[error("the export is not whole: {problem}")]
    BadExport {
        /// What is wrong.
        problem: String,
    },
    /// The number of entries in the log differs from the checkpoint's size.
    #[error("the log has {found} entries, the checkpoint is of {expected}")]
    SizeMismatch {
        /// The number of entries according to the checkpoint.
        expected: u64,
        /// The number of entries in the log.
        found: u64,
    },
    /// The log's root hash differs from the checkpoint's root hash.
    #[error(
        "the root of the {size} entries is {found}, the checkpoint says {expected}: an entry was changed"
    )]
    RootMismatch {
        /// Number of entries.
        size: u64,
        /// Root of the checkpoint.
        expected: Hash,
        /// The root hash computed from the entries.
        found: Hash,
    },
    /// A position is outside of the ledger.
    #[error("position {position} is outside a ledger of {size} entries")]
    OutOfRange {
        /// The requested position, or the requested earlier size.
        position: u64,
        /// Size of the tree.
        size: u64,
    },
    /// A proof has too few or too many hashes for its positions.
    #[error("the proof has {found} hashes, {expected} belong there")]
    ProofLength {
        /// The number of hashes that a proof for these positions needs.
        expected: usize,
        /// The number of hashes in the proof.
        found: usize,
    },
    /// The root hash computed from a proof differs from the checkpoint's root hash.
    #[error("the proof does not hold: it leads to the root {found}, not {expected}")]
    ProofMismatch {
        /// Root of the checkpoint.
        expected: Hash,
        /// Root that the proof leads to.
        found: Hash,
    },
    /// The number of stored subtree hashes does not match the size of the tree.
    #[error("a tree of {size} entries has {expected} complete subtrees, {found} were given")]
    BadFrontier {
        /// Number of entries.
        size: u64,
        /// The number of complete subtrees that a tree of this size has.
        expected: usize,
        /// The number of subtree hashes that were given.
        found: usize,
    },
}
