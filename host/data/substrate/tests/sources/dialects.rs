//! Tests that the same readings parse identically in every randomly generated dialect.

use crate::common::export;
use jiff::tz::{Offset, TimeZone};
use jiff::{SignedDuration, Timestamp};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::json;

/// The ways to write a time. Each is a list of column names with their patterns. `%s` is epoch seconds.
const TIMES: &[&[(&str, &str)]] = &[
    &[("time", "%Y-%m-%dT%H:%M:%S%:z")],
    &[("Date/Time", "%Y-%m-%d %H:%M:%S")],
    &[("Zeit", "%d.%m.%Y %H:%M")],
    &[("Timestamp", "%-m/%-d/%y %-I:%M:%S %p")],
    &[("", "%d-%b-%Y %H:%M")],
    &[("ts", "%s")],
    &[("Date", "%d/%m/%Y"), ("Time", "%H:%M:%S")],
    &[("Year", "%Y"), ("Month", "%m"), ("Day", "%d"), ("Hour", "%H"), ("Minute", "%M")],
];

#[derive(Debug, Clone, Copy, PartialEq)]
enum UnitIn {
    Header,
    Row,
    Column,
    Cells,
    Preamble,
}

#[derive(Debug, Clone)]
struct Dialect {
    delimiter: &'static str,
    has_decimal_comma: bool,
    quotes_all: bool,
    line_end: &'static str,
    encoding: &'static str,
    time: &'static [(&'static str, &'static str)],
    offset_hours: i8,
    unit_in: UnitIn,
    placeholder: &'static str,
    /// Whether the file has each of these: an index column, a title, a trailer, a delimiter at the end of
    /// each line, and the newest row first.
    extras: [bool; 5],
}

fn dialects() -> impl Strategy<Value = Dialect> {
    use UnitIn::{Cells, Column, Header, Preamble, Row};
    let text =
        (select(&[",", ";", "\t", "|"][..]), any::<bool>(), any::<bool>(), select(&["\n", "\r\n", "\r"][..]));
    let encoding =
        select(&["utf-8", "utf-8 with mark", "windows-1252", "utf-16le", "utf-16be with mark"][..]);
    let content = (
        select(TIMES),
        -11_i8..13,
        select(&[Header, Row, Column, Cells, Preamble][..]),
        select(&["", "---", "NaN"][..]),
    );
    (text, encoding, content, any::<[bool; 5]>()).prop_map(|(text, encoding, content, extras)| {
        let (delimiter, has_decimal_comma, quotes_all, line_end) = text;
        let (time, offset_hours, unit_in, placeholder) = content;
        Dialect {
            delimiter,
            has_decimal_comma,
            quotes_all,
            line_end,
            encoding,
            time,
            offset_hours,
            unit_in,
            placeholder,
            extras,
        }
    })
}

impl Dialect {
    fn column(&self) -> &'static str {
        if self.unit_in == UnitIn::Header { "Temp (°F)" } else { "Temp" }
    }

    fn line(&self, index: &str, time: impl Fn(&(&str, &str)) -> String, value: &str, unit: &str) -> String {
        let [has_index, _, _, ends_with_delimiter, _] = self.extras;
        let mut fields: Vec<String> =
            has_index.then(|| index.to_owned()).into_iter().chain(self.time.iter().map(time)).collect();
        fields.push(value.to_owned());
        fields.extend((self.unit_in == UnitIn::Column).then(|| unit.to_owned()));
        let quoted = |field: &String| {
            if self.quotes_all || field.contains(self.delimiter) {
                format!("\"{field}\"")
            } else {
                field.clone()
            }
        };
        fields
            .iter()
            .map(quoted)
            .chain(ends_with_delimiter.then(String::new))
            .collect::<Vec<_>>()
            .join(self.delimiter)
    }

    fn write(&self, record: &[(Timestamp, Option<f64>)]) -> Vec<u8> {
        let [_, has_title, has_trailer, ..] = self.extras;
        let zone = TimeZone::fixed(Offset::from_seconds(i32::from(self.offset_hours) * 3600).unwrap());
        let mut lines = Vec::new();
        lines.extend(
            has_title
                .then(|| format!("Report, cold room; 3\nSerial{}123456", self.delimiter))
                .iter()
                .flat_map(|title| title.lines())
                .map(str::to_owned),
        );
        lines.extend((self.offset_hours != 0).then(|| format!("Time zone: UTC{:+03}:00", self.offset_hours)));
        lines.extend((self.unit_in == UnitIn::Preamble).then(|| "Temp unit: F".to_owned()));
        lines.push(self.line("No.", |(name, _)| (*name).to_owned(), self.column(), "Unit"));
        lines.extend((self.unit_in == UnitIn::Row).then(|| self.line("", |_| String::new(), "°F", "")));
        for (index, (time, value)) in record.iter().enumerate() {
            let time = |(_, pattern): &(&str, &str)| {
                jiff::fmt::strtime::format(*pattern, &time.to_zoned_datetime(zone.clone())).unwrap()
            };
            let unit = if self.unit_in == UnitIn::Cells { " °F" } else { "" };
            let value = value.map_or(self.placeholder.to_owned(), |value| format!("{value:.1}{unit}"));
            let value = if self.has_decimal_comma { value.replace('.', ",") } else { value };
            lines.push(self.line(&index.to_string(), time, &value, "°F"));
        }
        lines.extend(has_trailer.then(|| format!("Maximum{}99", self.delimiter)));
        let text = lines.join(self.line_end) + self.line_end;
        let text = if self.encoding.ends_with("with mark") { format!("\u{feff}{text}") } else { text };
        match self.encoding {
            "windows-1252" => text.chars().map(|letter| u8::try_from(letter).unwrap()).collect(),
            "utf-16le" => text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
            "utf-16be with mark" => text.encode_utf16().flat_map(u16::to_be_bytes).collect(),
            _ => text.into_bytes(),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(7), failure_persistence: None, ..ProptestConfig::default() })]

    /// This also tests the detected parameters, because [`export`] reads each file a second time with them.
    #[test]
    fn a_record_reads_the_same_in_every_dialect(
        dialect in dialects(),
        start in 29_000_000_i64..30_000_000,
        tenths in prop::collection::vec(prop::option::weighted(0.9, -400_i32..1200), 14..30),
    ) {
        // The rows span midnight, so the order of day, month and year can be detected.
        let time = |row: usize| Timestamp::from_second(start * 60).unwrap() + SignedDuration::from_hours(2 * row as i64);
        let mut record: Vec<_> = tenths.iter().enumerate().map(|(row, tenths)| (time(row), tenths.map(|tenths| f64::from(tenths) / 10.0))).collect();
        if dialect.extras[4] {
            record.reverse();
        }
        let bytes = dialect.write(&record);
        let (log, _) = export(&bytes, dialect.column(), &json!({})).map_err(|error| TestCaseError::fail(format!("{error}\n{}", String::from_utf8_lossy(&bytes))))?;
        let expected: Vec<String> = record.iter().map(|(time, value)| format!("{time} {}", value.map_or("-".to_owned(), |value| value.to_string()))).collect();
        prop_assert_eq!((log.rows, log.unit.as_deref()), (expected, Some("[degF]")), "\n{}", String::from_utf8_lossy(&bytes));
    }
}
