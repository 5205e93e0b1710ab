//! All settings that are needed to read one file. They combine its options with the results of detection.

use std::ops::RangeInclusive;
use std::sync::Arc;

use super::content::Input;
use super::delimited::{Delimited, Layout};
use super::fields::Fields;
use super::json::JsonRows;
use super::members::Members;
use super::points::PointRows;
use super::record::Record;
use super::split::{Split, SplitRows, Splitter};
use super::time::{Clock, History};
use super::value::{Value, is_absent};
use super::window::Window;
use crate::batch::{ColumnInfo, SourceError};
use crate::description::Skipped;

pub(super) struct Dialect {
    pub(super) syntax: Syntax,
    pub(super) columns: Vec<Column>,
    /// The columns that are joined to form the last column. Empty if there is no joined column.
    pub(super) join: Vec<usize>,
    pub(super) time_column: Option<usize>,
    pub(super) clock: Clock,
    pub(super) numbers: Numbers,
}

impl Dialect {
    /// Reads a time in the most common format. Returns `None` if the field contains anything else.
    #[inline(always)]
    pub(super) fn usual_time(&self, field: &[u8], history: &mut History) -> Option<i64> {
        if self.numbers.is_null(field) { None } else { self.clock.read_usual(field, history) }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Column {
    pub(super) info: ColumnInfo,
    /// Whether the manifest declares the type.
    pub(super) is_declared: bool,
    /// The column that has the unit of each row's value.
    pub(super) unit_column: Option<usize>,
    /// Whether labels that differ only in case are the same label.
    pub(super) ignores_case: bool,
    /// Whether the column was found inside of a JSON object or list.
    pub(super) is_nested: bool,
    /// The range of values that the column's quantity can have.
    pub(super) possible: RangeInclusive<f64>,
}

/// The notation for numbers and for absent values.
#[derive(Debug, Clone)]
pub(super) struct Numbers {
    /// The decimal mark.
    pub(super) mark: u8,
    /// Whether the other mark separates thousands.
    has_thousands: bool,
    null_texts: Vec<String>,
    pub(super) null_numbers: Vec<f64>,
}

impl Numbers {
    pub(super) fn new(mark: u8, has_thousands: bool, null_values: &[String]) -> Self {
        // Accept both decimal marks, because a manifest may give the null value as `-999.0` even if the file
        // uses decimal commas.
        let number =
            |text: &String| match (Value::of(text.as_bytes(), mark), Value::of(text.as_bytes(), b'.')) {
                (Value::Number(number, None), _) | (_, Value::Number(number, None)) => Some(number),
                _ => None,
            };
        Self {
            mark,
            has_thousands,
            null_texts: null_values.to_vec(),
            null_numbers: null_values.iter().filter_map(number).collect(),
        }
    }

    pub(super) fn is_null(&self, text: &[u8]) -> bool {
        self.null_texts.iter().any(|null| null.as_bytes() == text)
    }

    /// Parses a trimmed field. A number in `null_values` becomes a placeholder, however the file formats that
    /// number.
    pub(super) fn value(&self, text: &[u8]) -> Value {
        let mut value = Value::of(text, self.mark);
        // A number with both marks shows by itself which of them separates thousands.
        if value == Value::Other && (self.has_thousands || text.contains(&self.mark)) {
            value = Value::with_thousands(text, self.mark).unwrap_or(value);
        }
        match value {
            Value::Number(number, _) if self.null_numbers.contains(&number) => Value::Placeholder,
            _ if self.is_null(text) => Value::Placeholder,
            value => value,
        }
    }
}

/// The format of a file's rows.
#[derive(Clone)]
pub(super) enum Syntax {
    Delimited(Arc<Layout>),
    /// A format in which each row includes the name of each value, such as JSON or line protocol.
    Named {
        notation: Notation,
        skip_rows: u64,
        members: Arc<Members>,
    },
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Notation {
    Json {
        is_growing: bool,
    },
    /// Line protocol. `unit` is the unit of its times in nanoseconds, if that is known.
    Points {
        unit: Option<i64>,
    },
}

impl Syntax {
    /// Returns the names that the rows have given their values so far, or `None` for delimited text.
    pub(super) fn names(&self) -> Option<&[String]> {
        match self {
            Self::Delimited(_) => None,
            Self::Named { members, .. } => Some(&members.names),
        }
    }

    pub(super) fn rows(&self, input: Input) -> Result<RawRows, SourceError> {
        let (parser, preamble) = match self {
            Self::Delimited(layout) => (Parser::Delimited(Delimited::new(input, layout)?), 0),
            Self::Named { notation, skip_rows, members } => {
                let (window, members) = (Window::after(input, *skip_rows)?, members.clone());
                let preamble = window.line - 1;
                match *notation {
                    Notation::Json { is_growing } => {
                        (Parser::Json(JsonRows::new(window, members, is_growing)), preamble)
                    }
                    Notation::Points { unit } => {
                        (Parser::Points(PointRows::new(window, members, unit)), preamble)
                    }
                }
            }
        };
        Ok(RawRows { parser, preamble, count: 0 })
    }
}

/// A reader that returns each row as untyped text fields.
pub(super) struct RawRows {
    parser: Parser,
    /// The number of lines skipped before the first row. Used only for formats in which rows name their own
    /// values.
    preamble: u64,
    /// The number of rows read so far.
    pub(super) count: u64,
}

enum Parser {
    Delimited(Delimited),
    Json(JsonRows),
    Points(PointRows),
    Split(SplitRows),
}

impl RawRows {
    pub(super) fn of_split(rows: SplitRows) -> Self {
        Self { parser: Parser::Split(rows), preamble: 0, count: 0 }
    }

    /// Reads all rows, and splits them by the label in `column`. Returns `None` for a file that is malformed or cannot be split.
    pub(super) fn split(mut self, join: &[usize], column: usize) -> Option<Split> {
        let mut splitter = Splitter::new(column)?;
        let mut record = Record::default();
        while self.read(&mut record, join).ok()? {
            splitter.push(&record)?;
        }
        let (skipped, trailer) = self.skipped();
        splitter.finish(self.count, skipped, trailer.cloned())
    }

    /// The number of rows before the latest one that were not returned, because they have other labels.
    pub(super) fn left_out(&self) -> u64 {
        match &self.parser {
            Parser::Split(rows) => self.count - rows.returned,
            _ => 0,
        }
    }

    /// Reads the next row, and appends a field that joins the fields listed in `join`. Returns `false` at the
    /// end.
    #[inline]
    pub(super) fn read(&mut self, record: &mut Record, join: &[usize]) -> Result<bool, SourceError> {
        let is_there = match &mut self.parser {
            Parser::Delimited(rows) => rows.read(record)?,
            Parser::Json(rows) => rows.read(record)?,
            Parser::Points(rows) => rows.read(record)?,
            Parser::Split(rows) => {
                let next = rows.next()?;
                self.count = next.as_ref().map_or(rows.split.rows, |next| next.number);
                return Ok(next.map(|next| *record = next).is_some());
            }
        };
        self.count += u64::from(is_there);
        record.number = self.count;
        if is_there && !join.is_empty() {
            record.push_joined(join);
        }
        Ok(is_there)
    }

    /// See [`Delimited::offer_plain`]. Other formats offer no row.
    #[inline(always)]
    pub(super) fn offer_plain(&mut self, most: usize, take: impl FnMut(Fields<'_>) -> bool) -> usize {
        let Parser::Delimited(rows) = &mut self.parser else { return 0 };
        let taken = rows.offer_plain(most, take);
        self.count += taken as u64;
        taken
    }

    /// Skips rows of which a glance shows that they have no new name, and no value in `columns`. The latest row must have
    /// had no value in them either. [`Self::count`] does not include the skipped rows.
    pub(super) fn skip_rows_without(&mut self, columns: &[usize]) -> Result<(), SourceError> {
        match &mut self.parser {
            Parser::Delimited(rows) => {
                rows.offer_plain(usize::MAX, |fields| {
                    columns.iter().all(|column| is_absent(fields.get(*column).trim_ascii()))
                });
                Ok(())
            }
            Parser::Json(rows) => rows.skip_alike(),
            Parser::Points(_) | Parser::Split(_) => Ok(()),
        }
    }

    /// Returns the columns found so far, or `None` for delimited text.
    pub(super) fn members(&mut self) -> Option<&mut Arc<Members>> {
        match &mut self.parser {
            Parser::Delimited(_) | Parser::Split(_) => None,
            Parser::Json(rows) => Some(&mut rows.members),
            Parser::Points(rows) => Some(&mut rows.members),
        }
    }

    /// The lines skipped so far, and the first record of the trailer.
    pub(super) fn skipped(&self) -> (Skipped, Option<&Record>) {
        match &self.parser {
            Parser::Delimited(rows) => (rows.skipped, rows.trailer.as_deref()),
            Parser::Split(rows) => (rows.split.skipped, rows.split.trailer.as_ref()),
            _ => (Skipped { preamble: self.preamble, ..Skipped::default() }, None),
        }
    }
}
