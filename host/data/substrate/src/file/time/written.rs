//! Parses common formats of dates and times of day, in one pass and without a pattern.

use super::offset::{RegionalZone, offset_of};
use crate::file::narrow::narrowed;

pub(in crate::file) const SECOND: i64 = 1_000_000_000;
pub(in crate::file) const DAY: i64 = 86_400 * SECOND;

/// The order of a date's three numbers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::file) enum DateOrder {
    Dmy,
    Mdy,
    Ymd,
}

impl DateOrder {
    pub(in crate::file) const ALL: [Self; 3] = [Self::Dmy, Self::Mdy, Self::Ymd];

    pub(in crate::file) fn name(self) -> &'static str {
        match self {
            Self::Dmy => "dmy",
            Self::Mdy => "mdy",
            Self::Ymd => "ymd",
        }
    }
}

/// A date for which the order of day, month and year may still be unknown.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::file) struct Date {
    numbers: [u32; 3],
    /// The order, if the date itself shows it through a leading four-digit year or a month name.
    pub(in crate::file) order: Option<DateOrder>,
    /// Whether the last number has four digits.
    ends_with_year: bool,
    has_dots: bool,
}

impl Date {
    /// Returns whether the date has dots and ends with a four-digit year, like `02.03.2026`.
    pub(in crate::file) fn is_dotted(self) -> bool {
        self.has_dots && self.ends_with_year
    }

    /// Returns the number of days since 1970, or `None` if the date is invalid. `order` is used only if the
    /// date's own form does not determine the order.
    #[inline]
    pub(in crate::file) fn days(self, order: Option<DateOrder>) -> Option<i64> {
        let [first, second, third] = self.numbers.map(i64::from);
        let (year, month, day) = match self.order.or(order)? {
            DateOrder::Dmy => (third, second, first),
            DateOrder::Mdy => (third, first, second),
            DateOrder::Ymd => (first, second, third),
        };
        // A two-digit year is interpreted as POSIX specifies for `%y`.
        let year = match year {
            0..=68 => year + 2000,
            69..=99 => year + 1900,
            _ => year,
        };
        let is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
        let days_of_month = match month {
            2 => 28 + i64::from(is_leap),
            4 | 6 | 9 | 11 => 30,
            1..=12 => 31,
            _ => return None,
        };
        // Years are counted from March, so that the leap day is the last of its year.
        const BEFORE_MONTH: [i64; 12] = [306, 337, 0, 31, 61, 92, 122, 153, 184, 214, 245, 275];
        const EPOCH: i64 = 719_468;
        let marches = if month > 2 { year } else { year - 1 };
        let leap_days = marches / 4 - marches / 100 + marches / 400;
        let days = marches * 365 + leap_days + BEFORE_MONTH[month as usize - 1] + day - 1 - EPOCH;
        (1..=days_of_month).contains(&day).then_some(days)
    }
}

/// A date, a time of day, or both.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::file) struct Written {
    pub(in crate::file) date: Option<Date>,
    /// Nanoseconds since midnight.
    pub(in crate::file) clock: Option<i64>,
    /// Seconds ahead of UTC.
    pub(in crate::file) offset: Option<i32>,
    /// The zone that letters after the time suggest, if they do not determine `offset`.
    pub(in crate::file) regional: Option<&'static RegionalZone>,
}

impl Written {
    /// Parses a date, a time of day, or both. Returns `None` if the text has another form. The date is not
    /// checked against the calendar.
    pub(in crate::file) fn scan(text: &[u8]) -> Option<Self> {
        Self::scan_parts(text, false)
    }

    /// Parses a date, a time of day, or both. `is_joined` means that the text was joined from several
    /// columns, so a space may separate any of its numbers.
    pub(in crate::file) fn scan_parts(text: &[u8], is_joined: bool) -> Option<Self> {
        const LONGEST: usize = 80;
        if let Some(usual) = Self::scan_usual(text) {
            return Some(usual);
        }
        if text.len() > LONGEST {
            return None;
        }
        if let Some(narrowed) = narrowed(text) {
            return Self::scan_parts(narrowed.as_bytes(), is_joined);
        }
        let mut cursor = Cursor { text, at: 0, is_joined };
        let (date, clock) = if matches!(text, [_, b':', ..] | [_, _, b':', ..]) {
            let clock = cursor.clock(false)?;
            cursor.skip(b" ,");
            (cursor.attempt(Cursor::date).map(|(date, _)| date), Some(clock))
        } else {
            let (date, inside) = cursor.date()?;
            let mut clock = inside.or_else(|| cursor.attempt(Cursor::clock_after_date));
            // A spreadsheet writes a plain date with the time 00:00. The real time of day may follow in a
            // joined column.
            if is_joined && clock == Some(0) {
                clock = cursor.attempt(Cursor::clock_after_date).or(clock);
            }
            (Some(date), clock)
        };
        let zone = text[cursor.at..].trim_ascii();
        let offset = match zone {
            [] => None,
            _ if clock.is_none() => return None,
            b"Z" | b"z" => Some(0),
            // An ambiguous abbreviation such as `CST` gives no offset.
            rest @ ([_, _, b'T'] | [_, _, _, b'T']) if rest.iter().all(u8::is_ascii_uppercase) => {
                offset_of(rest)
            }
            rest => Some(offset_of(rest)?),
        };
        Some(Self { date, clock, offset, regional: RegionalZone::of(zone) })
    }

    /// A fast path for the most common form: `2026-03-02 08:00:00` or `2026-03-02T08:00:00Z`.
    fn scan_usual(text: &[u8]) -> Option<Self> {
        let (date, rest) = text.split_first_chunk()?;
        let (clock, offset) = usual_clock(rest)?;
        Some(Self { date: Some(usual_date(date)?), clock: Some(clock), offset, regional: None })
    }

    /// Returns the local time as nanoseconds since 1970, without applying an offset. A date without a time of
    /// day means midnight.
    #[inline]
    pub(in crate::file) fn shown(self, order: Option<DateOrder>) -> Option<i64> {
        self.date?.days(order)?.checked_mul(DAY)?.checked_add(self.clock.unwrap_or(0))
    }
}

/// Parses a date in the form `2026-03-02`.
pub(super) fn usual_date(text: &[u8; 10]) -> Option<Date> {
    let [century_1, century_2, year_1, year_2, b'-', month_1, month_2, b'-', day_1, day_2] = *text else {
        return None;
    };
    let year = two_digits(century_1, century_2)? * 100 + two_digits(year_1, year_2)?;
    if year < 1000 {
        return None;
    }
    let numbers = [year, two_digits(month_1, month_2)?, two_digits(day_1, day_2)?];
    Some(Date { numbers, order: Some(DateOrder::Ymd), ends_with_year: false, has_dots: false })
}

/// Parses what follows a usual date: ` 08:00:00` or `T08:00:00Z`. Returns the nanoseconds since midnight, and the
/// offset from UTC.
#[inline(always)]
pub(super) fn usual_clock(text: &[u8]) -> Option<(i64, Option<i32>)> {
    let [b'T' | b' ', hour_1, hour_2, b':', minute_1, minute_2, b':', second_1, second_2, ref zone @ ..] =
        *text
    else {
        return None;
    };
    let offset = match zone {
        [] => None,
        [b'Z'] => Some(0),
        _ => return None,
    };
    let hour = two_digits(hour_1, hour_2)?;
    let minute = two_digits(minute_1, minute_2)?;
    let second = two_digits(second_1, second_2)?;
    if hour >= 24 || minute >= 60 || second >= 60 {
        return None;
    }
    Some((i64::from((hour * 60 + minute) * 60 + second) * SECOND, offset))
}

#[inline(always)]
fn two_digits(tens: u8, ones: u8) -> Option<u32> {
    let tens = tens.wrapping_sub(b'0');
    let ones = ones.wrapping_sub(b'0');
    if tens < 10 && ones < 10 { Some(u32::from(tens) * 10 + u32::from(ones)) } else { None }
}

/// Returns whether a text is a time of day without a colon: `08.10`, `8.10`, `08.10.30`, `0810` or `081030`.
/// Only the column that it is in can distinguish such a text from a number.
pub(in crate::file) fn is_bare_clock(text: &[u8]) -> bool {
    let parts: Vec<&[u8]> = match text.len() {
        _ if text.contains(&b'.') => text.split(|byte| *byte == b'.').collect(),
        4 | 6 => text.chunks(2).collect(),
        _ => return false,
    };
    parts.len() <= 3
        && matches!(parts[0], [b'0'..=b'9'] | [b'0' | b'1', b'0'..=b'9'] | [b'2', b'0'..=b'4'])
        && parts[1..].iter().all(|part| matches!(part, [b'0'..=b'5', b'0'..=b'9']))
}

/// The prefixes of the month names in English, German, French, Spanish, Italian, Portuguese and Dutch.
const MONTHS: [&[&str]; 12] = [
    &["jan", "jän", "ene", "gen"],
    &["feb", "fév", "fev"],
    &["mar", "mär", "mrz", "mrt", "maa"],
    &["apr", "avr", "abr"],
    &["may", "mai", "mag", "mei"],
    &["jun", "juin", "giu"],
    &["jul", "juil", "lug"],
    &["aug", "aoû", "ago"],
    &["sep", "set"],
    &["oct", "okt", "ott", "out"],
    &["nov"],
    &["dec", "dez", "déc", "dic"],
];
const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

fn begins_with(word: &[u8], beginning: &str) -> bool {
    word.get(..beginning.len()).is_some_and(|start| start.eq_ignore_ascii_case(beginning.as_bytes()))
}

#[derive(Clone, Copy)]
struct Cursor<'a> {
    text: &'a [u8],
    at: usize,
    is_joined: bool,
}

impl<'a> Cursor<'a> {
    #[inline]
    fn peek(&self) -> u8 {
        if self.at < self.text.len() { self.text[self.at] } else { 0 }
    }

    #[inline]
    fn take(&mut self, byte: u8) -> bool {
        let is_there = self.peek() == byte;
        self.at += usize::from(is_there);
        is_there
    }

    fn take_text(&mut self, text: &str) -> bool {
        let is_there = begins_with(&self.text[self.at..], text);
        self.at += if is_there { text.len() } else { 0 };
        is_there
    }

    fn skip(&mut self, bytes: &[u8]) {
        while bytes.contains(&self.peek()) {
            self.at += 1;
        }
    }

    /// Runs `read`, and advances the cursor only if it succeeds.
    #[inline]
    fn attempt<T>(&mut self, read: impl FnOnce(&mut Self) -> Option<T>) -> Option<T> {
        let mut ahead = *self;
        let found = read(&mut ahead)?;
        *self = ahead;
        Some(found)
    }

    /// Parses a number of at most `most` digits. Returns the number and its count of digits.
    #[inline]
    fn digits(&mut self, most: usize) -> Option<(u32, usize)> {
        let (start, mut number) = (self.at, 0);
        while self.at - start < most && self.peek().is_ascii_digit() {
            number = number * 10 + u32::from(self.peek() - b'0');
            self.at += 1;
        }
        (self.at > start).then_some((number, self.at - start))
    }

    fn word(&mut self) -> &'a [u8] {
        let start = self.at;
        while self.peek().is_ascii_alphabetic() || !self.peek().is_ascii() {
            self.at += 1;
        }
        &self.text[start..self.at]
    }

    fn month(&mut self) -> Option<u32> {
        let word = self.word();
        let month = MONTHS.iter().position(|names| names.iter().any(|name| begins_with(word, name)))?;
        self.skip(b" .,-/");
        Some(month as u32 + 1)
    }

    fn year(&mut self) -> Option<u32> {
        self.digits(4).filter(|(year, digits)| *digits == 2 || *year >= 1000).map(|(year, _)| year)
    }

    /// Reads a date, and also a time of day if one is embedded in the date.
    #[inline]
    fn date(&mut self) -> Option<(Date, Option<i64>)> {
        let ordered =
            |numbers, order| Date { numbers, order: Some(order), ends_with_year: false, has_dots: false };
        if self.peek().is_ascii_alphabetic()
            && WEEKDAYS.iter().any(|day| begins_with(&self.text[self.at..], day))
        {
            self.word();
            self.skip(b" .,");
        }
        let Some((first, length)) = self.digits(4) else {
            // The date begins with a month name, as in `Mar 2, 2026` or `Mar 2 08:00:00 2026`.
            let (month, (day, _)) = (self.month()?, self.digits(2)?);
            self.word();
            self.skip(b" ,-/");
            let clock = self.attempt(|cursor| cursor.clock(false));
            self.skip(b" ");
            return Some((ordered([month, day, self.year()?], DateOrder::Mdy), clock));
        };
        let begins_with_year = length == 4 && first >= 1000;
        if length > 2 && !begins_with_year {
            return None;
        }
        let separator = self.peek();
        if begins_with_year && (separator.is_ascii_digit() || self.take_text("年")) {
            let month = self.digits(2)?.0;
            self.take_text("月");
            let day = self.digits(2).filter(|(_, digits)| *digits == 2 || !separator.is_ascii_digit())?.0;
            self.take_text("日");
            return Some((ordered([first, month, day], DateOrder::Ymd), None));
        }
        let is_separator = matches!(separator, b'-' | b'/' | b'.') || (separator == b' ' && self.is_joined);
        self.at += usize::from(is_separator);
        self.take(b' ');
        let Some((second, _)) = self.digits(2) else {
            let month = self.month()?;
            return Some(match begins_with_year {
                true => (ordered([first, month, self.digits(2)?.0], DateOrder::Ymd), None),
                false => (ordered([first, month, self.year()?], DateOrder::Dmy), None),
            });
        };
        if !(is_separator && self.take(separator)) {
            return None;
        }
        self.take(b' ');
        let third = if begins_with_year { self.digits(2)?.0 } else { self.year()? };
        let has_dots = separator == b'.';
        if has_dots {
            self.take(b'.');
        }
        let order = begins_with_year.then_some(DateOrder::Ymd);
        Some((Date { numbers: [first, second, third], order, ends_with_year: third >= 1000, has_dots }, None))
    }

    #[inline]
    fn clock_after_date(&mut self) -> Option<i64> {
        while matches!(self.peek(), b' ' | b'T' | b't' | b',' | b'_' | b'-' | b':' | b'@' | b'\t') {
            self.at += 1;
        }
        self.clock(true)
    }

    /// Parses a time of day. After a date, the time may use separators other than colons, or no separators.
    #[inline]
    fn clock(&mut self, follows_date: bool) -> Option<i64> {
        let (mut hour, length) = self.digits(2)?;
        let separator = self.peek();
        let is_compact = follows_date && length == 2 && separator.is_ascii_digit();
        let is_separator = match separator {
            b':' => true,
            b'.' | b'-' | b'h' => follows_date,
            b' ' => follows_date && self.is_joined,
            _ => false,
        };
        let part = |cursor: &mut Self| {
            let is_there = is_compact || (is_separator && cursor.take(separator));
            is_there.then(|| cursor.digits(2)).flatten().map(|(number, _)| number)
        };
        let minute = self.attempt(part).or((self.is_joined && follows_date).then_some(0))?;
        let second = self.attempt(part).or_else(|| {
            self.attempt(|cursor| cursor.take(b'\'').then(|| cursor.digits(2))?.map(|(second, _)| second))
        });
        let mut fraction = 0;
        if second.is_some() && matches!(self.text[self.at..], [b'.' | b',' | b':', b'0'..=b'9', ..]) {
            self.at += 1;
            let (digits, length) = self.digits(9)?;
            fraction = i64::from(digits) * 10_i64.pow(9 - length as u32);
            self.skip(b"0123456789");
        }
        if self.at + 1 < self.text.len()
            && let Some(is_afternoon) = self.attempt(Self::half_of_day)
        {
            if hour > 12 && !is_afternoon {
                return None;
            }
            hour = hour % 12 + if is_afternoon { 12 } else { 0 };
        }
        let second = second.unwrap_or(0);
        // A leap second is treated as second 59.
        let clock = i64::from((hour * 60 + minute) * 60 + second.min(59)) * SECOND + fraction;
        (minute < 60 && second <= 60 && clock <= DAY).then_some(clock)
    }

    /// Parses a suffix such as `AM`, `pm` or `p. m.`, and returns whether it means the afternoon.
    fn half_of_day(&mut self) -> Option<bool> {
        self.take(b' ');
        let is_afternoon = match self.peek().to_ascii_lowercase() {
            b'a' => false,
            b'p' => true,
            _ => return None,
        };
        self.at += 1;
        self.skip(b". ");
        (self.take(b'M') || self.take(b'm')).then(|| self.skip(b"."))?;
        Some(is_afternoon)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: &str, order: Option<DateOrder>) -> Option<String> {
        let written = Written::scan_parts(text.as_bytes(), !text.contains([':', '-', '.', '/']))?;
        let time = written.shown(order)? - i64::from(written.offset.unwrap_or(0)) * SECOND;
        Some(jiff::Timestamp::from_nanosecond(time.into()).unwrap().to_string())
    }

    #[test]
    fn one_moment_in_many_spellings() {
        use DateOrder::{Dmy, Mdy, Ymd};
        for (text, order) in [
            ("2026-03-02 14:05:00", None),
            ("2026-03-02T15:05+01:00", None),
            ("2026-03-02 16:05:00 GMT+0200", None),
            ("2026-03-02 15:05:00 CET", None),
            ("2026/3/2 14:05", Some(Dmy)),
            ("2026.03.02 14.05.00", None),
            ("20260302T140500Z", None),
            ("20260302140500", None),
            ("2026 3 2 14 5", None),
            ("2026/03/02 14:05'00", None),
            ("2026年3月2日 14:05", None),
            ("２０２６／０３／０２\u{3000}１４：０５", None),
            ("02.03.2026\u{a0}14:05", Some(Dmy)),
            ("02.03.2026, 14:05", Some(Dmy)),
            ("3/2/26 2:05:00 PM", Some(Mdy)),
            ("3/2/2026 2:05\u{202f}p.m.", Some(Mdy)),
            ("26.03.02 14:05:00,000", Some(Ymd)),
            ("14:05:00 02/03/2026", Some(Dmy)),
            ("02-Mar-26 14:05", None),
            ("2. März 2026 14:05", None),
            ("Mar 2nd, 2026 2:05 PM", None),
            ("Mon Mar  2 14:05:00 2026", None),
            ("Mon, 02 Mar 2026 14:05:00 GMT", None),
        ] {
            assert_eq!(read(text, order).as_deref(), Some("2026-03-02T14:05:00Z"), "{text}");
        }
    }

    #[test]
    fn twelve_o_clock() {
        assert_eq!(read("2026-03-02 12:10 AM", None).unwrap(), "2026-03-02T00:10:00Z");
        assert_eq!(read("2026-03-02 12:10 PM", None).unwrap(), "2026-03-02T12:10:00Z");
        assert_eq!(read("2026-03-02 24:00", None).unwrap(), "2026-03-03T00:00:00Z");
    }

    #[test]
    fn other_texts_are_no_times() {
        for text in [
            "",
            "4.6",
            "1.2.3",
            "10.0.0.7:5025",
            "00:1A:2B:33:44:55",
            "opened at 12:30",
            "12:61",
            "2026-03-02 0",
        ] {
            assert_eq!(Written::scan(text.as_bytes()), None, "{text}");
        }
        assert_eq!(read("2026-02-29 08:00", None), None);
    }

    proptest! {
        #[test]
        fn a_time_of_rfc_3339_reads_as_jiff_reads_it(
            year in 1700_i32..2250, month in 0_u8..14, day in 0_u8..33, hour in 0_u8..24, minute in 0_u8..62,
            second in 0_u8..63, fraction in "(\\.[0-9]{1,9})?", offset in "Z|[-+](0[0-9]|1[0-4]):(00|30)",
        ) {
            let text = format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}{fraction}{offset}");
            prop_assert_eq!(read(&text, None), text.parse::<jiff::Timestamp>().ok().map(|time| time.to_string()));
        }
    }
}
