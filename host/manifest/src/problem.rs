//! Mistakes in parameters that the manifest's own format does not describe: those of a data source, a test, a chart
//! or a report.

use std::fmt::Write as _;

/// What is wrong with a parameter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParameterProblem {
    /// JSON Pointer to the parameter, within the parameters' owner.
    pub pointer: String,
    /// A description of the problem and of its fix.
    pub message: String,
}

impl ParameterProblem {
    /// Problems as one line of text.
    pub fn list(problems: &[Self]) -> String {
        let mut text = String::new();
        for problem in problems {
            let separator = if text.is_empty() { "" } else { "; " };
            // Writing to a string cannot fail.
            let _ = write!(text, "{separator}{}: {}", problem.pointer, problem.message);
        }
        text
    }
}
