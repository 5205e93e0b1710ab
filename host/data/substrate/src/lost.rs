//! Markers that record cells, rows and messages that could not be read.
//!
//! Unreadable data never make a reader fail. The reader creates a [`Marker`] instead, which becomes a loss in
//! the finding.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use inquisitor_model::cause::Cause;
use inquisitor_model::legacy;
use inquisitor_model::loss::{Loss, Part, PossibleValues};
use inquisitor_values::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// The maximum number of separate markers for one message or one source. Each further marker is merged with
/// the most similar one.
pub const MAX_MARKERS: usize = 64;

/// The member name that identifies a stored JSON object as a marker.
pub(crate) const MEMBER: &str = "inquisitor:lost";

/// A record of one or more rows that could not be read, with the known details about them. Markers are stored
/// among pushed rows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Marker {
    /// The earliest time that the rows may be from, in nanoseconds since the Unix epoch.
    pub from: i64,
    /// The latest time that the rows may be from, in nanoseconds since the Unix epoch.
    pub until: i64,
    /// The location of the first unreadable row, and the reason that it could not be read.
    #[serde(flatten, with = "legacy::losses")]
    pub cause: Cause,
    /// The known values of the lost rows' text columns, by column name.
    pub labels: BTreeMap<String, String>,
    /// Whether `labels` is known to be complete, so that the rows had no other text column.
    pub has_all_labels: bool,
    /// The columns whose values are lost. `None` means that any column may be affected.
    pub columns: Option<BTreeSet<String>>,
    /// The numbers that the lost cells of a message could stand for, by column.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub values: BTreeMap<String, PossibleValues>,
    /// The same for the columns that one instrument uses. Only the reader of the rows knows those.
    #[serde(skip)]
    pub could_be: PossibleValues,
}

impl Marker {
    /// Creates a marker for rows whose labels and columns are unknown. A [`Timeline`] assigns the time span
    /// later.
    pub fn new(cause: Cause) -> Self {
        Self {
            from: 0,
            until: 0,
            cause,
            labels: BTreeMap::new(),
            has_all_labels: false,
            columns: None,
            values: BTreeMap::new(),
            could_be: PossibleValues::default(),
        }
    }

    /// Returns the marker that a stored row is, or `None` for an ordinary row.
    pub fn of_row(row: &serde_json::Value) -> Option<Self> {
        Self::deserialize(row.get(MEMBER)?).ok()
    }

    /// Widens this marker so that it also stands for the rows of `other`.
    fn absorb(&mut self, other: Self) {
        self.from = self.from.min(other.from);
        self.until = self.until.max(other.until);
        self.could_be.merge(&other.could_be);
        for (column, values) in other.values {
            self.values.entry(column).or_default().merge(&values);
        }
        self.has_all_labels &= other.has_all_labels && self.labels == other.labels;
        self.labels.retain(|name, label| other.labels.get(name) == Some(&*label));
        match (&mut self.columns, other.columns) {
            (Some(columns), Some(more)) => columns.extend(more),
            (columns, _) => *columns = None,
        }
    }

    /// Returns a score for merging two markers. The higher the score, the less detail the merge loses.
    fn similarity(&self, other: &Self) -> (usize, bool, Reverse<u64>) {
        let shared = other.labels.iter().filter(|(name, label)| self.labels.get(*name) == Some(*label));
        (shared.count(), self.columns == other.columns, Reverse(self.until.abs_diff(other.from)))
    }

    /// Returns the marker as a stored line. The line begins with a space, which hosts of earlier releases use
    /// to distinguish a marker from a row.
    fn line(&self) -> String {
        format!(" {}\n", json!({ MEMBER: self }))
    }
}

impl From<Marker> for Loss {
    fn from(marker: Marker) -> Self {
        let from = Timestamp::from_nanos(marker.from);
        let until = Timestamp::from_nanos(marker.until);
        Self { could_be: marker.could_be, ..Self::new(Part::Message, from, until, marker.cause) }
    }
}

/// A bounded number of markers that together stand for every row that was added.
#[derive(Debug, Clone, Default)]
pub(crate) struct Markers(Vec<Marker>);

impl Markers {
    /// Adds a marker. If the list is full, merges the marker into the most similar existing marker.
    pub(crate) fn add(&mut self, marker: Marker) {
        // Ignore duplicates, because several readers of one source find the same unreadable rows.
        if self.0.contains(&marker) {
            return;
        }
        if self.0.len() < MAX_MARKERS {
            self.0.push(marker);
        } else if let Some(similar) = self.0.iter_mut().max_by_key(|known| known.similarity(&marker)) {
            similar.absorb(marker);
        }
    }

    /// Sets the time span of every marker to `from..=until`, and moves the markers to `target`.
    fn place(&mut self, (from, until): (i64, i64), target: &mut Self) {
        self.0.drain(..).for_each(|marker| target.add(Marker { from, until, ..marker }));
    }

    pub(crate) fn into_vec(self) -> Vec<Marker> {
        self.0
    }

    /// Returns the markers as lines to store. If the lines would take more than `room` bytes, returns a
    /// single short marker instead, which applies to all labels and columns.
    pub(crate) fn into_lines(self, room: usize) -> String {
        let lines: String = self.0.iter().map(Marker::line).collect();
        if lines.len() <= room {
            return lines;
        }
        let mut markers = self.0.into_iter();
        let Some(first) = markers.next() else { return lines };
        let mut any = Marker { labels: BTreeMap::new(), has_all_labels: false, columns: None, ..first };
        markers.for_each(|marker| any.absorb(marker));
        // The room has no place for the names of all columns.
        any.values.clear();
        any.line()
    }
}

/// The markers of a source or a message.
#[derive(Debug, Clone, Default)]
pub(crate) struct Lost {
    placed: Markers,
    /// The markers from data whose rows have no times.
    untimed: Markers,
}

impl Lost {
    /// Returns all markers. Markers from rows without times get the time `written`.
    pub(crate) fn at(mut self, written: i64) -> Markers {
        self.untimed.place((written, written), &mut self.placed);
        self.placed
    }
}

/// Assigns times to markers during one pass over rows. A row without a readable time is assumed to lie
/// between the rows before and after it. At either end of a file, each such row lasts as long as the nearest step.
#[derive(Debug, Default)]
pub struct Timeline {
    lost: Arc<Mutex<Lost>>,
    /// Whether rows may lie beyond the first and the last time. Those of a message lie between other messages.
    has_open_ends: bool,
    /// The rows whose time span is unknown until the next row with a time is read.
    waiting: Unplaced,
    /// The rows before the first time, until a second time shows the step.
    leading: Unplaced,
    previous: Option<i64>,
    /// The latest difference between two times that is not zero.
    step: i64,
}

#[derive(Debug, Default)]
struct Unplaced {
    markers: Markers,
    rows: i64,
}

impl Unplaced {
    fn place_between(&mut self, one: i64, other: i64, target: &mut Markers) {
        self.markers.place((one.min(other), one.max(other)), target);
        self.rows = 0;
    }

    fn place_beyond(&mut self, time: i64, step: i64, target: &mut Markers) {
        self.place_between(time, time.saturating_add(step.saturating_mul(self.rows)), target);
    }
}

impl Timeline {
    /// Creates the timeline of a file, which adds its markers to `lost`. All markers have been added once the timeline is
    /// finished or dropped.
    pub(crate) fn new(lost: Arc<Mutex<Lost>>) -> Self {
        Self {
            lost,
            has_open_ends: true,
            waiting: Unplaced::default(),
            leading: Unplaced::default(),
            previous: None,
            step: 0,
        }
    }

    /// Creates the timeline of a file, which keeps its markers until [`Self::into_markers`].
    pub fn of_file() -> Self {
        Self::new(Arc::default())
    }

    /// Ends the pass over the rows, and returns all markers.
    pub fn into_markers(mut self) -> Vec<Marker> {
        std::mem::take(&mut *self.finish()).at(0).into_vec()
    }

    /// Records the time of the next row. Waiting markers get the span between the previous time and this
    /// time.
    #[inline(always)]
    pub fn pass(&mut self, time: i64) {
        let Some(previous) = self.previous.replace(time) else {
            self.leading = std::mem::take(&mut self.waiting);
            return;
        };
        if time != previous {
            self.step = if self.has_open_ends { time.saturating_sub(previous) } else { 0 };
            if self.leading.rows > 0 {
                self.leading.place_beyond(previous, self.step.saturating_neg(), &mut self.lost.lock().placed);
            }
        }
        if self.waiting.rows > 0 {
            self.waiting.place_between(previous, time, &mut self.lost.lock().placed);
        }
    }

    /// Adds the marker of a row, with the row's span of time if that is known.
    pub fn add(&mut self, marker: Marker, span: Option<(i64, i64)>) {
        match span {
            Some((from, until)) => self.lost.lock().placed.add(Marker { from, until, ..marker }),
            None => {
                self.waiting.markers.add(marker);
                self.waiting.rows += 1;
            }
        }
    }

    /// Ends the pass over the rows, and places the markers that are still waiting. Returns all markers.
    pub(crate) fn finish(&mut self) -> MutexGuard<'_, Lost> {
        let mut lost = self.lost.lock();
        match self.previous {
            Some(last) => {
                self.leading.place_between(last, last, &mut lost.placed);
                self.waiting.place_beyond(last, self.step, &mut lost.placed);
            }
            None => self.waiting.place_between(0, 0, &mut lost.untimed),
        }
        lost
    }
}

impl Drop for Timeline {
    fn drop(&mut self) {
        drop(self.finish());
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_model::cause::RowFault;

    use super::*;

    /// Returns a marker for a lost `level` value of the measurement `tank`.
    fn marker(at: i64, site: &str) -> Marker {
        let labels = [("measurement", "tank"), ("site", site)];
        Marker {
            from: at,
            until: at,
            cause: RowFault::UnclosedList.into(),
            labels: labels.into_iter().map(|(name, label)| (name.to_owned(), label.to_owned())).collect(),
            has_all_labels: true,
            columns: Some(BTreeSet::from(["level".to_owned()])),
            values: BTreeMap::new(),
            could_be: PossibleValues::default(),
        }
    }

    #[test]
    fn many_markers_are_merged_and_still_cover_every_row() {
        let mut markers = Markers::default();
        (0..1000).for_each(|at| markers.add(marker(at, &format!("site-{at}"))));
        assert_eq!(markers.0.len(), MAX_MARKERS);
        let last = &markers.0[MAX_MARKERS - 1];
        assert_eq!((last.from, last.until, last.has_all_labels), (63, 999, false));
        assert_eq!(last.labels.keys().collect::<Vec<_>>(), ["measurement"]);

        let any = Marker { until: 999, ..Marker::new(RowFault::UnclosedList.into()) };
        assert_eq!(markers.into_lines(1000), any.line());
    }
}
