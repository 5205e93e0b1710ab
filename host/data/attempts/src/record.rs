//! The record of one attempt at a step.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_manifest::spec::InputValue;
use inquisitor_model::call::{LogLine, Transcript, Usage};
use inquisitor_model::cause::SkipReason;
use inquisitor_model::files::FileRead;
use inquisitor_model::legacy::steps::is_of_unreadable_row;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_model::reading::Observation;
use inquisitor_values::{Digest, Failure, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

use crate::recording::{Recording, SessionUse};

/// How an attempt ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepRecord {
    /// The readings, or why there are none. Steps without an instrument have an empty observation.
    pub result: StepResult,
    /// Resources used.
    pub usage: Usage,
    /// The transcript of the instrument's call. `None` for steps without an instrument.
    pub transcript: Option<Attached<Transcript>>,
    /// The recording of the component's input, or `None` if no component was called. Older members neither
    /// write nor need this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recording: Option<Recording>,
    /// Log lines; `None` if there are none.
    pub logs: Option<Attached<Vec<LogLine>>>,
    /// State that the instrument wants kept for its next step.
    pub state: Option<KeptState>,
    /// The name of the broker session, if the step inherited that session when the manifest was edited.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subscription: Option<String>,
    /// The instrument's requests that were denied.
    pub denials: Vec<String>,
    /// The time at which the readings' source file was written. No reading in the file can have been taken
    /// later. `None` if the readings are not from a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_written: Option<Timestamp>,
    /// How each source file of the readings was read. No finding depends on this field, so older members may
    /// ignore it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileRead>,
    /// The data that existed but were not read. Members of older versions ignore this field, and judge the
    /// record only by its gaps.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<Loss>,
    /// The state of the connection, if the instrument listens to a device that sends by itself. Older members
    /// ignore this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub listening: Option<Listening>,
    /// What the host lacked to keep the instrument open for its next round or step. No finding depends on this field, so
    /// older members may ignore it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shortage: Option<Shortage>,
    /// What the site has said of its last round, if the step takes forwarded readings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub at_site: Option<Box<SiteRound>>,
    /// The earlier readings that were written into the step's parameters.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sent_readings: Vec<InputValue>,
    /// The readings of this round's failed attempts, oldest first. The last may be those of this attempt. They count
    /// beside those of `result`, however the round ends.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub salvaged: Vec<Salvaged>,
    /// When the attempt began.
    pub started: Timestamp,
    /// When the attempt ended.
    pub ended: Timestamp,
}

impl_json!(StepRecord);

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

/// The last round that a site has forwarded for a step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SiteRound {
    /// Why it has failed.
    pub failure: Option<Failure>,
    /// Whether the site ran it before it knew of the watch's last edit.
    pub is_before_edit: bool,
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

/// The record of an attempt, with its place among the attempts at its step.
#[derive(Debug, Clone, PartialEq)]
pub struct Attempted {
    /// The round.
    pub round: u32,
    /// The number of the attempt, from 1, counted over all rounds.
    pub attempt: u32,
    /// Whether this was the last attempt of its round.
    pub is_final: bool,
    /// The record.
    pub record: StepRecord,
}

impl StepRecord {
    /// The record of a step that called no instrument.
    pub fn without_call(result: StepResult, started: Timestamp, ended: Timestamp) -> Self {
        Self {
            result,
            usage: Usage::default(),
            transcript: None,
            recording: None,
            logs: None,
            state: None,
            subscription: None,
            denials: Vec::new(),
            data_written: None,
            listening: None,
            shortage: None,
            at_site: None,
            sent_readings: Vec::new(),
            salvaged: Vec::new(),
            files: Vec::new(),
            losses: Vec::new(),
            started,
            ended,
        }
    }

    /// Returns the digests of the blobs that the record refers to.
    pub fn blobs(&self) -> impl Iterator<Item = &Digest> {
        let readings = self.results().filter_map(StepResult::blob);
        let transcript = self.transcript.as_ref().and_then(Attached::blob);
        let logs = self.logs.as_ref().and_then(Attached::blob);
        let recording = self.recording.iter().flat_map(Recording::blobs);
        let state = self.state.as_ref().and_then(KeptState::blob);
        readings.chain(transcript).chain(logs).chain(state).chain(recording)
    }

    /// Returns the salvaged readings, and then the attempt's own result.
    pub fn results(&self) -> impl Iterator<Item = &StepResult> {
        self.salvaged.iter().map(|salvaged| &salvaged.readings).chain([&self.result])
    }

    /// Returns whether the round has an observation, although it may have failed.
    pub fn has_observation(&self) -> bool {
        self.results().any(StepResult::is_completed)
    }

    /// Returns the number of readings, including the salvaged ones.
    pub fn readings(&self) -> usize {
        self.results().map(StepResult::readings).sum()
    }

    /// Like [`StepResult::memory`], including the salvaged readings.
    pub fn readings_memory(&self) -> usize {
        self.results().map(StepResult::memory).sum()
    }

    /// Removes the instrument's state from the record, if no bundle may show that state.
    pub fn take_private_state(&mut self) -> Option<Vec<u8>> {
        match self.state.take() {
            Some(KeptState::Private(state)) => Some(state),
            other => {
                self.state = other;
                None
            }
        }
    }

    /// Returns why the attempt failed. A cancellation is no failure of the instrument.
    pub fn failure(&self) -> Option<&Failure> {
        match &self.result {
            StepResult::Failed(Failure::Cancelled) => None,
            StepResult::Failed(failure) => Some(failure),
            _ => None,
        }
    }

    /// Returns how the attempt used its session, if it can be replayed.
    pub fn session(&self) -> Option<SessionUse> {
        match self.recording {
            Some(Recording::Kept { session, .. }) => Some(session),
            _ => None,
        }
    }

    /// Whether the attempt failed because the host could not parse a row that had arrived.
    pub fn has_unreadable_row(&self) -> bool {
        self.losses.iter().any(|loss| loss.what == Part::Round)
            || matches!(&self.result, StepResult::Failed(Failure::Failed { message }) if is_of_unreadable_row(message))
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
