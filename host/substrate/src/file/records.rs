//! One pass over a file: its rows as typed cells, and the counts for its description.

use std::cell::RefCell;
use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;

use super::cells::{self, ColumnState};
use super::dialect::{Column, Dialect, RawRows};
use super::lines::malformed;
use super::record::Record;
use super::value::{short_decimal, short_integer};
use crate::batch::{ColumnType, SourceError};
use crate::cell::{Cell, Gathering, Wanted};
use crate::description::{ColumnRead, Description, Label, MAX_LABELS, MAX_PLACEHOLDER_LINES};
use crate::parameters::{position_of, shown};
use crate::reader::Records;
use crate::units::OVERLOAD;

/// The column that says where a message of a broker was published.
pub const TOPIC: &str = "topic";

/// Bytes of a label that is counted. Longer texts are remarks.
const MAX_LABEL_BYTES: usize = 256;
/// How the assumption about a trailer begins.
const TRAILER: &str = "The table ends before line";

/// The labels of a column, each with its rows and whether it matches a filter.
type Labels = HashMap<Vec<u8>, (u64, bool)>;

/// What a numeric cell held.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Held {
    Value,
    Empty,
    Placeholder,
    Overload,
}

pub(super) struct FileRecords {
    rows: RawRows,
    record: Record,
    dialect: Arc<Dialect>,
    column_states: RefCell<Vec<ColumnState>>,
    /// For each column, the last numeric cell that was gathered. It counts once its row is in a batch.
    held: Vec<Option<Held>>,
    /// The time of the current row, if it was gathered.
    time: Option<i64>,
    /// The numeric columns that are selected, with their counts.
    read: Vec<(usize, ColumnRead)>,
    period: Option<(i64, i64)>,
    /// For each filter, its column and the labels found there.
    labels: Vec<(usize, Labels)>,
    count: u64,
    /// Where the counts go at the end.
    description: Arc<Mutex<Description>>,
}

impl FileRecords {
    /// `selected` has the names of the columns that will be gathered; none means all.
    pub(super) fn new(
        rows: RawRows,
        dialect: Arc<Dialect>,
        selected: &[String],
        description: Arc<Mutex<Description>>,
    ) -> Self {
        let columns = dialect.columns.len();
        let names = dialect.columns.iter().map(|column| column.info.name.as_str());
        let positions: Vec<usize> =
            selected.iter().filter_map(|name| position_of(name, names.clone())).collect();
        let reads_labels = selected.is_empty()
            || positions.iter().any(|column| dialect.columns[*column].info.kind == ColumnType::Text);
        let state = |column: &Column| {
            let mut state = ColumnState::default();
            state.ignores_unit_column = reads_labels && column.info.unit.is_none();
            state
        };
        let column_states = RefCell::new(dialect.columns.iter().map(state).collect());
        Self {
            rows,
            record: Record::default(),
            dialect,
            column_states,
            held: vec![None; columns],
            time: None,
            read: Vec::new(),
            period: None,
            labels: Vec::new(),
            count: 0,
            description,
        }
    }

    fn hold(&mut self, column: usize, held: Held) {
        if self.held[column].replace(held).is_none() {
            let info = &self.dialect.columns[column].info;
            self.read.push((
                column,
                ColumnRead { name: info.name.clone(), unit: info.unit.clone(), ..ColumnRead::default() },
            ));
        }
    }

    /// A label matches as it is written, whatever type its column was given; and so does its typed value.
    fn is_match(&self, column: usize, wanted: &Wanted) -> Result<bool, SourceError> {
        let of = &self.dialect.columns[column];
        let text = self.record.trimmed(column);
        if !text.is_empty()
            && !self.dialect.numbers.is_null(text)
            && wanted.is_label(&self.record.text(column), of.ignores_case)
        {
            return Ok(true);
        }
        match self.cell(column) {
            Ok(cell) => Ok(wanted.equals(&cell)),
            Err(error) if of.is_declared => Err(error),
            Err(_) => Ok(false),
        }
    }

    /// Puts the counts into the description.
    fn finish(&mut self) {
        let mut description = self.description.lock();
        let (skipped, trailer) = self.rows.skipped();
        (description.rows, description.skipped, description.period) = (self.count, skipped, self.period);
        description.assumptions.retain(|assumption| !assumption.starts_with(TRAILER));
        if let Some(first) = trailer {
            let fields: Vec<_> =
                (0..first.len()).map(|field| first.text(field)).filter(|text| !text.is_empty()).collect();
            description.assumptions.push(format!("{TRAILER} {}: {}.", first.line, shown(&fields.join(" "))));
        }
        let column_states = self.column_states.borrow();
        description.columns_read.clear();
        for (column, mut read) in self.read.drain(..) {
            let of_rows =
                || column_states[column].first_unit.clone().filter(|unit| ucum::validate(unit).is_ok());
            read.unit = read.unit.or_else(of_rows);
            description.columns_read.push(read);
        }
        for (column, labels) in self.labels.drain(..) {
            let column = &self.dialect.columns[column].info.name;
            for (label, (rows, is_selected)) in labels {
                let label = String::from_utf8_lossy(&label).into_owned();
                let listed = description.labels.iter().filter(|known| known.column == *column).count();
                match description
                    .labels
                    .iter_mut()
                    .find(|known| known.column == *column && known.label == label)
                {
                    Some(known) => {
                        (known.rows, known.is_selected) =
                            (known.rows.max(rows), known.is_selected || is_selected);
                    }
                    None if listed >= MAX_LABELS && !is_selected => {}
                    None => {
                        description.labels.push(Label { column: column.clone(), label, rows, is_selected });
                    }
                }
            }
        }
        description
            .labels
            .sort_by(|left, right| (&left.column, &left.label).cmp(&(&right.column, &right.label)));
    }
}

impl Records for FileRecords {
    fn advance(&mut self) -> Result<bool, SourceError> {
        let is_there = self.rows.read(&mut self.record, &self.dialect.join)?;
        match is_there {
            true => self.count += 1,
            false => self.finish(),
        }
        Ok(is_there)
    }

    fn cell(&self, column: usize) -> Result<Cell<'_>, SourceError> {
        cells::read(&self.dialect, column, &self.record, &mut self.column_states.borrow_mut()[column])
            .map_err(|why| {
                let columns = &self.dialect.columns;
                // Nobody can look up a line among the messages of a broker.
                let topic = columns.iter().position(|column| column.info.name == TOPIC);
                let topic = topic
                    .map(|topic| format!(" (topic {})", shown(&self.record.text(topic))))
                    .unwrap_or_default();
                malformed(
                    self.record.line,
                    format_args!("column {} {why}{topic}", shown(&columns[column].info.name)),
                )
            })
    }

    fn matches(&mut self, filter: usize, column: usize, wanted: &Wanted) -> Result<bool, SourceError> {
        if self.labels.len() <= filter {
            self.labels.resize(filter + 1, (column, HashMap::new()));
        }
        let label = self.record.trimmed(column);
        if let Some((rows, is_match)) = self.labels[filter].1.get_mut(label) {
            *rows += 1;
            return Ok(*is_match);
        }
        let is_match = self.is_match(column, wanted)?;
        let labels = &mut self.labels[filter].1;
        if label.len() <= MAX_LABEL_BYTES && labels.len() < MAX_LABELS * (1 + usize::from(is_match)) {
            labels.insert(label.to_vec(), (1, is_match));
        }
        Ok(is_match)
    }

    fn gather(&mut self, column: usize, target: &mut Gathering) -> Result<usize, SourceError> {
        let (of, numbers) = (&self.dialect.columns[column], &self.dialect.numbers);
        let kind = of.info.kind;
        // Plain times and numbers, which most fields are, go straight into their column.
        if self.dialect.time_column == Some(column)
            && kind == ColumnType::Timestamp
            && let Some(time) = cells::usual_time(
                &self.dialect,
                column,
                &self.record,
                &mut self.column_states.get_mut()[column],
            )
        {
            self.time = Some(time);
            return Ok(target.push_time(time));
        }
        if of.unit_column.is_none() && numbers.null_numbers.is_empty() {
            let field = self.record.get(column);
            let bytes = match kind {
                ColumnType::Number => {
                    short_decimal(field, numbers.mark).map(|number| target.push_number(number))
                }
                ColumnType::Integer => short_integer(field).map(|integer| target.push_integer(integer)),
                _ => None,
            };
            if let Some(bytes) = bytes {
                self.hold(column, Held::Value);
                return Ok(bytes);
            }
        }
        let cell = self.cell(column)?;
        let (held, time) = match cell {
            Cell::Timestamp(time) => (Held::Value, Some(time)),
            Cell::Number(number) if number.abs() == OVERLOAD => (Held::Overload, None),
            Cell::Absent if self.record.trimmed(column).is_empty() => (Held::Empty, None),
            Cell::Absent => (Held::Placeholder, None),
            _ => (Held::Value, None),
        };
        let bytes = target.push(cell);
        if matches!(kind, ColumnType::Number | ColumnType::Integer) {
            self.hold(column, held);
        } else if self.dialect.time_column == Some(column) {
            self.time = time;
        }
        Ok(bytes)
    }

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
            let (first, last) = self.period.unwrap_or((time, time));
            self.period = Some((first.min(time), last.max(time)));
        }
    }
}
