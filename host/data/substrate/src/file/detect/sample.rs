//! The first rows of a table, from which its columns are detected.

use std::sync::Arc;

use inquisitor_model::cause::{Cause, UnreadableRow};

use super::refusal::Refusal;
use crate::batch::SourceError;
use crate::file::content::Content;
use crate::file::dialect::{RawRows, Syntax};
use crate::file::limits::SAMPLE_ROWS;
use crate::file::record::Record;

/// The maximum memory for the sample, in bytes. This limit reduces the number of sampled rows only if the
/// rows are very long.
const SAMPLE_BYTES: usize = 32 << 20;

/// The first rows of a table.
pub(super) struct Sample {
    pub(super) rows: Vec<Record>,
    /// The reader, positioned after the sampled rows, if the table has more rows.
    pub(super) rest: Option<RawRows>,
}

impl Sample {
    /// Reads the sample, leaving out rows with a fault. In JSON and line protocol, the field names in the
    /// sampled rows become the columns.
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
        if let (Syntax::Named { members, .. }, Some(found)) = (syntax, reader.members()) {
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
        Ok(Self { rows, rest: has_more.then_some(reader) })
    }

    /// Returns the readable, non-empty cells of a column, without surrounding whitespace.
    pub(super) fn cells(&self, column: usize) -> impl Iterator<Item = &[u8]> {
        let readable = self.rows.iter().filter(move |row| row.why_unreadable(column).is_none());
        readable.map(move |row| row.trimmed(column)).filter(|text| !text.is_empty())
    }
}
