//! The data that an attempt records so that it can be replayed.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_values::Digest;
use serde::{Deserialize, Serialize};

/// The maximum total size of the host's responses to one attempt, before compression.
pub const MAX_TAPE_BYTES: usize = 32 << 20;
/// The maximum size of a source file on the host that a recording copies in full. For a larger file, only the
/// rows that were read are kept. They are stored on the tape, which is the log of the host's responses.
pub const MAX_KEPT_FILE_BYTES: usize = 128 << 20;
/// The number of rounds that a step keeps beyond its history, for each kind of failure and for alarms.
pub const KEPT_FAILURES: usize = 5;
/// The most rounds in a session that holds no connection. A replay of a round begins at the opening of its session.
pub const LONGEST_UNCONNECTED_SESSION: u32 = 64;
/// The Zstandard level for recordings. It is the fastest level that still halves the size of tables of
/// readings.
pub const COMPRESSION_LEVEL: i32 = 1;

/// The recorded input of an attempt's component.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Recording {
    /// The attempt can be replayed.
    Kept {
        /// Every response that the host gave to the instrument.
        tape: StoredTape,
        /// How the attempt used its session.
        #[serde(default, skip_serializing_if = "SessionUse::is_once")]
        session: SessionUse,
        /// The earlier calls in that session, if the attempt belongs to a procedure. Only a replay needs them, so
        /// older members may ignore this field.
        #[serde(default, skip_serializing_if = "EarlierCalls::is_empty")]
        earlier: EarlierCalls,
        /// The host files that the rows came from, if the rows are not on the tape. Files that came with the
        /// submission are listed in the plan instead.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        files: Option<Vec<KeptFile>>,
    },
    /// The attempt cannot be replayed.
    Missing {
        /// Why there is no recording, phrased as a clause that fits into a sentence.
        why: String,
        /// The SHA-256 of the tape, if a policy keeps the digest but not the tape.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        digest: Option<String>,
    },
}

/// What a replay must run before an attempt of a procedure, whose instrument stays open between steps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EarlierCalls {
    /// The position of the step whose attempt [`SessionUse::Continues`] names.
    pub step: Option<usize>,
    /// How many repetitions of a `stable` step are on the tape before the attempt. They have no records of their own.
    pub repetitions: u32,
}

impl EarlierCalls {
    fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

impl Recording {
    /// Returns how the attempt used its session, if it can be replayed.
    pub fn session(&self) -> Option<SessionUse> {
        match self {
            Self::Kept { session, .. } => Some(*session),
            Self::Missing { .. } => None,
        }
    }

    /// Returns the calls that a replay must run first.
    pub fn earlier_calls(&self) -> EarlierCalls {
        match self {
            Self::Kept { earlier, .. } => *earlier,
            Self::Missing { .. } => EarlierCalls::default(),
        }
    }

    /// Returns the step and the number of the attempt of a procedure whose session was continued.
    pub fn continued_attempt(&self) -> Option<(usize, u32)> {
        let Self::Kept { session: SessionUse::Continues(attempt), earlier, .. } = self else { return None };
        Some((earlier.step?, *attempt))
    }

    /// Returns the digests of the blobs that the recording refers to.
    pub fn blobs(&self) -> Vec<&Digest> {
        let Self::Kept { tape, files, .. } = self else { return Vec::new() };
        tape.blob().into_iter().chain(files.iter().flatten().map(|file| &file.blob)).collect()
    }
}

/// A tape, which is the log of the host's responses to an instrument, compressed with Zstandard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StoredTape {
    /// A small tape, stored inline as Base64.
    Inline(String),
    /// A large tape, stored in the blob with this digest.
    Blob(Digest),
}

impl StoredTape {
    /// Wraps a compressed tape for storage inside its record.
    pub fn inline(compressed: &[u8]) -> Self {
        Self::Inline(BASE64.encode(compressed))
    }

    /// The compressed bytes of an inline tape.
    pub fn inline_bytes(&self) -> Option<Vec<u8>> {
        if let Self::Inline(text) = self { BASE64.decode(text).ok() } else { None }
    }

    /// The blob of a large tape.
    pub fn blob(&self) -> Option<&Digest> {
        if let Self::Blob(digest) = self { Some(digest) } else { None }
    }
}

/// How an attempt used the session of its instrument.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SessionUse {
    /// The attempt opened the session and closed it.
    #[default]
    Once,
    /// The attempt opened a session that a later round may continue.
    Opens,
    /// The attempt continued a session. The field is the number of the earlier attempt that left the session
    /// open.
    Continues(u32),
}

impl SessionUse {
    fn is_once(&self) -> bool {
        *self == Self::Once
    }
}

/// A copy of a file from the host's file system, with the content that the file had when an attempt read it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeptFile {
    /// The file's path as written in the plan.
    pub path: String,
    /// SHA-256 of the content, lower-case hex.
    pub sha256: String,
    /// The digest of a blob that holds the tenant's name, a zero byte, and the file's content compressed with
    /// Zstandard.
    pub blob: Digest,
}
