//! Finds the field that says when a value was measured, and whether its clock is right. This module does no I/O.

use inquisitor_substrate::file::time_zone;
use inquisitor_values::{TimeSpan, Timestamp};
use jiff::tz::TimeZone;
use serde_json::Value;

use super::cells::{distance, time_in};
use super::names::{self, leaf, starred};
use crate::saved::Sample;

/// How old the newest reading of a message may be on arrival, and how far ahead, if the clock is right.
pub const USUAL_DELAY: TimeSpan = TimeSpan::from_mins(10);
const USUAL_LEAD: TimeSpan = TimeSpan::from_mins(5);
/// A field whose name tells nothing is taken for some other date if it is further from the arrival than this.
const LONGEST_DELAY: TimeSpan = TimeSpan::from_days(7);

/// Parts of names for the time of a measurement.
const MEASURED: [&str; 9] =
    ["measur", "sampl", "observ", "record", "reading", "captur", "taken", "acquir", "logged"];
const PLAIN: [&str; 4] = ["time", "timestamp", "ts", "datetime"];
/// Parts of names for the time at which a message was passed on.
const SENT: [&str; 11] = [
    "sent", "send", "receiv", "arriv", "publish", "upload", "transmi", "ingest", "deliver", "forward",
    "server",
];

/// What the name and the place of a field say about its time. The best comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Meaning {
    Measured,
    Plain,
    Unknown,
    /// It describes another object of the message.
    Neighbour,
    /// All readings of a backlog have nearly the same time in such a field.
    Sent,
}

impl Meaning {
    fn of(field: &str, value: &str) -> Self {
        let name = leaf(field);
        let has = |parts: &[&str]| parts.iter().any(|part| name.contains(part));
        // The Things Network has a gateway's time among the `settings` of the radio.
        let is_of_radio = names::is_transport(field) || leaf(names::parent(field)) == "settings";
        if has(&SENT) || (is_of_radio && !names::is_inside(value, names::parent(field))) {
            Self::Sent
        } else if !names::is_inside(value, names::described(field)) {
            Self::Neighbour
        } else if has(&MEASURED) && !name.contains("next") {
            Self::Measured
        } else if PLAIN.contains(&name.as_str()) {
            Self::Plain
        } else {
            Self::Unknown
        }
    }
}

/// Returns the zone that the parameter `time_zone` of a source names.
pub fn zone_of(parameter: Option<&Value>) -> TimeZone {
    parameter.and_then(Value::as_str).and_then(time_zone).unwrap_or(TimeZone::UTC)
}

/// The time in a field of a message, beside the message's arrival.
#[derive(Debug, Clone, Copy)]
pub struct Clock {
    time: Timestamp,
    arrived: Timestamp,
}

impl Clock {
    /// Returns how long before the arrival the time is, or zero.
    pub fn lag(self) -> TimeSpan {
        self.arrived.since(self.time)
    }

    /// Returns how far the time is from the arrival, in either direction.
    pub fn error(self) -> TimeSpan {
        self.arrived.abs_diff(self.time)
    }

    /// If not, the clock or the time zone is wrong, or the message was late. One message does not tell which.
    pub fn is_right(self) -> bool {
        self.lag() <= USUAL_DELAY && self.time.since(self.arrived) <= USUAL_LEAD
    }
}

impl Sample {
    /// Returns the name of the cell that says when the cell `value` was measured, even if its clock is wrong.
    /// Without a `zone`, local times are left out.
    pub fn time_field(&self, value: &str, arrived: Timestamp, zone: Option<&TimeZone>) -> Option<&str> {
        let mut candidates = Vec::new();
        for cell @ (name, _) in self.times(zone.is_some()).filter(|(name, _)| name != value) {
            let Some((time, _)) = time_in(cell, zone.unwrap_or(&TimeZone::UTC)) else { continue };
            let clock = Clock { time, arrived };
            let meaning = Meaning::of(name, value);
            let is_candidate = match meaning {
                Meaning::Measured | Meaning::Plain => true,
                Meaning::Unknown => clock.error() < LONGEST_DELAY,
                Meaning::Neighbour | Meaning::Sent => clock.is_right(),
            };
            if is_candidate {
                // Among the value's own fields, the nearest wins whatever its name.
                let group = meaning.max(Meaning::Unknown);
                candidates.push((group, distance(name, value), meaning, clock.error(), name.as_str()));
            }
        }
        candidates.into_iter().min().map(|(.., name)| name)
    }

    /// Returns the clock of a field. In a list, the newest entry counts.
    pub fn clock(&self, field: &str, arrived: Timestamp, zone: Option<&TimeZone>) -> Option<Clock> {
        let wanted = starred(field, field);
        let cells = self.cells.iter().filter(|(name, _)| starred(name, name) == wanted);
        let (time, _) = cells.filter_map(|cell| time_in(cell, zone.unwrap_or(&TimeZone::UTC))).max()?;
        Some(Clock { time, arrived })
    }
}

#[cfg(test)]
mod tests {
    use super::super::rows;
    use super::*;

    /// Returns the time field of a message that arrives at `NOW`, and whether its clock is right.
    fn found(message: &str, value: &str) -> Option<(String, bool)> {
        let arrived = Timestamp::from_secs(1_772_442_000);
        let times = [("NOW", "09:00"), ("JUST", "08:59"), ("OLD", "08:00"), ("AHEAD", "10:00")];
        let mut message = message.to_owned();
        for (word, time) in times {
            message = message.replace(word, &format!("\"2026-03-02T{time}:00Z\""));
        }
        let sample = rows::of_message(message.as_bytes()).remove(0);
        let field = sample.time_field(value, arrived, None)?;
        Some((field.to_owned(), sample.clock(field, arrived, None)?.is_right()))
    }

    #[test]
    fn the_time_of_the_measurement_wins_over_that_of_sending() {
        for (message, value, expected) in [
            (r#"{"t":4,"time":JUST,"sent_at":NOW}"#, "t", "time"),
            (r#"{"t":4,"at":JUST,"received_at":NOW}"#, "t", "at"),
            (r#"{"t":4,"measured_at":JUST,"timestamp":NOW}"#, "t", "measured_at"),
            (r#"{"timestamp":JUST,"up":{"t":4,"received_at":NOW}}"#, "up.t", "timestamp"),
            (r#"{"time":NOW,"probe":{"t":4,"at":JUST}}"#, "probe.t", "probe.at"),
            (r#"{"tags":{"a":{"ts":NOW,"rh":4},"b":{"ts":JUST,"rh":5}}}"#, "tags.b.rh", "tags.b.ts"),
            (r#"{"log":[{"t":4,"at":OLD},{"t":5,"at":NOW}]}"#, "log.0.t", "log.0.at"),
            (
                r#"{"up":{"t":4,"received_at":NOW,"settings":{"timestamp":1900000000}}}"#,
                "up.t",
                "up.received_at",
            ),
        ] {
            assert_eq!(found(message, value), Some((expected.to_owned(), true)), "{message}");
        }
    }

    #[test]
    fn a_wrong_clock_is_found_and_another_date_is_not_taken_for_one() {
        for time in ["OLD", "AHEAD", "\"1970-01-01T00:03:00Z\""] {
            let message = format!(r#"{{"t":4,"time":{time},"sent_at":NOW}}"#);
            assert_eq!(found(&message, "t"), Some(("time".to_owned(), false)), "{message}");
        }
        assert_eq!(found(r#"{"t":4,"calibrated":"2025-01-01T00:00:00Z","serial":1800000000}"#, "t"), None);
    }
}
