//! Why a substrate could not be opened.

use inquisitor_manifest::ParameterProblem;
use inquisitor_model::explanation::Explanation;
use inquisitor_values::Setting;

use crate::parameters::{ExplainedProblem, for_manifest};

/// Why a substrate could not be opened.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum OpenError {
    /// The manifest's parameters are invalid. The list has every problem, and is never empty.
    #[error("the substrate's parameters are wrong: {}", ParameterProblem::list(&for_manifest(.0)))]
    Parameters(Vec<ExplainedProblem>),
    /// The path is relative, and there is no base folder to resolve it against.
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
        /// The kind of entry at the path, such as a directory.
        what: &'static str,
    },
    /// The file cannot be read now.
    #[error("cannot read `{path}`: {message}")]
    Unavailable {
        /// The path as resolved.
        path: String,
        /// The operating system's error message.
        message: String,
    },
    /// The file does not match its declaration.
    #[error("`{path}`: {message}")]
    Malformed {
        /// The path as resolved.
        path: String,
        /// The location and the cause of the problem.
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
        /// A question for the user that names the parameter and its possible values.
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
