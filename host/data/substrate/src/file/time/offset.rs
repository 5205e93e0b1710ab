//! Reads an offset from UTC, written as a number or as an abbreviation.

/// Abbreviations that have only one meaning, with their offsets in minutes. North American abbreviations are
/// [`RegionalZone`]s instead, because `CST` and `PST` are also used in Asia.
#[rustfmt::skip]
const ABBREVIATIONS: &[(&str, i32)] = &[
    ("UTC", 0), ("GMT", 0), ("WET", 0), ("WEST", 60), ("CET", 60), ("CEST", 120), ("MEZ", 60), ("MESZ", 120), ("EET", 120),
    ("EEST", 180), ("SAST", 120), ("HKT", 480), ("SGT", 480), ("JST", 540), ("KST", 540), ("AWST", 480), ("AEST", 600),
    ("AEDT", 660), ("NZST", 720), ("NZDT", 780),
];

/// Letters that name a zone only within a region.
#[derive(Debug, PartialEq, Eq)]
pub(in crate::file) struct RegionalZone {
    pub(in crate::file) letters: &'static str,
    /// The hours ahead of UTC in the first of `zones`.
    hours: i32,
    /// The zones that use the letters, the most likely first.
    pub(in crate::file) zones: &'static [&'static str],
}

const fn regional(letters: &'static str, hours: i32, zones: &'static [&'static str]) -> RegionalZone {
    RegionalZone { letters, hours, zones }
}

const REGIONAL_ZONES: &[RegionalZone] = &[
    regional("AST", -4, &["America/Halifax", "Asia/Riyadh"]),
    regional("ADT", -3, &["America/Halifax"]),
    regional("EST", -5, &["America/New_York"]),
    regional("EDT", -4, &["America/New_York"]),
    regional("CST", -6, &["America/Chicago", "Asia/Shanghai"]),
    regional("CDT", -5, &["America/Chicago"]),
    regional("MST", -7, &["America/Denver"]),
    regional("MDT", -6, &["America/Denver"]),
    regional("PST", -8, &["America/Los_Angeles", "Asia/Manila"]),
    regional("PDT", -7, &["America/Los_Angeles"]),
    regional("AKST", -9, &["America/Anchorage"]),
    regional("AKDT", -8, &["America/Anchorage"]),
    regional("HST", -10, &["Pacific/Honolulu"]),
    regional("BST", 1, &["Europe/London", "Asia/Dhaka"]),
];

impl RegionalZone {
    pub(super) fn of(letters: &[u8]) -> Option<&'static Self> {
        REGIONAL_ZONES.iter().find(|zone| zone.letters.as_bytes() == letters)
    }

    /// Returns the seconds ahead of UTC.
    pub(in crate::file) fn offset(&self) -> i32 {
        self.hours * 3600
    }
}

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
