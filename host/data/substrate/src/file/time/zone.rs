//! Parses the time zones that files and manifests name, and converts local times to absolute timestamps.

use jiff::Timestamp;
use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use super::offset::{RegionalZone, offset_of};
use super::written::{DAY, SECOND};

/// A zone, with a name that the parameter `time_zone` accepts for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::file) struct NamedZone {
    pub(in crate::file) name: String,
    zone: TimeZone,
}

impl NamedZone {
    pub(in crate::file) fn utc() -> Self {
        Self { name: "UTC".to_owned(), zone: TimeZone::UTC }
    }

    /// Parses an IANA time zone name or a UTC offset.
    pub(in crate::file) fn parse(name: &str) -> Option<Self> {
        let named = TimeZone::get(name).ok().map(|zone| Self { name: name.to_owned(), zone });
        named.or_else(|| Self::fixed(offset_of(name.trim().as_bytes())?))
    }

    /// Returns the zone of a time whose letters suggest `regional`. That is a fixed offset if the letters do not fit
    /// the season, as in Arizona's summer. `shown` is the local time.
    pub(in crate::file) fn of_letters(regional: &RegionalZone, shown: i64) -> Option<Self> {
        let named = Self::parse(regional.zones.first()?)?;
        let moment = Timestamp::from_second(shown / SECOND - i64::from(regional.offset())).ok()?;
        if named.zone.to_offset(moment).seconds() == regional.offset() {
            Some(named)
        } else {
            Self::fixed(regional.offset())
        }
    }

    fn fixed(seconds: i32) -> Option<Self> {
        let (sign, minutes) = (if seconds < 0 { '-' } else { '+' }, seconds.abs() / 60);
        let name = format!("{sign}{:02}:{:02}", minutes / 60, minutes % 60);
        let zone = TimeZone::fixed(Offset::from_seconds(seconds).ok()?);
        Some(if seconds == 0 { Self::utc() } else { Self { name, zone } })
    }

    /// Returns the zone that a text mentions, as in `Date Time, GMT+02:00`. An IANA name takes precedence
    /// over an offset, because an offset applies to only one season.
    pub(in crate::file) fn mentioned_in(text: &str) -> Option<Self> {
        let text = text.replace('−', "-").replace("+ ", "+").replace("T +", "T+").replace("C +", "C+");
        let text = text.replace("T -", "T-").replace("C -", "C-");
        let words =
            || text.split(|letter: char| !(letter.is_ascii_alphanumeric() || "/_+-:".contains(letter)));
        let named = words()
            .filter(|word| word.contains('/'))
            .find_map(|word| Self::parse(word).filter(|zone| zone.name == word));
        named.or_else(|| {
            let mut offsets = words().flat_map(|word| word.split(['_', '/'])).filter_map(|word| {
                let upper = word.to_ascii_uppercase();
                // Abbreviations other than UTC and GMT are recognized only in capitals, because `west` and
                // `wet` are also ordinary words.
                let word = upper.find("UTC").or_else(|| upper.find("GMT")).map_or(word, |at| &upper[at..]);
                let word = word.trim_end_matches(':');
                let is_bare_number = word.starts_with(['+', '-']) && word.len() < "+0200".len();
                offset_of(word.as_bytes()).filter(|_| !is_bare_number)
            });
            // In `UTC offset: +02:00`, use `+02:00` and not the zero offset of the word `UTC`.
            let first = offsets.next()?;
            Self::fixed(if first == 0 { offsets.next().unwrap_or(0) } else { first })
        })
    }

    /// Returns the actual offset of a zone such as `Etc/GMT+2`. The sign in such a name is the reverse of the
    /// usual sign.
    pub(in crate::file) fn reversed_offset(&self) -> Option<String> {
        let offset = offset_of(self.name.to_ascii_uppercase().strip_prefix("ETC/")?.as_bytes())?;
        Self::fixed(-offset).filter(|_| offset != 0).map(|zone| zone.name)
    }
}

/// Parses a value of the `time_zone` parameter.
pub fn time_zone(name: &str) -> Option<TimeZone> {
    NamedZone::parse(name).map(|named| named.zone)
}

/// The reason that a local time cannot be converted to an absolute timestamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unplaced {
    Skipped,
    ShownTwice,
    OutOfRange,
}

/// When live rows have arrived.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::file) struct Arrival {
    /// The time in nanoseconds since the Unix epoch.
    pub(in crate::file) time: i64,
    /// Whether a first row in the repeated hour is of its first pass, even if the second is not in the future.
    pub(in crate::file) begins_in_first_pass: bool,
}

/// How far the clock of a live source may be ahead, and how far the clocks of its sensors may differ.
const CLOCK_ERROR: i64 = 5 * 60 * SECOND;

/// Converts the local times of consecutive rows to absolute timestamps. A local time in the hour that repeats
/// when clocks go back is ambiguous, and is resolved from the preceding rows and from the arrival of live ones.
#[derive(Debug, Clone, Default)]
pub(super) struct Placer {
    arrival: Option<Arrival>,
    /// A cached local day on which the UTC offset does not change, with that offset in nanoseconds. The cache
    /// avoids a time zone lookup for each row.
    plain_day: Option<(i64, i64)>,
    previous: Option<i64>,
    /// The most recent non-zero time difference between two consecutive rows.
    step: Option<i64>,
}

impl Placer {
    pub(super) fn new(arrival: Option<Arrival>) -> Self {
        Self { arrival, ..Self::default() }
    }

    #[inline]
    pub(super) fn place(&mut self, zone: &NamedZone, shown: i64) -> Result<i64, Unplaced> {
        let day = shown.div_euclid(DAY);
        let moment = match self.plain_day {
            Some((known, offset)) if known == day => shown.checked_sub(offset).ok_or(Unplaced::OutOfRange)?,
            _ => self.look_up(&zone.zone, shown, day)?,
        };
        if let Some(previous) = self.previous.replace(moment).filter(|previous| *previous != moment) {
            self.step = Some(moment.saturating_sub(previous));
        }
        Ok(moment)
    }

    fn look_up(&mut self, zone: &TimeZone, shown: i64, day: i64) -> Result<i64, Unplaced> {
        let offset_at = |shown: i128| {
            let clock = TimeZone::UTC.to_datetime(Timestamp::from_nanosecond(shown).ok()?);
            Some(zone.to_ambiguous_timestamp(clock).offset())
        };
        let nanoseconds = |offset: Offset| i64::from(offset.seconds()) * SECOND;
        let moment = |offset| shown.checked_sub(nanoseconds(offset)).ok_or(Unplaced::OutOfRange);
        let here = offset_at(shown.into());
        match here.ok_or(Unplaced::OutOfRange)? {
            AmbiguousOffset::Unambiguous { offset } => {
                let midnight = i128::from(day) * i128::from(DAY);
                if offset_at(midnight) == here && offset_at(midnight + i128::from(DAY) - 1) == here {
                    self.plain_day = Some((day, nanoseconds(offset)));
                }
                moment(offset)
            }
            AmbiguousOffset::Gap { .. } => Err(Unplaced::Skipped),
            AmbiguousOffset::Fold { before, after } => match self.arrival {
                Some(arrival) => Ok(self.choose_live(moment(before)?, moment(after)?, arrival)),
                None => self.choose(moment(before)?, moment(after)?),
            },
        }
    }

    /// Like [`Self::choose`], for live rows. They are not of the future, and those of several sensors may be out of order.
    fn choose_live(&self, earlier: i64, later: i64, arrival: Arrival) -> i64 {
        if later.saturating_sub(arrival.time) > CLOCK_ERROR {
            return earlier;
        }
        let Some(previous) = self.previous else {
            return if arrival.begins_in_first_pass { earlier } else { later };
        };
        let nearest = if previous.abs_diff(earlier) < previous.abs_diff(later) { earlier } else { later };
        let Some(step) = self.step.filter(|step| step.saturating_abs() > CLOCK_ERROR) else { return nearest };
        let is_expected = [earlier, later].contains(&previous.saturating_add(step));
        if !is_expected && nearest.saturating_sub(previous).saturating_abs() <= CLOCK_ERROR {
            return nearest;
        }
        self.choose(earlier, later).unwrap_or(nearest)
    }

    /// Chooses between the two moments that an ambiguous local time may mean. Prefers the moment that is
    /// exactly one `step` after the previous row. Otherwise takes the first moment that keeps the rows in
    /// order.
    fn choose(&self, earlier: i64, later: i64) -> Result<i64, Unplaced> {
        let previous = self.previous.ok_or(Unplaced::ShownTwice)?;
        let expected = self.step.map(|step| previous.saturating_add(step));
        let in_order = match self.step.map_or(previous <= earlier, |step| step > 0) {
            true => [earlier, later].into_iter().find(|moment| *moment >= previous),
            false => [later, earlier].into_iter().find(|moment| *moment <= previous),
        };
        expected.filter(|moment| [earlier, later].contains(moment)).or(in_order).ok_or(Unplaced::ShownTwice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zones_that_texts_mention() {
        for (text, zone) in [
            ("Date Time, GMT+02:00", Some("+02:00")),
            ("Date Time, GMT -0400", Some("-04:00")),
            ("Date-Time (CEST)", Some("+02:00")),
            ("time_utc", Some("UTC")),
            ("Time (UTC+5:30)", Some("+05:30")),
            ("UTC offset: +13:00", Some("+13:00")),
            ("Time zone: Europe/Berlin (UTC+01:00)", Some("Europe/Berlin")),
            ("Date/Time (CST)", None),
            ("time west", None),
            ("Time -1", None),
        ] {
            assert_eq!(NamedZone::mentioned_in(text).map(|zone| zone.name).as_deref(), zone, "{text}");
        }
    }

    #[test]
    fn the_order_of_rows_settles_the_repeated_hour() {
        const MINUTE: i64 = 60 * SECOND;
        // 2026-10-25, when the clocks of Berlin go back from 03:00 to 02:00.
        const MIDNIGHT: i64 = 20_751 * DAY;
        let berlin = NamedZone::parse("Europe/Berlin").unwrap();
        let place = |minutes: &[i64]| {
            let mut placer = Placer::default();
            let place = |minute: &i64| placer.place(&berlin, MIDNIGHT + minute * MINUTE);
            minutes
                .iter()
                .map(place)
                .map(|moment| Ok((moment? - MIDNIGHT) / MINUTE))
                .collect::<Result<Vec<_>, _>>()
        };
        assert_eq!(place(&[90, 120, 150, 120, 150, 180]), Ok(vec![-30, 0, 30, 60, 90, 120]));
        assert_eq!(place(&[180, 150, 120, 150, 120, 90]), Ok(vec![120, 90, 60, 30, 0, -30]), "newest first");
        assert_eq!(place(&[0, 60, 120, 120, 180]), Ok(vec![-120, -60, 0, 60, 120]), "hourly");
        assert_eq!(place(&[60, 110, 125, 140, 125]), Ok(vec![-60, -10, 5, 20, 65]), "irregular");
        assert_eq!(place(&[150, 180]), Err(Unplaced::ShownTwice));
    }
}
