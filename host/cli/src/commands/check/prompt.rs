//! Reads an answer at the terminal.

use std::io::{Write as _, stderr, stdin};

/// Returns the line that the user types after a prompt, or `None` at the end of the input.
pub(super) fn typed(prompt: &str) -> Option<String> {
    write!(stderr(), "{prompt}").ok()?;
    Some(stdin().lines().next()?.ok()?.trim().to_owned())
}
