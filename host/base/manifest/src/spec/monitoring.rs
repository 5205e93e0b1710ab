//! Alarms, and the calendar of periods.

use inquisitor_values::{TimeSpan, Timestamp};
use jiff::ToSpan as _;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use super::receivers::{Route, WrittenRoute};
use super::time_zone::time_zone_named;
use crate::declare::{Declared, TextRule, converted, duration_at_least, list_of, not_negative};

const MAX_RECEIVERS: usize = 8;
/// The shortest time between two reminders.
const MIN_REMIND: TimeSpan = TimeSpan::SECOND;
/// The default of `alarms.remind`.
pub const DEFAULT_REMIND: TimeSpan = TimeSpan::HOUR;
/// The minimum history length, in rounds, of an inquiry with periods. The ledger commits to a batch of readings
/// whenever half of the history is new, so a shorter one would flood it.
pub const MIN_PERIOD_HISTORY: u32 = 16;

/// The receivers, the reminders and the periods of a continuous inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Monitoring {
    /// The time between two reminders of an alarm that nobody has acknowledged.
    pub remind: TimeSpan,
    /// The routes, which determine who gets notices of alarms and when.
    pub receivers: Vec<Route>,
    /// The calendar that divides the record into periods, or `None` if the inquiry has no periods.
    pub calendar: Option<Calendar>,
    /// The time zone of the notices, if there is no calendar that has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time_zone: Option<String>,
}

/// The fields of the body that are about alarms and periods.
#[derive(Declared)]
pub(crate) struct WrittenMonitoring {
    /// Sets where the notices of alarms are sent.
    alarms: Option<Alarms>,
    /// Gives a continuous inquiry a finding and reports for each day, week or month.
    period: Option<PeriodLength>,
    /// The time zone of the periods and of the times in notices, such as `Europe/Berlin`.
    #[field(value = TextRule::TimeZone)]
    time_zone: Option<String>,
}

/// The notices that alarms send.
#[derive(Default, Declared)]
pub(crate) struct Alarms {
    /// The receivers of the notices.
    #[field(value = list_of(converted(WrittenRoute::into_route), 0..=MAX_RECEIVERS), default)]
    notify: Vec<Route>,
    /// The time between two reminders of an alarm that nobody has acknowledged. The default is 1 h.
    #[field(value = duration_at_least(MIN_REMIND))]
    remind: Option<TimeSpan>,
}

/// Always produces a `Monitoring`. If the manifest requests neither alarms nor periods, `defaults.rs` removes
/// it afterwards.
impl From<WrittenMonitoring> for Monitoring {
    fn from(WrittenMonitoring { alarms, period, time_zone }: WrittenMonitoring) -> Self {
        let Alarms { notify, remind } = alarms.unwrap_or_default();
        let calendar =
            period.zip(time_zone.clone()).map(|(length, time_zone)| Calendar { length, time_zone });
        let time_zone = if calendar.is_some() { None } else { time_zone };
        Self { remind: remind.unwrap_or(DEFAULT_REMIND), receivers: notify, calendar, time_zone }
    }
}

/// When the alarms of a requirement open and close.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize, Declared)]
#[object(name = "alarm")]
pub struct AlarmRule {
    /// How long an excursion or a silence must last before its alarm opens. For an excursion, the default is
    /// the duration of the allowance that covers it, or else no delay. A silence must also outlast `max_gap`
    /// and three probe intervals.
    #[field(value = duration_at_least(TimeSpan::ZERO))]
    pub delay: Option<TimeSpan>,
    /// How far a value must be back within the limit to close the alarm. The default is the guard band, but at most
    /// a quarter of the distance between the limits.
    ///
    /// The value is in the requirement's unit.
    #[field(value = not_negative())]
    pub hysteresis: Option<f64>,
    /// Opens an alarm for an instrument that stays farther than this from the median of all instruments at the same
    /// time, for as long as `delay`.
    ///
    /// The value is in the requirement's unit.
    #[field(value = not_negative())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agree_within: Option<f64>,
}

/// Divides time into days, weeks or months.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Calendar {
    /// The length of a period.
    pub length: PeriodLength,
    /// An IANA time zone name, or an offset such as `+02:00`.
    pub time_zone: String,
}

/// The length of a period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "length of a period")]
#[serde(rename_all = "snake_case")]
pub enum PeriodLength {
    /// From midnight to midnight.
    Day,
    /// From Monday to Monday, as in ISO 8601.
    Week,
    /// From the first of a month to the first of the next.
    Month,
}

impl Calendar {
    /// Returns the name of the period that contains `time`, and the start of the next period. Example names
    /// are `2026-03-29` for a day, `2026-W13` for a week and `2026-03` for a month.
    pub fn period_at(&self, time: Timestamp) -> (String, Timestamp) {
        // Validation has already checked the zone name, and names are never removed from the time zone
        // database.
        let zone = time_zone_named(&self.time_zone).unwrap_or(TimeZone::UTC);
        let today = zone.to_datetime(time.to_jiff()).date();
        let (format, days): (&str, i8) = match self.length {
            PeriodLength::Day => ("%Y-%m-%d", 1),
            PeriodLength::Week => ("%G-W%V", 7 - today.weekday().to_monday_zero_offset()),
            PeriodLength::Month => ("%Y-%m", today.days_in_month() - today.day() + 1),
        };
        let start = |date: Date| Timestamp::from_jiff(zone.to_timestamp(date.at(0, 0, 0, 0)).ok()?);
        // If the expected start of the next period is not after `time`, try the day after it. This can happen
        // if daylight saving time ends at midnight, because the clock can then show the old date again after
        // the next day has begun.
        let next = (0..2)
            .filter_map(|more| start(today.saturating_add((days + more).days())))
            .find(|next| *next > time);
        (today.strftime(format).to_string(), next.unwrap_or(Timestamp::MAX))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn period(length: PeriodLength, zone: &str, time: &str) -> (String, String) {
        let time = Timestamp::from_jiff(time.parse().unwrap()).unwrap();
        let (name, next) = Calendar { length, time_zone: zone.to_owned() }.period_at(time);
        (name, next.to_jiff().to_string())
    }

    #[test]
    fn periods_follow_the_local_calendar() {
        use PeriodLength::{Day, Month, Week};
        for (length, zone, time, name, next) in [
            (Day, "Europe/Berlin", "2026-03-28T23:00:00Z", "2026-03-29", "2026-03-29T22:00:00Z"),
            (Day, "Europe/Berlin", "2026-10-24T22:00:00Z", "2026-10-25", "2026-10-25T23:00:00Z"),
            // In Santiago, daylight saving time begins at midnight, so the next day begins at 01:00.
            (Day, "America/Santiago", "2026-09-05T12:00:00Z", "2026-09-05", "2026-09-06T04:00:00Z"),
            (Day, "+05:30", "2026-01-01T18:29:59Z", "2026-01-01", "2026-01-01T18:30:00Z"),
            (Week, "UTC", "2027-01-03T23:59:59Z", "2026-W53", "2027-01-04T00:00:00Z"),
            (Week, "UTC", "2027-01-04T00:00:00Z", "2027-W01", "2027-01-11T00:00:00Z"),
            (Month, "America/New_York", "2028-03-01T04:59:59Z", "2028-02", "2028-03-01T05:00:00Z"),
        ] {
            assert_eq!(period(length, zone, time), (name.to_owned(), next.to_owned()));
        }
    }
}
