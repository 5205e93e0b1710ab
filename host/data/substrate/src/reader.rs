//! Turns records into batches. It applies the selection, the filters and the batch size limits in the same
//! way for every kind of source.

use crate::batch::{
    Batch, ColumnInfo, MAX_BATCH_BYTES, MAX_BATCH_ROWS, Rows, Scalar, Selection, SourceError,
};
use crate::cell::{Cell, Gathering, Wanted};
use crate::parameters::position_of;

/// A cursor over a sequence of records, with access to each cell of the current record.
pub trait Records: Send {
    /// Advances to the next record. Returns false if there are no more records.
    fn advance(&mut self) -> Result<bool, SourceError>;

    /// The number of records before the current one that `advance` has passed over, because no filter would match them.
    fn left_out(&self) -> u64 {
        0
    }

    /// Returns the current record's value in a column. The value has the column's type.
    fn cell(&self, column: usize) -> Result<Cell<'_>, SourceError>;

    /// Adds the value of a column of the current record to a batch; returns the bytes that it takes.
    fn gather(&mut self, column: usize, target: &mut Gathering) -> Result<usize, SourceError> {
        Ok(target.push(self.cell(column)?))
    }

    /// Whether the current record meets a condition on a column. `_filter` is the condition's position in the selection.
    fn matches(&mut self, _filter: usize, column: usize, wanted: &Wanted) -> Result<bool, SourceError> {
        Ok(wanted.equals(&self.cell(column)?))
    }

    /// Called once for each record that matches the filters, before its values are added to a batch.
    /// Returning false skips the record.
    fn begin(&mut self) -> bool {
        true
    }

    /// Called once for each record after it is certain that its values will stay in the batch.
    fn accept(&mut self) {}

    /// A shortcut after an accepted record, if there are no filters. Adds up to `most` of the following records to the
    /// selected columns, and returns their number. Each of their values is a number or a time.
    fn gather_plain(&mut self, _targets: &mut [Gathering], _most: usize) -> usize {
        0
    }
}

/// The size of a number or a time in a batch.
const PLAIN_VALUE_BYTES: usize = 8;

/// The initial capacity of the first batch in bytes, summed over all columns. The batch grows as needed. Each
/// later batch starts with the size of the previous batch.
const FIRST_CAPACITY: usize = 64 << 10;

/// The maximum number of records that one call may skip. The limit makes a call return soon even if few
/// records match the filters.
const MAX_PASSED_OVER: usize = 16_384;

/// Reads a selection of records as batches.
pub struct Reader<R> {
    records: R,
    /// All columns of the source. `selected` holds indexes into this list.
    columns: Vec<ColumnInfo>,
    selected: Vec<usize>,
    filters: Vec<(usize, Wanted)>,
    from_row: u64,
    /// The index of the record that the next call of `advance` reads.
    next_row: u64,
    /// Whether the current record was read but belongs into the next batch.
    is_held: bool,
    /// Rows to reserve space for.
    capacity: usize,
    end: Option<Result<(), SourceError>>,
    /// A partial batch from earlier calls, which returned early because they had skipped too many records.
    begun: Option<Gathered>,
}

/// A batch under construction.
struct Gathered {
    columns: Vec<Gathering>,
    rows: usize,
    bytes: usize,
    first_row: u64,
}

/// The position of a reader after it has advanced.
enum Step {
    Record,
    End,
    /// The reader paused between records, after skipping [`MAX_PASSED_OVER`] of them.
    Between,
}

impl<R: Records> Reader<R> {
    /// Creates a reader that returns the selected columns and rows of `records`.
    ///
    /// # Errors
    /// If the selection names a column that does not exist.
    pub fn new(columns: Vec<ColumnInfo>, selection: &Selection, records: R) -> Result<Self, SourceError> {
        let position = |name: &String| {
            position_of(name, columns.iter().map(|column| column.name.as_str()))
                .ok_or_else(|| SourceError::NoSuchColumn(name.clone()))
        };
        let selected = if selection.columns.is_empty() {
            (0..columns.len()).collect()
        } else {
            selection.columns.iter().map(position).collect::<Result<_, _>>()?
        };
        let filter = |(name, scalar): &(String, Scalar)| Ok((position(name)?, Wanted::new(scalar)));
        let filters = selection.where_equal.iter().map(filter).collect::<Result<_, SourceError>>()?;
        let capacity = FIRST_CAPACITY / (8 * columns.len().max(1));
        Ok(Self {
            records,
            columns,
            selected,
            filters,
            from_row: selection.from_row,
            next_row: 0,
            is_held: false,
            capacity,
            end: None,
            begun: None,
        })
    }

    /// Goes to the next record of the selection.
    fn advance(&mut self, passed_over: &mut usize) -> Result<Step, SourceError> {
        if std::mem::take(&mut self.is_held) {
            return Ok(Step::Record);
        }
        while *passed_over < MAX_PASSED_OVER {
            if !self.records.advance()? {
                return Ok(Step::End);
            }
            self.next_row += 1;
            if self.next_row > self.from_row && self.is_wanted()? && self.records.begin() {
                return Ok(Step::Record);
            }
            *passed_over += 1;
        }
        Ok(Step::Between)
    }

    fn is_wanted(&mut self) -> Result<bool, SourceError> {
        for (filter, (column, wanted)) in self.filters.iter().enumerate() {
            if !self.records.matches(filter, *column, wanted)? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    fn begin(&self, max_rows: usize) -> Gathered {
        let capacity = max_rows.min(self.capacity);
        let column = |column: &usize| Gathering::new(self.columns[*column].kind, capacity);
        Gathered { columns: self.selected.iter().map(column).collect(), rows: 0, bytes: 0, first_row: 0 }
    }

    /// Adds the selected values of the current record to the batch, and returns their size in bytes.
    fn gather(&mut self, gathered: &mut [Gathering]) -> Result<usize, SourceError> {
        let mut bytes = 0;
        for (column, gathering) in self.selected.iter().zip(gathered) {
            bytes += self.records.gather(*column, gathering)?;
        }
        Ok(bytes)
    }

    /// Adds the plain records that follow, as far as the batch has room for them.
    fn gather_plain(&mut self, batch: &mut Gathered, max_rows: usize) {
        let row_bytes = PLAIN_VALUE_BYTES * self.selected.len().max(1);
        let room = (max_rows - batch.rows).min(MAX_BATCH_BYTES.saturating_sub(batch.bytes) / row_bytes);
        let rows = self.records.gather_plain(&mut batch.columns, room);
        self.next_row += rows as u64;
        batch.rows += rows;
        batch.bytes += rows * row_bytes;
    }
}

impl<R: Records> Rows for Reader<R> {
    /// After an error, every further call returns the same error, because anything that follows malformed
    /// data is meaningless.
    fn next(&mut self, max_rows: usize) -> Result<Option<Batch>, SourceError> {
        if let Some(end) = &self.end {
            return end.clone().map(|()| None);
        }
        let max_rows = max_rows.clamp(1, MAX_BATCH_ROWS);
        let mut batch = self.begun.take().unwrap_or_else(|| self.begin(max_rows));
        let mut passed_over = 0;
        while batch.rows < max_rows {
            let added = match self.advance(&mut passed_over) {
                Ok(Step::Record) => self.gather(&mut batch.columns),
                Ok(Step::End) => {
                    self.end = Some(Ok(()));
                    break;
                }
                Ok(Step::Between) => {
                    self.begun = Some(batch);
                    return Ok(Some(Batch { first_row: 0, rows: 0, columns: Vec::new() }));
                }
                Err(error) => Err(error),
            };
            match added {
                // Return the valid rows before the malformed record now. The next call returns the error.
                Err(error) => {
                    self.end = Some(Err(error));
                    break;
                }
                Ok(added) if batch.rows > 0 && batch.bytes + added > MAX_BATCH_BYTES => {
                    self.is_held = true;
                    break;
                }
                Ok(added) => batch.bytes += added,
            }
            self.records.accept();
            if batch.rows == 0 {
                batch.first_row = self.next_row - 1 + self.records.left_out();
            }
            batch.rows += 1;
            if self.filters.is_empty() {
                self.gather_plain(&mut batch, max_rows);
            }
        }
        let Gathered { mut columns, rows, first_row, .. } = batch;
        if rows == 0 {
            return self.end.clone().unwrap_or(Ok(())).map(|()| None);
        }
        self.capacity = rows;
        // Remove the values that were added for a record that is malformed or is held for the next batch.
        for gathering in &mut columns {
            gathering.truncate(rows);
        }
        let columns = columns.into_iter().map(Gathering::finish).collect();
        Ok(Some(Batch { first_row, rows, columns }))
    }
}
