//! The warning that a cleanup step failed. Every output begins with it, because a device may still be on.

use std::fmt::Display;

use inquisitor_model::legacy::steps::without_outcome;
use inquisitor_values::InquiryId;

use crate::StepOutcome;
use crate::text::printable;

/// Returns the warning for a cleanup step that failed, as one line that is safe for a terminal.
pub fn failed_cleanup(step: &str, instrument: &str, failure: impl Display) -> String {
    let failure = failure.to_string();
    let failure = without_outcome(&failure, "failed");
    let warning =
        format!("CLEANUP FAILED: `{instrument}` may still be on. The step `{step}` failed: {failure}");
    printable(&warning).into_owned()
}

/// Explains why a procedure does not begin. The cleanup `step` of an earlier inquiry was repeated, and has failed again.
pub fn cleanup_failed_again(step: &str, instrument: &str, inquiry: &InquiryId, failure: &str) -> String {
    format!(
        "`{instrument}` may still be on, because the cleanup `{step}` of inquiry {inquiry} has failed again; connect the \
         device, or make it safe and say so on the page Now: {failure}"
    )
}

/// Explains why a procedure does not begin. The cleanup `step` of an earlier inquiry depends on another step, and is not done.
pub fn cleanup_needs_person(step: &str, instrument: &str, inquiry: &InquiryId) -> String {
    format!(
        "the cleanup `{step}` of inquiry {inquiry} is not done, and the host does not repeat a cleanup with `depends_on`; make \
         `{instrument}` safe, and say so on the page Now"
    )
}

/// Returns the warning for each cleanup step that failed, in the order of the steps.
pub fn failed_cleanups(steps: &[StepOutcome]) -> Vec<String> {
    let mut warnings = Vec::new();
    for step in steps.iter().filter(|step| step.is_failed_cleanup()) {
        let instrument = step.instrument.as_deref().unwrap_or_default();
        let failure = step.message.as_deref().unwrap_or(step.outcome.name());
        warnings.push(failed_cleanup(&step.step, instrument, failure));
    }
    warnings
}
