//! Formats times for people, in the time zone of the input files and with the name of that zone.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::time_zone_named;
use inquisitor_model::files::{FileRead, Zone};
use inquisitor_values::{TimeSpan, Timestamp};
use jiff::ZonedDateTime;
use jiff::tz::TimeZone;

use crate::step_outcome::StepOutcome;
use crate::{ReportInput, elapsed};

/// Formats times in one time zone.
#[derive(Debug, Clone)]
pub struct Times {
    zone: TimeZone,
    written: Written,
    /// Whether a file counts its times from an unknown start.
    has_elapsed: bool,
}

/// Whether none, some or all of the files have times without a time zone. The host interprets such times as
/// UTC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Written {
    None,
    Some,
    All,
}

impl Times {
    pub(crate) fn utc() -> Self {
        Self { zone: TimeZone::UTC, written: Written::None, has_elapsed: false }
    }

    /// Returns a formatter for a file that has no time zone. It shows times as they were written in the file.
    pub fn as_written() -> Self {
        Self { written: Written::All, ..Self::utc() }
    }

    /// Returns the formatter for a report. If `wanted` is `None` and the inquiry has periods, the time zone
    /// of the periods is used.
    pub(crate) fn of_report(input: &ReportInput<'_>, wanted: Option<TimeZone>) -> Self {
        Self::of(input.steps, wanted.or_else(|| time_zone_named(&input.plan.calendar()?.time_zone)))
    }

    /// Creates a formatter whose time zone is `wanted`, or else the zone of the files if they have exactly
    /// one, or else UTC. If no file has a zone, times are shown as written, because their offset is unknown.
    pub fn of(steps: &[StepOutcome], wanted: Option<TimeZone>) -> Self {
        let files = Vec::from_iter(steps.iter().flat_map(|step| &step.files));
        let has_other_readings = steps.iter().any(|step| step.readings > 0 && step.files.is_empty());
        Self::of_files(&files, has_other_readings, wanted)
    }

    /// Creates a formatter that shows the times of one file as a report about it would.
    pub fn of_file(file: &FileRead) -> Self {
        Self::of_files(&[file], false, None)
    }

    fn of_files(files: &[&FileRead], has_other_readings: bool, wanted: Option<TimeZone>) -> Self {
        let zones = || files.iter().map(|file| &file.zone);
        let has_other =
            has_other_readings || zones().any(|zone| !matches!(zone, Zone::AsWritten | Zone::NoTimes));
        let written = match (zones().any(|zone| *zone == Zone::AsWritten), has_other) {
            (false, _) => Written::None,
            (true, true) => Written::Some,
            (true, false) => return Self::as_written(),
        };
        let name = |zone: &'_ Zone| match zone {
            Zone::Stated(name) | Zone::Given(name) => Some(name.clone()),
            Zone::AsWritten => Some("UTC".to_owned()),
            Zone::NoTimes | Zone::OwnOffset => None,
        };
        let names: BTreeSet<String> = zones().filter_map(name).collect();
        let only = names.first().filter(|_| names.len() == 1).and_then(|name| time_zone_named(name));
        let has_elapsed = files.iter().copied().any(elapsed::has_elapsed_times);
        Self { zone: wanted.or(only).unwrap_or(TimeZone::UTC), written, has_elapsed }
    }

    /// Whether a time is shown as an elapsed time. The times of other files and of the host's clock remain dates.
    pub(crate) fn is_elapsed(&self, time: Timestamp) -> bool {
        self.has_elapsed && elapsed::is_in_range(time)
    }

    /// Whether the files have no zone, so that times are shown as they were written.
    pub fn is_as_written(&self) -> bool {
        self.written == Written::All
    }

    /// Returns whether times are shown in a zone other than UTC.
    pub(crate) fn is_local(&self) -> bool {
        self.name() != "UTC" && !self.is_as_written()
    }

    /// Returns the name of the time zone, such as `Europe/Berlin`, `UTC+02:00`, `UTC` or `as written`.
    pub(crate) fn name(&self) -> String {
        match self.zone.iana_name() {
            _ if self.is_as_written() => "as written".to_owned(),
            Some(name) => name.to_owned(),
            None => abbreviation(&self.zoned(Timestamp::EPOCH)),
        }
    }

    /// Describes the time zone, including how times without a zone were interpreted.
    pub fn in_words(&self) -> String {
        let zone = match self.written {
            Written::None => self.name(),
            Written::Some => format!("{}; times in files without a zone are taken as UTC", self.name()),
            Written::All => "as written in the files, which name no time zone".to_owned(),
        };
        if self.has_elapsed {
            format!("{zone}; elapsed times count from the zero of their file")
        } else {
            zone
        }
    }

    pub(crate) fn zoned(&self, time: Timestamp) -> ZonedDateTime {
        time.to_jiff().to_zoned_datetime(self.zone.clone())
    }

    /// Formats a time like `2 Mar 2026 14:05 CET`. Seconds and milliseconds are shown unless they are zero.
    pub fn at(&self, time: Timestamp) -> String {
        if self.is_elapsed(time) {
            return elapsed::in_words(time, TimeSpan::NANOSECOND);
        }
        self.to_step(time, step_of(time))
    }

    /// Formats the start and end of each interval, all with the same precision. The precision is a tenth of
    /// the shortest interval or better. Further digits are dropped because they are meaningless for a limit
    /// crossing that is interpolated between two readings.
    pub(crate) fn ends(&self, stretches: &[(Timestamp, Timestamp)]) -> Vec<(String, String)> {
        let step = stretches
            .iter()
            .map(|(from, until)| step_between(*from, *until))
            .min()
            .unwrap_or(TimeSpan::MINUTE);
        let ends = |&(from, until): &(Timestamp, Timestamp)| {
            self.elapsed_ends(from, until)
                .unwrap_or_else(|| (self.to_step(from, step), self.to_step(until, step)))
        };
        stretches.iter().map(ends).collect()
    }

    /// Formats the ends of an interval, if it begins at an elapsed time.
    fn elapsed_ends(&self, from: Timestamp, until: Timestamp) -> Option<(String, String)> {
        if !self.is_elapsed(from) {
            return None;
        }
        let step = elapsed::step_between(from, until);
        let last = if self.is_elapsed(until) { elapsed::in_words(until, step) } else { self.at(until) };
        Some((elapsed::in_words(from, step), last))
    }

    /// Formats an interval like `2 Mar 2026 08:00 to 5 Mar 2026 08:00 CET`. The date and the time zone are
    /// written only once if both ends share them.
    pub fn span(&self, from: Timestamp, until: Timestamp) -> String {
        if from == until {
            return self.at(from);
        }
        if let Some((first, last)) = self.elapsed_ends(from, until) {
            return format!("{first} to {last}");
        }
        let step = step_between(from, until);
        let begin = self.zoned(from);
        let end = self.zoned(until);
        let own_zone = if begin.offset() == end.offset() { String::new() } else { self.suffix(&begin) };
        let own_day = if begin.date() == end.date() { String::new() } else { format!("{} ", day(&end)) };
        let first = clock(&begin, step);
        let last = clock(&end, step);
        format!("{} {first}{own_zone} to {own_day}{last}{}", day(&begin), self.suffix(&end))
    }

    fn to_step(&self, time: Timestamp, step: TimeSpan) -> String {
        let zoned = self.zoned(time);
        format!("{} {}{}", day(&zoned), clock(&zoned, step), self.suffix(&zoned))
    }

    fn suffix(&self, zoned: &ZonedDateTime) -> String {
        if self.is_as_written() { String::new() } else { format!(" {}", abbreviation(zoned)) }
    }
}

/// Formats a date like `2 Mar 2026`.
pub(crate) fn day(zoned: &ZonedDateTime) -> String {
    zoned.strftime("%-d %b %Y").to_string()
}

fn clock(zoned: &ZonedDateTime, step: TimeSpan) -> String {
    let pattern = match step {
        TimeSpan::MINUTE => "%H:%M",
        TimeSpan::SECOND => "%H:%M:%S",
        _ => "%H:%M:%S%.3f",
    };
    zoned.strftime(pattern).to_string()
}

/// Returns the abbreviation of the time zone, such as `CET`. For a zone without an abbreviation, returns its
/// offset, such as `UTC+04:00`.
fn abbreviation(zoned: &ZonedDateTime) -> String {
    let info = zoned.time_zone().to_offset_info(zoned.timestamp());
    match info.abbreviation() {
        letters if letters.starts_with(char::is_alphabetic) => letters.to_owned(),
        _ if zoned.offset().is_zero() => "UTC".to_owned(),
        _ => zoned.strftime("UTC%:z").to_string(),
    }
}

/// Returns the largest unit (minute, second or millisecond) that represents a time to within a millisecond.
fn step_of(time: Timestamp) -> TimeSpan {
    [TimeSpan::MINUTE, TimeSpan::SECOND]
        .into_iter()
        .find(|step| time.since(time.round_down(*step)) < TimeSpan::MILLISECOND)
        .unwrap_or(TimeSpan::MILLISECOND)
}

fn step_between(from: Timestamp, until: Timestamp) -> TimeSpan {
    let is_fine = |step: &TimeSpan| from.abs_diff(until) >= 10 * *step;
    let needed =
        [TimeSpan::MINUTE, TimeSpan::SECOND].into_iter().find(is_fine).unwrap_or(TimeSpan::MILLISECOND);
    needed.max(step_of(from).min(step_of(until)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Audience;
    use crate::wording::Reader;

    /// 2026-03-29T00:00:00Z, an hour before the clocks of Berlin go forward.
    const START: Timestamp = Timestamp::from_secs(1_774_742_400);

    fn in_zone(name: &str) -> Times {
        Times::of(&[], time_zone_named(name))
    }

    #[test]
    fn a_time_names_its_zone() {
        assert_eq!(Times::utc().at(START), "29 Mar 2026 00:00 UTC");
        assert_eq!(in_zone("Europe/Berlin").at(START + 5 * TimeSpan::SECOND), "29 Mar 2026 01:00:05 CET");
        assert_eq!(in_zone("-04:00").at(START + TimeSpan::SECOND / 4), "28 Mar 2026 20:00:00.250 UTC-04:00");
        assert_eq!(in_zone("Asia/Dubai").at(START), "29 Mar 2026 04:00 UTC+04:00");
        assert_eq!(in_zone("+05:30").name(), "UTC+05:30");
    }

    #[test]
    fn a_stretch_has_the_digits_that_its_length_needs() {
        let berlin = in_zone("Europe/Berlin");
        assert_eq!(
            berlin.span(START + TimeSpan::from_nanos(1_714_285_714), START + 30 * TimeSpan::MINUTE),
            "29 Mar 2026 01:00 to 01:30 CET"
        );
        assert_eq!(
            berlin.span(START + TimeSpan::from_nanos(1_714_285_714), START + TimeSpan::MINUTE),
            "29 Mar 2026 01:00:01 to 01:01:00 CET"
        );
        assert_eq!(
            berlin.span(START, START + 1440 * TimeSpan::MINUTE),
            "29 Mar 2026 01:00 CET to 30 Mar 2026 02:00 CEST"
        );
    }

    #[test]
    fn times_in_stored_sentences_become_local_and_lines_to_copy_stay() {
        assert_eq!(
            Reader::new(Audience::Manifest, &in_zone("Europe/Berlin"))
                .stored_sentence("at 2026-03-29T01:00:00Z; write `from: 2026-03-29T01:00:00Z` in XYZ"),
            "at 29 Mar 2026 03:00 CEST; write `from: 2026-03-29T01:00:00Z` in XYZ"
        );
    }
}
