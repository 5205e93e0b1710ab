//! The system clock.

/// Nanoseconds since the Unix epoch, now. Saturates in the year 2262.
pub fn now() -> i64 {
    i64::try_from(jiff::Timestamp::now().as_nanosecond()).unwrap_or(i64::MAX)
}

/// Lengths of time in nanoseconds.
pub(crate) const MINUTE: i64 = 60_000_000_000;
pub(crate) const DAY: i64 = 24 * 60 * MINUTE;
