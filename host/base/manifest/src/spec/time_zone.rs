//! The time zones that a manifest may name.

use jiff::fmt::temporal::DateTimeParser;
use jiff::tz::TimeZone;

/// Returns the time zone for `name`, which is an IANA name or an offset such as `+02:00`.
pub fn time_zone_named(name: &str) -> Option<TimeZone> {
    DateTimeParser::new().parse_time_zone(name).ok()
}
