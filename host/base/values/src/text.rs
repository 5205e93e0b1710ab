//! Makes untrusted text safe to store and to show.

/// Longest message that is kept or shown, in bytes.
pub const MAX_MESSAGE_BYTES: usize = 2 << 10;

/// Truncates a text that is longer than [`MAX_MESSAGE_BYTES`], and appends `…` to it.
pub fn bounded(mut text: String) -> String {
    truncate(&mut text, MAX_MESSAGE_BYTES);
    text
}

/// Truncates a text that is longer than `bytes`, and appends `…` to it.
pub fn truncate(text: &mut String, bytes: usize) {
    if text.len() > bytes {
        *text = cut(text, bytes);
    }
}

/// Escapes control characters, and cuts the text as [`cut`] does. Line breaks inside the text are escaped too,
/// so that a log entry is always one line.
pub fn escape(text: &str, bytes: usize) -> String {
    let mut out = String::with_capacity(text.len().min(bytes));
    for character in text.trim_end_matches(['\n', '\r']).chars() {
        let start = out.len();
        push_escaped(&mut out, character);
        if out.len() > bytes {
            return cut(&out, start);
        }
    }
    out
}

/// Appends a character to a text, as an escape sequence if it is a control character.
pub fn push_escaped(text: &mut String, character: char) {
    // Bidirectional overrides make a terminal display a text that differs from the real one.
    let hidden = matches!(character, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    if (character.is_control() && character != '\t') || hidden {
        text.extend(character.escape_default());
    } else {
        text.push(character);
    }
}

/// Keeps the whole words that fit into `bytes` bytes, and appends an ellipsis if anything was removed. A word that
/// would take half of the room is cut all the same. Cutting a text a second time changes nothing.
pub fn cut(text: &str, bytes: usize) -> String {
    if text.strip_suffix('…').unwrap_or(text).len() <= bytes {
        return text.to_owned();
    }
    let end = match text.as_bytes()[..=bytes].iter().rposition(u8::is_ascii_whitespace) {
        Some(space) if space > bytes / 2 => space,
        _ => text.floor_char_boundary(bytes),
    };
    format!("{}…", &text[..end])
}

/// Like [`cut`], but counts characters instead of bytes.
pub fn shorten(text: &str, characters: usize) -> String {
    match text.char_indices().nth(characters) {
        Some((end, _)) => cut(text, end),
        None => text.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentence_is_cut_after_a_whole_word() {
        assert_eq!(cut("the probe is missing", 20), "the probe is missing");
        assert_eq!(cut("the probe is missing", 16), "the probe is…");
        assert_eq!(cut("the probe is missing", 12), "the probe is…");
        assert_eq!(cut("a ääääääää", 9), "a äää…");
        assert_eq!(cut("the probe is…", 12), "the probe is…");
        assert_eq!(shorten("the probe is missing", 16), "the probe is…");
        assert_eq!(escape("the probe\nis missing", 16), "the probe\\nis…");
    }

    #[test]
    fn a_long_text_is_cut_between_characters() {
        assert_eq!(bounded("short".into()), "short");
        let cut = bounded("ä".repeat(MAX_MESSAGE_BYTES));
        assert!(cut.ends_with("ä…") && cut.len() <= MAX_MESSAGE_BYTES + '…'.len_utf8());
        assert_eq!(shorten("äöü", 2), "äö…");
        assert_eq!(shorten("äöü", 3), "äöü");
    }

    #[test]
    fn control_characters_do_not_reach_a_terminal() {
        assert_eq!(escape("a\u{1b}[31mred\u{202e}x\ty\nz\n", 100), "a\\u{1b}[31mred\\u{202e}x\ty\\nz");
        assert_eq!(escape("äöü", 4), "äö…");
    }
}
