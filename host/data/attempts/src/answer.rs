//! What an executor returns for one call of an instrument.
//!
//! A watch appends the readings of an answer to its log, and stores the [`Trace`] beside the log. Any other step makes
//! a [`StepRecord`](crate::StepRecord) of the whole answer.

use inquisitor_model::call::{LogLine, Transcript, Usage};
use inquisitor_model::files::FileRead;
use inquisitor_model::legacy::steps::is_of_unreadable_row;
use inquisitor_model::loss::{Loss, Part};
use inquisitor_values::{Digest, Failure, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

use crate::inbox::InboxEnd;
use crate::parts::{Attached, KeptState, Listening, Salvaged, Shortage, StepResult};
use crate::recording::{Recording, SessionUse};

/// The outcome of one call. Its JSON reads as a [`StepRecord`](crate::StepRecord), which is how bundles show it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// The readings, or why there are none.
    pub result: StepResult,
    /// The readings that the call had taken when it failed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub salvaged: Vec<Salvaged>,
    /// Everything else.
    #[serde(flatten)]
    pub trace: Trace,
}

impl_json!(Answer);

/// What a call leaves beside its readings.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Trace {
    /// The resources that the call has used.
    pub usage: Usage,
    /// The transcript, or `None` if no instrument was called.
    pub transcript: Option<Attached<Transcript>>,
    /// The component's input, or `None` if no component was called.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recording: Option<Recording>,
    /// The log lines, if there are any.
    pub logs: Option<Attached<Vec<LogLine>>>,
    /// The state that the instrument wants for its next call.
    pub state: Option<KeptState>,
    /// The instrument's requests that were denied.
    pub denials: Vec<String>,
    /// When the readings' file was written, if they are from one. No reading in it can be later.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_written: Option<Timestamp>,
    /// How each file was read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileRead>,
    /// The data that existed but were not read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<Loss>,
    /// The state of the connection, if the instrument listens to a device that sends by itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub listening: Option<Listening>,
    /// What the host lacked to keep the instrument open for its next call.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shortage: Option<Shortage>,
    /// Whether a site has made the call before it knew of the watch's last edit.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_before_edit: bool,
    /// How far the call has read an inbox.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inbox_end: Option<InboxEnd>,
    /// When the call began.
    pub started: Timestamp,
    /// When the call ended.
    pub ended: Timestamp,
}

impl Answer {
    /// Returns the answer for a step whose instrument was not called.
    pub fn without_call(result: StepResult, started: Timestamp, ended: Timestamp) -> Self {
        Self { result, salvaged: Vec::new(), trace: Trace { started, ended, ..Trace::default() } }
    }

    /// Returns the digests of the blobs that the answer refers to.
    pub fn blobs(&self) -> impl Iterator<Item = &Digest> {
        self.results().filter_map(StepResult::blob).chain(self.trace.blobs())
    }

    /// Returns the number of readings, including the salvaged ones.
    pub fn readings(&self) -> usize {
        self.results().map(StepResult::readings).sum()
    }

    fn results(&self) -> impl Iterator<Item = &StepResult> {
        self.salvaged.iter().map(|salvaged| &salvaged.readings).chain([&self.result])
    }

    /// Returns whether the call failed because the host could not parse a row that had arrived.
    pub fn has_unreadable_row(&self) -> bool {
        self.trace.losses.iter().any(|loss| loss.what == Part::Round)
            || matches!(&self.result, StepResult::Failed(Failure::Failed { message }) if is_of_unreadable_row(message))
    }
}

impl Trace {
    /// Returns the digests of the blobs that the trace refers to.
    pub fn blobs(&self) -> impl Iterator<Item = &Digest> {
        let transcript = self.transcript.as_ref().and_then(Attached::blob);
        let logs = self.logs.as_ref().and_then(Attached::blob);
        let state = self.state.as_ref().and_then(KeptState::blob);
        transcript
            .into_iter()
            .chain(logs)
            .chain(state)
            .chain(self.recording.iter().flat_map(Recording::blobs))
    }

    /// Returns how the call used its session, if it can be replayed.
    pub fn session(&self) -> Option<SessionUse> {
        self.recording.as_ref()?.session()
    }
}
