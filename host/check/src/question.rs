//! A question about a file that the user has to answer before a check can run.

use std::fmt;

use inquisitor_report::{printable, shell_word};

/// The reason why a file cannot be checked with the given options. The `Display` output is safe to print in a
/// terminal.
#[derive(Debug, Default)]
pub struct Question {
    /// The question or the mistake, with the name of the file.
    pub text: String,
    /// The first lines of the file, if they help the user to answer the question.
    pub first_lines: Vec<String>,
    /// The possible answers.
    pub answers: Vec<Choice>,
}

/// An option that answers a question.
#[derive(Debug)]
pub struct Choice {
    /// The name of the option without its dashes, such as `date-order`.
    pub option: String,
    /// The option's values. The user must repeat the option once for each value.
    pub values: Vec<String>,
}

impl Choice {
    pub(crate) fn new<'v>(option: &str, values: impl IntoIterator<Item = &'v String>) -> Self {
        Self { option: option.to_owned(), values: values.into_iter().cloned().collect() }
    }
}

impl Question {
    pub(crate) fn new(text: String) -> Self {
        Self { text, ..Self::default() }
    }
}

impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", printable(&self.text))?;
        for line in &self.first_lines {
            write!(f, "\n  | {}", printable(line))?;
        }
        if !self.answers.is_empty() {
            write!(f, "\n  Add one of these to the command:")?;
        }
        for Choice { option, values } in &self.answers {
            let flags: Vec<String> =
                values.iter().map(|value| format!("--{option} {}", shell_word(value))).collect();
            write!(f, "\n    {}", printable(&flags.join(" ")))?;
        }
        Ok(())
    }
}
