//! Making proofs from stored subtree hashes, in O(log n) reads.

use crate::{Hash, LedgerError, empty_root, node_hash};

/// The stored hashes of complete subtrees, by level and index. [`crate::Frontier::append`] returns them.
pub trait NodeReader {
    /// Why a read failed.
    type Error;

    /// The hash of the complete subtree; `None` if it is not stored.
    ///
    /// # Errors
    /// When the store cannot be read.
    fn node(&self, level: u8, index: u64) -> Result<Option<Hash>, Self::Error>;
}

/// Why a proof could not be made.
#[derive(Debug, thiserror::Error)]
pub enum ProofError<E> {
    /// The positions are outside of the ledger.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    /// A subtree hash that a ledger of this size must have is missing from the store.
    #[error("the hash of the ledger's subtree {index} at level {level} is missing from the store")]
    Missing {
        /// The subtree's height above the leaves.
        level: u8,
        /// Position among the subtrees of this height.
        index: u64,
    },
    /// The store cannot be read.
    #[error("the ledger's hashes cannot be read")]
    Store(#[source] E),
}

/// A range of leaves that forms one node of the tree. Its start is a multiple of the size of its largest
/// complete subtree.
#[derive(Clone, Copy)]
struct Span {
    start: u64,
    len: u64,
}

impl Span {
    /// Splits the span as RFC 6962 does: the left part's length is the largest power of two below the span's
    /// length. The span must have at least 2 leaves.
    fn split(self) -> (Self, Self) {
        let left = 1_u64 << (u64::BITS - 1 - (self.len - 1).leading_zeros());
        (Self { start: self.start, len: left }, Self { start: self.start + left, len: self.len - left })
    }
}

/// Computes the hash of a range of leaves. This takes one read for each complete subtree in the range.
fn span_hash<N: NodeReader>(nodes: &N, span: Span) -> Result<Hash, ProofError<N::Error>> {
    let mut lefts = Vec::new();
    let mut rest = span;
    while !rest.len.is_power_of_two() {
        let (left, right) = rest.split();
        lefts.push(complete_hash(nodes, left)?);
        rest = right;
    }
    let last = complete_hash(nodes, rest)?;
    Ok(lefts.iter().rev().fold(last, |right, left| node_hash(left, &right)))
}

fn complete_hash<N: NodeReader>(nodes: &N, span: Span) -> Result<Hash, ProofError<N::Error>> {
    let level = span.len.trailing_zeros() as u8;
    let index = span.start >> level;
    nodes.node(level, index).map_err(ProofError::Store)?.ok_or(ProofError::Missing { level, index })
}

/// Returns the root hash that the ledger had when it held `size` entries.
///
/// # Errors
/// When a hash is missing or cannot be read.
pub fn root_at<N: NodeReader>(nodes: &N, size: u64) -> Result<Hash, ProofError<N::Error>> {
    if size == 0 { Ok(empty_root()) } else { span_hash(nodes, Span { start: 0, len: size }) }
}

/// The audit path of the entry at `index` in the ledger of `size` entries: the hashes that lead from its leaf to the root,
/// lowest first (RFC 6962, section 2.1.1).
///
/// # Errors
/// When `index` is not below `size`, or a hash is missing or cannot be read.
pub fn inclusion_proof<N: NodeReader>(
    nodes: &N,
    index: u64,
    size: u64,
) -> Result<Vec<Hash>, ProofError<N::Error>> {
    if index >= size {
        return Err(LedgerError::OutOfRange { position: index, size }.into());
    }
    let mut path = Vec::new();
    let mut span = Span { start: 0, len: size };
    while span.len > 1 {
        let (left, right) = span.split();
        if index < right.start {
            path.push(span_hash(nodes, right)?);
            span = left;
        } else {
            path.push(span_hash(nodes, left)?);
            span = right;
        }
    }
    path.reverse();
    Ok(path)
}

/// Returns the proof that the ledger of `from` entries is a prefix of the ledger of `to` entries (RFC 6962,
/// section 2.1.2). The proof is empty if the sizes are equal or `from` is 0, because there is nothing to
/// prove.
///
/// # Errors
/// When `from` is larger than `to`, or a hash is missing or cannot be read.
pub fn consistency_proof<N: NodeReader>(
    nodes: &N,
    from: u64,
    to: u64,
) -> Result<Vec<Hash>, ProofError<N::Error>> {
    if from > to {
        return Err(LedgerError::OutOfRange { position: from, size: to }.into());
    }
    if from == 0 || from == to {
        return Ok(Vec::new());
    }
    let mut path = Vec::new();
    let mut span = Span { start: 0, len: to };
    // Descend to the subtree whose last leaf is the old tree's last leaf. If that subtree does not start at
    // leaf zero, the verifier does not know its hash, so the proof must include it.
    while span.start + span.len != from {
        let (left, right) = span.split();
        if from <= right.start {
            path.push(span_hash(nodes, right)?);
            span = left;
        } else {
            path.push(span_hash(nodes, left)?);
            span = right;
        }
    }
    if span.start != 0 {
        path.push(span_hash(nodes, span)?);
    }
    path.reverse();
    Ok(path)
}
