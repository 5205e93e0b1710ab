//! The first rows of a table, from which its columns are detected. A column that has no value in those rows, such as
//! that of a probe that was plugged in later, is detected from its first values further down.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_model::cause::{Cause, UnreadableRow};

use super::refusal::Refusal;
use crate::batch::SourceError;
use crate::file::content::Content;
use crate::file::dialect::{RawRows, Syntax};
use crate::file::limits::SAMPLE_ROWS;
use crate::file::record::Record;
use crate::file::value::is_absent;

/// The maximum memory for the sample, in bytes. This limit reduces the number of sampled rows only if the
/// rows are very long.
const SAMPLE_BYTES: usize = 32 << 20;

/// The first rows of a table.
pub(super) struct Sample {
    pub(super) rows: Vec<Record>,
    /// The reader, positioned after the sampled rows, if the table has more rows.
    pub(super) rest: Option<RawRows>,
    late: LateCells,
}

/// The first values of each column that has none in the sampled rows.
type LateCells = BTreeMap<usize, Vec<Vec<u8>>>;

impl Sample {
    /// Reads the sample, leaving out rows with a fault. In JSON and line protocol, the field names of
    /// all rows become the columns.
    pub(super) fn read(content: &Content, syntax: &mut Syntax) -> Result<Self, Refusal> {
        let mut reader = syntax.rows(content.open())?;
        let mut rows = Vec::new();
        let mut bytes = 0;
        let mut has_more = true;
        let mut first_fault = None;
        let mut record = Record::default();
        while has_more && reader.count < SAMPLE_ROWS as u64 && bytes < SAMPLE_BYTES {
            has_more = match reader.read(&mut record, &[]) {
                // End the sample here. The rows before the malformed one are good, and the error is reported
                // when the file is read.
                Err(SourceError::Malformed(_)) if !rows.is_empty() => false,
                has_more => has_more?,
            };
            bytes += record.size();
            match &record.fault {
                _ if !has_more => {}
                Some(fault) => {
                    first_fault.get_or_insert_with(|| UnreadableRow {
                        place: Some(record.place()),
                        ..UnreadableRow::new(fault.why.clone())
                    });
                }
                None => rows.push(record.clone()),
            }
        }
        let sampled = reader.count;
        let late = if has_more { late_cells(&mut reader, syntax, &rows)? } else { LateCells::new() };
        if let (Syntax::Named { members, .. }, Some(found)) = (&mut *syntax, reader.members()) {
            if found.names.is_empty() {
                return Err(match first_fault {
                    Some(row) => Refusal::Row(Cause::from(row).into()),
                    None => Refusal::malformed("there are no members in the file's first rows"),
                });
            }
            Arc::make_mut(found).is_open = false;
            members.clone_from(found);
            rows.iter_mut().for_each(|row| row.resize(members.names.len()));
        }
        if reader.count > sampled {
            // The search for late cells has passed the rows that `rest` must give.
            reader = syntax.rows(content.open())?;
            while reader.count < sampled && reader.read(&mut record, &[])? {}
        }
        Ok(Self { rows, rest: has_more.then_some(reader), late })
    }

    /// Returns the readable, non-empty cells of a column, without surrounding whitespace.
    pub(super) fn cells(&self, column: usize) -> impl Iterator<Item = &[u8]> {
        let readable = self.rows.iter().filter(move |row| row.why_unreadable(column).is_none());
        let sampled = readable.map(move |row| row.trimmed(column)).filter(|text| !text.is_empty());
        sampled.chain(self.late_cells(column).iter().map(Vec::as_slice))
    }

    /// Returns the first values of a column that has none in the sampled rows. It is empty for any other column.
    pub(super) fn late_cells(&self, column: usize) -> &[Vec<u8>] {
        self.late.get(&column).map_or(&[], Vec::as_slice)
    }
}

/// Reads on while a column lacks values, or while a further row may name a new column.
fn late_cells(reader: &mut RawRows, syntax: &Syntax, sampled: &[Record]) -> Result<LateCells, Refusal> {
    let (mut width, is_open) = match syntax {
        Syntax::Delimited(layout) => (layout.width, false),
        Syntax::Named { members, .. } => {
            (reader.members().map_or(0, |found| found.names.len()), members.is_open)
        }
    };
    let mut lacking =
        Vec::from_iter((0..width).filter(|column| !sampled.iter().any(|row| has_value(row, *column))));
    if let Syntax::Delimited(layout) = syntax
        && layout.header.is_some()
    {
        // A delimiter at the end of each line makes an empty column, which is not worth a second pass.
        lacking.retain(|column| !layout.heading(*column).is_empty());
    }
    let mut late = LateCells::new();
    let mut bytes = 0;
    let mut record = Record::default();
    let mut has_late_cell = true;
    while is_open || !lacking.is_empty() {
        // Nearly all rows of an ordinary file are skipped here, without being parsed.
        let skipped = if has_late_cell { Ok(()) } else { reader.skip_rows_without(&lacking) };
        match skipped.and_then(|()| reader.read(&mut record, &[])) {
            Ok(true) => {}
            // The error is reported when the file is read, after the good rows.
            Ok(false) | Err(SourceError::Malformed(_)) => break,
            Err(error) => return Err(error.into()),
        }
        if let Some(found) = reader.members() {
            lacking.extend(width..found.names.len());
            width = found.names.len();
        }
        has_late_cell = false;
        lacking.retain(|column| {
            if record.fault.is_some() || !has_value(&record, *column) {
                return true;
            }
            has_late_cell = true;
            let cells = late.entry(*column).or_default();
            let text = record.trimmed(*column);
            bytes += text.len();
            cells.push(text.to_vec());
            cells.len() < SAMPLE_ROWS && bytes < SAMPLE_BYTES
        });
    }
    Ok(late)
}

fn has_value(row: &Record, column: usize) -> bool {
    row.why_unreadable(column).is_none() && !is_absent(row.trimmed(column))
}
