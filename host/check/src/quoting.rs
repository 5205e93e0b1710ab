//! Quotes text for a manifest or for a shell command.

/// A text that the manifest takes as it is, and never as a reference to a secret.
pub fn literal(text: &str) -> String {
    text.replace("${", "$${")
}

/// The text as one word of a shell command.
pub(crate) fn shell_word(text: &str) -> String {
    let is_plain = !text.is_empty() && text.chars().all(|c| c.is_alphanumeric() || "_./:+".contains(c));
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_column_name_stays_text_in_a_suggested_command() {
        assert_eq!(shell_word("Temp_1"), "Temp_1");
        assert_eq!(shell_word("it's $(x)"), r"'it'\''s $(x)'");
    }
}
