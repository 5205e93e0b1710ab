//! Recognizes a row that differs from a known one only in its values. That is much faster than parsing the row.

use crate::file::value::is_absent;

/// The text of a JSON object with a gap for each value. A row that fits has the same names, and lacks all values that the
/// object lacks.
pub(super) struct Pattern {
    before_gaps: Vec<Vec<u8>>,
    end: Vec<u8>,
}

impl Pattern {
    pub(super) fn of(object: &[u8]) -> Self {
        let mut before_gaps = Vec::new();
        let mut start = 0;
        let mut at = 0;
        while at < object.len() {
            let length = scalar_length(&object[at..]);
            let (scalar, rest) = object[at..].split_at(length);
            let is_name = rest.trim_ascii_start().starts_with(b":");
            if length > 0 && !is_name && is_value(scalar) {
                before_gaps.push(object[start..at].to_vec());
                start = at + length;
            }
            at += length.max(1);
        }
        Self { before_gaps, end: object[start..].to_vec() }
    }

    /// Returns the length of the row at the start of `text`, if that row fits.
    pub(super) fn length_at_start(&self, text: &[u8]) -> Option<usize> {
        let mut rest = text;
        for before in &self.before_gaps {
            rest = rest.strip_prefix(before.as_slice())?;
            rest = &rest[scalar_length(rest)..];
        }
        Some(text.len() - rest.strip_prefix(self.end.as_slice())?.len())
    }
}

/// A text with an escape may be unreadable or blank, so it does not count.
fn is_value(scalar: &[u8]) -> bool {
    let text = scalar.strip_prefix(b"\"").and_then(|text| text.strip_suffix(b"\"")).unwrap_or(scalar);
    !text.contains(&b'\\') && !is_absent(text.trim_ascii())
}

/// Returns the length of the string, number or word at the start of `text`, or 0 if there is none.
fn scalar_length(text: &[u8]) -> usize {
    let mut length = 0;
    if text.first() != Some(&b'"') {
        while let Some(b'0'..=b'9' | b'a'..=b'z' | b'A'..=b'Z' | b'+' | b'-' | b'.') = text.get(length) {
            length += 1;
        }
        return length;
    }
    loop {
        let rest = text.get(length + 1..).unwrap_or_default();
        let Some(next) = memchr::memchr3(b'"', b'\\', b'\n', rest) else { return 0 };
        length += next + 1;
        match text[length] {
            b'"' => return length + 1,
            b'\\' => length += 1,
            _ => return 0,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_fits_only_if_it_has_no_further_name_or_value() {
        let pattern = Pattern::of(br#"{"t1": 4.5,"a\"":{"id":"x","v":[1,null]},"e":"","n":"NaN"}"#);
        for (row, fits) in [
            (r#"{"t1": -1e3,"a\"":{"id":"y\",\\","v":[null,null]},"e":"","n":"NaN"}"#, true),
            (r#"{"t2": 4.5,"a\"":{"id":"x","v":[1,null]},"e":"","n":"NaN"}"#, false),
            (r#"{"t1": {"b":1},"a\"":{"id":"x","v":[1,null]},"e":"","n":"NaN"}"#, false),
            (r#"{"t1": 4.5,"a\"":{"id":"x","v":[1,2]},"e":"","n":"NaN"}"#, false),
            (r#"{"t1": 4.5,"a\"":{"id":"x","v":[1,null]},"e":"2","n":"NaN"}"#, false),
            (r#"{"t1": 4.5,"a\"":{"id":"x","v":[1,null]},"e":"","n":"2"}"#, false),
            (r#"{"t1": 4.5,"a\"":{"id":"x","v":[1,null]},"e":"","n":"NaN","z":1}"#, false),
            (r#"{"t1": 4.5,"a\"":{"id":"x\"#, false),
        ] {
            let length = pattern.length_at_start(format!("{row}\n{{}}").as_bytes());
            assert_eq!(length, fits.then_some(row.len()), "{row}");
        }
    }
}
