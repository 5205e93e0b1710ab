//! The days and hours in which a receiver is on duty.

use std::ops::Range;

use inquisitor_values::{TimeSpan, Timestamp};
use jiff::ToSpan as _;
use jiff::civil::{Date, Time};
use jiff::tz::TimeZone;

const DAYS: [&str; 7] = ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];

/// The same hours on some days of each week, such as `Mon-Fri 08:00-17:00`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shift {
    /// Whether the shift begins on each day, from Monday on.
    days: [bool; 7],
    from: Time,
    /// The shift ends on the next day, unless this is later than `from`.
    until: Time,
}

impl Shift {
    /// Reads days, hours or both, as in `Sat,Sun`, `22:00-06:00` and `Mon-Fri 08:00-17:00`.
    pub fn parse(text: &str) -> Option<Self> {
        let text = text.to_lowercase().replace('–', "-");
        let (days, hours) = text.split_at(text.find(|one: char| one.is_ascii_digit()).unwrap_or(text.len()));
        let mut shift =
            Self { days: [days.trim().is_empty(); 7], from: Time::midnight(), until: Time::midnight() };
        for part in days.split(',').filter(|_| !days.trim().is_empty()) {
            let (first, last) = part.split_once('-').unwrap_or((part, part));
            let first = day(first)?;
            for offset in 0..=(day(last)? + 7 - first) % 7 {
                shift.days[(first + offset) % 7] = true;
            }
        }
        if !hours.is_empty() {
            let (from, until) = hours.split_once('-')?;
            shift.from = time(from).filter(|_| !from.starts_with("24"))?;
            shift.until = time(until)?;
        }
        if text.trim().is_empty() { None } else { Some(shift) }
    }

    /// Returns the times of the shift that begins on `date`, if there is one.
    fn on(&self, date: Date, zone: &TimeZone) -> Option<Range<Timestamp>> {
        if !self.days[usize::from(date.weekday().to_monday_zero_offset().unsigned_abs())] {
            return None;
        }
        let last_date = if self.until > self.from { date } else { date.tomorrow().ok()? };
        let moment =
            |date: Date, time: Time| Timestamp::from_jiff(zone.to_timestamp(date.to_datetime(time)).ok()?);
        Some(moment(date, self.from)?..moment(last_date, self.until)?)
    }
}

fn day(name: &str) -> Option<usize> {
    let name = name.trim();
    DAYS.iter().position(|day| name.len() >= 3 && day.starts_with(name))
}

fn time(text: &str) -> Option<Time> {
    let (hour, minute) = text.trim().split_once(':')?;
    match (hour.parse().ok()?, minute.parse().ok()?) {
        (24, 0) => Some(Time::midnight()),
        (hour, minute) => Time::new(hour, minute, 0, 0).ok(),
    }
}

/// The shifts of one receiver.
#[derive(Debug, Clone)]
pub struct Duty {
    pub(super) shifts: Vec<Shift>,
    pub(super) zone: TimeZone,
}

impl Duty {
    /// Returns whether one of the shifts includes this time.
    pub fn covers(&self, time: Timestamp) -> bool {
        self.near(time, 0).any(|shift| shift.contains(&time))
    }

    /// Returns the shifts that begin from the day before `time` until `days` days after it.
    fn near(&self, time: Timestamp, days: i8) -> impl Iterator<Item = Range<Timestamp>> {
        let today = self.zone.to_datetime(time.to_jiff()).date();
        let dates = (-1..=days).map(move |offset| today.saturating_add(offset.days()));
        dates.flat_map(move |date| self.shifts.iter().filter_map(move |shift| shift.on(date, &self.zone)))
    }

    /// Returns the times in the week after `from` that none of the duties covers.
    pub fn uncovered(duties: &[Self], from: Timestamp) -> Vec<Range<Timestamp>> {
        let end = from + TimeSpan::from_days(7);
        let mut shifts = Vec::from_iter(duties.iter().flat_map(|duty| duty.near(from, 8)));
        shifts.sort_by_key(|shift| shift.start);
        let mut uncovered = Vec::new();
        let mut covered_until = from;
        for shift in shifts.into_iter().filter(|shift| shift.start < end).chain([end..end]) {
            if covered_until < shift.start {
                uncovered.push(covered_until..shift.start);
            }
            covered_until = covered_until.max(shift.end);
        }
        uncovered
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn duty(shifts: &[&str]) -> Duty {
        let shifts = shifts.iter().map(|text| Shift::parse(text).unwrap()).collect();
        Duty { shifts, zone: TimeZone::get("Europe/Berlin").unwrap() }
    }

    fn at(time: &str) -> Timestamp {
        Timestamp::from_jiff(time.parse().unwrap()).unwrap()
    }

    #[test]
    fn a_night_shift_belongs_to_the_day_on_which_it_begins() {
        let nights = duty(&["Fri–Mon 22:00–6:00"]);
        assert!(nights.covers(at("2026-03-31T05:59:00+02:00")), "the morning of a Tuesday");
        assert!(!nights.covers(at("2026-03-31T06:00:00+02:00")));
        assert!(!nights.covers(at("2026-03-27T05:00:00+01:00")), "the morning of a Friday");
    }

    #[test]
    fn the_hours_between_all_shifts_are_uncovered() {
        let all = [duty(&["Mon-Fri 08:00-17:00"]), duty(&["Mon-Fri 17:00-08:00", "Sunday"])];
        let expected = [
            at("2026-03-28T08:00:00+01:00")..at("2026-03-29T00:00:00+01:00"),
            at("2026-03-30T00:00:00+02:00")..at("2026-03-30T08:00:00+02:00"),
        ];
        assert_eq!(Duty::uncovered(&all, at("2026-03-25T12:00:00+01:00")), expected);
    }

    #[test]
    fn a_shift_that_could_be_misread_is_refused() {
        for text in
            ["", "S", "Mon 8-17", "Mon-", "Mon 08:00", "Mon 25:00-26:00", "weekdays", "08:00-17:00 Mon"]
        {
            assert_eq!(Shift::parse(text), None, "{text}");
        }
    }
}
