//! Rollouts, which move running inquiries to another version of a plugin.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

/// The options of a rollout.
#[derive(Debug, Clone, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RolloutQuery {
    /// Move only the inquiries of this tenant. Meant for keys that are not limited to one tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Only replay recent rounds with this version, and move nothing.
    #[serde(default)]
    pub dry_run: bool,
    /// Move all inquiries at once, without a replay and without going back.
    #[serde(default)]
    pub force: bool,
    /// How many seconds to wait for a first round. Defaults to 120.
    #[param(maximum = 600)]
    pub wait: Option<u64>,
}

/// The result of a rollout.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct Rollout {
    /// The inquiries that used another version.
    pub items: Vec<Outdated>,
    /// Why the rollout stopped or went back, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<String>,
    /// The versions that the rollout has withdrawn. Only a manifest that names such a version gets it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub withdrawn: Vec<String>,
}

/// A continuous inquiry that uses another version of a plugin.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outdated {
    /// Its id.
    pub inquiry: String,
    /// Its name.
    pub name: String,
    /// The version that it uses.
    pub version: String,
    /// After a rollout, the id of the inquiry that has taken over from this one with the other version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
    /// After a rollout, the reason why the inquiry keeps its old version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// What the other version does in the inquiry's recent rounds.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replays: Vec<Replayed>,
    /// The instruments that lose their state, because the versions are not compatible.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub dropped_states: Vec<String>,
    /// Whether an instrument has had no reading since the move. The host still goes back if it fails.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_trial: bool,
}

/// What another version does in the recent rounds of one instrument.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Replayed {
    /// The instrument.
    pub instrument: String,
    /// The result.
    pub outcome: ReplayOutcome,
    /// The number of rounds with this result.
    pub rounds: usize,
    /// The first difference, the failure, or the reason why the rounds cannot be compared.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub detail: Option<String>,
}

/// The result of replaying a round with another version.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ReplayOutcome {
    /// The readings stay the same.
    Same,
    /// The readings differ.
    Differs,
    /// The call fails.
    Fails,
    /// The round cannot be compared.
    Unknown,
}

impl Outdated {
    /// Describes the replays, the states and the trial for people.
    pub fn remarks(&self) -> Vec<String> {
        let mut remarks = Vec::new();
        for Replayed { instrument, outcome, rounds, detail } in &self.replays {
            let result = match outcome {
                ReplayOutcome::Same => "the same readings",
                ReplayOutcome::Differs => "other readings",
                ReplayOutcome::Fails => "a failure",
                ReplayOutcome::Unknown => "no comparison",
            };
            let noun = if *rounds == 1 { "round" } else { "rounds" };
            let detail = detail.as_ref().map(|detail| format!(": {detail}")).unwrap_or_default();
            remarks.push(format!("{instrument}: {result} in {rounds} recorded {noun}{detail}"));
        }
        for instrument in &self.dropped_states {
            remarks.push(format!(
                "{instrument}: the move drops its state, because the versions are not compatible"
            ));
        }
        if self.on_trial {
            remarks.push("an instrument has had no reading since; the host goes back if it fails".to_owned());
        }
        remarks
    }
}
