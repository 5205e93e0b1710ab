//! Parses the text of one field. The field may hold a number with an optional unit, a placeholder such as
//! `---`, or an out-of-range mark such as `Hi` (an overload).

use inquisitor_units::{OVERLOAD, Word};

use super::narrow::{is_no_break, narrow};
use crate::units;

/// What a field of a numeric column can hold.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Value {
    Empty,
    /// A text that stands for a missing reading.
    Placeholder,
    /// An out-of-range mark such as `Hi`. The value is [`OVERLOAD`], with a sign for the direction.
    Overload(f64),
    /// A finite number, and the unit that follows it.
    Number(f64, Option<&'static str>),
    Other,
}

/// Returns whether a trimmed field is empty or a placeholder.
pub(super) fn is_absent(text: &[u8]) -> bool {
    text.is_empty() || Value::of(text, b'.') == Value::Placeholder
}

impl Value {
    /// Parses a field that has already been trimmed. `mark` is the decimal mark.
    pub(super) fn of(text: &[u8], mark: u8) -> Self {
        // No valid number or placeholder is longer than this many bytes.
        const LONGEST: usize = 400;
        if text.is_empty() {
            return Self::Empty;
        }
        if let Some(number) = short_decimal(text, mark) {
            return Self::Number(number, None);
        }
        if text.len() > LONGEST || text.contains(&b':') {
            return Self::Other;
        }
        let text = String::from_utf8_lossy(text);
        // In Switzerland, an apostrophe separates thousands.
        let is_separator = |letter: char| is_no_break(letter) || matches!(letter, '\'' | '’');
        let text: String =
            ungrouped(&text, is_separator).as_deref().unwrap_or(&text).chars().map(narrow).collect();
        let text = text.trim();
        if let Some((number, unit)) = measured(text, mark) {
            return if number.is_finite() {
                Self::Number(number, unit)
            } else {
                Self::Overload(OVERLOAD.copysign(number))
            };
        }
        let bound = |signs: [char; 2]| {
            text.strip_prefix(signs)
                .and_then(|rest| measured(rest.trim_start_matches(['=', ' ']), mark))
                .is_some()
        };
        match Word::of(text) {
            Some(Word::Overload(overload)) => Self::Overload(overload),
            Some(Word::Placeholder) => Self::Placeholder,
            None if bound(['>', '≥']) => Self::Overload(OVERLOAD),
            None if bound(['<', '≤']) => Self::Overload(-OVERLOAD),
            None => Self::Other,
        }
    }

    /// Parses a number such as `1,305.5`, in which the mark that is not the decimal `mark` separates thousands.
    pub(super) fn with_thousands(text: &[u8], mark: u8) -> Option<Self> {
        let separator = char::from(other_mark(mark));
        let plain = ungrouped(std::str::from_utf8(text).ok()?, |letter| letter == separator)?;
        Some(Self::of(plain.as_bytes(), mark)).filter(|value| matches!(value, Self::Number(..)))
    }
}

/// Returns the point for the comma, and the comma for the point.
pub(super) fn other_mark(mark: u8) -> u8 {
    if mark == b'.' { b',' } else { b'.' }
}

/// Removes the separators from a number that begins with groups of three digits. Returns `None` for any other text.
fn ungrouped(text: &str, is_separator: impl Fn(char) -> bool) -> Option<String> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let (first, mut rest) = text.split_once(&is_separator)?;
    let unsigned = first.trim_start_matches(['+', '-', '−']);
    if !(1..=3).contains(&unsigned.len()) || digits(unsigned) < unsigned.len() || unsigned.starts_with('0') {
        return None;
    }
    let mut plain = first.to_owned();
    while digits(rest) == 3 {
        let (group, after) = rest.split_at(3);
        plain.push_str(group);
        match after.strip_prefix(&is_separator).filter(|next| digits(next) > 0) {
            Some(next) => rest = next,
            None => return Some(plain + after),
        }
    }
    None
}

/// Parses a number and the unit that follows it. A number with the other decimal mark is rejected, because
/// that mark is a thousands separator or a mistake.
fn measured(text: &str, mark: u8) -> Option<(f64, Option<&'static str>)> {
    let is_of_number =
        |letter: char| letter.is_ascii_digit() || letter == char::from(mark) || "+-eE".contains(letter);
    // Meters keep the sign in a place of its own, as in `+  5.0`.
    let (sign, text) = text.split_at(usize::from(text.starts_with(['+', '-'])));
    let text = text.trim_start();
    let (digits, rest) = text.split_at(text.find(|letter| !is_of_number(letter)).unwrap_or(text.len()));
    let number = format!("{sign}{}", digits.replace(',', ".")).parse().ok()?;
    // Meters name the kind of current after the unit.
    let rest = [" AC", " DC", " AC+DC"].iter().find_map(|kind| rest.strip_suffix(kind)).unwrap_or(rest);
    // A single letter after an integer is not a unit: `12A` and `3C` are labels.
    let is_label = rest.len() == 1 && rest != "%" && !digits.contains(char::from(mark));
    match rest {
        "" => Some((number, None)),
        _ if is_label => None,
        _ => Some((number, Some(units::spelled(rest)?))),
    }
}

/// Parses a finite number that has a decimal point as its mark. Returns `None` for any other text.
pub(super) fn number(text: &[u8]) -> Option<f64> {
    if let Some(number) = short_decimal(text, b'.') {
        return Some(number);
    }
    std::str::from_utf8(text).ok()?.parse().ok().filter(|number: &f64| number.is_finite())
}

/// The fast path for decimals with few digits and no exponent. Both the digits and the power of ten are exact
/// in a double, so a single division rounds correctly (Clinger 1990). Returns `None` for any other text, even
/// for such a decimal with surrounding space.
#[inline]
pub(super) fn short_decimal(text: &[u8], mark: u8) -> Option<f64> {
    const POWERS: [f64; 16] =
        [1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15];
    let (is_negative, digits) = match text {
        [b'-', rest @ ..] => (true, rest),
        _ => (false, text),
    };
    // Any number of 15 digits is below 2^53. The 16th byte is for the decimal mark.
    if digits.len() > 16 {
        return None;
    }
    let mut mantissa: u64 = 0;
    let mut point = None;
    for (position, byte) in digits.iter().enumerate() {
        let digit = byte.wrapping_sub(b'0');
        if digit < 10 {
            mantissa = mantissa * 10 + u64::from(digit);
        } else if *byte == mark && point.is_none() {
            point = Some(position);
        } else {
            return None;
        }
    }
    let count = digits.len() - usize::from(point.is_some());
    if count == 0 || count > 15 {
        return None;
    }
    #[allow(clippy::cast_precision_loss)]
    let mantissa = mantissa as f64;
    let magnitude = point.map_or(mantissa, |position| mantissa / POWERS[digits.len() - position - 1]);
    Some(if is_negative { -magnitude } else { magnitude })
}

/// A fast path for short integers. Returns `None` for any other text, including an integer with surrounding
/// whitespace.
#[inline]
pub(super) fn short_integer(text: &[u8]) -> Option<i64> {
    let (is_negative, digits) = match text {
        [b'-', rest @ ..] => (true, rest),
        _ => (false, text),
    };
    // Any number of 18 digits fits in an `i64`.
    if digits.is_empty() || digits.len() > 18 {
        return None;
    }
    let mut magnitude: i64 = 0;
    for byte in digits {
        let digit = byte.wrapping_sub(b'0');
        if digit >= 10 {
            return None;
        }
        magnitude = magnitude * 10 + i64::from(digit);
    }
    Some(if is_negative { -magnitude } else { magnitude })
}

pub(super) fn integer(text: &[u8]) -> Option<i64> {
    short_integer(text).or_else(|| std::str::from_utf8(text).ok()?.parse().ok())
}

pub(super) fn boolean(text: &[u8]) -> Option<bool> {
    if text.eq_ignore_ascii_case(b"true") {
        Some(true)
    } else if text.eq_ignore_ascii_case(b"false") {
        Some(false)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn what_loggers_write_in_a_column_of_numbers() {
        let all = |texts: &[&str], expected| {
            for text in texts {
                assert_eq!(Value::of(text.as_bytes(), b'.'), expected, "{text}");
            }
        };
        all(&["-4.5", "−4.5", "-45e-1", "-04.50", "-  4.5", "－４．５"], Value::Number(-4.5, None));
        all(&["4.6 °C", "+4.6°C", "4.6C", "4.6\u{a0}℃"], Value::Number(4.6, Some("Cel")));
        all(&["5.28 A AC", "+ 5.28 A"], Value::Number(5.28, Some("A")));
        all(&["1\u{a0}305", "1\u{202f}305.0", "1'305", "1’305.0"], Value::Number(1305.0, None));
        all(&["---", "--.-", "NaN", "NAN", "#N/A", "unavailable", "No data"], Value::Placeholder);
        all(&["Hi", "OL", ">70", "> 70 °C", "Inf", "1e999", "OVER RANGE"], Value::Overload(OVERLOAD));
        all(&["Lo", "<-40", "-INF"], Value::Overload(-OVERLOAD));
        all(&["ERR", "4,6", "4.6*", "12A", "1 234", "#DIV/0!", "4.6.1"], Value::Other);
    }

    #[test]
    fn numbers_may_have_a_comma() {
        assert_eq!(Value::of(b"-5,25", b','), Value::Number(-5.25, None));
        assert_eq!(Value::of(b"1,5E+3 Pa", b','), Value::Number(1500.0, Some("Pa")));
        for ambiguous in ["1.234,5", "1.234", "1,2,3"] {
            assert_eq!(Value::of(ambiguous.as_bytes(), b','), Value::Other, "{ambiguous}");
        }
    }

    #[test]
    fn thousands_come_in_groups_of_three() {
        let read = |text: &str| Value::with_thousands(text.as_bytes(), b'.');
        assert_eq!(read("-1,305,000.5 Pa"), Some(Value::Number(-1_305_000.5, Some("Pa"))));
        for other in ["1305", "1,30", "1,3050", "0,305", "1305,000", "1,305,5", ",305"] {
            assert_eq!(read(other), None, "{other}");
        }
    }

    proptest! {
        #[test]
        fn a_number_reads_as_the_standard_library_reads_it(text in "-?[0-9]{0,17}\\.?[0-9]{0,17}(e-?[0-9]{1,3})?") {
            let expected = text.parse::<f64>().ok().filter(|number| number.is_finite());
            prop_assert_eq!(number(text.as_bytes()).map(f64::to_bits), expected.map(f64::to_bits));
        }

        #[test]
        fn a_short_integer_reads_as_the_standard_library_reads_it(text in "[-+]?[0-9]{0,20}[ .]?") {
            if let Some(integer) = short_integer(text.as_bytes()) {
                prop_assert_eq!(Ok(integer), text.parse());
            } else {
                prop_assert!(text.len() > 18 || text.starts_with('+') || text.parse::<i64>().is_err());
            }
        }
    }
}
