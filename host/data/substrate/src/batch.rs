//! Typed columnar batches, and the traits for the sources that yield them.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use inquisitor_columns::labels::StatusField;
use inquisitor_model::explanation::Explanation;

pub use crate::column::{ColumnInfo, ColumnType};
use crate::description::Description;
use crate::lost::Marker;

/// The maximum number of rows in a batch.
pub const MAX_BATCH_ROWS: usize = 65_536;
/// The maximum size of a batch's values in bytes, not counting overhead. A batch with a single row may be
/// larger.
pub const MAX_BATCH_BYTES: usize = 8 << 20;

const MALFORMED: &str = "the source is malformed: ";

/// The values of one column. A row without a value holds a placeholder, and [`Column::present`] marks it as
/// absent.
#[derive(Debug, Clone, PartialEq)]
pub enum ColumnValues {
    /// The values of a number column.
    Number(Vec<f64>),
    /// The values of an integer column.
    Integer(Vec<i64>),
    /// The values of a text column.
    Text(Vec<String>),
    /// The values of a boolean column.
    Boolean(Vec<bool>),
    /// The values of a bytes column.
    Bytes(Vec<Vec<u8>>),
    /// The values of a timestamp column.
    Timestamp(Vec<i64>),
}

/// One column of a batch.
#[derive(Debug, Clone, PartialEq)]
pub struct Column {
    /// One value for each row.
    pub values: ColumnValues,
    /// Presence bitmap, least significant bit first; `None` means that all are present.
    pub present: Option<Vec<u8>>,
}

impl Column {
    /// Creates a column in which no row has a value.
    pub(crate) fn absent(kind: ColumnType, rows: usize) -> Self {
        let values = match kind {
            ColumnType::Number => ColumnValues::Number(vec![0.0; rows]),
            ColumnType::Integer => ColumnValues::Integer(vec![0; rows]),
            ColumnType::Text => ColumnValues::Text(vec![String::new(); rows]),
            ColumnType::Boolean => ColumnValues::Boolean(vec![false; rows]),
            ColumnType::Bytes => ColumnValues::Bytes(vec![Vec::new(); rows]),
            ColumnType::Timestamp => ColumnValues::Timestamp(vec![0; rows]),
        };
        Self { values, present: Some(vec![0; rows.div_ceil(8)]) }
    }
}

/// Consecutive rows, column by column.
#[derive(Debug, Clone, PartialEq)]
pub struct Batch {
    /// The index of the batch's first row within the source. The index counts all rows, selected or not.
    pub first_row: u64,
    /// The number of rows. It is 0 if the reader only skipped unwanted rows (see [`Rows::next`]).
    pub rows: usize,
    /// Columns in the order of the selection.
    pub columns: Vec<Column>,
}

/// A value to select rows by.
#[derive(Debug, Clone, PartialEq)]
pub enum Scalar {
    /// A number.
    Number(f64),
    /// An integer.
    Integer(i64),
    /// Text.
    Text(String),
    /// True or false.
    Boolean(bool),
    /// Bytes.
    Bytes(Vec<u8>),
}

/// The columns and rows to read from a source.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Selection {
    /// Columns by name; empty means all.
    pub columns: Vec<String>,
    /// Those of `columns` that only say which sensor a row is from, or what its condition is. Their numbers are no
    /// readings, and a file of a list may lack them.
    pub labels: Vec<String>,
    /// Selects only the rows in which each of these columns equals the given value. Numbers, integers and
    /// texts are equal if they parse as the same number, but two texts must have the same spelling.
    /// In a file, surrounding whitespace is ignored, and
    /// case is usually ignored. See `docs/reference/files.md`.
    pub where_equal: Vec<(String, Scalar)>,
    /// The index of the source's row at which reading starts.
    pub from_row: u64,
}

/// Returns whether a label is a status and not an id. A status that cannot be read may report a fault, so it must not pass
/// for a missing one.
pub(crate) fn is_status(label: &str) -> bool {
    StatusField::of(label, label).is_some()
}

/// Why a source gave no rows.
#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum SourceError {
    /// There is no column of this name.
    #[error("there is no column `{0}`")]
    NoSuchColumn(String),
    /// A transient failure. Another attempt may succeed.
    #[error("the source is unavailable: {0}")]
    Unavailable(String),
    /// The data do not match their declaration. The explanation gives the location and the reason.
    #[error("{MALFORMED}{0}")]
    Malformed(Explanation),
}

impl SourceError {
    /// Converts the error into an explanation that has the same text and keeps the advice as structured data.
    pub fn explanation(self) -> Explanation {
        match self {
            Self::Malformed(explanation) => explanation.after(MALFORMED),
            other => other.to_string().into(),
        }
    }
}

/// A source of rows. Opened once for a step; may be read many times.
pub trait Source: Send + Sync {
    /// The columns in the source's order.
    ///
    /// # Errors
    /// When the source cannot be read or is malformed.
    fn columns(&self) -> Result<Vec<ColumnInfo>, SourceError>;

    /// Opens a reader that is positioned at the first row of the selection.
    ///
    /// # Errors
    /// If a column does not exist or the source cannot be read.
    fn open(&self, selection: &Selection) -> Result<Box<dyn Rows>, SourceError>;

    /// Returns the same file for one of many instruments, with losses and counts of its own. Its reading ends when `stop`
    /// is set. All forks together make one pass over the file, if each selects its rows by a label. Returns `None` if the
    /// source is not one file.
    fn fork(&self, _stop: Arc<AtomicBool>) -> Option<Arc<dyn Source>> {
        None
    }

    /// Returns whether `columns`, `open` or the readers may block on a disk or a network. If they cannot, as
    /// with rows in memory, the caller can avoid switching threads, which costs more than reading a small
    /// batch.
    fn may_block(&self) -> bool {
        true
    }

    /// Returns a marker for each unreadable cell or row within the data that the readers have selected and
    /// read so far. If the rows have no times, the markers get the time `written`, at which the data were
    /// written, in nanoseconds since the Unix epoch.
    fn lost(&self, _written: i64) -> Vec<Marker> {
        Vec::new()
    }

    /// Describes how the source is read and what it contained. Returns `None` if the source is not a file.
    fn description(&self) -> Option<Description> {
        None
    }

    /// The name and the description of each part of a [concatenation](crate::concatenate); empty for other sources.
    fn parts(&self) -> Vec<(String, Description)> {
        Vec::new()
    }

    /// The share of the file's bytes that the latest reader has consumed, from 0 to 1; `None` if there is no file.
    fn progress(&self) -> Option<f64> {
        None
    }
}

/// A cursor over the rows of a source. Reading blocks, so async callers must use a thread that may block.
pub trait Rows: Send {
    /// Returns the next rows, or `None` at the end. A batch has at most `max_rows` rows. That limit is at
    /// least 1, and is capped by [`MAX_BATCH_ROWS`] and [`MAX_BATCH_BYTES`].
    ///
    /// An empty batch does not mean the end. It means that the call skipped many unwanted rows. The next
    /// call, with the same `max_rows`, continues after them.
    ///
    /// # Errors
    /// When the source cannot be read further or is malformed.
    fn next(&mut self, max_rows: usize) -> Result<Option<Batch>, SourceError>;
}
