//! The payloads of the events in a stream.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::inquiries::{InquirySummary, LogItem};

/// Data of a durable event, which is an event that the ledger records. The event has the fields of its ledger
/// entry, and the names of the step and the instrument. Fields that this kind of entry lacks are left out.
/// The whole entry is at `GET /v1/ledger/entries?from=INDEX&limit=1`.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, ToSchema)]
pub struct DurableEvent {
    /// Index of the entry in the ledger. Absent for later rounds of a continuous inquiry, because several of
    /// these rounds share one `rounds-recorded` entry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Time of the event (RFC 3339).
    pub time: String,
    /// Name of the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<String>,
    /// Position of the step in the plan.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<usize>,
    /// Id of the step's instrument.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instrument: Option<String>,
    /// The step's round, in a continuous inquiry.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round: Option<u32>,
    /// The number of the attempt, counted from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u32>,
    /// The member that holds the lease and runs the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub executor: Option<String>,
    /// How the attempt ended: `completed`, `skipped`, or the name of a failure.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<String>,
    /// Whether the step gets no further attempt.
    #[serde(default, rename = "final", skip_serializing_if = "Option::is_none")]
    pub is_final: Option<bool>,
    /// Number of readings that the attempt returned.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub readings: Option<u64>,
    /// Number of records, findings and pushed rows that a `rounds-recorded` entry covers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub stands_for: Option<u64>,
    /// The last value of each quantity that the attempt returned, for at most 20 quantities. Absent if the
    /// readings were too large for the record (16 KiB), or if the round's record has been removed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub values: Vec<EventValue>,
    /// Verdict of a finding.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verdict: Option<String>,
    /// SHA-256 of a finding, lower-case hex.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finding: Option<String>,
    /// The reason why an inquiry was aborted or an action was refused, or the reason given for an
    /// acknowledgement or a pause.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The action that was asked for, such as `inquiry.cancel`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub action: Option<String>,
    /// Whether the action was allowed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub allowed: Option<bool>,
    /// Id of the alarm that was opened, closed or acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm: Option<u64>,
    /// Id of the pause that was planned or ended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pause: Option<u64>,
    /// Name of the period that was closed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<String>,
    /// Id of the inquiry that this one takes over from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub predecessor: Option<String>,
    /// Id of the inquiry that takes over from this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
}

/// A value that was read.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EventValue {
    /// Name of the quantity.
    pub quantity: String,
    /// A number, a text, true or false; bytes as hexadecimal text.
    #[schema(example = json!(21.5))]
    pub value: serde_json::Value,
    /// UCUM code; `1` where the value has no unit.
    pub unit: String,
    /// Standard uncertainty (k = 1) in the same unit, where one was stated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncertainty: Option<f64>,
}

/// Data of the live event `log`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LogEvent {
    /// Name of the step.
    pub step: String,
    /// The log line.
    #[serde(flatten)]
    pub line: LogItem,
}

/// Data of the live event `progress`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ProgressEvent {
    /// Name of the step.
    pub step: String,
    /// The completed fraction of the work, from 0 to 1.
    pub fraction: f64,
    /// A description of the current activity.
    pub message: String,
}

/// Data of the last event, `end`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct EndEvent {
    /// The inquiry as it ended.
    #[serde(flatten)]
    pub inquiry: InquirySummary,
}
