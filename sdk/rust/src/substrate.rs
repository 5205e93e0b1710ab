//! The data under inquiry: columns, selections and typed batches.

use std::borrow::Cow;
use std::rc::Rc;

use crate::error::Error;
use crate::reading::Value;

/// The type of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ColumnType {
    /// 64-bit floating point.
    Number,
    /// 64-bit signed integer.
    Integer,
    /// UTF-8 text.
    Text,
    /// True or false.
    Boolean,
    /// Uninterpreted bytes.
    Bytes,
    /// Nanoseconds since the Unix epoch.
    Timestamp,
}

impl ColumnType {
    /// The name, as used in messages.
    pub fn name(self) -> &'static str {
        match self {
            Self::Number => "number",
            Self::Integer => "integer",
            Self::Text => "text",
            Self::Boolean => "boolean",
            Self::Bytes => "bytes",
            Self::Timestamp => "timestamp",
        }
    }
}

/// A column of the source.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ColumnInfo {
    /// Name, unique in the source.
    pub name: String,
    /// Type of the values.
    pub kind: ColumnType,
    /// UCUM code of the values' unit, if the source knows it.
    pub unit: Option<String>,
}

impl ColumnInfo {
    /// The column with the time of each row, if an instrument's parameters name none: the only column of timestamps, else
    /// the one called `time` or `timestamp`, else the only one with `UTC` in its name.
    ///
    /// # Errors
    /// Points to the parameter `time` if several columns fit, or if a column is named like a time but holds none and
    /// no other column takes its place. Without this error, rows would get the time at which they are read.
    pub fn of_times(columns: &[Self]) -> Result<Option<&str>, Error> {
        // Not `date`: a date that several rows share is a label, and so text.
        const NAMES: [&str; 4] = ["time", "timestamp", "datetime", "clock"];
        let all: Vec<&str> = columns
            .iter()
            .filter(|column| column.kind == ColumnType::Timestamp)
            .map(|column| column.name.as_str())
            .collect();
        let mentions = |name: &str, word: &str| name.to_ascii_lowercase().contains(word);
        // `Time` may be a part of `Date Time`, or the local time beside `UTC`. It is not the time in `received`.
        let is_replaced = |wrong: &Self| {
            let wrong = wrong.name.to_ascii_lowercase();
            all.iter().any(|name| {
                [wrong.as_str(), "time", "date", "utc", "zeit"].iter().any(|word| mentions(name, word))
            })
        };
        let is_wrong = |column: &&Self| {
            column.kind != ColumnType::Timestamp
                && NAMES.iter().any(|name| column.name.eq_ignore_ascii_case(name))
                && !is_replaced(column)
        };
        if let Some(wrong) = columns.iter().find(is_wrong) {
            return Err(Error::invalid("/time", wrong.no_times()));
        }
        let only = |fits: &dyn Fn(&str) -> bool| {
            let mut fitting = all.iter().copied().filter(|name| fits(name));
            fitting.next().filter(|_| fitting.next().is_none())
        };
        let found = only(&|_| true)
            .or_else(|| NAMES[..2].iter().find_map(|usual| only(&|name| name == *usual)))
            .or_else(|| NAMES[..2].iter().find_map(|usual| only(&|name| name.eq_ignore_ascii_case(usual))))
            .or_else(|| only(&|name| mentions(name, "utc")))
            .or_else(|| only(&|name| NAMES.contains(&name.trim_matches('_'))));
        if found.is_none() && !all.is_empty() {
            let message = format!("several columns hold times, so name the one to use: {}", all.join(", "));
            return Err(Error::invalid("/time", message));
        }
        Ok(found)
    }

    /// A message: the column holds no times, and what the source needs to read them.
    pub fn no_times(&self) -> String {
        let hint = match self.kind {
            ColumnType::Integer | ColumnType::Number => {
                "declare it in the source's `types`, and say what it counts with `timestamp_format`, and from when with `since` if that is not 1970"
            }
            _ => {
                "declare it in the source's `types`. Times without an offset may need its `time_zone`, and unusual ones a `timestamp_format` as `%d.%m.%Y %H:%M`"
            }
        };
        format!(
            "column `{}` holds {} values where timestamps are needed; {hint}. If it is no time, leave it out of the source's `columns`",
            self.name,
            self.kind.name()
        )
    }
}

/// Why the substrate returned no rows.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SubstrateError {
    /// The inquiry has no substrate.
    #[error("the inquiry has no substrate; add a `substrate` section to the manifest")]
    None,
    /// No column has this name.
    #[error("the substrate has no column `{0}`")]
    NoSuchColumn(String),
    /// The source cannot be read at the moment; a retry may succeed.
    #[error("the substrate is unavailable: {0}")]
    Unavailable(String),
    /// The data in the source do not match their declaration.
    #[error("the substrate is malformed: {0}")]
    Malformed(String),
    /// The call has reached its limit for rows or bytes.
    #[error("a limit on reading the substrate was reached: {0}")]
    LimitExceeded(String),
    /// The column has values of another type than requested.
    #[error("column `{column}` of the substrate holds {} values where {wanted} are needed", .found.name())]
    WrongType {
        /// The column's name.
        column: String,
        /// Type of the column.
        found: ColumnType,
        /// The requested types, in words.
        wanted: &'static str,
    },
}

impl From<SubstrateError> for Error {
    fn from(error: SubstrateError) -> Self {
        match error {
            SubstrateError::Unavailable(_) => Self::unavailable(error),
            _ => Self::failed(error),
        }
    }
}

/// What to read.
///
/// ```
/// # use inquisitor_sdk::Selection;
/// let selection = Selection::columns(["time", "temperature"]).where_equal("sensor", "north");
/// ```
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Selection {
    pub(crate) columns: Vec<String>,
    pub(crate) labels: Vec<String>,
    pub(crate) where_equal: Vec<(String, Value)>,
    pub(crate) from_row: u64,
}

impl Selection {
    /// All columns in the source's order, all rows.
    pub fn all() -> Self {
        Self::default()
    }

    /// These columns, in this order. An empty list means all columns.
    pub fn columns(names: impl IntoIterator<Item = impl Into<String>>) -> Self {
        Self { columns: names.into_iter().map(Into::into).collect(), ..Self::default() }
    }

    /// Mark one of the selected columns as a label, such as the id of a sensor or its status. The host then does not take
    /// its numbers for readings, and a file of a list may lack it.
    #[must_use]
    pub fn label(mut self, column: impl Into<String>) -> Self {
        self.labels.push(column.into());
        self
    }

    /// Select only rows in which this column equals the value. Several conditions must all hold. The column need not
    /// be among the selected ones. A text equals a number that it reads as, but `1.1` is not the text `1.10`. In a file, a
    /// label also matches with space around it, and in another case if it has three or more characters.
    #[must_use]
    pub fn where_equal(mut self, column: impl Into<String>, value: impl Into<Value>) -> Self {
        self.where_equal.push((column.into(), value.into()));
        self
    }

    /// Start at this row of the source. All rows count, from 0.
    #[must_use]
    pub fn from_row(mut self, row: u64) -> Self {
        self.from_row = row;
        self
    }
}

/// The values of one column of a batch. A missing value has an entry too, whose content means nothing.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum ColumnValues {
    Number(Vec<f64>),
    Integer(Vec<i64>),
    /// A label that is the same in all rows may have a single entry.
    Text(Vec<String>),
    Boolean(Vec<bool>),
    Bytes(Vec<Vec<u8>>),
    Timestamp(Vec<i64>),
}

impl ColumnValues {
    fn kind(&self) -> ColumnType {
        match self {
            Self::Number(_) => ColumnType::Number,
            Self::Integer(_) => ColumnType::Integer,
            Self::Text(_) => ColumnType::Text,
            Self::Boolean(_) => ColumnType::Boolean,
            Self::Bytes(_) => ColumnType::Bytes,
            Self::Timestamp(_) => ColumnType::Timestamp,
        }
    }
}

/// One column as it crosses the sandbox.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Column {
    pub(crate) values: ColumnValues,
    /// Bit `i % 8` of byte `i / 8`; `None` means that all are present.
    pub(crate) present: Option<Vec<u8>>,
}

/// Consecutive rows of the source, column by column.
#[derive(Debug, Clone, PartialEq)]
pub struct Batch {
    pub(crate) first_row: u64,
    pub(crate) rows: usize,
    pub(crate) names: Rc<[String]>,
    pub(crate) columns: Vec<Column>,
}

impl Batch {
    /// Position of the batch's first row in the source. All rows count from 0, selected or not.
    pub fn first_row(&self) -> u64 {
        self.first_row
    }

    /// Rows in the batch, at least 1.
    pub fn rows(&self) -> usize {
        self.rows
    }

    /// The names of the columns, in order.
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// The column's values as real numbers; integers are converted (exact up to 2^53).
    ///
    /// # Errors
    /// If the batch has no such column, or its values are neither numbers nor integers.
    pub fn f64_column(&self, name: &str) -> Result<Cells<'_, f64>, SubstrateError> {
        let column = self.column(name)?;
        let values = match &column.values {
            ColumnValues::Number(values) => Cow::Borrowed(values.as_slice()),
            ColumnValues::Integer(values) => values.iter().map(|&value| value as f64).collect(),
            other => return Err(wrong_type(name, other, "numbers")),
        };
        Ok(Cells { values, present: column.present.as_deref() })
    }

    /// The column's values as integers.
    ///
    /// # Errors
    /// If the batch has no such column, or its values are not integers.
    pub fn i64_column(&self, name: &str) -> Result<Cells<'_, i64>, SubstrateError> {
        let column = self.column(name)?;
        match &column.values {
            ColumnValues::Integer(values) => Ok(Cells::new(values, column)),
            other => Err(wrong_type(name, other, "integers")),
        }
    }

    /// The column's values as times, nanoseconds since the Unix epoch.
    ///
    /// # Errors
    /// If the batch has no such column, or its values are not timestamps.
    pub fn time_column(&self, name: &str) -> Result<Cells<'_, i64>, SubstrateError> {
        let column = self.column(name)?;
        match &column.values {
            ColumnValues::Timestamp(values) => Ok(Cells::new(values, column)),
            other => Err(wrong_type(name, other, "timestamps")),
        }
    }

    /// The column's values as text.
    ///
    /// # Errors
    /// If the batch has no such column, or its values are not text.
    pub fn text_column(&self, name: &str) -> Result<Cells<'_, String>, SubstrateError> {
        let column = self.column(name)?;
        match &column.values {
            ColumnValues::Text(values) if values.len() == 1 => {
                let values = vec![values[0].clone(); self.rows].into();
                Ok(Cells { values, present: column.present.as_deref() })
            }
            ColumnValues::Text(values) => Ok(Cells::new(values, column)),
            other => Err(wrong_type(name, other, "texts")),
        }
    }

    /// The text of a [label](Selection::label), if the host has found it to be the same in all rows. A missing text is
    /// empty. This is much faster than [`Self::text_column`].
    pub fn constant_label(&self, name: &str) -> Option<&str> {
        match &self.column(name).ok()?.values {
            ColumnValues::Text(values) if values.len() == 1 => Some(&values[0]),
            _ => None,
        }
    }

    /// The column's values as booleans.
    ///
    /// # Errors
    /// If the batch has no such column, or its values are not booleans.
    pub fn bool_column(&self, name: &str) -> Result<Cells<'_, bool>, SubstrateError> {
        let column = self.column(name)?;
        match &column.values {
            ColumnValues::Boolean(values) => Ok(Cells::new(values, column)),
            other => Err(wrong_type(name, other, "booleans")),
        }
    }

    /// The column's values as bytes.
    ///
    /// # Errors
    /// If the batch has no such column, or its values are not bytes.
    pub fn bytes_column(&self, name: &str) -> Result<Cells<'_, Vec<u8>>, SubstrateError> {
        let column = self.column(name)?;
        match &column.values {
            ColumnValues::Bytes(values) => Ok(Cells::new(values, column)),
            other => Err(wrong_type(name, other, "bytes")),
        }
    }

    /// One value of any type; times are integers. `None` if the value is missing or the row is outside of the batch.
    ///
    /// # Errors
    /// If the batch has no such column.
    pub fn value(&self, name: &str, row: usize) -> Result<Option<Value>, SubstrateError> {
        let column = self.column(name)?;
        if row >= self.rows || !is_present(column.present.as_deref(), row) {
            return Ok(None);
        }
        Ok(match &column.values {
            ColumnValues::Number(values) => values.get(row).map(|value| Value::Number(*value)),
            ColumnValues::Integer(values) | ColumnValues::Timestamp(values) => {
                values.get(row).map(|value| Value::Integer(*value))
            }
            ColumnValues::Text(values) => values.get(row).or(values.first()).cloned().map(Value::Text),
            ColumnValues::Boolean(values) => values.get(row).map(|value| Value::Boolean(*value)),
            ColumnValues::Bytes(values) => values.get(row).map(|value| Value::Bytes(value.clone())),
        })
    }

    fn column(&self, name: &str) -> Result<&Column, SubstrateError> {
        self.names
            .iter()
            .position(|known| known == name)
            .and_then(|index| self.columns.get(index))
            .ok_or_else(|| SubstrateError::NoSuchColumn(name.to_owned()))
    }
}

fn wrong_type(column: &str, found: &ColumnValues, wanted: &'static str) -> SubstrateError {
    SubstrateError::WrongType { column: column.to_owned(), found: found.kind(), wanted }
}

fn is_present(present: Option<&[u8]>, row: usize) -> bool {
    present.is_none_or(|bits| bits.get(row / 8).is_some_and(|byte| byte & (1 << (row % 8)) != 0))
}

/// The values of one column, some of which may be missing.
#[derive(Debug, Clone, PartialEq)]
pub struct Cells<'a, T: Clone> {
    values: Cow<'a, [T]>,
    present: Option<&'a [u8]>,
}

impl<'a, T: Clone> Cells<'a, T> {
    fn new(values: &'a [T], column: &'a Column) -> Self {
        Self { values: Cow::Borrowed(values), present: column.present.as_deref() }
    }

    /// The number of rows, including missing values.
    pub fn len(&self) -> usize {
        self.values.len()
    }

    /// Whether there are no rows.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// The value in this row; `None` if it is missing or the row is outside of the batch.
    pub fn get(&self, row: usize) -> Option<&T> {
        if is_present(self.present, row) { self.values.get(row) } else { None }
    }

    /// The values in order; `None` for a missing one.
    pub fn iter(&self) -> impl Iterator<Item = Option<&T>> {
        (0..self.values.len()).map(|row| self.get(row))
    }

    /// All values as one slice; `None` if any is missing.
    pub fn all_present(&self) -> Option<&[T]> {
        match self.present {
            None => Some(&self.values),
            Some(_) => self.iter().all(|value| value.is_some()).then_some(&*self.values),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batch() -> Batch {
        let column = |values, present| Column { values, present };
        Batch {
            first_row: 7,
            rows: 3,
            names: ["n".to_owned(), "i".to_owned(), "t".to_owned()].into(),
            columns: vec![
                column(ColumnValues::Number(vec![1.5, 0.0, 3.5]), Some(vec![0b101])),
                column(ColumnValues::Integer(vec![1, 2, 3]), None),
                column(ColumnValues::Text(vec!["a".into(), "b".into(), String::new()]), Some(vec![0b011])),
            ],
        }
    }

    #[test]
    fn absent_values_are_none_and_integers_read_as_numbers() {
        let batch = batch();
        let numbers = batch.f64_column("n").unwrap();
        assert_eq!(numbers.iter().collect::<Vec<_>>(), [Some(&1.5), None, Some(&3.5)]);
        assert_eq!(numbers.all_present(), None);
        let integers = batch.f64_column("i").unwrap();
        assert_eq!(integers.all_present(), Some(&[1.0, 2.0, 3.0][..]));
        assert_eq!(batch.value("t", 1).unwrap(), Some(Value::Text("b".into())));
        assert_eq!(batch.value("t", 2).unwrap(), None);
        assert_eq!(batch.value("i", 99).unwrap(), None);
    }

    #[test]
    fn a_constant_label_has_its_text_in_each_row() {
        let mut batch = batch();
        assert_eq!(batch.constant_label("t"), None);
        batch.columns[2] = Column { values: ColumnValues::Text(vec!["OK".into()]), present: None };
        assert_eq!(batch.constant_label("t"), Some("OK"));
        assert_eq!(batch.text_column("t").unwrap().all_present().unwrap(), ["OK", "OK", "OK"]);
        assert_eq!(batch.value("t", 2).unwrap(), Some(Value::Text("OK".into())));
        assert_eq!(batch.value("t", 3).unwrap(), None);
    }

    #[test]
    fn a_bitmap_that_is_too_short_makes_the_rest_absent() {
        assert!(is_present(Some(&[0xff]), 7));
        assert!(!is_present(Some(&[0xff]), 8));
    }

    #[test]
    fn a_column_of_another_type_or_name_is_refused_by_name() {
        let batch = batch();
        assert_eq!(batch.f64_column("x").unwrap_err().to_string(), "the substrate has no column `x`");
        assert_eq!(
            batch.f64_column("t").unwrap_err().to_string(),
            "column `t` of the substrate holds text values where numbers are needed"
        );
    }

    #[test]
    fn the_column_of_times_is_found_beside_its_parts_and_copies() {
        let of_times = |texts: &[&str], times: &[&str]| {
            let info = |kind| move |name: &&str| ColumnInfo { name: (*name).to_owned(), kind, unit: None };
            let columns: Vec<_> = texts
                .iter()
                .map(info(ColumnType::Text))
                .chain(times.iter().map(info(ColumnType::Timestamp)))
                .collect();
            ColumnInfo::of_times(&columns).map(|name| name.map(str::to_owned)).ok()
        };
        let found = |name: &str| Some(Some(name.to_owned()));
        assert_eq!(of_times(&["Date", "Time", "AM/PM"], &["Date Time AM/PM"]), found("Date Time AM/PM"));
        assert_eq!(of_times(&["time"], &["UTC"]), found("UTC"));
        assert_eq!(of_times(&[], &["Local", "Date (UTC)"]), found("Date (UTC)"));
        assert_eq!(of_times(&[], &["received", "Time"]), found("Time"));
        assert_eq!(of_times(&["date"], &[]), Some(None));
        assert_eq!(of_times(&["time"], &["received"]), None);
        assert_eq!(of_times(&[], &["start", "end"]), None);
    }
}
