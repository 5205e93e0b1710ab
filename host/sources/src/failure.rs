//! The ways in which reading a source fails, as a step records them.

use std::fmt::Display;

use inquisitor_folder::confine::Refusal;
use inquisitor_journal::Failure;
use inquisitor_manifest::ParameterProblem;

/// How the message of a failed round begins if its rows arrived, and the host could not parse one of them. Findings look for
/// this text in stored records, so it must not change.
pub const UNREADABLE_ROW: &str = "substrate: a row cannot be read: ";

/// The manifest's parameters are wrong.
pub(crate) fn invalid(error: impl Display) -> Failure {
    invalid_at("parameters", error)
}

/// The manifest's parameters have these problems.
#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
pub(crate) fn problems(problems: Vec<ParameterProblem>) -> Failure {
    invalid(ParameterProblem::list(&problems))
}

/// A field of the manifest's source is wrong.
pub(crate) fn invalid_at(field: &str, error: impl Display) -> Failure {
    Failure::InvalidParameters { pointer: format!("/substrate/source/{field}"), message: error.to_string() }
}

/// Another attempt would fail in the same way.
pub(crate) fn failed(error: impl Display) -> Failure {
    Failure::Failed { message: format!("substrate: {error}") }
}

/// Another attempt may succeed.
pub(crate) fn unavailable(error: impl Display) -> Failure {
    Failure::Unavailable { message: format!("substrate: {error}"), retry_after: None }
}

/// The failure of a step that could not open the file or folder which the manifest's `field` names.
pub fn file_failure(field: &str, refusal: Refusal) -> Failure {
    match refusal {
        Refusal::Denied(message, _) => Failure::CapabilityDenied { asked: format!("{field}: {message}") },
        Refusal::Unavailable(message) => {
            Failure::Unavailable { message: format!("{field}: {message}"), retry_after: None }
        }
    }
}
