//! Entries of the ledger, its proofs and its keys.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// A ledger entry. If the entry belongs to another tenant, its content is left out. Its hash is enough to
/// verify the whole tree.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LedgerItem {
    /// Position, from 0.
    pub index: u64,
    /// `SHA-256(0x00 ‖ entry)` over the entry's canonical JSON (RFC 8785), lower-case hex.
    pub leaf_hash: String,
    /// The entry: format, index, kind, time, inquiry, body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub entry: Option<serde_json::Value>,
}

/// Proof that an entry is in the ledger of the given size. `inquisitor ledger verify` needs nothing else.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct InclusionProof {
    /// Position of the entry.
    pub index: u64,
    /// Size of the ledger.
    pub size: u64,
    /// Root of the ledger of this size, lower-case hex.
    pub root: String,
    /// Hash of the entry, lower-case hex.
    pub leaf_hash: String,
    /// The entry; left out if it is another tenant's.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub entry: Option<serde_json::Value>,
    /// Audit path (RFC 6962, section 2.1.1), lowest first, lower-case hex.
    pub proof: Vec<String>,
    /// For a `rounds-recorded` entry, the inquiry's own entries that it covers. These are the leaves of a
    /// Merkle tree whose root is in the `rounds-recorded` entry. Absent once any of them has been removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Object>)]
    pub rounds: Vec<serde_json::Value>,
}

/// Proof that an earlier state of the ledger is a prefix of a later state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ConsistencyProof {
    /// The earlier size.
    pub from: u64,
    /// Root of the earlier ledger, lower-case hex.
    pub from_root: String,
    /// The later size.
    pub to: u64,
    /// Root of the later ledger, lower-case hex.
    pub to_root: String,
    /// The proof (RFC 6962, section 2.1.2), lower-case hex.
    pub proof: Vec<String>,
}

/// The name of a ledger, and the keys that verify its checkpoints.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LedgerKeys {
    /// The ledger's name, which is the first line of its signed checkpoints. A ledger that was restored from
    /// a backup has a different name.
    pub origin: String,
    /// The verifier keys, the current one first. There are several during a rotation.
    pub keys: Vec<String>,
}

/// The parameters of the list of entries.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct EntriesQuery {
    /// Position of the first entry.
    #[param(default = 0)]
    pub from: Option<u64>,
    /// Maximum number of items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page. It has the same meaning as `from`.
    pub cursor: Option<u64>,
}
