//! Errors that stop the engine's work. The failure of a step or of an inquiry is not an error: it is a
//! result, and is recorded.

use inquisitor_executor::AttemptError;
use inquisitor_journal::{JournalError, Refusal};

/// Why the engine could not go on.
#[derive(Debug, thiserror::Error)]
pub enum EngineError {
    /// The journal did not respond. Earlier records remain valid, and the inquiry can be driven again later.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// The journal refused a command that should have been valid, which means that another driver is working
    /// on the same inquiry.
    #[error("{doing}: {refusal}")]
    Refused {
        /// What was being done.
        doing: &'static str,
        /// Why it was refused.
        refusal: Refusal,
    },
    /// There is no such inquiry.
    #[error("there is no inquiry {0}")]
    NoSuchInquiry(String),
    /// A blob that a record names does not hold what it should.
    #[error("blob {digest} of step `{step}` cannot be read: {message}")]
    Corrupt {
        /// The blob.
        digest: String,
        /// The step whose record names it.
        step: String,
        /// What is wrong.
        message: String,
    },
    /// An attempt on this host produced no record, for a reason other than a journal error.
    #[error(transparent)]
    Attempt(AttemptError),
    /// A component that the inquiry was planned with cannot be kept.
    #[error("{message}")]
    Component {
        /// Which file and why.
        message: String,
    },
    /// The reports could not be written to a destination that the manifest names. The finding remains valid,
    /// and the inquiry is concluded.
    #[error("the destination `{path}`: {message}")]
    Destination {
        /// Its path, as the manifest has it.
        path: String,
        /// What is wrong.
        message: String,
    },
    /// Computing the finding panicked. A retry will most likely panic too.
    #[error("a defect of the host ended the finding: {message}")]
    Defect {
        /// The panic message.
        message: String,
    },
    /// The readings or the finding of a period cannot be read or made.
    #[error("a period: {message}")]
    Period {
        /// What is wrong.
        message: String,
    },
    /// A finding cannot be computed for the requested range of a series.
    #[error("{message}")]
    Range {
        /// Why, and what to ask for instead.
        message: String,
    },
    /// A report could not be rendered.
    #[error("report `{name}`: {message}")]
    Report {
        /// Name of the artifact.
        name: String,
        /// What is wrong.
        message: String,
    },
}

impl From<AttemptError> for EngineError {
    fn from(error: AttemptError) -> Self {
        match error {
            AttemptError::Journal(error) => Self::Journal(error),
            other => Self::Attempt(other),
        }
    }
}
