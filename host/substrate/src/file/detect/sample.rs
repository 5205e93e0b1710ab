//! The first rows of a table, from which its columns are detected.

use super::refusal::Refusal;
use crate::batch::SourceError;
use crate::file::content::Content;
use crate::file::dialect::{RawRows, Syntax};
use crate::file::jsonl::{NESTED, Unknown};
use crate::file::limits::SAMPLE_ROWS;
use crate::file::record::Record;

/// Bytes of memory for the sample. It has fewer rows only if they are very long.
const SAMPLE_BYTES: usize = 32 << 20;

/// The first rows of a table.
pub(super) struct Sample {
    pub(super) rows: Vec<Record>,
    /// The reader behind them, if the table has more.
    pub(super) rest: Option<RawRows>,
}

impl Sample {
    /// For JSON lines, the members of these rows become the columns.
    pub(super) fn read(content: &Content, syntax: &mut Syntax) -> Result<Self, Refusal> {
        let mut reader = syntax.rows(content.open())?;
        let (mut rows, mut bytes, mut has_more) = (Vec::new(), 0, true);
        let mut record = Record::default();
        while has_more && rows.len() < SAMPLE_ROWS && bytes < SAMPLE_BYTES {
            has_more = match reader.read(&mut record, &[]) {
                // The rows before a malformed one are good, and reading them leads to the error.
                Err(SourceError::Malformed(_))
                    if !rows.is_empty() && matches!(syntax, Syntax::Delimited(_)) =>
                {
                    false
                }
                has_more => has_more?,
            };
            bytes += record.size();
            rows.extend(has_more.then(|| record.clone()));
        }
        if let (Syntax::Json { names, unknown, .. }, RawRows::Json(reader)) = (syntax, &mut reader) {
            if reader.names.is_empty() {
                return Err(Refusal::Malformed("there are no members in the file's first rows".to_owned()));
            }
            names.clone_from(&reader.names);
            rows.iter_mut().for_each(|row| row.resize(names.len()));
            if *unknown == Unknown::Added {
                (*unknown, reader.unknown) = (Unknown::Refused, Unknown::Refused);
            }
        }
        Ok(Self { rows, rest: has_more.then_some(reader) })
    }

    /// The cells of a column that hold something, without surrounding space.
    pub(super) fn cells(&self, column: usize) -> impl Iterator<Item = &[u8]> {
        self.rows
            .iter()
            .map(move |row| row.trimmed(column))
            .filter(|text| !text.is_empty() && *text != NESTED)
    }
}
