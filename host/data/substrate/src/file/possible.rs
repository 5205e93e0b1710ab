//! Finds the numbers that the cells of an unreadable row could stand for.

use inquisitor_model::cause::{Cause, RowFault};
use inquisitor_model::loss::PossibleValues;

use super::dialect::Dialect;
use super::record::{Fault, StoredLoss};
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
        if let Some(stored) = &fault.stored {
            self.add_stored(stored);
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

    fn add_stored(&mut self, stored: &StoredLoss) {
        for &column in self.used {
            let name = &self.dialect.columns[column].info.name;
            if let Some(values) = stored.values.get(name) {
                self.found.merge(values);
            } else if let Cause::UnreadableRow(row) = &stored.cause
                && let RowFault::Cell { column: named, text, .. } = &row.fault
                && named.text == *name
            {
                // A marker without `values` still quotes its first cell.
                self.add_cell(column, text.text.as_bytes());
            }
        }
    }

    pub(super) fn add_cell(&mut self, column: usize, text: &[u8]) {
        let column = &self.dialect.columns[column];
        if !matches!(column.info.kind, ColumnType::Number | ColumnType::Integer) {
            return;
        }
        let values = match self.dialect.numbers.value(text) {
            Value::Other => first_number(text),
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

/// Returns each meaning of the first number in a text, as in `12,4`, `1 276`, `HI 12.4` or `*12.4 (door)`. Whole digits
/// that are joined to a word, as in `E04`, are a code.
fn first_number(text: &[u8]) -> Vec<Value> {
    let text = String::from_utf8_lossy(text).replace('−', "-");
    let Some(first_digit) = text.find(char::is_numeric) else { return Vec::new() };
    let before = text[..first_digit].trim_end_matches(['-', '.', ',']);
    let rest = &text[before.len()..];
    let is_of_number =
        |letter: char| letter.is_numeric() || letter.is_whitespace() || "-.,'’".contains(letter);
    let end = rest.find(|letter: char| !is_of_number(letter)).unwrap_or(rest.len());
    let number = rest[..end].trim_end_matches(|letter: char| !letter.is_numeric());
    let is_joined = before.contains(char::is_alphabetic) && !before.ends_with(' ');
    if is_joined && !number.contains(['.', ',']) {
        return Vec::new();
    }
    // A space or a second mark may be a slip of the hand.
    let number = number.replace(' ', "").replace("..", ".").replace(",,", ",");
    let mut values = Vec::new();
    for mark in *b".," {
        values.extend(Value::with_thousands(number.as_bytes(), mark));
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
            ("1 276", &[1276.0]),
            ("*1'400", &[1400.0]),
            ("*-12.4 (door)", &[-12.4]),
            ("HI 12.4", &[12.4]),
            ("H12.4", &[12.4]),
            ("12..4", &[12.4]),
            ("1 2.4", &[12.4]),
            ("E-04", &[]),
            ("E04", &[]),
            ("#DIV/0!", &[]),
            ("-", &[]),
        ] {
            let expected = Vec::from_iter(expected.iter().map(|number| Value::Number(*number, None)));
            let mut found = first_number(text.as_bytes());
            found.dedup();
            assert_eq!(found, expected, "{text}");
        }
    }
}
