//! Replaces the wide and the typographic forms of digits, signs and spaces with their ASCII forms.

/// The distance of the full-width forms from ASCII.
const FULL_WIDTH: u32 = 0xfee0;

/// Returns whether a character is a no-break space. Between digits, such a space separates thousands.
pub(super) fn is_no_break(letter: char) -> bool {
    matches!(letter, '\u{a0}' | '\u{202f}' | '\u{2009}')
}

pub(super) fn narrow(letter: char) -> char {
    match letter {
        '！'..='～' => char::from_u32(u32::from(letter) - FULL_WIDTH).unwrap_or(letter),
        '−' | '–' | '—' => '-',
        '\u{3000}' => ' ',
        _ if is_no_break(letter) => ' ',
        _ => letter,
    }
}

/// Returns the text in narrow forms, or `None` if that changes nothing.
pub(super) fn narrowed(text: &[u8]) -> Option<String> {
    if text.is_ascii() {
        return None;
    }
    let text = std::str::from_utf8(text).ok()?;
    let narrowed: String = text.chars().map(narrow).collect();
    if narrowed == text { None } else { Some(narrowed.trim().to_owned()) }
}
