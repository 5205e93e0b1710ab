//! Numbers with units: sizes in bytes and lengths of time.

pub use inquisitor_values::show_duration;
use inquisitor_values::{TimeSpan, Timestamp};

/// The size units, each with its number of bytes. The Kubernetes units, such as `Mi`, are included.
const SIZES: &[(&str, f64)] = &[
    ("B", 1.0),
    ("kB", 1e3),
    ("KB", 1e3),
    ("MB", 1e6),
    ("GB", 1e9),
    ("TB", 1e12),
    ("KiB", 1024.0),
    ("MiB", 1_048_576.0),
    ("GiB", 1_073_741_824.0),
    ("TiB", 1_099_511_627_776.0),
    ("Ki", 1024.0),
    ("Mi", 1_048_576.0),
    ("Gi", 1_073_741_824.0),
    ("Ti", 1_099_511_627_776.0),
];

/// The time units, each with its length in nanoseconds.
const DURATIONS: &[(&str, f64)] = &[
    ("ns", 1.0),
    ("us", 1e3),
    ("µs", 1e3),
    ("ms", 1e6),
    ("s", 1e9),
    ("min", 6e10),
    ("m", 6e10),
    ("h", 3.6e12),
    ("d", 8.64e13),
];

/// A regular expression for sizes, for JSON Schema.
pub(crate) const SIZE_PATTERN: &str = "^[0-9]+(\\.[0-9]+)? ?([kKMGT]?B|[KMGT]iB?)$";

/// A regular expression for lengths of time, for JSON Schema.
pub(crate) const DURATION_PATTERN: &str = "^([0-9]+(\\.[0-9]+)? ?(ns|us|µs|ms|s|min|m|h|d))+$";

/// Parses a size such as `64MiB` into bytes. Returns `None` if the text is not a size or not a whole number
/// of bytes.
pub fn size(text: &str) -> Option<u64> {
    let (amount, rest) = amount_with_unit(text, SIZES)?;
    if rest.is_empty() { whole(amount) } else { None }
}

/// Parses a length of time such as `10s` or `1h30min`; `None` if the text is not one.
pub fn duration(text: &str) -> Option<TimeSpan> {
    let mut rest = text;
    let mut total = 0.0;
    // Runs at least once, because an empty text is not a length of time.
    loop {
        let (amount, after) = amount_with_unit(rest, DURATIONS)?;
        total += amount;
        if after.is_empty() {
            return whole(total).map(TimeSpan::from_nanos);
        }
        rest = after;
    }
}

/// Formats a size in the largest unit that gives a whole number. [`size`] can parse the result.
pub fn show_size(bytes: u64) -> String {
    in_units(bytes, &[("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10), ("B", 1)])
}

fn in_units(amount: u64, units: &[(&str, u64)]) -> String {
    let unit = units.iter().find(|(_, factor)| amount > 0 && amount.is_multiple_of(*factor));
    let (name, factor) = unit.or(units.last()).copied().unwrap_or(("", 1));
    format!("{}{name}", amount / factor)
}

/// A number of seconds as a length of time; `None` if it is negative or too large.
pub(crate) fn seconds(seconds: f64) -> Option<TimeSpan> {
    whole((seconds * 1e9).round()).map(TimeSpan::from_nanos)
}

/// Parses an RFC 3339 time. A date without a time means 00:00 UTC on that day.
pub(crate) fn instant(text: &str) -> Option<Timestamp> {
    let time = text.parse::<jiff::Timestamp>().ok().or_else(|| {
        let date = text.parse::<jiff::civil::Date>().ok().filter(|_| text.len() == DATE_BYTES)?;
        jiff::tz::TimeZone::UTC.to_timestamp(date.at(0, 0, 0, 0)).ok()
    })?;
    Timestamp::from_jiff(time)
}

/// The length of a date without a time, such as `2026-02-16`. jiff also parses `2026-02-16T10:00` as a date,
/// so [`instant`] checks the length to reject such a time, which is ambiguous without a UTC offset.
const DATE_BYTES: usize = 10;

/// Converts a drift such as `0.05/a` into the change per year. Returns `None` if the text is not a drift.
pub(crate) fn per_year(text: &str) -> Option<f64> {
    const IN_A_YEAR: [(&str, f64); 4] = [("a", 1.0), ("mo", 12.0), ("d", 365.25), ("h", 8766.0)];
    let (amount, unit) = text.split_once('/')?;
    let amount: f64 = amount.trim().parse().ok()?;
    let (_, times) = IN_A_YEAR.iter().find(|(name, _)| *name == unit.trim())?;
    let yearly = amount * times;
    (yearly.is_finite() && yearly >= 0.0).then_some(yearly)
}

fn amount_with_unit<'a>(text: &'a str, units: &[(&str, f64)]) -> Option<(f64, &'a str)> {
    let digits = text.find(|c: char| !c.is_ascii_digit() && c != '.')?;
    let number = &text[..digits];
    if number.is_empty() || number.starts_with('.') || number.ends_with('.') {
        return None;
    }
    let number: f64 = number.parse().ok()?;
    let rest = text[digits..].strip_prefix(' ').unwrap_or(&text[digits..]);
    let unit = &rest[..rest.find(|c: char| !c.is_alphabetic()).unwrap_or(rest.len())];
    let (_, factor) = units.iter().find(|(name, _)| *name == unit)?;
    Some((number * factor, &rest[unit.len()..]))
}

fn whole(amount: f64) -> Option<u64> {
    // The bound is 2^63, because nanoseconds and bytes must fit into an `i64`. The cast cannot overflow below
    // this bound.
    (amount.fract() == 0.0 && (0.0..9_223_372_036_854_775_808.0).contains(&amount)).then_some(amount as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes() {
        assert_eq!(size("64MiB"), Some(64 << 20));
        assert_eq!(size("64Mi"), Some(64 << 20));
        assert_eq!(size("512KB"), Some(512_000));
        assert_eq!(size("1.5 GiB"), Some(3 << 29));
        assert_eq!(size("10B"), Some(10));
        for wrong in
            ["", "64", "MiB", "64MiBs", "64mib", "0.3B", "1..2MB", "-1MB", "1e9TB", "99999999999999TiB"]
        {
            assert_eq!(size(wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn sizes_and_durations_are_shown_in_the_largest_unit_that_fits() {
        assert_eq!([64 << 20, 1000, 0].map(show_size), ["64MiB", "1000B", "0B"]);
        let shown = [0, 1, 1_500_000_000, 90_000_000_000, 90 * 86_400_000_000_000]
            .map(TimeSpan::from_nanos)
            .map(show_duration);
        assert_eq!(shown, ["0s", "1ns", "1500ms", "90s", "90d"]);
    }

    #[test]
    fn instants_and_drifts() {
        assert_eq!(instant("1970-01-02"), Some(Timestamp::from_nanos(86_400_000_000_000)));
        assert_eq!(instant("1970-01-01T01:00:00+01:00"), Some(Timestamp::EPOCH));
        for wrong in ["", "2026-13-01", "2026-02-16T06:00:00", "16.2.2026"] {
            assert_eq!(instant(wrong), None, "{wrong:?}");
        }
        assert_eq!(per_year("0.05/a"), Some(0.05));
        assert_eq!(per_year("0.01 / mo"), Some(0.12));
        for wrong in ["0.05", "-1/a", "x/a", "1/s", "inf/a"] {
            assert_eq!(per_year(wrong), None, "{wrong:?}");
        }
    }

    #[test]
    fn durations() {
        assert_eq!(duration("10s"), Some(TimeSpan::from_secs(10)));
        assert_eq!(duration("1min"), Some(TimeSpan::from_mins(1)));
        assert_eq!(duration("500ms"), Some(TimeSpan::from_millis(500)));
        assert_eq!(duration("1h30min"), Some(TimeSpan::from_mins(90)));
        assert_eq!(duration("1m30s"), Some(TimeSpan::from_secs(90)));
        assert_eq!(duration("20µs"), Some(TimeSpan::from_nanos(20_000)));
        for wrong in ["", "10", "s", "10sec", "10s ", "-1s", "1e3s", "999999999999d"] {
            assert_eq!(duration(wrong), None, "{wrong:?}");
        }
    }
}
