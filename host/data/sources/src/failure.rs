//! The ways in which reading a source fails, as a step records them.

use std::fmt::Display;

use inquisitor_folder::confine::Refusal;
use inquisitor_manifest::ParameterProblem;
use inquisitor_model::legacy::losses::{SOURCE_FAILED, of_failure, sentence};
use inquisitor_model::loss::{Loss, Part};
use inquisitor_net::redact::Redactor;
use inquisitor_values::{Denial, Failure, Timestamp};

/// The reason why a source returned no rows, together with the data that it knows to exist but could not
/// read.
#[derive(Debug)]
pub struct ReadError {
    /// The failure that the step records.
    pub failure: Failure,
    /// The data that the source could not read. The list is empty if the source did not answer at all. That
    /// case counts as a missing reading, which the requirement's `max_gap` covers.
    pub losses: Vec<Loss>,
}

impl ReadError {
    /// Builds the error for an answer that began but did not arrive completely. A retry or the next round
    /// requests the whole answer again.
    pub(crate) fn cut_short(failure: Failure) -> Self {
        let loss = Loss::new(Part::Page, Timestamp::now(), Timestamp::now(), of_failure(&failure));
        Self { failure, losses: vec![Loss { is_recoverable: true, ..loss }] }
    }

    /// Creates the error for rows that arrived but include a row that the host cannot parse. The whole round
    /// counts as lost.
    pub(crate) fn unreadable(failure: Failure) -> Self {
        Self {
            losses: vec![Loss::new(Part::Round, Timestamp::now(), Timestamp::now(), of_failure(&failure))],
            failure,
        }
    }
}

impl From<Failure> for ReadError {
    fn from(failure: Failure) -> Self {
        Self { failure, losses: Vec::new() }
    }
}

/// Replaces the secrets in the causes of losses.
pub fn redact_losses(losses: &mut [Loss], redactor: &Redactor) {
    for loss in losses {
        for text in loss.cause.texts() {
            redactor.redact(text);
        }
    }
}

/// Returns the failure for invalid parameters in the manifest.
pub(crate) fn invalid(error: impl Display) -> Failure {
    invalid_at("parameters", error)
}

/// Returns the failure for a list of problems in the manifest's parameters.
#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
pub(crate) fn problems(problems: Vec<ParameterProblem>) -> Failure {
    invalid(ParameterProblem::list(&problems))
}

/// Returns the failure for an invalid field of the manifest's source.
pub(crate) fn invalid_at(field: &str, error: impl Display) -> Failure {
    Failure::InvalidParameters { pointer: format!("/substrate/source/{field}"), message: error.to_string() }
}

/// Builds a permanent failure: another attempt would fail in the same way.
pub(crate) fn failed(error: impl Display) -> Failure {
    Failure::Failed { message: format!("{SOURCE_FAILED}{error}") }
}

/// Converts a failure into a permanent one, for cases where a retry would not help.
pub(crate) fn permanent(failure: &Failure) -> Failure {
    failed(sentence(&of_failure(failure)))
}

/// Builds a transient failure: another attempt may succeed.
pub(crate) fn unavailable(error: impl Display) -> Failure {
    Failure::Unavailable { message: format!("{SOURCE_FAILED}{error}"), retry_after: None }
}

/// Returns the failure for a step that could not open a file or folder. `field` is the manifest field that
/// names the path.
pub fn file_failure(field: &str, refusal: Refusal) -> Failure {
    match refusal {
        Refusal::Denied(message, _) => {
            Failure::CapabilityDenied { asked: Denial::Other(format!("{field}: {message}")) }
        }
        Refusal::Unavailable(message) => {
            Failure::Unavailable { message: format!("{field}: {message}"), retry_after: None }
        }
    }
}
