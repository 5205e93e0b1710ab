//! How the steps of an inquiry ended.

use std::fmt;

use inquisitor_model::files::FileRead;
use serde::{Serialize, Serializer};

/// How a step of the inquiry ended.
#[derive(Debug, Clone, PartialEq, Default, Serialize)]
pub struct StepOutcome {
    /// Name of the step.
    pub step: String,
    /// The phase that the step belongs to.
    pub phase: String,
    /// The id of the step's instrument, if it has one.
    pub instrument: Option<String>,
    /// Whether the step is a cleanup that calls an instrument.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_cleanup: bool,
    /// The number of attempts that were made.
    pub attempts: u32,
    /// The outcome of the step's last round.
    pub outcome: StepStatus,
    /// What went wrong, if anything.
    pub message: Option<String>,
    /// The number of readings that the step produced.
    pub readings: usize,
    /// How the step read each file of its data source.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileRead>,
}

impl StepOutcome {
    /// Whether the step completed.
    pub fn is_completed(&self) -> bool {
        self.outcome == StepStatus::Completed
    }

    /// Returns whether the step is a cleanup that was tried and failed, so that a device may still be on.
    pub fn is_failed_cleanup(&self) -> bool {
        self.is_cleanup && matches!(self.outcome, StepStatus::Failed(_))
    }

    /// Returns whether the step is known to have ended without success.
    pub fn has_failed(&self) -> bool {
        match self.outcome {
            StepStatus::Completed | StepStatus::Running | StepStatus::Waiting | StepStatus::Removed => false,
            StepStatus::NotRun | StepStatus::Skipped | StepStatus::Failed(_) => true,
        }
    }
}

/// The state of a step. It is displayed and serialized as the name that the API uses.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum StepStatus {
    /// The step has not been started.
    #[default]
    NotRun,
    /// An attempt is running.
    Running,
    /// The step is waiting for its next attempt.
    Waiting,
    /// The step completed.
    Completed,
    /// The step was skipped.
    Skipped,
    /// The step failed. The string is the name of the failure, such as `memory-limit`.
    Failed(String),
    /// Retention has removed the step's record.
    Removed,
}

impl StepStatus {
    /// The name that the API uses.
    pub fn name(&self) -> &str {
        match self {
            Self::NotRun => "not run",
            Self::Running => "running",
            Self::Waiting => "waiting",
            Self::Completed => "completed",
            Self::Skipped => "skipped",
            Self::Failed(name) => name,
            Self::Removed => "removed",
        }
    }

    /// Parses a status from its name in the API. An unknown name is treated as the name of a failure.
    pub fn from_name(name: &str) -> Self {
        let known =
            [Self::NotRun, Self::Running, Self::Waiting, Self::Completed, Self::Skipped, Self::Removed];
        known
            .into_iter()
            .find(|status| status.name() == name)
            .unwrap_or_else(|| Self::Failed(name.to_owned()))
    }
}

impl fmt::Display for StepStatus {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.name())
    }
}

impl Serialize for StepStatus {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}
