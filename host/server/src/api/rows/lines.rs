//! Converts what a client sends to JSON lines. Pure.

use std::collections::HashSet;

use influxdb_line_protocol::{FieldValue, ParsedLine, parse_lines};
use inquisitor_conductor::MAX_PUSH_BYTES;
use inquisitor_ledger::rfc3339;
use serde::Deserialize;
use serde_json::{Map, Value};
use utoipa::ToSchema;

use crate::problem::{Kind, Problem, Result};

/// The unit of times in the line protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(super) enum Precision {
    /// Nanoseconds.
    #[default]
    Ns,
    /// Microseconds.
    Us,
    /// Milliseconds.
    Ms,
    /// Seconds.
    S,
}

/// The formats of rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// One JSON object per line.
    JsonLines,
    /// With a header (RFC 4180).
    Csv,
    /// InfluxDB's line protocol.
    LineProtocol,
}

impl Form {
    /// Content types of rows.
    pub(super) const TYPES: [&'static str; 5] =
        ["application/jsonl", "application/x-ndjson", "application/json", "text/csv", "text/plain"];

    /// JSON lines if there is no content type.
    pub(super) fn of(content_type: Option<&str>) -> Self {
        match content_type {
            Some("text/csv") => Self::Csv,
            Some("text/plain") => Self::LineProtocol,
            _ => Self::JsonLines,
        }
    }
}

/// Rows as they are stored.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Lines {
    /// A JSON object for each row, each with a newline after it.
    pub(super) text: String,
    pub(super) rows: usize,
    /// Rows without any wanted column, apart from the time.
    pub(super) ignored: usize,
}

/// A line has at most this many bytes. Once parsed, it takes up to a hundred times as much.
const MAX_LINE_BYTES: usize = 64 << 10;
/// An answer has at most this many characters of a parser's message, which may repeat the input.
const MAX_REASON: usize = 300;
/// The names that the column for a row's time may have.
const TIMES: [&str; 2] = ["time", "timestamp"];
/// Nobody pushes rows of the first year that the Unix epoch counts. Seconds that are read as nanoseconds, or as anything in between, lie
/// in it.
const FIRST_YEAR: i64 = 365 * 24 * 3600 * 1_000_000_000;

/// Parse rows and keep the wanted columns, which `types` has with their types. A row without a time gets `now`, in nanoseconds since the
/// Unix epoch.
pub(super) fn read(
    form: Form,
    precision: Precision,
    bytes: &[u8],
    types: &Map<String, Value>,
    now: i64,
) -> Result<Lines> {
    let text = std::str::from_utf8(bytes)
        .map_err(|error| wrong(1, format!("byte {} is not UTF-8", error.valid_up_to())))?;
    if let Some(number) = text.lines().position(|line| line.len() > MAX_LINE_BYTES) {
        let reason = format!("it has more than {MAX_LINE_BYTES} bytes; a row has a few values");
        return Err(wrong(number as u64 + 1, reason));
    }
    let time = TIMES.into_iter().find(|time| types.contains_key(*time));
    // Text columns tell what a row is of. Each of its values may come once without a time.
    let mut without_time = HashSet::new();
    let mut lines = Lines { text: String::new(), rows: 0, ignored: 0 };
    let mut take = |mut row: Map<String, Value>| {
        if let Some(time) = time
            && !row.contains_key(time)
            && let Some(own) = TIMES.into_iter().find_map(|other| row.remove(other))
        {
            // The line protocol says `time` where the manifest may say `timestamp`.
            row.insert(time.to_owned(), own);
        }
        row.retain(|name, _| types.contains_key(name));
        if row.keys().all(|name| TIMES.contains(&name.as_str())) {
            lines.ignored += 1;
            return Ok(());
        }
        if let Some(time) = time
            && !row.contains_key(time)
        {
            let is_text = |name: &String| types.get(name).is_some_and(|kind| kind == "text");
            let (of, values): (Vec<_>, Vec<_>) = row.iter().partition(|(name, _)| is_text(name));
            let of: Vec<String> = of.into_iter().map(|(name, text)| format!("{name}={text}")).collect();
            if !values.into_iter().all(|(name, _)| without_time.insert((of.clone(), name.clone()))) {
                return Err(Problem::bad_request(format!(
                    "several rows of the same thing have no time, so nobody knows which came when: give each its `{time}`, or send them one by one"
                )));
            }
            row.insert(time.to_owned(), rfc3339(now).into());
        }
        lines.text.push_str(&Value::Object(row).to_string());
        lines.text.push('\n');
        lines.rows += 1;
        // JSON repeats the names of the columns in every row, so CSV may grow beyond the limit.
        if lines.text.len() > MAX_PUSH_BYTES { Err(too_large()) } else { Ok(()) }
    };
    match form {
        Form::JsonLines => {
            for (number, line) in (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()) {
                take(
                    serde_json::from_slice(&inquisitor_loose_json::strict(line.as_bytes()))
                        .map_err(|error| wrong(number, error))?,
                )?;
            }
        }
        Form::Csv => {
            let mut reader = csv::Reader::from_reader(text.as_bytes());
            let names = reader.headers().map_err(|error| wrong(1, error))?.clone();
            for record in reader.records() {
                let record =
                    record.map_err(|error| wrong(error.position().map_or(1, csv::Position::line), &error))?;
                let cells = names.iter().zip(&record).filter(|(_, cell)| !cell.is_empty());
                take(cells.map(|(name, cell)| (name.to_owned(), cell.into())).collect())?;
            }
        }
        Form::LineProtocol => {
            for (number, line) in (1..).zip(parse_lines(text)) {
                let line = line.map_err(|error| unreadable("point", number, error))?;
                take(point(&line, precision)?)?;
            }
        }
    }
    Ok(lines)
}

/// A point as a row: `measurement`, its tags, its fields, `time`.
fn point(line: &ParsedLine<'_>, precision: Precision) -> Result<Map<String, Value>> {
    let mut row = Map::new();
    row.insert("measurement".to_owned(), line.series.measurement.to_string().into());
    for (name, value) in line.series.tag_set.iter().flatten() {
        row.insert(name.to_string(), value.to_string().into());
    }
    for (name, value) in &line.field_set {
        let value = match value {
            FieldValue::I64(integer) => (*integer).into(),
            FieldValue::U64(integer) => (*integer).into(),
            FieldValue::F64(number) => (*number).into(),
            FieldValue::String(text) => text.to_string().into(),
            FieldValue::Boolean(truth) => (*truth).into(),
        };
        row.insert(name.to_string(), value);
    }
    if let Some(time) = line.timestamp {
        let unit = match precision {
            Precision::Ns => 1,
            Precision::Us => 1_000,
            Precision::Ms => 1_000_000,
            Precision::S => 1_000_000_000,
        };
        let time = time.checked_mul(unit).ok_or_else(|| {
            Problem::bad_request(format!("the time {time} is beyond the year 2262; is `precision` right?"))
        })?;
        if (0..FIRST_YEAR).contains(&time) {
            return Err(Problem::bad_request(format!(
                "a row is of {}; if its time counts seconds, add `precision=s` to the address, for milliseconds `precision=ms`",
                rfc3339(time)
            )));
        }
        row.insert("time".to_owned(), rfc3339(time).into());
    }
    Ok(row)
}

fn too_large() -> Problem {
    let detail =
        format!("as JSON lines, these rows have more than {MAX_PUSH_BYTES} bytes; send fewer at once");
    Problem::new(Kind::TooLarge, detail)
}

fn wrong(line: u64, error: impl std::fmt::Display) -> Problem {
    unreadable("line", line, error)
}

fn unreadable(what: &str, number: u64, error: impl std::fmt::Display) -> Problem {
    let reason: String = error.to_string().chars().take(MAX_REASON).collect();
    Problem::bad_request(format!("{what} {number}: {reason}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: i64 = 1_000_000_000;

    fn types(names: &[&str]) -> Map<String, Value> {
        let kind = |name: &str| if name == "host" { "text" } else { "number" };
        names.iter().map(|name| ((*name).to_owned(), kind(name).into())).collect()
    }

    fn rows(form: Form, precision: Precision, text: &str) -> Result<Lines> {
        read(form, precision, text.as_bytes(), &types(&["time", "host", "level", "ok"]), NOW)
    }

    #[test]
    fn every_form_comes_to_the_same_rows() {
        let expected = "{\"host\":\"a\",\"level\":1.5,\"time\":\"2023-11-14T22:13:20.000000000Z\"}\n";
        let protocol =
            "tank,host=a,site=x level=1.5,rest=\"a b\" 1700000000000\ntank other=3i 1700000000000\n";
        let protocol = rows(Form::LineProtocol, Precision::Ms, protocol).unwrap();
        assert_eq!(protocol, Lines { text: expected.to_owned(), rows: 1, ignored: 1 });
        let json = "{\"time\":\"2023-11-14T22:13:20.000000000Z\",\"host\":\"a\",\"level\":1.5,\"x\":[]}\n\n";
        assert_eq!(rows(Form::JsonLines, Precision::Ns, json).unwrap().text, expected);
        let csv = "host,level,time\na,1.5,2023-11-14T22:13:20Z\nb,,\n";
        let csv = rows(Form::Csv, Precision::Ns, csv).unwrap();
        assert_eq!(
            csv.text,
            "{\"host\":\"a\",\"level\":\"1.5\",\"time\":\"2023-11-14T22:13:20Z\"}\n{\"host\":\"b\",\"time\":\"1970-01-01T00:00:01.000000000Z\"}\n"
        );
    }

    #[test]
    fn a_row_keeps_its_time_under_either_name() {
        let columns = types(&["timestamp", "level"]);
        let read =
            read(Form::LineProtocol, Precision::S, b"tank level=1.5 1700000000", &columns, NOW).unwrap();
        assert_eq!(read.text, "{\"level\":1.5,\"timestamp\":\"2023-11-14T22:13:20.000000000Z\"}\n");
    }

    #[test]
    fn a_time_that_is_missing_or_counted_otherwise_is_no_time() {
        let refused = |precision, text| rows(Form::LineProtocol, precision, text).unwrap_err().detail;
        let seconds = refused(Precision::Ns, "tank level=9.9 1700000000");
        assert!(seconds.contains("is of 1970-01-01") && seconds.contains("`precision=s`"), "{seconds}");
        let twice = refused(Precision::Ns, "tank,host=a level=1\ntank,host=a level=2");
        assert!(twice.contains("give each its `time`"), "{twice}");
        let two = rows(Form::LineProtocol, Precision::Ns, "tank,host=a level=1\ntank,host=b level=2");
        assert_eq!(two.unwrap().rows, 2);
        let of_two = rows(Form::LineProtocol, Precision::Ns, "room,host=a level=1\nroom,host=a ok=2");
        assert_eq!(of_two.unwrap().rows, 2);
    }

    #[test]
    fn a_line_is_short_and_what_is_said_of_it_too() {
        let fields = format!("m {}v=1", "v=1,".repeat(20_000));
        let problem =
            read(Form::LineProtocol, Precision::Ns, fields.as_bytes(), &types(&[]), NOW).unwrap_err();
        assert!(problem.detail.starts_with("line 1: it has more than 65536 bytes"), "{}", problem.detail);
        let long = format!("m v={}", "x".repeat(10_000));
        let problem = read(Form::LineProtocol, Precision::Ns, long.as_bytes(), &types(&[]), NOW).unwrap_err();
        assert!(problem.detail.len() < 400, "{}", problem.detail.len());
    }

    #[test]
    fn rows_do_not_outgrow_what_may_be_pushed() {
        let column = "l".repeat(60_000);
        let csv = format!("{column}\n{}", "1\n".repeat(1000));
        assert_eq!(
            read(Form::Csv, Precision::Ns, csv.as_bytes(), &types(&[&column]), NOW).unwrap_err().status,
            413
        );
    }

    #[test]
    fn what_cannot_be_read_is_named_by_its_line() {
        for (form, text, line) in [
            (Form::JsonLines, "{\"level\":1}\n{", "line 2"),
            (Form::JsonLines, "[1]", "line 1"),
            (Form::Csv, "a,b\n1\n", "line 2"),
            (Form::LineProtocol, "tank level=1\ntank", "point 2"),
        ] {
            let problem = rows(form, Precision::Ns, text).unwrap_err();
            assert!(problem.status == 400 && problem.detail.starts_with(line), "{problem:?}");
        }
        let late = rows(Form::LineProtocol, Precision::S, "tank level=1 1700000000000").unwrap_err();
        assert!(late.detail.contains("is `precision` right?"), "{late:?}");
    }
}
