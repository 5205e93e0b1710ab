//! The usable readings of one instrument in time order, as a view of the table's columns.
//!
//! The rows of most records are contiguous in the table. In that case the view needs no extra memory.

use std::ops::{Range, RangeInclusive};

use inquisitor_statistics::column::Column;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::table::Row;

/// A usable reading.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Point {
    pub(crate) time: Timestamp,
    pub(crate) row: Row,
    pub(crate) value: f64,
}

/// Rows of a table, in the order of their times.
#[derive(Debug, Clone)]
pub(crate) struct PointList<'t> {
    times: &'t Column<'t, Timestamp>,
    values: &'t Column<'t, f64>,
    /// The table rows that `positions` indexes. If this list is empty, `positions` is itself a range of table
    /// rows.
    rows: Vec<Row>,
    positions: Range<usize>,
    /// If set, this time is used in place of every row's own time.
    pub(crate) date: Option<Timestamp>,
    /// Whether the times are strictly increasing.
    is_strict: bool,
}

impl<'t> PointList<'t> {
    /// Creates a list of the rows in `runs`, sorted by time. Rows with equal times keep their order.
    pub(crate) fn new(
        times: &'t Column<'t, Timestamp>,
        values: &'t Column<'t, f64>,
        runs: &[Range<Row>],
    ) -> Self {
        let positions =
            runs.first().map_or(0, |run| run.start as usize)..runs.last().map_or(0, |run| run.end as usize);
        let list = Self { times, values, rows: Vec::new(), positions, date: None, is_strict: true };
        if runs.is_sorted_by(|a, b| a.end == b.start) && list.has_rising_times() {
            return list;
        }
        let mut rows = Vec::from_iter(runs.iter().cloned().flatten());
        rows.sort_by_key(|row| times[*row as usize]);
        list.with_rows(rows)
    }

    /// Returns a new list that selects `rows` from the same table. `rows` must be sorted by time.
    pub(crate) fn with_rows(&self, rows: Vec<Row>) -> Self {
        let list = Self { positions: 0..rows.len(), rows, ..*self };
        Self { is_strict: list.has_rising_times(), ..list }
    }

    fn has_rising_times(&self) -> bool {
        self.all().iter().map(|point| point.time).is_sorted_by(|a, b| a < b)
    }

    pub(crate) fn all(&self) -> Points<'_> {
        Points { list: self, start: self.positions.start, end: self.positions.end, date: self.date }
    }

    /// Drops the points outside of a period.
    pub(crate) fn retain(&mut self, period: RangeInclusive<Timestamp>) {
        let kept = self.all().within(period);
        self.positions = kept.start..kept.end;
    }

    /// The times and the values of all points. They share the table's memory where they can.
    pub(crate) fn columns(&self) -> (Column<'t, Timestamp>, Column<'t, f64>) {
        let points = self.all().iter();
        match self.rows.is_empty() && self.date.is_none() {
            true => (self.times.slice(self.positions.clone()), self.values.slice(self.positions.clone())),
            false => {
                (points.clone().map(|point| point.time).collect(), points.map(|point| point.value).collect())
            }
        }
    }
}

/// A range of consecutive points of a list. Its methods work like those of a slice, but return points by
/// value.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Points<'p> {
    list: &'p PointList<'p>,
    start: usize,
    end: usize,
    date: Option<Timestamp>,
}

impl<'p> Points<'p> {
    pub(crate) fn len(self) -> usize {
        self.end - self.start
    }

    pub(crate) fn is_empty(self) -> bool {
        self.end == self.start
    }

    /// Whether all points are guaranteed to have different times.
    pub(crate) fn is_strict(self) -> bool {
        self.list.is_strict && self.date.is_none()
    }

    /// The point at an index, which must exist.
    #[inline(always)]
    pub(crate) fn at(self, index: usize) -> Point {
        debug_assert!(index < self.len(), "point {index} of {}", self.len());
        let list = self.list;
        let position = self.start + index;
        let row = list.rows.get(position).map_or(position, |row| *row as usize);
        Point {
            time: self.date.unwrap_or_else(|| list.times.cell(row)),
            row: row as Row,
            value: list.values.cell(row),
        }
    }

    pub(crate) fn get(self, index: usize) -> Option<Point> {
        (index < self.len()).then(|| self.at(index))
    }

    pub(crate) fn first(self) -> Option<Point> {
        self.get(0)
    }

    pub(crate) fn last(self) -> Option<Point> {
        self.get(self.len().checked_sub(1)?)
    }

    #[inline]
    pub(crate) fn iter(self) -> impl DoubleEndedIterator<Item = Point> + ExactSizeIterator + Clone + use<'p> {
        (0..self.len()).map(move |index| self.at(index))
    }

    /// Iterates over each pair of adjacent points.
    #[inline]
    pub(crate) fn pairs(self) -> impl Iterator<Item = [Point; 2]> + use<'p> {
        let mut last = None;
        self.iter().filter_map(move |point| Some([last.replace(point)?, point]))
    }

    #[inline]
    pub(crate) fn split_at(self, index: usize) -> (Self, Self) {
        let middle = self.end.min(self.start + index);
        (Self { end: middle, ..self }, Self { start: middle, ..self })
    }

    /// Splits the points into the points before `time` and the rest.
    pub(crate) fn split_at_time(self, time: Timestamp) -> (Self, Self) {
        let mut low = 0;
        let mut high = self.len();
        while low < high {
            let middle = low.midpoint(high);
            (low, high) = if self.at(middle).time < time { (middle + 1, high) } else { (low, middle) };
        }
        self.split_at(low)
    }

    /// Returns the last point before `time`, and the first point at or after `time`.
    pub(crate) fn around(self, time: Timestamp) -> (Option<Point>, Option<Point>) {
        let (before, after) = self.split_at_time(time);
        (before.last(), after.first())
    }

    pub(crate) fn within(self, period: RangeInclusive<Timestamp>) -> Self {
        let later = self.split_at_time(*period.start()).1;
        if *period.end() == Timestamp::MAX {
            return later;
        }
        later.split_at_time(*period.end() + TimeSpan::NANOSECOND).0
    }

    /// Returns the same points, with the time of each replaced by `time`.
    pub(crate) fn dated(self, time: Timestamp) -> Self {
        Self { date: Some(time), ..self }
    }

    #[inline]
    pub(crate) fn chunk_by(
        mut self,
        is_together: impl Fn(Point, Point) -> bool + Clone,
    ) -> impl Iterator<Item = Self> + Clone {
        std::iter::from_fn(move || {
            let length = (1..=self.len())
                .find(|&next| next == self.len() || !is_together(self.at(next - 1), self.at(next)))?;
            let chunk;
            (chunk, self) = self.split_at(length);
            Some(chunk)
        })
    }
}
