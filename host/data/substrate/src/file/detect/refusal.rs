//! Errors from detecting the options of a file from its content.

use inquisitor_manifest::ParameterProblem;
use inquisitor_model::explanation::Explanation;
use inquisitor_values::Setting;

use crate::batch::SourceError;
use crate::parameters::{ExplainedProblem, for_manifest};

/// Why a file cannot be read.
#[derive(Debug, thiserror::Error)]
pub(in crate::file) enum Refusal {
    #[error("{}", ParameterProblem::list(&for_manifest(.0)))]
    Parameters(Vec<ExplainedProblem>),
    #[error("{0}")]
    Unavailable(String),
    #[error("{0}")]
    Malformed(Explanation),
    /// The file is a table, and one of its rows is malformed.
    #[error("{0}")]
    Row(Explanation),
    /// The file can be read in several ways, so the user must choose. `choices` is empty if the ways cannot
    /// be listed.
    #[error("{message}")]
    Question { choices: Vec<Setting>, message: Explanation },
}

impl Refusal {
    pub(super) fn malformed(message: impl Into<Explanation>) -> Self {
        Self::Malformed(message.into())
    }
}

impl From<SourceError> for Refusal {
    fn from(error: SourceError) -> Self {
        match error {
            SourceError::Unavailable(message) => Self::Unavailable(message),
            SourceError::Malformed(message) => Self::Row(message),
            SourceError::NoSuchColumn(_) => Self::malformed(error.to_string()),
        }
    }
}
