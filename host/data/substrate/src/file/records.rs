//! Makes one pass over a file. It yields the rows as typed cells, adds markers for rows that cannot be read,
//! and collects the counts for the file's description.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use inquisitor_model::cause::{Cause, Excerpt, UnreadableRow};
use inquisitor_model::explanation::Explanation;
use inquisitor_model::loss::PossibleValues;
use inquisitor_units::OVERLOAD;
use parking_lot::Mutex;

use super::cells::{self, ColumnState, Unreadable};
use super::dialect::{Column, Dialect, RawRows};
use super::lines::malformed;
use super::plain::{Plain, PlainRow, has_plain_numbers};
use super::possible::Search;
use super::record::{Fault, Record};
use super::split::{Split, SplitRows};
use super::time::zone::Arrival;
use crate::batch::{ColumnType, Selection, SourceError, is_status};
use crate::cell::{Cell, Gathering, Wanted};
use crate::description::{ColumnRead, Description, Label, MAX_LABELS, MAX_PLACEHOLDER_LINES};
use crate::lost::{MAX_MARKERS, Marker, Timeline};
use crate::parameters::{position_of, shown};
use crate::reader::Records;

/// The maximum length in bytes of a label that is counted. Longer texts are remarks, not labels.
const MAX_LABEL_BYTES: usize = 256;

/// A reader whose filter may select more labels than this reads the whole file.
const MAX_MERGED: usize = 16;

/// Maps each label of a column to its number of rows, and to whether the label matches a filter.
type Labels = HashMap<Vec<u8>, (u64, bool)>;

/// The kind of content that a numeric cell had.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Held {
    Value,
    Empty,
    Placeholder,
    Overload,
}

/// The selected rows that could not be read, in whole or in part.
struct Losses {
    timeline: Timeline,
    /// The total number of selected rows, readable or not.
    rows: u64,
    count: u64,
    /// The row number of the last row that got a marker.
    last: u64,
    /// The reason that the first unreadable row could not be read.
    first: Option<Cause>,
}

impl Losses {
    /// Records a loss for a row. Each row is counted only once, even if several of its cells are lost.
    fn add(&mut self, row: u64, cause: Cause, could_be: PossibleValues, span: Option<(i64, i64)>) {
        if std::mem::replace(&mut self.last, row) != row {
            self.count += 1;
            if self.count == 1 {
                self.first = Some(cause.clone());
            }
            self.timeline.add(Marker { could_be, ..Marker::new(cause) }, span);
        }
    }

    /// Returns a remark for the file's description if more than half of the rows are unreadable, which
    /// suggests that the layout was misread. Also returns one if there are more than `MAX_MARKERS` unreadable
    /// rows.
    fn remark(&self) -> Option<Explanation> {
        let Self { rows, count, first, .. } = self;
        let counts = Explanation::from(format!("Rows that cannot be read: {count} of {rows}"));
        if 2 * count > *rows {
            Some(counts.then(", so the layout may be misread. The first is ").then(first.clone()?).then("."))
        } else if *count > MAX_MARKERS as u64 {
            Some(counts.then("."))
        } else {
            None
        }
    }
}

pub(super) struct FileRecords {
    rows: RawRows,
    record: Record,
    dialect: Arc<Dialect>,
    column_states: RefCell<Vec<ColumnState>>,
    /// For each column, the kind of numeric cell that was read last. It is added to the column's counts only
    /// once its row is certain to stay in a batch.
    held: Vec<Option<Held>>,
    /// The selected column with the time of each row.
    clock: Option<usize>,
    /// The time of the current row.
    time: Option<i64>,
    /// Whether that time has the usual format. If not, the next row is probably not plain.
    has_usual_time: bool,
    /// The shortcut for plain rows, if the selection allows it.
    plain_row: Option<PlainRow>,
    /// The indexes of the selected columns that are no labels.
    values: Vec<usize>,
    /// The indexes of the columns whose unreadable cells are losses: the values, the statuses and the filters. A value
    /// still counts if the id beside it cannot be read.
    used: Vec<usize>,
    /// If the current row is unreadable as a whole, the reason. None of its cells are then passed on.
    void: Option<UnreadableRow>,
    losses: Losses,
    /// The numeric columns that are selected, with their counts.
    read: Vec<(usize, ColumnRead)>,
    period: Option<(i64, i64)>,
    /// For each filter, its column and the labels found there.
    labels: Vec<(usize, Labels)>,
    /// The description that receives the counts at the end of the pass.
    description: Arc<Mutex<Description>>,
    /// The number of assumptions in `description` that came from detection. They are kept when this reader
    /// adds its own assumptions.
    detected_assumptions: usize,
}

impl FileRecords {
    pub(super) fn new(
        rows: RawRows,
        dialect: Arc<Dialect>,
        selection: &Selection,
        description: Arc<Mutex<Description>>,
        detected_assumptions: usize,
        timeline: Timeline,
        arrival: Option<Arrival>,
    ) -> Self {
        let columns = dialect.columns.len();
        let names = dialect.columns.iter().map(|column| column.info.name.as_str());
        let position = |name: &String| position_of(name, names.clone());
        let selected: Vec<usize> = match selection.columns.is_empty() {
            true => (0..columns).collect(),
            false => selection.columns.iter().filter_map(position).collect(),
        };
        let labels: Vec<usize> = selection.labels.iter().filter_map(position).collect();
        let values: Vec<usize> = selected.iter().copied().filter(|column| !labels.contains(column)).collect();
        let of_kind = |kind| values.iter().copied().find(|column| dialect.columns[*column].info.kind == kind);
        let reads_texts = selection.columns.is_empty() || of_kind(ColumnType::Text).is_some();
        let clock =
            dialect.time_column.filter(|time| values.contains(time)).or(of_kind(ColumnType::Timestamp));
        let plain_row = clock.and_then(|clock| PlainRow::of(&dialect, &selected, clock));
        let statuses = selection.labels.iter().filter(|name| is_status(name));
        let filters = selection.where_equal.iter().map(|(name, _)| name);
        let used = values.iter().copied().chain(statuses.chain(filters).filter_map(position)).collect();
        let state = |(index, column): (usize, &Column)| {
            let mut state = ColumnState::new(arrival);
            state.ignores_unit_column = reads_texts && column.info.unit.is_none();
            state.is_label = labels.contains(&index);
            state
        };
        let column_states = RefCell::new(dialect.columns.iter().enumerate().map(state).collect());
        Self {
            rows,
            record: Record::default(),
            dialect,
            column_states,
            held: vec![None; columns],
            clock,
            time: None,
            has_usual_time: false,
            plain_row,
            values,
            used,
            void: None,
            losses: Losses { timeline, rows: 0, count: 0, last: 0, first: None },
            read: Vec::new(),
            period: None,
            labels: Vec::new(),
            description,
            detected_assumptions,
        }
    }

    /// Reads only the rows that the first filter may select. `split` has the rows by the filter's column.
    pub(super) fn narrow(&mut self, split: Arc<Split>, column: usize, wanted: &Wanted) {
        let mut selected = Vec::new();
        let mut others = Labels::new();
        for (position, own) in split.labels.iter().enumerate() {
            let label = own.first.trimmed(column);
            if label.is_empty() || self.is_match(&own.first, column, wanted).unwrap_or(true) {
                selected.push(position);
            } else if label.len() <= MAX_LABEL_BYTES && others.len() < MAX_LABELS {
                others.insert(label.to_vec(), (own.rows, false));
            }
        }
        if selected.len() <= MAX_MERGED {
            self.labels = vec![(column, others)];
            self.rows = RawRows::of_split(SplitRows::new(split, &selected));
        }
    }

    #[inline]
    fn hold(&mut self, column: usize, held: Held) {
        if !self.column_states.get_mut()[column].is_label && self.held[column].replace(held).is_none() {
            let info = &self.dialect.columns[column].info;
            self.read.push((
                column,
                ColumnRead { name: info.name.clone(), unit: info.unit.clone(), ..ColumnRead::default() },
            ));
        }
    }

    fn read(&self, column: usize) -> Result<Cell<'_>, Unreadable> {
        cells::read(&self.dialect, column, &self.record, &mut self.column_states.borrow_mut()[column])
    }

    /// For a row whose time cannot be read, adds the row's first reading to the reason in `void`. Returns
    /// false if the row has values only in columns that this reader does not use.
    fn note_untimed(&mut self) -> bool {
        let columns = &self.dialect.columns;
        let numeric = (0..columns.len())
            .filter(|column| matches!(columns[*column].info.kind, ColumnType::Number | ColumnType::Integer));
        let (used, others): (Vec<usize>, Vec<usize>) =
            numeric.partition(|column| self.values.contains(column));
        let is_filled = |column: &&usize| !self.record.trimmed(**column).is_empty();
        let Some(reading) = used.iter().find(is_filled) else {
            // The used columns may be empty because the row was truncated. Only a value after the time column
            // shows that the row is complete.
            return used.is_empty()
                || !others.iter().filter(is_filled).any(|column| Some(*column) > self.clock);
        };
        if let Some(row) = &mut self.void {
            row.reading = Some(Excerpt::of(&self.record.text(*reading)));
        }
        true
    }

    /// Marks the current row as lost. `fault` is present if the row could not be split into its fields.
    fn lose(&mut self, row: UnreadableRow, fault: Option<&Fault>) {
        let cause = UnreadableRow { place: Some(self.record.place()), ..row }.into();
        self.losses.add(
            self.record.number,
            cause,
            self.possible_values(fault),
            self.time.map(|time| (time, time)),
        );
    }

    /// Returns the numbers that the lost cells of the current row could stand for.
    fn possible_values(&self, fault: Option<&Fault>) -> PossibleValues {
        let mut search = Search::new(&self.dialect, &self.values);
        if let Some(fault) = fault {
            search.add_fault(fault);
        }
        for &column in &self.values {
            if Some(column) != self.clock && (self.void.is_some() || self.read(column).is_err()) {
                search.add_cell(column, self.record.trimmed(column));
            }
        }
        search.finish()
    }

    /// Returns whether a cell matches a filter. The cell's text is compared as a label, whatever the type of
    /// its column. If that does not match, its typed value is compared.
    fn is_match(&self, record: &Record, column: usize, wanted: &Wanted) -> Result<bool, Unreadable> {
        let of = &self.dialect.columns[column];
        let text = record.trimmed(column);
        if !text.is_empty()
            && !self.dialect.numbers.is_null(text)
            && wanted.is_label(&record.text(column), of.ignores_case)
        {
            return Ok(true);
        }
        match cells::read(&self.dialect, column, record, &mut self.column_states.borrow_mut()[column]) {
            Ok(cell) => Ok(wanted.equals(&cell)),
            Err(why) if of.is_declared || record.why_unreadable(column).is_some() => Err(why),
            Err(_) => Ok(false),
        }
    }

    /// Writes the counts from this pass into the file's description.
    fn finish(&mut self) {
        drop(self.losses.timeline.finish());
        let mut description = self.description.lock();
        let (skipped, trailer) = self.rows.skipped();
        (description.rows, description.skipped, description.period) = (self.rows.count, skipped, self.period);
        description.assumptions.truncate(self.detected_assumptions);
        description.assumptions.extend(self.losses.remark());
        if let Some(first) = trailer {
            let fields: Vec<_> =
                (0..first.len()).map(|field| first.text(field)).filter(|text| !text.is_empty()).collect();
            let assumption =
                format!("The table ends before line {}: {}.", first.line, shown(&fields.join(" ")));
            description.assumptions.push(assumption.into());
        }
        let column_states = self.column_states.borrow();
        description.columns_read.clear();
        for (column, mut read) in self.read.drain(..) {
            let of_rows = || {
                column_states[column]
                    .first_unit
                    .clone()
                    .filter(|unit| inquisitor_model::units::check_unit(unit).is_ok())
            };
            read.unit = read.unit.or_else(of_rows);
            description.columns_read.push(read);
        }
        for (column, labels) in self.labels.drain(..) {
            let column = &self.dialect.columns[column].info.name;
            let (mut listed, others) = std::mem::take(&mut description.labels)
                .into_iter()
                .partition(|known| known.column == *column);
            add_labels(&mut listed, column, labels);
            description.labels = others;
            description.labels.append(&mut listed);
        }
        description
            .labels
            .sort_by(|left, right| (&left.column, &left.label).cmp(&(&right.column, &right.label)));
    }
}

impl Records for FileRecords {
    #[inline]
    fn advance(&mut self) -> Result<bool, SourceError> {
        let is_there = self.rows.read(&mut self.record, &self.dialect.join)?;
        self.void = None;
        if !is_there {
            self.finish();
        }
        Ok(is_there)
    }

    fn left_out(&self) -> u64 {
        self.rows.left_out()
    }

    fn cell(&self, column: usize) -> Result<Cell<'_>, SourceError> {
        self.read(column).map_err(|why| malformed(self.record.line, Cause::from(why.into_fault())))
    }

    /// Returns whether the current row matches a filter. A damaged row that might have matched is treated as
    /// a match, so that its loss is not overlooked.
    fn matches(&mut self, filter: usize, column: usize, wanted: &Wanted) -> Result<bool, SourceError> {
        let info = &self.dialect.columns[column].info;
        let has_label = !self.record.trimmed(column).is_empty();
        match &self.record.fault {
            Some(_) if info.kind != ColumnType::Text => return Ok(true),
            Some(_) if has_label => return Ok(self.is_match(&self.record, column, wanted).unwrap_or(true)),
            Some(fault) => {
                return Ok(!fault.has_all_labels || fault.loses(&info.name) || wanted.equals(&Cell::Absent));
            }
            // The row has no label and no readable time, so it may have been truncated. Treat it as a match.
            None if !has_label && self.clock.is_some_and(|clock| self.read(clock).is_err()) => {
                return Ok(true);
            }
            None => {}
        }
        if self.labels.len() <= filter {
            self.labels.resize(filter + 1, (column, HashMap::new()));
        }
        let label = self.record.trimmed(column);
        if let Some((rows, is_match)) = self.labels[filter].1.get_mut(label) {
            *rows += 1;
            return Ok(*is_match);
        }
        let is_match = match self.is_match(&self.record, column, wanted) {
            Ok(is_match) => is_match,
            Err(why) => {
                self.void = Some(UnreadableRow::new(why.into_fault()));
                return Ok(true);
            }
        };
        let labels = &mut self.labels[filter].1;
        if label.len() <= MAX_LABEL_BYTES && labels.len() < MAX_LABELS * (1 + usize::from(is_match)) {
            labels.insert(label.to_vec(), (1, is_match));
        }
        Ok(is_match)
    }

    #[inline(always)]
    fn begin(&mut self) -> bool {
        self.time = None;
        if let Some(clock) = self.clock {
            let state = &mut self.column_states.get_mut()[clock];
            self.time = cells::usual_time(&self.dialect, clock, &self.record, state);
            self.has_usual_time = self.time.is_some();
            if !self.has_usual_time {
                match cells::read(&self.dialect, clock, &self.record, state) {
                    Ok(Cell::Timestamp(time)) => self.time = Some(time),
                    Ok(_) => {}
                    Err(why) => self.void = Some(UnreadableRow::new(why.into_fault())),
                }
            }
        }
        if self.record.fault.is_none() && self.void.is_some() && !self.note_untimed() {
            return false;
        }
        let fault = self.record.fault.take();
        if let Some(fault) = &fault {
            if !self.used.iter().any(|column| fault.loses(&self.dialect.columns[*column].info.name)) {
                return false;
            }
            if let Some(stored) = &fault.stored {
                self.losses.add(
                    self.record.number,
                    stored.cause.clone(),
                    self.possible_values(Some(fault)),
                    Some(stored.span),
                );
                return false;
            }
            self.void = Some(UnreadableRow::new(fault.why.clone()));
        }
        self.losses.rows += 1;
        if let Some(time) = self.time {
            self.losses.timeline.pass(time);
        }
        if let Some(row) = &self.void {
            self.lose(row.clone(), fault.as_deref());
        }
        true
    }

    #[inline(always)]
    fn gather(&mut self, column: usize, target: &mut Gathering) -> Result<usize, SourceError> {
        let of = &self.dialect.columns[column];
        let kind = of.info.kind;
        let is_numeric = matches!(kind, ColumnType::Number | ColumnType::Integer);
        if self.void.is_some() {
            if is_numeric {
                self.hold(column, Held::Placeholder);
            }
            return Ok(target.push(Cell::Absent));
        }
        // Fast path: most fields are times or plain numbers, which are appended directly to their column.
        if let Some(time) = self.time.filter(|_| self.clock == Some(column)) {
            return Ok(target.push_time(time));
        }
        if has_plain_numbers(&self.dialect, of)
            && let Some(number) = Plain::number(of, self.record.get(column), self.dialect.numbers.mark)
        {
            self.hold(column, Held::Value);
            return Ok(number.push_to(target));
        }
        let (cell, why) = match self.read(column) {
            Ok(cell) => (cell, None),
            Err(Unreadable::Cell(why)) => (Cell::Absent, Some(why)),
            Err(Unreadable::Column(why)) => return Err(malformed(self.record.line, Cause::from(*why))),
        };
        let held = match cell {
            Cell::Number(number) if number.abs() == OVERLOAD => Held::Overload,
            Cell::Absent if self.record.trimmed(column).is_empty() => Held::Empty,
            Cell::Absent => Held::Placeholder,
            _ => Held::Value,
        };
        let bytes = target.push(cell);
        if is_numeric {
            self.hold(column, held);
        }
        if let Some(why) = why.filter(|_| self.used.contains(&column)) {
            self.lose(UnreadableRow::new(*why), None);
        }
        Ok(bytes)
    }

    #[inline]
    fn accept(&mut self) {
        let mut has_value = self.read.is_empty();
        for (column, read) in &mut self.read {
            let held = self.held[*column];
            match held {
                Some(Held::Value) => read.values += 1,
                Some(Held::Overload) => read.overloads += 1,
                Some(Held::Placeholder) => read.placeholders += 1,
                Some(Held::Empty) | None => read.empty += 1,
            }
            has_value |= matches!(held, Some(Held::Value | Held::Overload));
            if held == Some(Held::Placeholder) && read.placeholder_lines.len() < MAX_PLACEHOLDER_LINES {
                read.placeholder_lines.push(self.record.line);
            }
        }
        if let Some(time) = self.time.filter(|_| has_value) {
            extend(&mut self.period, time);
        }
    }

    fn gather_plain(&mut self, targets: &mut [Gathering], most: usize) -> usize {
        let Some(row) = self.plain_row.as_mut().filter(|_| self.has_usual_time) else { return 0 };
        let dialect = &*self.dialect;
        let history = &mut self.column_states.get_mut()[row.clock].history;
        let rows = self.rows.offer_plain(most, |fields| {
            let Some(time) = row.gather(dialect, fields, history, targets) else { return false };
            self.losses.timeline.pass(time);
            extend(&mut self.period, time);
            true
        });
        self.losses.rows += rows as u64;
        for (_, read) in &mut self.read {
            read.values += rows as u64;
        }
        rows
    }
}

/// Adds the labels that a pass has found in a column to those of earlier passes, which are sorted.
fn add_labels(listed: &mut Vec<Label>, column: &str, found: Labels) {
    let earlier = listed.len();
    for (label, (rows, is_selected)) in found {
        let label = String::from_utf8_lossy(&label).into_owned();
        match listed[..earlier].binary_search_by(|known| known.label.cmp(&label)) {
            Ok(position) => {
                let known = &mut listed[position];
                known.rows = known.rows.max(rows);
                known.is_selected |= is_selected;
            }
            Err(_) if listed.len() >= MAX_LABELS && !is_selected => {}
            Err(_) => listed.push(Label { column: column.to_owned(), label, rows, is_selected }),
        }
    }
}

/// Extends a period so that it includes `time`.
#[inline(always)]
fn extend(period: &mut Option<(i64, i64)>, time: i64) {
    let (first, last) = period.unwrap_or((time, time));
    *period = Some((first.min(time), last.max(time)));
}
