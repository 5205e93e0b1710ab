//! Errors in the parameters of a data source, a test, a chart or a report. The manifest format itself does
//! not describe these parameters.

use std::fmt::Write as _;

/// A problem with one parameter.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParameterProblem {
    /// A JSON Pointer to the parameter, relative to the object that owns the parameters.
    pub pointer: String,
    /// A description of the problem and of its fix.
    pub message: String,
}

impl ParameterProblem {
    /// Formats the problems as one line of text.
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
