//! A shortcut for the bulk of a long export: rows whose selected cells are a usual time and short numbers.
//!
//! The shortcut decides nothing. It gives the values that `cells` gives, and it leaves any other row to `cells`.

use super::dialect::{Column, Dialect};
use super::fields::Fields;
use super::time::History;
use super::value::{short_decimal, short_integer};
use crate::batch::ColumnType;
use crate::cell::Gathering;

/// A number that needs no conversion.
#[derive(Clone, Copy)]
pub(super) enum Plain {
    Number(f64),
    Integer(i64),
}

impl Plain {
    /// Reads a short number that is possible in its column. The column must pass [`has_plain_numbers`].
    #[inline(always)]
    pub(super) fn number(column: &Column, field: &[u8], mark: u8) -> Option<Self> {
        let (plain, number) = match column.info.kind {
            ColumnType::Integer => {
                short_integer(field).map(|integer| (Self::Integer(integer), integer as f64))?
            }
            _ => short_decimal(field, mark).map(|number| (Self::Number(number), number))?,
        };
        if column.possible.contains(&number) { Some(plain) } else { None }
    }

    /// Appends the value to its column, and returns the bytes that it takes.
    #[inline(always)]
    pub(super) fn push_to(self, target: &mut Gathering) -> usize {
        match self {
            Self::Number(number) => target.push_number(number),
            Self::Integer(integer) => target.push_integer(integer),
        }
    }
}

/// Returns whether a short number in this column always means itself. It does not if another column has its unit, or
/// if some numbers stand for a missing value.
pub(super) fn has_plain_numbers(dialect: &Dialect, column: &Column) -> bool {
    matches!(column.info.kind, ColumnType::Number | ColumnType::Integer)
        && column.unit_column.is_none()
        && dialect.numbers.null_numbers.is_empty()
}

/// The selected cells of a plain row with a time.
pub(super) struct PlainRow {
    pub(super) clock: usize,
    /// The position of each selected column, and its latest number. The clock has no number.
    cells: Vec<(usize, Option<Plain>)>,
}

impl PlainRow {
    /// Returns `None` if no row of this selection can be plain.
    pub(super) fn of(dialect: &Dialect, selected: &[usize], clock: usize) -> Option<Self> {
        let is_plain = |at: &usize| *at == clock || has_plain_numbers(dialect, &dialect.columns[*at]);
        if !dialect.join.is_empty() || !selected.iter().all(is_plain) {
            return None;
        }
        Some(Self { clock, cells: selected.iter().map(|at| (*at, None)).collect() })
    }

    /// Appends a row to the selected columns, and returns its time. Appends nothing if the row is not plain.
    #[inline(always)]
    pub(super) fn gather(
        &mut self,
        dialect: &Dialect,
        fields: Fields<'_>,
        history: &mut History,
        targets: &mut [Gathering],
    ) -> Option<i64> {
        for (at, number) in &mut self.cells {
            if *at != self.clock {
                *number = Some(Plain::number(&dialect.columns[*at], fields.get(*at), dialect.numbers.mark)?);
            }
        }
        // The time comes last, because reading it changes the history.
        let time = dialect.usual_time(fields.get(self.clock), history)?;
        for ((_, number), target) in self.cells.iter().zip(targets) {
            match number {
                Some(number) => number.push_to(target),
                None => target.push_time(time),
            };
        }
        Some(time)
    }
}
