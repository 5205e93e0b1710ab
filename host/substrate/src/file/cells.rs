//! The fields of a row as typed values, in their column's unit.

use std::borrow::Cow;

use inquisitor_units::OVERLOAD;

use super::dialect::Dialect;
use super::record::Record;
use super::time::History;
use super::value::{Value, boolean, integer};
use crate::batch::ColumnType;
use crate::cell::Cell;
use crate::parameters::shown;
use crate::units::{self, Conversion};

/// What one reader remembers of a column.
#[derive(Debug, Clone, Default)]
pub(super) struct ColumnState {
    history: History,
    /// The row and the moment of the last time. A row may be read twice, and must count only once in the history.
    last_time: Option<(u64, i64)>,
    /// The unit of the last value that had one of its own, and its conversion to the column's unit.
    conversion: Option<(Vec<u8>, Conversion)>,
    /// Whether the reader tells the units of the rows apart itself, and so gets the values as they are written.
    pub(super) ignores_unit_column: bool,
    /// The unit of the first value, in a column that has none of its own.
    pub(super) first_unit: Option<String>,
}

/// Why a cell has no value.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Unreadable {
    /// Only this cell is lost.
    Cell(String),
    /// The column has no unit of its own and has shown a second quantity, so nothing tells which rows are the readings.
    Column(String),
}

impl From<Unreadable> for String {
    fn from(unreadable: Unreadable) -> Self {
        let (Unreadable::Cell(why) | Unreadable::Column(why)) = unreadable;
        why
    }
}

/// The value of a column in a row. Space around a value that is not text does not count.
///
/// # Errors
/// What is wrong with it, with the column's name and the cell's text.
pub(super) fn read<'a>(
    dialect: &Dialect,
    column: usize,
    record: &'a Record,
    state: &mut ColumnState,
) -> Result<Cell<'a>, Unreadable> {
    let name = || shown(&dialect.columns[column].info.name);
    let (text, numbers) = (record.trimmed(column), &dialect.numbers);
    if let Some(why) = record.why_unreadable(column) {
        return Err(Unreadable::Cell(format!("column {} {why}", name())));
    }
    let is_missing = || matches!(numbers.value(text), Value::Empty | Value::Placeholder);
    let holds = |why: String| format!("column {} holds {}, which {why}", name(), shown(&record.text(column)));
    let kind = dialect.columns[column].info.kind;
    let cell = match kind {
        ColumnType::Text | ColumnType::Bytes => return Ok(label(dialect, record.get(column))),
        _ if text.is_empty() || numbers.is_null(text) => Ok(Cell::Absent),
        ColumnType::Timestamp if !numbers.null_numbers.is_empty() && is_missing() => Ok(Cell::Absent),
        ColumnType::Timestamp => time(dialect, column, record, state).map(Cell::Timestamp),
        ColumnType::Boolean => {
            boolean(text).map(Cell::Boolean).ok_or_else(|| "is not true or false".to_owned())
        }
        ColumnType::Number | ColumnType::Integer => match (numbers.value(text), kind) {
            (Value::Empty | Value::Placeholder, _) => Ok(Cell::Absent),
            (Value::Overload(overload), ColumnType::Number) => Ok(Cell::Number(overload)),
            (Value::Number(number, unit), ColumnType::Number) => {
                match conversion(dialect, column, record, unit, state) {
                    Ok(to) => Ok(Cell::Number(to.apply(number))),
                    Err(Unreadable::Cell(why)) => Err(why),
                    Err(Unreadable::Column(why)) => return Err(Unreadable::Column(holds(why))),
                }
            }
            (Value::Number(number, unit), _)
                if conversion(dialect, column, record, unit, state) == Ok(Conversion::NONE) =>
            {
                let exact = (number.fract() == 0.0 && number.abs() < 9e15).then_some(number as i64);
                integer(text).or(exact).map(Cell::Integer).ok_or_else(|| NO_INTEGER.to_owned())
            }
            (Value::Other, _) => Err(why_no_number(text, numbers.mark)),
            _ => Err(NO_INTEGER.to_owned()),
        },
    };
    let is_possible =
        |number: f64| dialect.columns[column].possible.contains(&number) || number.abs() == OVERLOAD;
    let cell = match cell {
        Ok(Cell::Number(number)) if !is_possible(number) => Err(IMPOSSIBLE.to_owned()),
        Ok(Cell::Integer(integer)) if !is_possible(integer as f64) => Err(IMPOSSIBLE.to_owned()),
        cell => cell,
    };
    cell.or_else(|why| match is_missing() {
        true => Ok(Cell::Absent),
        false => Err(Unreadable::Cell(holds(why))),
    })
}

const IMPOSSIBLE: &str =
    "is not a possible value; if it stands for a missing reading, add it to `null_values`";
const NO_INTEGER: &str = "is not an integer of 64 bits; declare the column in `types` as `number`";

/// A text as it is written. One that is not UTF-8, beyond the part that decided the encoding, is read as Windows wrote it.
fn label<'a>(dialect: &Dialect, text: &'a [u8]) -> Cell<'a> {
    match std::str::from_utf8(text) {
        _ if text.is_empty() || dialect.numbers.is_null(text) => Cell::Absent,
        Ok(text) => Cell::Text(Cow::Borrowed(text)),
        Err(_) => Cell::Text(encoding_rs::WINDOWS_1252.decode_without_bom_handling(text).0),
    }
}

fn why_no_number(text: &[u8], mark: u8) -> String {
    let (other, name) = if mark == b'.' { (b',', "comma") } else { (b'.', "point") };
    match Value::of(text, other) {
        Value::Number(..) => {
            format!("has a {name}; if that is the decimal mark of all numbers, write `decimal: {name}`")
        }
        _ => "is not a number; if it stands for a missing reading, add it to `null_values`".to_owned(),
    }
}

/// The quick way of [`read`] for a time in the most common form. `None` if the field has anything else.
#[inline]
pub(super) fn usual_time(
    dialect: &Dialect,
    column: usize,
    record: &Record,
    state: &mut ColumnState,
) -> Option<i64> {
    let text = record.get(column);
    if dialect.numbers.is_null(text) || state.last_time.is_some_and(|(row, _)| row == record.number) {
        return None;
    }
    let moment = dialect.clock.read_usual(text, &mut state.history)?;
    state.last_time = Some((record.number, moment));
    Some(moment)
}

#[inline]
fn time(dialect: &Dialect, column: usize, record: &Record, state: &mut ColumnState) -> Result<i64, String> {
    if let Some((row, moment)) = state.last_time
        && row == record.number
    {
        return Ok(moment);
    }
    let is_joined = !dialect.join.is_empty() && column + 1 == dialect.columns.len();
    let moment = dialect.clock.read(record.trimmed(column), is_joined, &mut state.history)?;
    state.last_time = Some((record.number, moment));
    Ok(moment)
}

/// From the unit of this row's value to that of its column. `own` is the unit in the value's cell.
fn conversion(
    dialect: &Dialect,
    column: usize,
    record: &Record,
    own: Option<&str>,
    state: &mut ColumnState,
) -> Result<Conversion, Unreadable> {
    let column = &dialect.columns[column];
    let unit_column = column.unit_column.filter(|_| !state.ignores_unit_column);
    let written =
        own.map(str::as_bytes).or(unit_column.map(|units| record.trimmed(units))).unwrap_or_default();
    match &state.conversion {
        _ if written.is_empty() => return Ok(Conversion::NONE),
        Some((known, conversion)) if known == written => return Ok(*conversion),
        _ => {}
    }
    let text = String::from_utf8_lossy(written);
    let known = own.or_else(|| units::spelled(&text));
    let from = known.unwrap_or(&text);
    let differs = |to: &str| format!("is in {}, and other rows are in {}", shown(from), shown(to));
    let conversion = match (&column.info.unit, &state.first_unit) {
        // The manifest's `units` say what an unknown spelling means.
        (Some(to), _) if known.is_some() => {
            Conversion::between(from, to).ok_or_else(|| Unreadable::Cell(differs(to)))?
        }
        (None, None) if column.unit_column.is_none() => {
            let why = "has a unit, unlike the first rows; give the column's unit in `units`";
            return Err(Unreadable::Cell(why.to_owned()));
        }
        (Some(_), Some(first)) if first != from => return Err(Unreadable::Cell(differs(first))),
        (None, Some(first)) if first != from => {
            return Err(Unreadable::Column(differs(first) + "; select one quantity's rows with `where`"));
        }
        _ => Conversion::NONE,
    };
    state.first_unit.get_or_insert_with(|| from.to_owned());
    state.conversion = Some((written.to_vec(), conversion));
    Ok(conversion)
}
