//! The state of an inquiry, after all commands so far.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::{Plan, memory_of};
use inquisitor_model::finding::{Finding, Verdict};
use inquisitor_policy::{Bounds, Origin};
use inquisitor_values::json::{Json as _, embedded};
use inquisitor_values::{Digest, InquiryId, TenantName, Timestamp, WatchId, impl_json};
use serde::{Deserialize, Serialize};

use crate::record::StepRecord;

/// Fencing token of a lease: term and attempt number. A later lease has a greater token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Token {
    /// Term of the leader that gave the lease.
    pub term: u64,
    /// The number of the attempt, starting at 1.
    pub attempt: u32,
}

/// The current state of an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Inquiry {
    /// Identifier.
    pub id: InquiryId,
    /// The plan.
    #[serde(deserialize_with = "embedded")]
    pub plan: Plan,
    /// The digest of the blob that holds the manifest's text.
    pub manifest: Digest,
    /// The base folder for relative paths in the manifest.
    pub base_dir: Option<String>,
    /// The tenant, and the tenant's limits at the time of submission.
    pub bounds: Bounds,
    /// The submitter of the inquiry.
    pub origin: Origin,
    /// When it was submitted.
    pub submitted: Timestamp,
    /// The time at which cancellation was requested, if it was.
    pub cancel_requested: Option<Timestamp>,
    /// Whether the inquiry is running, and otherwise how it ended.
    pub status: Status,
    /// The last finding of a continuous inquiry that has not ended.
    pub interim: Option<Interim>,
    /// The names of the broker sessions that steps have taken over at an edit, by position in the plan.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub subscriptions: BTreeMap<usize, String>,
    /// Steps that were leased or recorded, by position in the plan.
    pub steps: BTreeMap<usize, StepState>,
}

impl_json!(Inquiry, Abort);

impl Inquiry {
    /// Returns the name of a step's session at its message broker. The name is the same on every member.
    pub fn subscription(&self, step: usize) -> String {
        self.subscriptions.get(&step).cloned().unwrap_or_else(|| format!("{} {step}", self.id))
    }

    /// Returns whether a step has been leased, so that a device may have been changed.
    pub fn has_begun(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Returns the identity of the watch that the inquiry belongs to.
    pub fn watch(&self) -> WatchId {
        WatchId::new(&self.bounds.tenant, &self.plan.manifest_id)
    }
}

/// The few facts about an inquiry that the engine's dispatcher needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outline {
    /// The tenant that it belongs to.
    pub tenant: TenantName,
    /// Whether some of its steps are repeated in rounds.
    pub continuous: bool,
    /// Whether the inquiry is still running.
    pub running: bool,
    /// Whether cancellation of the inquiry was requested.
    pub cancel_requested: bool,
    /// The approximate memory size of the inquiry's plan, in bytes.
    pub plan_memory: usize,
}

impl From<Inquiry> for Outline {
    fn from(inquiry: Inquiry) -> Self {
        Self {
            continuous: inquiry.plan.is_continuous(),
            running: inquiry.status == Status::Running,
            cancel_requested: inquiry.cancel_requested.is_some(),
            plan_memory: inquiry.plan.to_json().map_or(0, |plan| memory_of(&plan)),
            tenant: inquiry.bounds.tenant,
        }
    }
}

/// The current finding of a continuous inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Interim {
    /// The finding.
    #[serde(deserialize_with = "embedded")]
    pub finding: Finding,
    /// When the finding was computed.
    pub at: Timestamp,
}

/// Whether an inquiry is running, and otherwise how it ended.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "status", rename_all = "snake_case")]
pub enum Status {
    /// The inquiry's steps are running or waiting.
    Running,
    /// Ended with a finding.
    Concluded {
        /// The finding.
        #[serde(deserialize_with = "embedded")]
        finding: Box<Finding>,
        /// The name and blob digest of each report.
        artifacts: Vec<(String, Digest)>,
        /// When the inquiry ended.
        at: Timestamp,
    },
    /// Ended with a finding that was not read. Only a [definition](crate::AttemptStore::definition) has this status, because
    /// the findings of a watch's earlier inquiries are far larger than their plans.
    Ended {
        /// When the inquiry ended.
        at: Timestamp,
    },
    /// Ended without a finding.
    Aborted {
        /// Why the inquiry was aborted.
        reason: Abort,
        /// When the inquiry ended.
        at: Timestamp,
    },
}

impl Status {
    /// When the inquiry ended; `None` while it runs.
    pub fn ended(&self) -> Option<Timestamp> {
        match self {
            Self::Running => None,
            Self::Concluded { at, .. } | Self::Ended { at } | Self::Aborted { at, .. } => Some(*at),
        }
    }

    /// The verdict; `None` if there is none.
    pub fn verdict(&self) -> Option<Verdict> {
        match self {
            Self::Concluded { finding, .. } => Some(finding.verdict),
            Self::Running | Self::Ended { .. } | Self::Aborted { .. } => None,
        }
    }
}

/// Why an inquiry ended without a finding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "abort", rename_all = "snake_case")]
pub enum Abort {
    /// The inquiry was cancelled on request.
    Cancelled,
    /// The time limit of the whole inquiry was reached.
    TimedOut,
    /// The host stopped or the leader changed during a procedure that does not resume.
    Interrupted,
    /// A preflight check did not pass.
    Preflight {
        /// The check that failed, and the reason.
        message: String,
    },
    /// A step with `break_on_failure` failed.
    Broken {
        /// Name of the step.
        step: String,
        /// Why it failed.
        message: String,
    },
    /// Every step has its record, but no finding can be computed.
    NoFinding {
        /// Why the inquiry has no finding.
        message: String,
    },
}

impl Abort {
    /// Returns a short name for the reason, such as `timed-out`.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Cancelled => "cancelled",
            Self::TimedOut => "timed-out",
            Self::Interrupted => "interrupted",
            Self::Preflight { .. } => "preflight",
            Self::Broken { .. } => "broken",
            Self::NoFinding { .. } => "no-finding",
        }
    }
}

impl std::fmt::Display for Abort {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Cancelled => write!(formatter, "the inquiry was cancelled"),
            Self::TimedOut => write!(formatter, "the inquiry reached its time limit (execution.timeout)"),
            Self::Interrupted => formatter.write_str(
                "the procedure was interrupted, and is not resumed because another unit may be connected now",
            ),
            Self::Preflight { message } => write!(formatter, "a preflight check did not pass: {message}"),
            Self::NoFinding { message } => write!(formatter, "no finding can be drawn: {message}"),
            Self::Broken { step, message } => {
                write!(
                    formatter,
                    "the step `{step}` failed, and break_on_failure ends the inquiry: {message}"
                )
            }
        }
    }
}

/// The current state of a step.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StepState {
    /// The most recent lease. Only its holder may write a record.
    pub token: Token,
    /// The executor that holds or held the lease.
    pub executor: String,
    /// When the step was last leased. `None` if an older version of the host leased it.
    #[serde(default)]
    pub leased: Option<Timestamp>,
    /// The round of the last lease; 0 except for the observing steps of a continuous inquiry.
    pub round: u32,
    /// The number of rounds that were never leased because their time had passed.
    pub missed: u64,
    /// Failed attempts of this round before the final one, oldest first.
    pub earlier: Vec<StepRecord>,
    /// The final record of this round, or `None` if the round has none yet.
    pub record: Option<StepRecord>,
    /// Final records of earlier rounds, each with its round number, oldest first. Together with `record`, they include the
    /// latest round and the latest completed round that the step keeps.
    pub history: Vec<(u32, StepRecord)>,
    /// The other rounds that the step keeps. They are only counted, because their records would take too much memory.
    #[serde(default)]
    pub counted: RoundCounts,
}

/// What some rounds of a step have brought.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoundCounts {
    /// The number of rounds.
    pub rounds: usize,
    /// The rounds that did not complete.
    pub failed: usize,
    /// The failed rounds in which no attempt has brought readings.
    pub empty: usize,
    /// The readings of all rounds.
    pub readings: usize,
}

impl RoundCounts {
    /// Counts a round that ended with this record.
    pub fn add(&mut self, record: &StepRecord) {
        self.add_completed(record.readings());
        self.failed += usize::from(!record.result.is_completed());
        self.empty += usize::from(!record.has_observation());
    }

    /// Counts a round that completed with so many readings.
    pub fn add_completed(&mut self, readings: usize) {
        self.rounds += 1;
        self.readings += readings;
    }
}
