//! Single cell values, their comparison with filters, and their collection into the columns of a batch.

use std::borrow::Cow;

use crate::batch::{Column, ColumnType, ColumnValues, Scalar};
use crate::parameters::rfc3339;

/// The value of one column in one row.
#[derive(Debug, Clone, PartialEq)]
pub enum Cell<'a> {
    /// There is no value.
    Absent,
    /// A finite number.
    Number(f64),
    /// A whole number.
    Integer(i64),
    /// A text.
    Text(Cow<'a, str>),
    /// True or false.
    Boolean(bool),
    /// Bytes. A `Vec` would make every cell larger.
    Bytes(Box<[u8]>),
    /// Nanoseconds since the Unix epoch.
    Timestamp(i64),
}

/// A number parsed from text. Integers are kept separate from floats so that they lose no digits.
#[derive(Debug, Clone, Copy)]
enum Numeric {
    Integer(i64),
    Float(f64),
}

impl Numeric {
    fn read(text: &str) -> Option<Self> {
        let text = text.trim();
        if let Ok(integer) = text.parse() {
            return Some(Self::Integer(integer));
        }
        text.parse().ok().filter(|number: &f64| number.is_finite()).map(Self::Float)
    }

    fn equals(self, other: Self) -> bool {
        match (self, other) {
            (Self::Integer(left), Self::Integer(right)) => left == right,
            (Self::Float(left), Self::Float(right)) => left == right,
            (Self::Integer(integer), Self::Float(float)) | (Self::Float(float), Self::Integer(integer)) => {
                // Compare as integers, because a large integer may not be exactly representable as a float.
                // 2^63 is the first float outside the range of `i64`.
                #[allow(clippy::cast_possible_truncation)]
                let exact = (-9_223_372_036_854_775_808.0..9_223_372_036_854_775_808.0).contains(&float)
                    && float.fract() == 0.0
                    && float as i64 == integer;
                exact
            }
        }
    }
}

/// A filter value, parsed in advance so that it can be compared with many cells.
#[derive(Debug, Clone)]
pub struct Wanted {
    scalar: Scalar,
    /// The value as a number, if it can be parsed as one.
    numeric: Option<Numeric>,
    /// The value as nanoseconds since the Unix epoch, if it can be parsed as a time.
    moment: Option<i64>,
}

impl Wanted {
    pub(crate) fn new(scalar: &Scalar) -> Self {
        let (numeric, moment) = match scalar {
            Scalar::Number(number) => (Some(Numeric::Float(*number)), None),
            Scalar::Integer(integer) => (Some(Numeric::Integer(*integer)), Some(*integer)),
            Scalar::Text(text) => (Numeric::read(text), rfc3339(text)),
            // Databases give a flag as a boolean or as 0 and 1, depending on the column and the query.
            Scalar::Boolean(flag) => (Some(Numeric::Integer((*flag).into())), None),
            Scalar::Bytes(_) => (None, None),
        };
        Self { scalar: scalar.clone(), numeric, moment }
    }

    /// Returns whether `text`, a trimmed field of a file, matches the filter value. A text of one or two
    /// characters is compared case-sensitively even if `ignores_case` is set, because it is more often a code
    /// or a unit than a word.
    pub(crate) fn is_label(&self, text: &str, ignores_case: bool) -> bool {
        let is_spelled = |own: &str| {
            own == text
                || (ignores_case && text.chars().count() > 2 && own.to_lowercase() == text.to_lowercase())
        };
        matches!(&self.scalar, Scalar::Text(own) if is_spelled(own.trim()))
            || self.equals(&Cell::Text(Cow::Borrowed(text)))
    }

    /// Whether a cell equals the filter value. An absent cell equals only the empty text. A timestamp cell
    /// equals an integer with the same number of nanoseconds, and also an RFC 3339 text for the same time.
    pub(crate) fn equals(&self, cell: &Cell<'_>) -> bool {
        let numeric = |other| self.numeric.is_some_and(|own| own.equals(other));
        match cell {
            Cell::Absent => matches!(&self.scalar, Scalar::Text(own) if own.is_empty()),
            Cell::Number(number) => numeric(Numeric::Float(*number)),
            Cell::Integer(integer) => numeric(Numeric::Integer(*integer)),
            Cell::Text(text) => match &self.scalar {
                // Both may be ids, and `1.1` is not `1.10`.
                Scalar::Text(own) => own == text,
                _ => Numeric::read(text).is_some_and(numeric),
            },
            Cell::Boolean(flag) => numeric(Numeric::Integer((*flag).into())),
            Cell::Bytes(bytes) => matches!(&self.scalar, Scalar::Bytes(own) if **own == **bytes),
            Cell::Timestamp(moment) => self.moment == Some(*moment),
        }
    }
}

/// The overhead of a text in bytes, in addition to its characters.
const TEXT: usize = size_of::<String>();

/// A builder for one column of a batch.
#[derive(Debug)]
pub struct Gathering {
    values: ColumnValues,
    rows: usize,
    /// A bitmap with one bit per row, which is set if the row has a value. It is `None` until the first
    /// absent value is added.
    present: Option<Vec<u8>>,
}

impl Gathering {
    pub(crate) fn new(kind: ColumnType, capacity: usize) -> Self {
        let values = match kind {
            ColumnType::Number => ColumnValues::Number(Vec::with_capacity(capacity)),
            ColumnType::Integer => ColumnValues::Integer(Vec::with_capacity(capacity)),
            ColumnType::Text => ColumnValues::Text(Vec::with_capacity(capacity)),
            ColumnType::Boolean => ColumnValues::Boolean(Vec::with_capacity(capacity)),
            ColumnType::Bytes => ColumnValues::Bytes(Vec::with_capacity(capacity)),
            ColumnType::Timestamp => ColumnValues::Timestamp(Vec::with_capacity(capacity)),
        };
        Self { values, rows: 0, present: None }
    }

    /// Adds a row, and returns the number of bytes that its value occupies, even if the value is absent. A
    /// cell whose type differs from the column's counts as absent. `Records` never produce such a cell.
    pub(crate) fn push(&mut self, cell: Cell<'_>) -> usize {
        let (bytes, is_present) = match (&mut self.values, cell) {
            (ColumnValues::Number(values), Cell::Number(number)) => (push_to(values, number, 8), true),
            #[allow(clippy::cast_precision_loss)]
            (ColumnValues::Number(values), Cell::Integer(integer)) => {
                (push_to(values, integer as f64, 8), true)
            }
            (ColumnValues::Integer(values), Cell::Integer(integer)) => (push_to(values, integer, 8), true),
            (ColumnValues::Text(values), Cell::Text(text)) => {
                let bytes = TEXT + text.len();
                (push_to(values, text.into_owned(), bytes), true)
            }
            (ColumnValues::Bytes(values), Cell::Bytes(bytes)) => {
                let size = TEXT + bytes.len();
                (push_to(values, bytes.into_vec(), size), true)
            }
            (ColumnValues::Boolean(values), Cell::Boolean(flag)) => (push_to(values, flag, 1), true),
            (ColumnValues::Timestamp(values), Cell::Timestamp(moment)) => (push_to(values, moment, 8), true),
            (ColumnValues::Number(values), _) => (push_to(values, 0.0, 8), false),
            (ColumnValues::Integer(values) | ColumnValues::Timestamp(values), _) => {
                (push_to(values, 0, 8), false)
            }
            (ColumnValues::Text(values), _) => (push_to(values, String::new(), TEXT), false),
            (ColumnValues::Boolean(values), _) => (push_to(values, false, 1), false),
            (ColumnValues::Bytes(values), _) => (push_to(values, Vec::new(), TEXT), false),
        };
        match (&mut self.present, is_present) {
            (None, true) => {}
            (None, false) => {
                let mut bitmap = all_set(self.rows);
                set(&mut bitmap, self.rows, false);
                self.present = Some(bitmap);
            }
            (Some(bitmap), _) => set(bitmap, self.rows, is_present),
        }
        self.rows += 1;
        bytes
    }

    /// Appends a value to a number column. This is a fast path for [`Self::push`].
    #[inline]
    pub(crate) fn push_number(&mut self, number: f64) -> usize {
        match (&mut self.values, &self.present) {
            (ColumnValues::Number(values), None) => {
                values.push(number);
                self.rows += 1;
                8
            }
            _ => self.push(Cell::Number(number)),
        }
    }

    /// Appends a value to an integer column. This is a fast path like [`Self::push_number`].
    #[inline]
    pub(crate) fn push_integer(&mut self, integer: i64) -> usize {
        match (&mut self.values, &self.present) {
            (ColumnValues::Integer(values), None) => {
                values.push(integer);
                self.rows += 1;
                8
            }
            _ => self.push(Cell::Integer(integer)),
        }
    }

    /// Appends a value to a timestamp column. This is a fast path like [`Self::push_number`].
    #[inline]
    pub(crate) fn push_time(&mut self, moment: i64) -> usize {
        match (&mut self.values, &self.present) {
            (ColumnValues::Timestamp(values), None) => {
                values.push(moment);
                self.rows += 1;
                8
            }
            _ => self.push(Cell::Timestamp(moment)),
        }
    }

    pub(crate) fn truncate(&mut self, rows: usize) {
        match &mut self.values {
            ColumnValues::Number(values) => values.truncate(rows),
            ColumnValues::Integer(values) | ColumnValues::Timestamp(values) => values.truncate(rows),
            ColumnValues::Text(values) => values.truncate(rows),
            ColumnValues::Boolean(values) => values.truncate(rows),
            ColumnValues::Bytes(values) => values.truncate(rows),
        }
        self.rows = self.rows.min(rows);
        if let Some(bitmap) = &mut self.present {
            bitmap.truncate(self.rows.div_ceil(8));
            if let (Some(last), used @ 1..) = (bitmap.last_mut(), self.rows % 8) {
                *last &= (1 << used) - 1;
            }
            if *bitmap == all_set(self.rows) {
                self.present = None;
            }
        }
    }

    pub(crate) fn finish(self) -> Column {
        Column { values: self.values, present: self.present }
    }
}

fn push_to<T>(values: &mut Vec<T>, value: T, bytes: usize) -> usize {
    values.push(value);
    bytes
}

/// Returns a bitmap with `rows` bits set. The unused bits of the last byte are zero.
fn all_set(rows: usize) -> Vec<u8> {
    let mut bitmap = vec![0xff; rows.div_ceil(8)];
    if let (Some(last), used @ 1..) = (bitmap.last_mut(), rows % 8) {
        *last = (1 << used) - 1;
    }
    bitmap
}

/// Appends the presence bit for `row`. Rows must be added in order.
fn set(bitmap: &mut Vec<u8>, row: usize, is_present: bool) {
    if row.is_multiple_of(8) {
        bitmap.push(0);
    }
    if let (true, Some(last)) = (is_present, bitmap.last_mut()) {
        *last |= 1 << (row % 8);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_reads_as_the_same_number_is_equal() {
        let five =
            [Scalar::Number(5.0), Scalar::Integer(5), Scalar::Text("5.00".into()), Scalar::Text("5".into())];
        for scalar in five {
            let wanted = Wanted::new(&scalar);
            for cell in [Cell::Number(5.0), Cell::Integer(5)] {
                assert!(wanted.equals(&cell), "{scalar:?} {cell:?}");
            }
            for cell in [Cell::Number(5.1), Cell::Integer(4), Cell::Text("five".into()), Cell::Absent] {
                assert!(!wanted.equals(&cell), "{scalar:?} {cell:?}");
            }
        }
    }

    #[test]
    fn a_text_is_read_as_a_number_only_beside_a_number() {
        let id = Cell::Text("007".into());
        assert!(Wanted::new(&Scalar::Integer(7)).equals(&id));
        assert!(!Wanted::new(&Scalar::Text("7".into())).equals(&id));
    }

    #[test]
    fn large_integers_are_compared_exactly() {
        // 2^53 + 1 is not representable as a float. 2^63 is outside the range of `i64`, but a cast would
        // saturate it to the maximum.
        let wanted = Wanted::new(&Scalar::Number(9_007_199_254_740_992.0));
        assert!(wanted.equals(&Cell::Integer(9_007_199_254_740_992)));
        assert!(!wanted.equals(&Cell::Integer(9_007_199_254_740_993)));
        let wanted = Wanted::new(&Scalar::Number(9_223_372_036_854_775_808.0));
        assert!(!wanted.equals(&Cell::Integer(i64::MAX)));
    }

    #[test]
    fn text_and_flags_and_times() {
        assert!(Wanted::new(&Scalar::Text("dock".into())).equals(&Cell::Text("dock".into())));
        assert!(!Wanted::new(&Scalar::Text("nan".into())).equals(&Cell::Text("NaN".into())));
        assert!(Wanted::new(&Scalar::Boolean(true)).equals(&Cell::Boolean(true)));
        assert!(Wanted::new(&Scalar::Integer(1)).equals(&Cell::Boolean(true)));
        assert!(Wanted::new(&Scalar::Boolean(false)).equals(&Cell::Integer(0)));
        assert!(!Wanted::new(&Scalar::Boolean(true)).equals(&Cell::Integer(2)));
        let second = Cell::Timestamp(1_000_000_000);
        assert!(Wanted::new(&Scalar::Integer(1_000_000_000)).equals(&second));
        assert!(Wanted::new(&Scalar::Text("1970-01-01T01:00:01+01:00".into())).equals(&second));
        assert!(!Wanted::new(&Scalar::Bytes(vec![1])).equals(&second));
    }

    #[test]
    fn presence_is_kept_only_where_a_value_is_absent() {
        let mut column = Gathering::new(ColumnType::Integer, 0);
        for row in 0..9 {
            column.push(Cell::Integer(row));
        }
        column.push(Cell::Absent);
        column.push(Cell::Integer(10));
        column.truncate(10);
        assert_eq!(
            column.finish(),
            Column {
                values: ColumnValues::Integer(vec![0, 1, 2, 3, 4, 5, 6, 7, 8, 0]),
                present: Some(vec![0xff, 0b01])
            }
        );
        let mut column = Gathering::new(ColumnType::Integer, 0);
        column.push(Cell::Integer(1));
        column.push(Cell::Absent);
        column.truncate(1);
        assert_eq!(column.finish().present, None);
    }
}
