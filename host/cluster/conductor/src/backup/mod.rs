//! Backups. A backup is one file that holds the whole state at one moment, and all blobs that this state
//! refers to.
//!
//! # Format
//! A tar file, read as strictly as it is written ([`archive`]). In this order:
//! 1. `inquisitor-backup.json`: a description of the backup ([`BackupManifest`]).
//! 2. `state.snap`: the applied state, in the format of snapshots, without the key for saved secrets ([`secrets`]).
//! 3. `blobs/ab/cdef…` for each blob that the state names, by digest, ascending. The description lists any that
//!    are missing.
//! 4. `SHA256SUMS`: the SHA-256 of each file before it, as `sha256sum --check` takes it once all is unpacked.
//!
//! It is not compressed, so that any part can be read in place. To make it smaller, pipe it through a compressor; components
//! and reports take most of the space.
//!
//! # Parts
//! `create` backs up a running member, and `offline` backs up a stopped host's directory. `reading` reads a
//! backup and checks everything; `verify` and `restore` are built on it. `extract` takes single blobs from a backup.

mod archive;
mod create;
mod extract;
mod offline;
mod reading;
mod restore;
mod secrets;

pub use create::Backup;
pub use extract::find_blobs;
pub use offline::LeftOut;
pub use reading::{Verified, verify};
pub use restore::{RestorePurpose, Restored, restore, restore_for};

use inquisitor_ledger::{Checkpoint, Hash};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::parts::RawDigest;
use crate::error::{ConductorError, Result};
use crate::state::damage::LostBlob;
use crate::storage::format::BACKUP;

const MANIFEST: &str = "inquisitor-backup.json";
const STATE: &str = "state.snap";
const SUMS: &str = "SHA256SUMS";
/// Largest manifest in bytes. It has room to name about a million missing blobs.
const MAX_MANIFEST_BYTES: u64 = 256 << 20;

/// The description of a backup's content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackupManifest {
    /// The backup file's format version. Data formats 1 and 2 use version 1, data format 3 uses version 2,
    /// and so on.
    pub format: u32,
    /// The version of the program that made the backup.
    pub program: String,
    /// When the backup was started, in RFC 3339 format.
    pub created: String,
    /// Id of the cluster.
    pub cluster: Uuid,
    /// The name of the member that made the backup.
    pub member: String,
    /// The last log entry that was applied to the state in the backup.
    pub applied: AppliedId,
    /// The hash of the state after the entry `applied`. `/raft/status` shows the same hash.
    pub state_hash: Hash,
    /// Number of ledger entries, and the hash over all of them.
    pub ledger: Checkpoint,
    /// The total number of inquiries that were ever submitted.
    pub inquiries: u64,
    /// The number of inquiries that have not ended. They continue on the restored host.
    pub unfinished: u64,
    /// The size and digest of the file that holds the state.
    pub state: StatePart,
    /// The number, total size and combined digest of the blobs.
    pub blobs: BlobPart,
    /// The blobs that the state refers to, but that were damaged or missing when the backup was made.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing: Vec<LostBlob>,
}

/// Position of a log entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AppliedId {
    /// The term of the leader that created the entry.
    pub term: u64,
    /// The entry's index in the log.
    pub index: u64,
}

/// The size and digest of the backup's state file, `state.snap`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct StatePart {
    /// The file's size in bytes.
    pub bytes: u64,
    /// The file's SHA-256 digest.
    pub sha256: Hash,
}

/// A summary of the blobs in a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BlobPart {
    /// The number of blobs.
    pub count: u64,
    /// The total size of the blobs in bytes.
    pub bytes: u64,
    /// One SHA-256 digest over all blobs, in their order in the backup. Each blob contributes its own SHA-256
    /// digest, followed by its size as 8 big-endian bytes.
    pub sha256: Hash,
}

impl BackupManifest {
    /// Encodes the manifest as it is stored in the backup file.
    fn encode(&self) -> Result<Vec<u8>> {
        let mut bytes = serde_json::to_vec_pretty(self)
            .map_err(|error| ConductorError::NoBackup(format!("{MANIFEST} cannot be written: {error}")))?;
        bytes.push(b'\n');
        Ok(bytes)
    }

    fn decode(bytes: &[u8]) -> Result<Self> {
        // Check the format version first, because a newer format may have different fields.
        #[derive(Deserialize)]
        struct Format {
            format: u32,
        }
        let wrong = |error: serde_json::Error| ConductorError::backup(MANIFEST, error);
        let Format { format } = serde_json::from_slice(bytes).map_err(wrong)?;
        BACKUP.readable(format, || "the backup".into())?;
        serde_json::from_slice(bytes).map_err(wrong)
    }
}

fn blob_name(digest: &RawDigest) -> String {
    let text = Hash(*digest).to_string();
    let (folder, file) = text.split_at(2);
    format!("blobs/{folder}/{file}")
}

fn sum_line(digest: &Hash, name: &str) -> String {
    format!("{digest}  {name}\n")
}

/// Size of `SHA256SUMS` for this number of blobs.
fn sums_bytes(blobs: u64) -> u64 {
    let line = |name: &str| sum_line(&Hash([0; 32]), name).len() as u64;
    line(MANIFEST) + line(STATE) + blobs * line(&blob_name(&[0; 32]))
}
