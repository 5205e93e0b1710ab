//! Detects the decimal mark of a file and the types of its columns from the first rows.

use std::collections::HashSet;

use super::sample::Sample;
use crate::batch::ColumnType;
use crate::file::dialect::Numbers;
use crate::file::record::Delimiter;
use crate::file::time::written::is_bare_clock;
use crate::file::value::{Value, boolean, integer};

/// Returns the decimal mark that most numbers use. In a value such as `1,234`, the comma could be a thousands
/// separator. Such a value therefore counts as evidence of a decimal comma only in a semicolon-delimited
/// file, or in a column of temperatures or percentages.
pub(super) fn decimal_mark(sample: &Sample, delimiter: Delimiter, units: &[Option<&str>]) -> u8 {
    let (mut points, mut commas) = (0, 0);
    for (column, unit) in units.iter().enumerate() {
        let is_small = unit.is_some_and(|unit| inquisitor_units::is_temperature(unit) || unit == "%");
        let is_clear = is_small || (delimiter == Delimiter::Byte(b';') && units.len() > 1);
        let has =
            |text: &[u8], mark| text.contains(&mark) && matches!(Value::of(text, mark), Value::Number(..));
        // A sample of rows is enough, and avoids trying to parse a date column as numbers a thousand times.
        let cells = || sample.cells(column).take(200);
        if cells().all(is_bare_clock) {
            continue;
        }
        points += cells().filter(|text| has(text, b'.')).count();
        if cells().any(|text| has(text, b',') && (is_clear || !may_be_thousands(text))) {
            commas += cells().filter(|text| has(text, b',')).count();
        }
    }
    if commas > points { b',' } else { b'.' }
}

fn may_be_thousands(text: &[u8]) -> bool {
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    matches!(digits, [b'1'..=b'9', .., b',', _, _, b'0'..=b'9'] if digits.len() <= "999,999".len())
}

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
        let other_mark = if numbers.mark == b'.' { b',' } else { b'.' };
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
