//! Short excerpts of external text, for quoting in the cause of a loss.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The maximum number of characters in an excerpt. This is enough to find the text in its file.
const MAX_CHARACTERS: usize = 64;

/// The beginning of a cell, a row or a name. It displays in quotes, with its control characters escaped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excerpt {
    /// The first characters of the original text.
    pub text: String,
    /// Whether the original text is longer than this excerpt.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_cut: bool,
}

impl Excerpt {
    /// The first characters of a text.
    pub fn of(original: &str) -> Self {
        let text: String = original.chars().take(MAX_CHARACTERS).collect();
        Self { is_cut: text.len() < original.len(), text }
    }
}

impl fmt::Display for Excerpt {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:?}{}", self.text, if self.is_cut { "…" } else { "" })
    }
}
