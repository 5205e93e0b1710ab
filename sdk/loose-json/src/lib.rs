//! JSON has no NaN and no infinity (RFC 8259, section 6), but Python's `json.dumps` and C's `printf` write them. A strict parser
//! would drop a whole message for one broken sensor, and with it the values of the others.
//!
//! Used by the host's data sources and by plugins, so it depends on neither.

use std::borrow::Cow;

/// An object or a list with `null` for each NaN, and with the text `"Infinity"` or `"-Infinity"` for each infinity. An infinity
/// is not a missing value: it may be an overload. All other input is returned as it is.
pub fn strict(json: &[u8]) -> Cow<'_, [u8]> {
    if !matches!(json.trim_ascii_start(), [b'{' | b'[', ..]) {
        return Cow::Borrowed(json);
    }
    let is_of_word = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'-';
    let (mut changed, mut copied, mut position, mut is_quoted) = (Vec::new(), 0, 0, false);
    while let Some(rest @ [first, ..]) = json.get(position..) {
        is_quoted ^= *first == b'"';
        if is_quoted {
            position += if *first == b'\\' { 2 } else { 1 };
            continue;
        }
        let word = &rest[..rest.iter().take_while(is_of_word).count().max(1)];
        if let Some(replacement) = replacement(word) {
            changed.extend_from_slice(&json[copied..position]);
            changed.extend_from_slice(replacement);
            copied = position + word.len();
        }
        position += word.len();
    }
    if changed.is_empty() {
        return Cow::Borrowed(json);
    }
    changed.extend_from_slice(&json[copied..]);
    Cow::Owned(changed)
}

fn replacement(word: &[u8]) -> Option<&'static [u8]> {
    let is = |name: &str| word.eq_ignore_ascii_case(name.as_bytes());
    if is("nan") || is("-nan") {
        Some(b"null")
    } else if is("inf") || is("infinity") {
        Some(b"\"Infinity\"")
    } else {
        (is("-inf") || is("-infinity")).then_some(b"\"-Infinity\"")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_words_outside_of_texts_are_replaced() {
        let loose = br#"{"a\"NaN":NaN,"b\\":[-nan, Infinity,-inf,-1e-3,true]}"#;
        assert_eq!(*strict(loose), *br#"{"a\"NaN":null,"b\\":[null, "Infinity","-Infinity",-1e-3,true]}"#);
        for same in ["", "nan", "[info]", "[\"nan", "[\"\\", "{\"nan\": \"inf\"}"] {
            assert!(matches!(strict(same.as_bytes()), Cow::Borrowed(_)), "{same}");
        }
    }
}
