//! Finds the numbers that the cells of an unreadable row could stand for.

use inquisitor_model::cause::{Cause, RowFault};
use inquisitor_model::loss::PossibleValues;

use super::dialect::Dialect;
use super::record::Fault;
use super::value::{Value, integer};
use crate::batch::ColumnType;

/// Collects the possible values of the numeric columns that a reader uses.
pub(super) struct Search<'a> {
    dialect: &'a Dialect,
    used: &'a [usize],
    found: PossibleValues,
}

impl<'a> Search<'a> {
    pub(super) fn new(dialect: &'a Dialect, used: &'a [usize]) -> Self {
        Self { dialect, used, found: PossibleValues::default() }
    }

    pub(super) fn finish(self) -> PossibleValues {
        self.found
    }

    /// Adds the cells of a row whose fields could not be told apart, or of a marker that stands for such a row.
    pub(super) fn add_fault(&mut self, fault: &Fault) {
        if let Some((Cause::UnreadableRow(row), _)) = &fault.stored
            && let RowFault::Cell { column, text, .. } = &row.fault
            && let Some(column) =
                self.used.iter().find(|at| self.dialect.columns[**at].info.name == column.text)
        {
            self.add_cell(*column, text.text.as_bytes());
        }
        let has_surplus =
            fault.fields.len() > self.dialect.columns.len() - usize::from(!self.dialect.join.is_empty());
        for &column in self.used {
            let Some(field) = fault.fields.get(column) else { continue };
            match fault.fields.get(column + 1) {
                // A comma in a number may have split it in two.
                Some(next) if has_surplus && integer(field).is_some() => {
                    self.add_cell(column, &[field.as_slice(), b",", next].concat());
                }
                _ => self.add_cell(column, field),
            }
        }
    }

    pub(super) fn add_cell(&mut self, column: usize, text: &[u8]) {
        let column = &self.dialect.columns[column];
        if !matches!(column.info.kind, ColumnType::Number | ColumnType::Integer) {
            return;
        }
        let values = match self.dialect.numbers.value(text) {
            Value::Other => leading_numbers(text),
            value => vec![value],
        };
        for value in values {
            match value {
                Value::Number(number, Some(unit)) if column.info.unit.as_deref() != Some(unit) => {
                    self.found.add(number, Some(unit));
                }
                // A number that the quantity cannot have is a code.
                Value::Number(number, _) if column.possible.contains(&number) => {
                    self.found.add(number, column.info.unit.as_deref());
                }
                _ => {}
            }
        }
    }
}

/// Returns each meaning of the number with which a text begins, as in `12,4`, `1 276` or `*12.4 (door)`. A text that
/// begins with a letter, such as `E04`, is a code.
fn leading_numbers(text: &[u8]) -> Vec<Value> {
    let text = String::from_utf8_lossy(text).replace('−', "-");
    let text = text.trim_start_matches(|letter: char| !letter.is_alphanumeric() && letter != '-');
    let end =
        text.find(|letter: char| !letter.is_ascii_digit() && !"-., ".contains(letter)).unwrap_or(text.len());
    let number = text[..end].trim_end_matches(['-', '.', ',', ' ']);
    let mut values = Vec::new();
    for (mark, separator) in [(b'.', ","), (b',', ".")] {
        let grouped = number.replace(' ', separator);
        values.extend(Value::with_thousands(grouped.as_bytes(), mark));
        values.push(Value::of(number.as_bytes(), mark));
    }
    values.retain(|value| matches!(value, Value::Number(..)));
    values
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_damaged_number_has_each_of_its_meanings_and_a_code_has_none() {
        for (text, expected) in [
            ("12,4", &[12.4][..]),
            ("1,276", &[1276.0, 1.276]),
            ("1 276", &[1276.0, 1276.0]),
            ("*-12.4 (door)", &[-12.4]),
            ("E04", &[]),
            ("#DIV/0!", &[]),
            ("-", &[]),
        ] {
            let expected = Vec::from_iter(expected.iter().map(|number| Value::Number(*number, None)));
            assert_eq!(leading_numbers(text.as_bytes()), expected, "{text}");
        }
    }
}
