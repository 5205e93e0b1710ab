//! The warning that a cleanup step failed. Every output begins with it, because a device may still be on.

use std::fmt::Display;

use inquisitor_findings::legacy::steps::without_outcome;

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
