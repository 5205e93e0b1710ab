//! Groups readings in two ways. A [`Group`] holds one instrument's readings of one quantity, in time order. A
//! moment holds the readings that several instruments took at about the same time.
//!
//! # What is a moment
//! Going forward in time, a moment begins at the first reading that belongs to no moment yet. It includes all
//! readings within half of the usual sampling interval after that reading, so readings with equal times
//! always belong together.
//!
//! The sampling interval of an instrument is the median distance between its distinct times. The usual
//! interval is the lower median of the instruments' intervals, so a single instrument cannot change it if
//! three sample regularly. If no instrument has more than one time, all readings are one moment. If there is
//! only one instrument, each of its times is a moment.
//!
//! The readings of one point of a sweep are one moment, whatever their times.

use std::collections::BTreeMap;

use inquisitor_statistics::arithmetic;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::table::{Row, Table};

/// The readings of one quantity from one instrument, without the excluded readings. They are sorted by time,
/// then by row.
#[derive(Debug, Clone)]
pub(crate) struct Group {
    /// The index of the quantity in the table's list of quantities.
    pub(crate) quantity: u32,
    /// The index of the instrument in the table's list of instruments.
    pub(crate) instrument: u32,
    pub(crate) rows: Vec<Row>,
}

impl Group {
    /// Returns the median interval between successive distinct times, or `None` if there is only one time.
    pub(crate) fn interval(&self, table: &Table<'_>) -> Option<TimeSpan> {
        let mut gaps: Vec<TimeSpan> = self
            .rows
            .windows(2)
            .map(|pair| table.time[pair[1] as usize].abs_diff(table.time[pair[0] as usize]))
            .filter(|gap| *gap > TimeSpan::ZERO)
            .collect();
        if gaps.is_empty() {
            return None;
        }
        let middle = (gaps.len() - 1) / 2;
        Some(*gaps.select_nth_unstable(middle).1)
    }

    /// Returns the row nearest to `time`, if it is at most `tolerance` away. If two rows are equally near,
    /// returns the earlier row.
    pub(crate) fn nearest(&self, table: &Table<'_>, time: Timestamp, tolerance: TimeSpan) -> Option<Row> {
        let at = self.rows.partition_point(|row| table.time[*row as usize] < time);
        let distance = |row: &Row| table.time[*row as usize].abs_diff(time);
        let after = self.rows.get(at);
        let before = at.checked_sub(1).and_then(|i| self.rows.get(i));
        let nearest = match (before, after) {
            (Some(before), Some(after)) if distance(before) <= distance(after) => before,
            (_, Some(after)) => after,
            (Some(before), None) => before,
            (None, None) => return None,
        };
        (distance(nearest) <= tolerance).then_some(*nearest)
    }
}

/// Groups the readings that `keep` accepts. The groups are sorted by quantity, then by instrument.
pub(crate) fn group(table: &Table<'_>, keep: impl Fn(Row) -> bool) -> Vec<Group> {
    let mut rows: Vec<Row> = table.rows().filter(|row| keep(*row)).collect();
    let key =
        |row: &Row| (table.quantity[*row as usize], table.instrument(*row), table.time[*row as usize], *row);
    rows.sort_unstable_by_key(key);
    let mut groups: Vec<Group> = Vec::new();
    for row in rows {
        let quantity = table.quantity[row as usize];
        let instrument = table.instrument(row);
        match groups.last_mut() {
            Some(last) if last.quantity == quantity && last.instrument == instrument => last.rows.push(row),
            _ => groups.push(Group { quantity, instrument, rows: vec![row] }),
        }
    }
    groups
}

/// Splits each group into one for each of its channels.
pub(crate) fn by_channel(table: &Table<'_>, groups: Vec<Group>) -> Vec<Group> {
    if table.firsts().all(|row| table.channel(row).is_none()) {
        return groups;
    }
    let mut split = Vec::new();
    for Group { quantity, instrument, rows } in groups {
        let mut channels: BTreeMap<Option<&str>, Vec<Row>> = BTreeMap::new();
        for row in rows {
            channels.entry(table.channel(row)).or_default().push(row);
        }
        split.extend(channels.into_values().map(|rows| Group { quantity, instrument, rows }));
    }
    split
}

pub(crate) fn of_quantity(groups: &[Group], quantity: u32) -> &[Group] {
    let from = groups.partition_point(|group| group.quantity < quantity);
    let until = groups.partition_point(|group| group.quantity <= quantity);
    &groups[from..until]
}

/// The readings of several instruments, grouped into moments. A moment holds readings taken at about the same
/// time.
#[derive(Debug)]
pub(crate) struct Moments {
    /// The rows, sorted by moment, then by instrument, then by time.
    rows: Vec<Row>,
    /// The index in `rows` at which each moment begins, followed by the length of `rows`.
    starts: Vec<usize>,
}

impl Moments {
    /// Builds the moments of these groups. Each group must belong to a different instrument.
    pub(crate) fn of(table: &Table<'_>, groups: &[Group]) -> Self {
        let tolerance = tolerance(table, groups);
        let mut rows: Vec<Row> = groups.iter().flat_map(|group| group.rows.iter().copied()).collect();
        rows.sort_unstable_by_key(|row| {
            (table.point(*row), table.time[*row as usize], table.instrument(*row), *row)
        });
        let mut starts = Vec::new();
        let mut begin: Option<Timestamp> = None;
        for (i, row) in rows.iter().enumerate() {
            let time = table.time[*row as usize];
            let is_new = match table.point(*row) {
                Some(point) => i == 0 || table.point(rows[i - 1]) != Some(point),
                None => begin
                    .is_none_or(|begin| tolerance.is_some_and(|tolerance| time.abs_diff(begin) > tolerance)),
            };
            if is_new {
                begin = Some(time);
                starts.push(i);
            }
        }
        starts.push(rows.len());
        for pair in starts.windows(2) {
            rows[pair[0]..pair[1]]
                .sort_unstable_by_key(|row| (table.instrument(*row), table.time[*row as usize], *row));
        }
        Self { rows, starts }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &[Row]> {
        self.starts.windows(2).map(|pair| &self.rows[pair[0]..pair[1]])
    }
}

/// Splits the rows of a moment into one slice for each instrument.
pub(crate) fn by_instrument<'r>(table: &'r Table<'_>, moment: &'r [Row]) -> impl Iterator<Item = &'r [Row]> {
    moment.chunk_by(|a, b| table.instrument(*a) == table.instrument(*b))
}

/// Mean time of the rows of a moment.
pub(crate) fn mean_time(table: &Table<'_>, moment: &[Row]) -> Timestamp {
    let total: i128 = moment.iter().map(|row| i128::from(table.time[*row as usize].as_nanos())).sum();
    let mean = total.div_euclid(i128::try_from(moment.len().max(1)).unwrap_or(1));
    Timestamp::from_nanos(i64::try_from(mean).unwrap_or_default())
}

pub(crate) fn mean_value(table: &Table<'_>, rows: &[Row]) -> f64 {
    match rows {
        [only] => table.value[*only as usize],
        _ => {
            let values: Vec<f64> = rows.iter().map(|row| table.value[*row as usize]).collect();
            arithmetic::mean(&values).unwrap_or(f64::NAN)
        }
    }
}

/// Returns how long a moment lasts, counted from its first reading. Returns `None` if all readings form a
/// single moment.
fn tolerance(table: &Table<'_>, groups: &[Group]) -> Option<TimeSpan> {
    let mut intervals: Vec<TimeSpan> = groups.iter().filter_map(|group| group.interval(table)).collect();
    if intervals.is_empty() {
        return None;
    }
    if groups.len() == 1 {
        return Some(TimeSpan::ZERO);
    }
    intervals.sort_unstable();
    Some(intervals[(intervals.len() - 1) / 2] / 2)
}
