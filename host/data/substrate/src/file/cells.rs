//! Converts the fields of a row into typed values in their column's unit.

use std::borrow::Cow;

use inquisitor_model::cause::{CellProblem, Excerpt, RowFault};
use inquisitor_units::OVERLOAD;

use super::binary::from_base64;
use super::dialect::Dialect;
use super::record::Record;
use super::time::History;
use super::time::zone::Arrival;
use super::value::{Value, boolean, integer, other_mark};
use crate::batch::ColumnType;
use crate::cell::Cell;
use crate::unit_names;
use crate::units::Conversion;

/// The state that one reader keeps for a column.
#[derive(Debug, Clone, Default)]
pub(super) struct ColumnState {
    pub(super) history: History,
    /// The row number and the value of the last timestamp that was read. It ensures that a row counts only
    /// once in `history`, even if the row is read twice.
    last_time: Option<(u64, i64)>,
    /// The unit of the most recent value that carried its own unit, with the conversion from that unit to the
    /// column's unit.
    conversion: Option<(Vec<u8>, Conversion)>,
    /// Whether the reader handles each row's unit itself, and therefore gets the values unconverted.
    pub(super) ignores_unit_column: bool,
    /// Whether the reader has selected the column as a label.
    pub(super) is_label: bool,
    /// The unit of the first value. Used if the column has no unit of its own.
    pub(super) first_unit: Option<String>,
}

impl ColumnState {
    /// Begins a column. Only live rows have an `arrival`.
    pub(super) fn new(arrival: Option<Arrival>) -> Self {
        Self { history: History::new(arrival), ..Self::default() }
    }
}

/// The reason that a cell could not be read. The fault is boxed to keep the `Result` small, because one is
/// returned for every cell.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Unreadable {
    /// Only this cell is lost.
    Cell(Box<RowFault>),
    /// The whole column is unusable. It has no unit of its own, and its rows turned out to hold two different
    /// quantities, so it is impossible to tell which rows are the readings.
    Column(Box<RowFault>),
}

impl Unreadable {
    pub(super) fn into_fault(self) -> RowFault {
        let (Self::Cell(fault) | Self::Column(fault)) = self;
        *fault
    }
}

/// Parses the value of one column in a row. Surrounding whitespace is ignored unless the value is text.
///
/// # Errors
/// Returns the problem with the cell, including the column's name and the cell's text.
pub(super) fn read<'a>(
    dialect: &Dialect,
    column: usize,
    record: &'a Record,
    state: &mut ColumnState,
) -> Result<Cell<'a>, Unreadable> {
    let name = &dialect.columns[column].info.name;
    let numbers = &dialect.numbers;
    let text = record.trimmed(column);
    if let Some(fault) = record.why_unreadable(column) {
        return Err(Unreadable::Cell(Box::new(fault.in_column(name))));
    }
    let is_missing = || matches!(numbers.value(text), Value::Empty | Value::Placeholder);
    let kind = dialect.columns[column].info.kind;
    let cell = match kind {
        ColumnType::Text => return Ok(label(dialect, record.get(column))),
        _ if text.is_empty() || numbers.is_null(text) => Ok(Cell::Absent),
        ColumnType::Timestamp if !numbers.null_numbers.is_empty() && is_missing() => Ok(Cell::Absent),
        ColumnType::Timestamp => time(dialect, column, record, state).map(Cell::Timestamp),
        ColumnType::Bytes => from_base64(text).map(Cell::Bytes).ok_or(CellProblem::NoBase64),
        ColumnType::Boolean => boolean(text).map(Cell::Boolean).ok_or(CellProblem::NoBoolean),
        ColumnType::Number | ColumnType::Integer => match (numbers.value(text), kind) {
            (Value::Empty | Value::Placeholder, _) => Ok(Cell::Absent),
            (Value::Overload(overload), ColumnType::Number) => Ok(Cell::Number(overload)),
            (Value::Number(number, unit), ColumnType::Number) => {
                conversion(dialect, column, record, unit, state).map(|to| Cell::Number(to.apply(number)))
            }
            (Value::Number(number, unit), _)
                if conversion(dialect, column, record, unit, state) == Ok(Conversion::NONE) =>
            {
                let exact = (number.fract() == 0.0 && number.abs() < 9e15).then_some(number as i64);
                integer(text).or(exact).map(Cell::Integer).ok_or(CellProblem::NoInteger)
            }
            (Value::Other, _) => Err(why_no_number(text, numbers.mark)),
            _ => Err(CellProblem::NoInteger),
        },
    };
    let is_possible =
        |number: f64| dialect.columns[column].possible.contains(&number) || number.abs() == OVERLOAD;
    let problem = match cell {
        Ok(Cell::Number(number)) if !is_possible(number) => CellProblem::Impossible,
        Ok(Cell::Integer(integer)) if !is_possible(integer as f64) => CellProblem::Impossible,
        Ok(cell) => return Ok(cell),
        Err(problem) => problem,
    };
    if is_missing() {
        return Ok(Cell::Absent);
    }
    let is_of_column = matches!(problem, CellProblem::SecondQuantity { .. });
    let text = Excerpt::of(&record.text(column));
    let fault = Box::new(RowFault::Cell { column: Excerpt::of(name), text, problem });
    Err(if is_of_column { Unreadable::Column(fault) } else { Unreadable::Cell(fault) })
}

/// Returns a text cell as it is written. Invalid UTF-8, which can occur after the part of the file that
/// determined the encoding, is decoded as Windows-1252.
fn label<'a>(dialect: &Dialect, text: &'a [u8]) -> Cell<'a> {
    match std::str::from_utf8(text) {
        _ if text.is_empty() || dialect.numbers.is_null(text) => Cell::Absent,
        Ok(text) => Cell::Text(Cow::Borrowed(text)),
        Err(_) => Cell::Text(encoding_rs::WINDOWS_1252.decode_without_bom_handling(text).0),
    }
}

fn why_no_number(text: &[u8], mark: u8) -> CellProblem {
    match Value::of(text, other_mark(mark)) {
        Value::Number(..) if mark == b'.' => CellProblem::HasComma,
        Value::Number(..) => CellProblem::HasPoint,
        _ => CellProblem::NoNumber,
    }
}

/// A fast path of [`read`] for a time in the most common format. Returns `None` if the field contains
/// anything else.
#[inline]
pub(super) fn usual_time(
    dialect: &Dialect,
    column: usize,
    record: &Record,
    state: &mut ColumnState,
) -> Option<i64> {
    if state.last_time.is_some_and(|(row, _)| row == record.number) {
        return None;
    }
    let moment = dialect.usual_time(record.get(column), &mut state.history)?;
    state.last_time = Some((record.number, moment));
    Some(moment)
}

#[inline]
fn time(
    dialect: &Dialect,
    column: usize,
    record: &Record,
    state: &mut ColumnState,
) -> Result<i64, CellProblem> {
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

/// Returns the conversion from the unit of this row's value to the unit of its column. `own` is the unit that
/// is written in the value's cell, if any.
fn conversion(
    dialect: &Dialect,
    column: usize,
    record: &Record,
    own: Option<&str>,
    state: &mut ColumnState,
) -> Result<Conversion, CellProblem> {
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
    let known = own.or_else(|| unit_names::named(&text));
    let from = known.unwrap_or(&text);
    let other_unit =
        |usual: &str| CellProblem::OtherUnit { unit: Excerpt::of(from), usual: Excerpt::of(usual) };
    let conversion = match (&column.info.unit, &state.first_unit) {
        // Convert only from a recognized unit. An unrecognized unit is taken to mean the unit that the
        // manifest's `units` declare.
        (Some(to), _) if known.is_some() => Conversion::between(from, to).ok_or_else(|| other_unit(to))?,
        (None, None) if column.unit_column.is_none() => return Err(CellProblem::UnexpectedUnit),
        (Some(_), Some(first)) if first != from => return Err(other_unit(first)),
        (None, Some(first)) if first != from => {
            return Err(CellProblem::SecondQuantity { unit: Excerpt::of(from), usual: Excerpt::of(first) });
        }
        _ => Conversion::NONE,
    };
    state.first_unit.get_or_insert_with(|| from.to_owned());
    state.conversion = Some((written.to_vec(), conversion));
    Ok(conversion)
}
