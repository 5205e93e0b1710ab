//! The record of one attempt at a step.
//!
//! A round of a watch stores no record. For logs, captures and bundles, the journal shows its trace as one.

use inquisitor_manifest::spec::InputValue;
use inquisitor_model::call::{LogLine, Transcript, Usage};
use inquisitor_model::files::FileRead;
use inquisitor_model::loss::Loss;
use inquisitor_values::{Digest, Failure, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

use crate::answer::{Answer, Trace};
use crate::parts::{Attached, KeptState, Listening, Salvaged, Shortage, StepResult};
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
    /// Whether a site has made the call before it knew of the watch's last edit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_before_edit: bool,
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
        Answer::without_call(result, started, ended).into()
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
        self.recording.as_ref()?.session()
    }
}

impl From<Answer> for StepRecord {
    fn from(Answer { result, salvaged, trace }: Answer) -> Self {
        Self {
            result,
            usage: trace.usage,
            transcript: trace.transcript,
            recording: trace.recording,
            logs: trace.logs,
            state: trace.state,
            denials: trace.denials,
            data_written: trace.data_written,
            files: trace.files,
            losses: trace.losses,
            listening: trace.listening,
            shortage: trace.shortage,
            is_before_edit: trace.is_before_edit,
            sent_readings: Vec::new(),
            salvaged,
            started: trace.started,
            ended: trace.ended,
        }
    }
}

impl From<StepRecord> for Answer {
    fn from(record: StepRecord) -> Self {
        let trace = Trace {
            usage: record.usage,
            transcript: record.transcript,
            recording: record.recording,
            logs: record.logs,
            state: record.state,
            denials: record.denials,
            data_written: record.data_written,
            files: record.files,
            losses: record.losses,
            listening: record.listening,
            shortage: record.shortage,
            is_before_edit: record.is_before_edit,
            inbox_end: None,
            started: record.started,
            ended: record.ended,
        };
        Self { result: record.result, salvaged: record.salvaged, trace }
    }
}
