//! The ledger: an append-only Merkle log according to RFC 6962. Anyone can check its entries offline.
//!
//! This crate has hashes, the canonical bytes of entries, a tree that grows in O(log n) memory, proofs of inclusion and
//! of consistency, their verification, and the audit of a whole exported log. It is not a store: it does no I/O and
//! reads no clock. The caller stores the entries and the subtree hashes ([`Node`]) that [`Frontier::append`] returns,
//! and gives them back through [`NodeReader`].
//!
//! # Format
//! - An entry is a JSON object ([`Entry`]); its bytes are the canonical form of RFC 8785 (JCS). Canonical
//!   JSON is used because the verifier may be written in any language. Members are sorted, and every number
//!   and string has one encoding. So the bytes can be reproduced from the parsed value, and a person reads
//!   exactly the text that was hashed.
//! - JCS numbers are IEEE 754 doubles. An integer beyond ±(2^53 − 1) would be rounded by a verifier that
//!   parses numbers as doubles, such as JavaScript, so such integers are refused: write them as decimal
//!   strings. Times are nanosecond-exact and go in as RFC 3339 strings ([`rfc3339`]).
//! - Leaf hash `SHA-256(0x00 ‖ bytes)`, node hash `SHA-256(0x01 ‖ left ‖ right)`, empty tree `SHA-256("")`.
//!   The prefixes prevent a leaf from being mistaken for an inner node.
//! - A [`Checkpoint`] is the pair of size and root. It is all that a third party must note down to check the
//!   ledger later. A [`SignedCheckpoint`] adds signatures, in the C2SP formats.
//!
//! Start reading at [`Frontier`], then [`inclusion_proof`] and [`verify_inclusion`], then [`Auditor`].

mod audit;
mod canonical;
mod checkpoint;
mod entry;
mod error;
mod frontier;
mod hash;
mod note;
mod proof;
mod signed;
mod verify;

pub use audit::{Auditor, export_checkpoint_line, verify_export};
pub use canonical::{MAX_ENTRY_BYTES, MAX_SAFE_INTEGER, canonical_bytes, rfc3339};
pub use checkpoint::Checkpoint;
pub use entry::{Entry, FORMAT};
pub use error::LedgerError;
pub use frontier::{Frontier, Node};
pub use hash::{Hash, ParseHashError, empty_root, leaf_hash, node_hash};
pub use note::{NoteError, Signer, VerifierKey};
pub use proof::{NodeReader, ProofError, consistency_proof, inclusion_proof, root_at};
pub use signed::{SignedCheckpoint, TlogProof};
pub use verify::{verify_consistency, verify_inclusion};
