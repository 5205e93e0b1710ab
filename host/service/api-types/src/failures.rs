//! The failed rounds of instruments, and captures of rounds.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::inquiries::AttemptLogs;

/// The latest failed rounds of an inquiry, and of the inquiries that it follows.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FailedRounds {
    /// At most 50 rounds, oldest first.
    pub items: Vec<FailedRound>,
}

/// A round that failed.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct FailedRound {
    /// The inquiry that ran it.
    pub inquiry: String,
    /// The name of its step.
    pub step: String,
    /// The plugin that ran it, as `name@version`.
    pub plugin: String,
    /// The failure and the log of its last attempt.
    #[serde(flatten)]
    pub attempt: AttemptLogs,
}

/// Selects failed rounds.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct FailuresQuery {
    /// Only the rounds of the step with this name.
    pub step: Option<String>,
}

/// Selects the round to capture.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct CaptureQuery {
    /// The id of the instrument. It may be left out if the inquiry has only one.
    pub instrument: Option<String>,
    /// A round of this inquiry. Defaults to the instrument's latest failure, also from before an edit.
    pub round: Option<u32>,
    /// Whether to capture the latest round whose value opened an alarm, in place of the instrument's latest failure.
    pub alarm: Option<bool>,
    /// Whether to capture a device that needs a login, with its whole answers. The key must be allowed to submit.
    pub whole_answers: Option<bool>,
}

/// A round as a recording for `inquisitor plugin test`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct CapturedRound {
    /// The instrument.
    pub instrument: String,
    /// The plugin that ran it, as `name@version`.
    pub plugin: String,
    /// The outcome and the log of the round.
    #[serde(flatten)]
    pub attempt: AttemptLogs,
    /// The text of the file.
    pub recording: String,
    /// Whether that version of the plugin, given the recording, ends as the round did.
    pub reproduced: bool,
}
