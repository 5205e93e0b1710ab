//! The parts that answers and records have in common.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_model::cause::SkipReason;
use inquisitor_model::reading::Observation;
use inquisitor_values::{Digest, Failure, Timestamp};
use serde::{Deserialize, Serialize};

/// The readings that an attempt had taken when it failed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Salvaged {
    /// The number of the attempt.
    pub attempt: u32,
    /// When the attempt began. This is the time of the readings that have none of their own.
    pub started: Timestamp,
    /// The readings, inline or in a blob.
    pub readings: StepResult,
}

/// Whether a host keeps a device's input for the next round.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Listening {
    /// The attempt has opened the connection.
    Begins,
    /// The connection was open before the attempt, and stays open.
    Continues,
    /// A failure has closed the connection.
    Interrupted,
}

/// What a host lacks to keep one more instrument open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Shortage {
    /// The tenant's share of the memory for open sessions is used up.
    Memory,
    /// The tenant's share of the sandbox's instances is used up.
    Instances,
    /// The tenant's share of the file descriptors is used up.
    Files,
}

impl std::fmt::Display for Shortage {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let (lacks, advice) = match self {
            Self::Memory => ("too little memory", "give the host more memory, or add a worker"),
            Self::Instances => ("no free sandbox", "give the host more memory, or add a worker"),
            Self::Files => ("too few file descriptors", "raise the host's limit on open files"),
        };
        write!(
            formatter,
            "the host has {lacks} to keep this instrument connected, so it connects anew each time; {advice}"
        )
    }
}

/// The state that an instrument keeps between two steps. All variants are serialized as a string, because
/// earlier data formats store a digest string in this field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub enum KeptState {
    /// The state is stored in the blob with this digest.
    Blob(Digest),
    /// The state is stored in the record itself, and has at most [`MAX_ATTACHED_BYTES`] bytes. This needs
    /// data format 9 or later.
    Inline(Vec<u8>),
    /// Like `Inline`, for a state that no bundle may show. The journal stores it beside the record's JSON. This needs data
    /// format 12 or later.
    Private(Vec<u8>),
}

/// The prefixes before the Base64 of a state.
const INLINE: &str = "base64:";
const PRIVATE: &str = "private:";

impl From<KeptState> for String {
    fn from(state: KeptState) -> Self {
        match state {
            KeptState::Blob(digest) => digest.to_string(),
            KeptState::Inline(bytes) => format!("{INLINE}{}", BASE64.encode(bytes)),
            KeptState::Private(bytes) => format!("{PRIVATE}{}", BASE64.encode(bytes)),
        }
    }
}

impl TryFrom<String> for KeptState {
    type Error = base64::DecodeError;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        if let Some(bytes) = text.strip_prefix(PRIVATE) {
            return Ok(Self::Private(BASE64.decode(bytes)?));
        }
        Ok(match text.strip_prefix(INLINE) {
            Some(bytes) => Self::Inline(BASE64.decode(bytes)?),
            None => Self::Blob(Digest::from_hex(text)),
        })
    }
}

impl KeptState {
    /// Removes a state that no bundle may show, and returns it.
    pub fn take_private(state: &mut Option<Self>) -> Option<Vec<u8>> {
        match state.take_if(|state| matches!(state, Self::Private(_)))? {
            Self::Private(bytes) => Some(bytes),
            Self::Blob(_) | Self::Inline(_) => None,
        }
    }

    /// The blob's digest; `None` if the state is inline.
    pub fn blob(&self) -> Option<&Digest> {
        if let Self::Blob(digest) = self { Some(digest) } else { None }
    }
}

/// A value that a record stores beside its readings. A small value is inline, and a large one is in a blob.
/// In JSON, a string is the blob's digest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Attached<T> {
    /// The digest of the blob that holds the value's JSON.
    Blob(Digest),
    /// The value itself. Its JSON has at most [`MAX_ATTACHED_BYTES`].
    Inline(T),
}

/// The maximum size in bytes of JSON that is attached inline. Larger values go to a blob.
pub const MAX_ATTACHED_BYTES: usize = 4 << 10;

impl<T: Serialize> Attached<T> {
    /// Returns the SHA-256 of the value's JSON, whether the value is inline or in a blob.
    pub fn digest(&self) -> Digest {
        match self {
            Self::Blob(digest) => digest.clone(),
            Self::Inline(value) => {
                // Encoding does not fail: the value was encoded before it was attached, or was read from JSON.
                Digest::of(serde_json::to_vec(value).unwrap_or_default())
            }
        }
    }
}

impl<T> Attached<T> {
    /// The blob's digest; `None` if the value is inline.
    pub fn blob(&self) -> Option<&Digest> {
        match self {
            Self::Blob(digest) => Some(digest),
            Self::Inline(_) => None,
        }
    }
}

/// Readings of an attempt, or why there are none.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StepResult {
    /// A small set of readings, stored in the record itself.
    Inline(Observation),
    /// The readings are stored in a blob (`encode_readings` in the `codec` crate). This
    /// variant is used if their JSON is larger than `MAX_INLINE_READINGS_BYTES`.
    Blob {
        /// The blob.
        digest: Digest,
        /// How many readings it holds.
        readings: usize,
        /// The memory size of the readings in bytes ([`Observation::memory`]). 0 if an older version of the
        /// host recorded them.
        #[serde(default)]
        memory: usize,
    },
    /// The attempt failed.
    Failed(Failure),
    /// The step never ran, because a step that it depends on failed or because the inquiry ended first.
    Skipped {
        /// Why the step was skipped.
        reason: SkipReason,
    },
}

impl StepResult {
    /// Whether the attempt gave an observation, which may be empty.
    pub fn is_completed(&self) -> bool {
        matches!(self, Self::Inline(_) | Self::Blob { .. })
    }

    /// Returns the failure, if the attempt has failed.
    pub fn failure(&self) -> Option<&Failure> {
        if let Self::Failed(failure) = self { Some(failure) } else { None }
    }

    /// Returns the digest of the blob that holds the readings, if they are in one.
    pub fn blob(&self) -> Option<&Digest> {
        if let Self::Blob { digest, .. } = self { Some(digest) } else { None }
    }

    /// How many readings there are.
    pub fn readings(&self) -> usize {
        match self {
            Self::Inline(observation) => observation.len(),
            Self::Blob { readings, .. } => *readings,
            Self::Failed(_) | Self::Skipped { .. } => 0,
        }
    }

    /// Estimates the memory in bytes that the readings need while a finding is computed from them.
    pub fn memory(&self) -> usize {
        match self {
            Self::Inline(observation) => observation.memory(),
            Self::Blob { memory, .. } => *memory,
            Self::Failed(_) | Self::Skipped { .. } => 0,
        }
    }
}
