//! Detects the types of a file's columns from the first rows.

use std::collections::HashSet;

use super::sample::Sample;
use crate::batch::ColumnType;
use crate::file::dialect::Numbers;
use crate::file::value::{Value, boolean, integer, other_mark};

/// Counts of the kinds of cells in the first rows of a column.
#[derive(Debug, Clone, Default)]
pub(super) struct Seen {
    /// Cells that are neither empty nor placeholders.
    filled: usize,
    booleans: usize,
    integers: usize,
    numbers: usize,
    overloads: usize,
    /// The count of numbers that have a different decimal mark than the file. They become losses when they
    /// are read.
    other_marks: usize,
    /// Whether the column has at least as many distinct numbers as distinct non-numeric texts.
    varies_in_numbers: bool,
    /// Whether some integer has leading zeros. Such a value is a code, and reading it as a number would drop
    /// the zeros.
    has_code: bool,
    /// The first unit that appears in a cell.
    pub(super) unit: Option<&'static str>,
}

impl Seen {
    pub(super) fn of(sample: &Sample, column: usize, numbers: &Numbers) -> Self {
        let mut seen = Self::default();
        let other_mark = other_mark(numbers.mark);
        let (mut measured, mut texts) = (HashSet::new(), HashSet::new());
        for text in sample.cells(column) {
            match numbers.value(text) {
                Value::Empty | Value::Placeholder => continue,
                Value::Overload(_) => seen.overloads += 1,
                Value::Number(_, unit) => {
                    seen.numbers += 1;
                    measured.insert(text);
                    seen.unit = seen.unit.or(unit);
                    if integer(text).is_some() {
                        seen.integers += 1;
                        seen.has_code |= matches!(text.strip_prefix(b"-").unwrap_or(text), [b'0', _, ..]);
                    }
                }
                Value::Other if boolean(text).is_some() => seen.booleans += 1,
                Value::Other => {
                    let is_number = text.contains(&other_mark)
                        && matches!(Value::of(text, other_mark), Value::Number(..));
                    seen.other_marks += usize::from(is_number);
                    texts.insert(text);
                }
            }
            seen.filled += 1;
        }
        seen.varies_in_numbers = !texts.is_empty() && measured.len() >= texts.len();
        seen
    }

    /// Returns the column's type. Text cells do not turn a column of measurements into a text column, even if
    /// a sensor repeats its error code most of the time. Such cells become losses when they are read. Whole
    /// numbers without a unit may be labels, so such a column is numeric only if the numbers are the
    /// majority.
    pub(super) fn kind(&self, has_unit: bool) -> ColumnType {
        let numbers = self.numbers + self.other_marks;
        let texts = self.filled - numbers - self.overloads;
        let is_measured = has_unit || self.unit.is_some() || numbers > self.integers;
        let is_numeric = match is_measured {
            true => numbers + self.overloads >= texts || self.varies_in_numbers,
            false => numbers > 0 && (texts <= 1 || texts < numbers) && !self.has_code,
        };
        match () {
            () if self.filled > 0 && self.booleans == self.filled => ColumnType::Boolean,
            () if !is_numeric => ColumnType::Text,
            () if self.filled > 0 && self.integers + texts == self.filled => ColumnType::Integer,
            () => ColumnType::Number,
        }
    }
}
