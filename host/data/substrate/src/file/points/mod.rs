//! Reads rows in InfluxDB's line protocol. Each point becomes a row with the columns `measurement` and
//! `time`, and a column for each tag and field.
//!
//! A sender such as Telegraf mixes the points of many inputs. So if a point cannot be read, its record states
//! which values and labels the point may have had, to limit the loss to those. A point without a value for
//! any column becomes an empty row.

mod syntax;

use std::collections::BTreeSet;
use std::sync::Arc;

use inquisitor_model::cause::{Excerpt, PointProblem, RowFault};
use inquisitor_values::Timestamp;

use self::syntax::{Kind, Point, names_of_strings, possible_names};
use super::members::{Members, TIMES};
use super::record::{Fault, Record, decoded};
use super::time::rfc3339;
use super::time::written::DAY;
use super::window::Window;
use crate::batch::SourceError;

/// The length of the first year after the Unix epoch, in nanoseconds. A timestamp within that year is
/// rejected: no real point is that old, but a time in seconds falls there if it is misread as milliseconds,
/// microseconds or nanoseconds.
const FIRST_YEAR: i64 = 365 * DAY;

pub(super) use self::syntax::{MEASUREMENT, is_point};

pub(super) struct PointRows {
    window: Window,
    pub(super) members: Arc<Members>,
    /// The unit of a point's time, in nanoseconds. If it is `None`, the number is passed on unchanged, and
    /// the time parser (`Clock`) interprets it.
    unit: Option<i64>,
    /// The number of upcoming lines that look like points but were parsed as part of a quoted string,
    /// probably because of stray quotes.
    swallowed: usize,
}

impl PointRows {
    pub(super) fn new(window: Window, members: Arc<Members>, unit: Option<i64>) -> Self {
        Self { window, members, unit, swallowed: 0 }
    }

    /// Reads the next row into `record`. Returns false at the end of the input.
    pub(super) fn read(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        while self.swallowed > 0 {
            if self.read_swallowed(record)? {
                return Ok(true);
            }
        }
        loop {
            // InfluxDB treats a NUL before a point as whitespace.
            if !self.window.skip(|byte| byte.is_ascii_whitespace() || byte == 0)? {
                return Ok(false);
            }
            if !self.window.rest().starts_with(b"#") {
                break;
            }
            self.window.consume(self.line_length()?);
        }
        self.line_length()?;
        record.reset(self.members.names.len(), self.window.line);
        let point = Point::parse(self.window.rest(), &self.members);
        let text = point.text;
        let time = time_of(&point, self.unit);
        let fault = point.fault.as_ref().or(time.as_ref().err()).cloned();
        fill(record, &point, time.ok().flatten(), &mut self.members, fault.is_none());
        if let Some(why) = fault {
            lose(record, &point, &self.members, why);
        }
        // Two stray quotes turn all points between them into one string. The reader suspects this if the
        // string's last line starts like a point. Even then, the string's lines never become rows, because
        // the string may be real text that quotes points.
        let mut lines = text.split(|byte| *byte == b'\n');
        let first = lines.next().unwrap_or_default().len();
        if lines.clone().next_back().is_some_and(|last| Point::parse(last, &self.members).has_field) {
            self.swallowed = lines.count();
        }
        let length = if self.swallowed > 0 { first } else { text.len() };
        self.window.consume(length);
        Ok(true)
    }

    /// Reads the next line of a string that may have swallowed points because of stray quotes. The window
    /// must be at the line break before that line. Returns whether the line contains a value that is lost.
    fn read_swallowed(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        self.swallowed -= 1;
        self.window.consume(1);
        self.window.skip(|_| false)?;
        let length = self.line_length()?;
        record.reset(self.members.names.len(), self.window.line);
        let point = Point::parse(&self.window.rest()[..length], &self.members);
        if point.fault.is_none() {
            fill(record, &point, time_of(&point, self.unit).ok().flatten(), &mut self.members, false);
            lose(record, &point, &self.members, PointProblem::InsideString);
        }
        self.window.consume(length);
        Ok(record.fault.is_some())
    }

    fn line_length(&self) -> Result<usize, SourceError> {
        let rest = self.window.rest();
        memchr::memchr(b'\n', rest).map_or_else(|| self.window.check_end().map(|()| rest.len()), Ok)
    }
}

/// Returns the text for a point's time field, or the reason why that time cannot be right.
fn time_of(point: &Point<'_>, unit: Option<i64>) -> Result<Option<String>, PointProblem> {
    let (Some(time), Some(unit)) = (point.time, unit) else {
        return Ok(point.time.map(|time| time.to_string()));
    };
    match time.checked_mul(unit) {
        None => Err(PointProblem::TooLate { count: time }),
        Some(time) if (0..FIRST_YEAR).contains(&time) => {
            Err(PointProblem::TooEarly { time: Timestamp::from_nanos(time) })
        }
        Some(time) => Ok(Some(rfc3339(time))),
    }
}

/// Copies the members and the time of a point into the record. The point may add new columns only if
/// `is_sound` is true.
fn fill(
    record: &mut Record,
    point: &Point<'_>,
    time: Option<String>,
    members: &mut Arc<Members>,
    is_sound: bool,
) {
    record.notes.clone_from(&point.notes);
    let time = time.map(|time| (TIMES[0], Kind::Field, time));
    // The point's timestamp replaces any field named `time`.
    let own = point.members.iter().filter(|(name, _)| time.is_none() || *name != TIMES[0]);
    let own = own.map(|(name, (kind, text))| (&**name, *kind, &**text));
    for (name, kind, text) in own.chain(time.as_ref().map(|(name, kind, text)| (*name, *kind, text.as_str())))
    {
        members.note_unit(record, name, || text.to_owned());
        let field = if is_sound { members.find(name, false, record) } else { members.position(name) };
        match (field, kind) {
            (None, _) => {}
            (Some(field), Kind::Number) => members.put_number(record, field, text),
            // Use `set` instead of `put`, so that the label is not marked as a value of the row. A point that
            // has only labels does not count as a row.
            (Some(field), Kind::Tag) if !members.values.contains(&field) => {
                record.set(field, text.as_bytes());
            }
            (Some(field), _) => record.put(field, text.as_bytes()),
        }
    }
}

/// Marks the record of a point as a loss. If the point had no value for any column, empties the record
/// instead.
fn lose(record: &mut Record, point: &Point<'_>, members: &Members, problem: PointProblem) {
    let is_wanted = |field: &usize| !TIMES.contains(&members.names[*field].as_str());
    let unparsed = point.unparsed.unwrap_or_default();
    let values = possible_names(unparsed).filter_map(|name| members.position(&name));
    let strings = names_of_strings(unparsed).filter_map(|name| members.position(&name));
    let mut lost: BTreeSet<usize> =
        values.filter(|field| members.values.contains(field)).chain(strings).filter(is_wanted).collect();
    // If the unparsed rest of the line names any value, that value may belong to any series. For example, an
    // unescaped space may have cut the tags short, or a missing line break may have merged two points.
    let is_of_any_series = !lost.is_empty();
    let mut after_series = point.text.iter().skip_while(|byte| **byte != b' ');
    let ends_before_fields = !is_of_any_series && !point.has_field && !after_series.any(|byte| *byte == b'=');
    lost.extend((0..members.names.len()).filter(|field| record.is_named(*field)).filter(is_wanted));
    if lost.is_empty() && !ends_before_fields {
        return record.empty();
    }
    for field in (0..members.names.len()).filter(is_wanted) {
        if is_of_any_series || (ends_before_fields && members.names[field] != MEASUREMENT) {
            record.set(field, b"");
        }
    }
    record.fault = Some(Box::new(Fault {
        why: RowFault::Point { text: Excerpt::of(&decoded(point.text.trim_ascii())), problem },
        columns: (!ends_before_fields)
            .then(|| lost.iter().map(|field| members.names[*field].clone()).collect()),
        has_all_labels: point.unparsed.is_none(),
        stored: None,
        fields: Vec::new(),
    }));
}
