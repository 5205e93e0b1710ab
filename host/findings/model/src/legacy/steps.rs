//! The messages of failed steps.

use super::losses::SOURCE_FAILED;

/// Earlier releases recognize an unreadable row by these words, which follow [`SOURCE_FAILED`] in a step's
/// message.
pub const UNREADABLE_ROW: &str = "a row cannot be read: ";

/// Returns whether a step's message says that the host could not parse a row. Cluster members whose version
/// does not record losses store only this message.
pub fn is_of_unreadable_row(message: &str) -> bool {
    message.strip_prefix(SOURCE_FAILED).is_some_and(|rest| rest.starts_with(UNREADABLE_ROW))
}

/// Removes the name of the outcome, such as `failed`, from the start of a step's message. The API puts that
/// name first.
pub fn without_outcome<'m>(message: &'m str, outcome: &str) -> &'m str {
    match message.split_once(": ") {
        Some((first, rest)) if first == outcome => rest,
        _ => message,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_loses_only_the_name_of_its_own_outcome() {
        assert_eq!(without_outcome("failed: line 3: no such port", "failed"), "line 3: no such port");
        assert_eq!(without_outcome("unavailable: no answer", "failed"), "unavailable: no answer");
    }

    #[test]
    fn an_unreadable_row_is_known_by_its_stored_message() {
        assert!(is_of_unreadable_row("substrate: a row cannot be read: line 2 has 3 cells"));
        assert!(!is_of_unreadable_row("substrate: the file is gone"));
    }
}
