//! Reads an offset from UTC, written as a number or as an abbreviation.

/// Abbreviations that have only one meaning, with their offsets in minutes. North American abbreviations are
/// left out, because `CST` and `PST` are also used in Asia. Accepting only the summer abbreviations would
/// give a file a zone in summer but none in winter.
#[rustfmt::skip]
const ABBREVIATIONS: &[(&str, i32)] = &[
    ("UTC", 0), ("GMT", 0), ("WET", 0), ("WEST", 60), ("CET", 60), ("CEST", 120), ("MEZ", 60), ("MESZ", 120), ("EET", 120),
    ("EEST", 180), ("SAST", 120), ("HKT", 480), ("SGT", 480), ("JST", 540), ("KST", 540), ("AWST", 480), ("AEST", 600),
    ("AEDT", 660), ("NZST", 720), ("NZDT", 780),
];

/// Parses an offset such as `+02:00`, `-0530`, `GMT+2`, `UTC` or an unambiguous abbreviation. Returns the
/// seconds ahead of UTC.
pub(super) fn offset_of(text: &[u8]) -> Option<i32> {
    let rest = match text {
        [b'+' | b'-', ..] => text,
        _ => match ABBREVIATIONS.iter().find(|(name, _)| name.as_bytes() == text) {
            Some((_, minutes)) => return Some(minutes * 60),
            None => text.strip_prefix(b"UTC").or_else(|| text.strip_prefix(b"GMT"))?.trim_ascii_start(),
        },
    };
    let (sign, rest) = match rest {
        [b'+', rest @ ..] => (1, rest),
        [b'-', rest @ ..] => (-1, rest),
        _ => return None,
    };
    // Ignore a zone name after the digits, as in Go's `+0100 CET`.
    let rest = &rest[..rest.iter().rposition(u8::is_ascii_digit)? + 1];
    let (hours, minutes) = match rest {
        [_] | [_, _] => (rest, &b"0"[..]),
        [hours @ .., b':', _, _] | [hours @ .., _, _] if (1..=2).contains(&hours.len()) => {
            (hours, &rest[rest.len() - 2..])
        }
        _ => return None,
    };
    let number = |digits: &[u8]| {
        digits
            .iter()
            .try_fold(0, |sum, digit| digit.is_ascii_digit().then(|| sum * 10 + i32::from(digit - b'0')))
    };
    let (hours, minutes) = (number(hours)?, number(minutes)?);
    (hours < 24 && minutes < 60).then_some(sign * (hours * 60 + minutes) * 60)
}
