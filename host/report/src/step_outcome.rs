//! How the steps of an inquiry ended.

use std::fmt;

use inquisitor_findings::files::FileRead;
use serde::{Serialize, Serializer};

/// How a step of the inquiry ended.
#[derive(Debug, Clone, PartialEq, Default, Serialize)]
pub struct StepOutcome {
    /// Name of the step.
    pub step: String,
    /// The phase it belongs to.
    pub phase: String,
    /// Id of its instrument, if it has one.
    pub instrument: Option<String>,
    /// Attempts made.
    pub attempts: u32,
    /// How its last round ended.
    pub outcome: StepStatus,
    /// What went wrong, if anything.
    pub message: Option<String>,
    /// Number of its readings.
    pub readings: usize,
    /// How it read each file of its source.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<FileRead>,
}

impl StepOutcome {
    /// Whether the step completed.
    pub fn is_completed(&self) -> bool {
        self.outcome == StepStatus::Completed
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
    /// It has not been started.
    #[default]
    NotRun,
    /// An attempt is running.
    Running,
    /// It waits for its next attempt.
    Waiting,
    /// It completed.
    Completed,
    /// It was skipped.
    Skipped,
    /// It failed. The text is the name of the failure, such as `memory-limit`.
    Failed(String),
    /// Retention has removed its record.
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

    /// The status that has this name in the API. Any other name is that of a failure.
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
