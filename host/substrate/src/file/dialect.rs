//! Everything that it takes to read one file: the result of its options and of detection.

use std::sync::Arc;

use super::content::Input;
use super::delimited::{Delimited, Layout};
use super::jsonl::{JsonLines, Unknown};
use super::record::Record;
use super::time::Clock;
use super::value::Value;
use crate::batch::{ColumnInfo, SourceError};
use crate::description::Skipped;

pub(super) struct Dialect {
    pub(super) syntax: Syntax,
    pub(super) columns: Vec<Column>,
    /// The columns that make the last one; empty if there is no such column.
    pub(super) join: Vec<usize>,
    pub(super) time_column: Option<usize>,
    pub(super) clock: Clock,
    pub(super) numbers: Numbers,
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
}

/// How numbers and their absence are written.
#[derive(Debug, Clone)]
pub(super) struct Numbers {
    /// The decimal mark.
    pub(super) mark: u8,
    null_texts: Vec<String>,
    pub(super) null_numbers: Vec<f64>,
}

impl Numbers {
    pub(super) fn new(mark: u8, null_values: &[String]) -> Self {
        // A manifest may write `-999.0` for a file with decimal commas.
        let number =
            |text: &String| match (Value::of(text.as_bytes(), mark), Value::of(text.as_bytes(), b'.')) {
                (Value::Number(number, None), _) | (_, Value::Number(number, None)) => Some(number),
                _ => None,
            };
        Self {
            mark,
            null_texts: null_values.to_vec(),
            null_numbers: null_values.iter().filter_map(number).collect(),
        }
    }

    pub(super) fn is_null(&self, text: &[u8]) -> bool {
        self.null_texts.iter().any(|null| null.as_bytes() == text)
    }

    /// A field without surrounding space as a value. One of `null_values` is a placeholder, however the number is written.
    pub(super) fn value(&self, text: &[u8]) -> Value {
        match Value::of(text, self.mark) {
            Value::Number(number, _) if self.null_numbers.contains(&number) => Value::Placeholder,
            _ if self.is_null(text) => Value::Placeholder,
            value => value,
        }
    }
}

/// How rows are written.
pub(super) enum Syntax {
    Delimited(Arc<Layout>),
    Json { skip_rows: u64, names: Vec<String>, unknown: Unknown },
}

impl Syntax {
    pub(super) fn rows(&self, input: Input) -> Result<RawRows, SourceError> {
        Ok(match self {
            Self::Delimited(layout) => RawRows::Delimited(Delimited::new(input, layout)?),
            Self::Json { skip_rows, names, unknown } => {
                RawRows::Json(JsonLines::new(input, *skip_rows, names.clone(), *unknown)?)
            }
        })
    }
}

/// A reader of rows as fields of text.
pub(super) enum RawRows {
    Delimited(Delimited),
    Json(JsonLines),
}

impl RawRows {
    /// Reads the next row, and adds a field made of those in `join`; false at the end.
    #[inline]
    pub(super) fn read(&mut self, record: &mut Record, join: &[usize]) -> Result<bool, SourceError> {
        let is_there = match self {
            Self::Delimited(rows) => rows.read(record)?,
            Self::Json(rows) => rows.read(record)?,
        };
        if is_there && !join.is_empty() {
            record.push_joined(join);
        }
        Ok(is_there)
    }

    /// The lines skipped so far, and the first record of the trailer.
    pub(super) fn skipped(&self) -> (Skipped, Option<&Record>) {
        match self {
            Self::Delimited(rows) => (rows.skipped, rows.trailer.as_ref()),
            Self::Json(rows) => (rows.skipped, None),
        }
    }
}
