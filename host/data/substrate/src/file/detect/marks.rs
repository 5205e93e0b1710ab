//! Detects the decimal mark of a file, and whether the other mark separates thousands.
//!
//! A number such as `4,5` or `1,305.5` shows the decimal mark. A number such as `1,305` is ambiguous, and follows the
//! clear numbers of the file. If there are none, its mark is a [`Guess`].

use super::sample::Sample;
use crate::file::record::Delimiter;
use crate::file::time::written::is_bare_clock;
use crate::file::value::{Value, integer, other_mark};
use crate::guess::Guess;

const MARKS: [u8; 2] = *b".,";

pub(super) struct Marks {
    pub(super) decimal: u8,
    pub(super) has_thousands: bool,
    /// The marks that may be either, because no number shows what they mean.
    pub(super) open: Vec<u8>,
}

/// Returns the name of a mark in the parameters.
pub(super) fn name(mark: u8) -> &'static str {
    if mark == b',' { "comma" } else { "point" }
}

/// What one column shows about one mark.
#[derive(Default)]
struct Evidence {
    /// The cells in which the mark is certainly the decimal mark.
    decimal: usize,
    /// The cells in which the mark may be the decimal mark, or may separate thousands.
    ambiguous: usize,
    /// Whether the mark separates thousands in a cell that has both marks.
    has_both: bool,
    /// Whether the numbers without the mark continue the ambiguous ones, as in `990` and `1,010`.
    continues: bool,
    /// The number of the other numbers.
    others: usize,
}

impl Evidence {
    /// `is_small` says that the column's unit has no values in the thousands.
    fn of(sample: &Sample, column: usize, mark: u8, is_small: bool) -> Self {
        let mut seen = Self::default();
        let mut least_other = f64::INFINITY;
        for text in sample.cells(column) {
            if !text.contains(&mark) {
                if let Value::Number(number, _) = Value::of(text, other_mark(mark)) {
                    seen.others += 1;
                    least_other = least_other.min(number.abs());
                }
                continue;
            }
            let is_decimal = matches!(Value::of(text, mark), Value::Number(..));
            let is_grouped = !is_small && Value::with_thousands(text, other_mark(mark)).is_some();
            if is_decimal && is_grouped {
                seen.ambiguous += 1;
            } else if is_decimal || Value::with_thousands(text, mark).is_some() {
                seen.decimal += 1;
            } else {
                seen.has_both |= is_grouped && text.contains(&other_mark(mark));
            }
        }
        seen.continues = seen.ambiguous > 0 && (100.0..1000.0).contains(&least_other);
        seen
    }

    /// Returns whether the mark separates thousands in this column, given that the other mark is the decimal mark.
    fn shows_thousands(&self) -> bool {
        self.decimal == 0 && (self.has_both || self.continues || (self.ambiguous > 0 && self.others == 0))
    }
}

/// `given` is the decimal mark if it is known. `units` has the unit of each column.
pub(super) fn detect(
    sample: &Sample,
    delimiter: Delimiter,
    units: &[Option<&str>],
    given: Option<u8>,
) -> Marks {
    let [points, commas] = MARKS.map(|mark| {
        let mut columns = Vec::new();
        for (column, unit) in units.iter().enumerate() {
            let is_small = unit.is_some_and(|unit| inquisitor_units::is_temperature(unit) || unit == "%");
            let has_mark = sample.cells(column).any(|text| text.contains(&mark));
            if has_mark && !sample.cells(column).all(is_bare_clock) {
                columns.push(Evidence::of(sample, column, mark, is_small));
            }
        }
        columns
    });
    let evidence = |mark: u8| if mark == b',' { &commas } else { &points };
    let votes = |mark: u8| -> usize {
        evidence(mark).iter().filter(|one| one.decimal > 0).map(|one| one.decimal + one.ambiguous).sum()
    };
    let continues = |mark: u8| evidence(mark).iter().any(|one| one.continues);
    // A file with commas between its fields has no points between thousands.
    let may_separate = |mark: &u8| *mark == b',' || delimiter != Delimiter::COMMA;

    let shown = match (votes(b'.'), votes(b',')) {
        (0, 0) => MARKS.into_iter().filter(may_separate).find(|mark| continues(*mark)).map(other_mark),
        (points, commas) => Some(if commas > points { b',' } else { b'.' }),
    };
    if let Some(decimal) = given.or(shown) {
        let has_thousands = evidence(other_mark(decimal)).iter().any(Evidence::shows_thousands);
        return Marks { decimal, has_thousands, open: Vec::new() };
    }
    let ambiguous = |mark: u8| -> usize { evidence(mark).iter().map(|one| one.ambiguous).sum() };
    let is_european = delimiter == Delimiter::Byte(b';') && units.len() > 1;
    let decimal = if is_european && ambiguous(b',') > ambiguous(b'.') { b',' } else { b'.' };
    Marks { decimal, has_thousands: false, open: MARKS.into_iter().filter(may_separate).collect() }
}

/// Returns the guess about a cell of `column`, if the cell has one of the `open` marks and is ambiguous.
pub(super) fn guess(open: &[u8], column: &str, text: &[u8]) -> Option<Guess> {
    if open.is_empty() || integer(text).is_some() {
        return None;
    }
    open.iter().find_map(|mark| {
        match (Value::of(text, *mark), Value::with_thousands(text, other_mark(*mark))?) {
            (Value::Number(..), Value::Number(as_thousands, _)) => Some(Guess::Mark {
                column: column.to_owned(),
                example: String::from_utf8_lossy(text).into_owned(),
                mark: name(*mark),
                as_thousands,
            }),
            _ => None,
        }
    })
}
