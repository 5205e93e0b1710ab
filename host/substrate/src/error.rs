//! Why a substrate could not be opened.

use inquisitor_findings::explanation::Explanation;
use inquisitor_manifest::ParameterProblem;
use inquisitor_values::Setting;

use crate::parameters::{ExplainedProblem, for_manifest};

/// Why a substrate could not be opened.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum OpenError {
    /// The manifest's parameters are wrong; all problems at once, at least one.
    #[error("the substrate's parameters are wrong: {}", ParameterProblem::list(&for_manifest(.0)))]
    Parameters(Vec<ExplainedProblem>),
    /// The path is relative and there is no folder that it is relative to.
    #[error(
        "the path `{path}` is relative, and this inquiry has no folder that it could be relative to; use an absolute path"
    )]
    NoBaseDirectory {
        /// The path as written.
        path: String,
    },
    /// There is nothing at the path.
    #[error("there is no file `{path}`")]
    NotFound {
        /// The path as resolved.
        path: String,
    },
    /// The path is a directory, a device or a pipe.
    #[error("`{path}` is {what}, not a file")]
    NotAFile {
        /// The path as resolved.
        path: String,
        /// What it is.
        what: &'static str,
    },
    /// The file cannot be read now.
    #[error("cannot read `{path}`: {message}")]
    Unavailable {
        /// The path as resolved.
        path: String,
        /// What the operating system says.
        message: String,
    },
    /// The file is not as declared.
    #[error("`{path}`: {message}")]
    Malformed {
        /// The path as resolved.
        path: String,
        /// Where and why.
        message: Explanation,
        /// Whether the fault is in a row. If not, the file as a whole is not a table of the declared form.
        is_row: bool,
    },
    /// The file can be read in several ways, and a parameter has to choose one.
    #[error("`{path}`: {message}")]
    Ambiguous {
        /// The path as resolved.
        path: String,
        /// The settings that fit the file; empty if they cannot be listed.
        choices: Vec<Setting>,
        /// The question, with the parameter and its values.
        message: Explanation,
        /// The header and the first rows, as in a [`crate::description::Description`].
        first_lines: Vec<String>,
    },
}

impl OpenError {
    /// Whether another attempt may succeed without a change of the manifest or of the file's content.
    pub fn is_transient(&self) -> bool {
        matches!(self, Self::Unavailable { .. } | Self::NotFound { .. })
    }
}
