//! A question about a file that the user has to answer before a check can run.

use std::fmt;

use inquisitor_report::{Audience, printable, shell_word};

/// The reason why a file cannot be checked with the given options. The `Display` output is safe to print in a
/// terminal.
#[derive(Debug, Default)]
pub struct Question {
    /// The question or the mistake, with the name of the file.
    pub text: String,
    /// The first lines of the file, if they help the user to answer the question.
    pub first_lines: Vec<String>,
    /// The readings that make the difference between the answers.
    pub rows: Vec<String>,
    /// The possible answers.
    pub answers: Vec<Choice>,
    /// Whether the answer is the date of the first row, which the user has to type.
    pub asks_for_date: bool,
    /// If the answers are all plausible ways to read a file, the position of the most likely one. It is assumed if
    /// all answers give the same verdict.
    pub likely: Option<usize>,
    /// Whether the likely answer may judge values that are no readings. Those must never be reported as out of limits.
    pub may_add_other_values: bool,
}

/// An option that answers a question.
#[derive(Debug)]
pub struct Choice {
    /// The name of the option without its dashes, such as `date-order`.
    pub option: String,
    /// The option's values. The user must repeat the option once for each value.
    pub values: Vec<String>,
    /// What the check gives with this answer, if that is known.
    pub leads_to: Option<String>,
}

impl Choice {
    /// Returns the answer that gives an option these values.
    pub fn new(option: &str, values: impl IntoIterator<Item = impl ToString>) -> Self {
        let values = values.into_iter().map(|value| value.to_string()).collect();
        Self { option: option.to_owned(), values, leads_to: None }
    }

    /// Returns the option with its values, as the user would give them.
    pub fn in_words(&self, audience: Audience) -> String {
        let option = audience.option(&self.option);
        let each: Vec<String> =
            self.values.iter().map(|value| format!("{option} {}", shell_word(value))).collect();
        each.join(" ")
    }
}

impl Question {
    /// Returns a mistake, or a question without answers to choose from.
    pub fn new(text: String) -> Self {
        Self { text, ..Self::default() }
    }

    /// Returns a question whose answers are all plausible ways to read a file. The first is the most likely.
    pub(crate) fn guess(text: String, answers: Vec<Choice>) -> Self {
        Self { answers, likely: Some(0), ..Self::new(text) }
    }

    /// Returns whether there is nothing to choose, apart from leaving the file out.
    pub fn is_mistake(&self) -> bool {
        !self.asks_for_date && self.answers.iter().all(|answer| answer.option == "skip")
    }

    /// Returns the question with its answers numbered from 1, for a user who can type a number.
    pub fn numbered(&self) -> String {
        let mut text = String::new();
        // Writing to a string cannot fail.
        let _ = self.write(&mut text, true);
        text
    }

    fn write(&self, f: &mut impl fmt::Write, is_numbered: bool) -> fmt::Result {
        write!(f, "{}", printable(&self.text))?;
        for line in &self.first_lines {
            write!(f, "\n  | {}", printable(line))?;
        }
        if !self.rows.is_empty() {
            write!(f, "\n  These readings make the difference:")?;
        }
        for row in &self.rows {
            write!(f, "\n  | {}", printable(row))?;
        }
        if !self.answers.is_empty() && !is_numbered {
            write!(f, "\n  Add one of these to the command:")?;
        }
        for (position, answer) in self.answers.iter().enumerate() {
            let number = if is_numbered { format!("{}) ", position + 1) } else { String::new() };
            write!(f, "\n    {number}{}", printable(&answer.in_words(Audience::Flags)))?;
            if let Some(outcome) = &answer.leads_to {
                write!(f, "\n        leads to: {outcome}")?;
            }
        }
        Ok(())
    }
}

impl fmt::Display for Question {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.write(f, false)
    }
}
