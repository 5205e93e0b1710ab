//! Splits the rows of a file by the label in one column, so that each of many instruments reads only its own rows.
//!
//! The rows go into a temporary file, in blocks of one label. A reader gets every row that its filter may select, in the
//! order of the file, and still applies the filter. It therefore finds what a pass over the whole file would find.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::ops::Range;
use std::sync::Arc;

use inquisitor_os::file::Positioned as _;

use super::dialect::RawRows;
use super::record::Record;
use crate::batch::SourceError;
use crate::description::Skipped;

/// A label's rows are written when they have this many bytes.
const BLOCK_BYTES: usize = 4 << 10;
/// A file that exceeds one of these limits is not split. With the size of a block, they bound the memory.
const MAX_LABELS: usize = 4096;
const MAX_KEPT_BYTES: usize = 8 << 20;
const MAX_DISK_BYTES: u64 = 1 << 30;

/// The rows of a file, by label.
pub(super) struct Split {
    file: File,
    /// In the order of their first rows.
    pub(super) labels: Vec<LabelRows>,
    /// The rows that could not be divided into fields. They may belong to any label.
    damaged: Vec<Record>,
    pub(super) rows: u64,
    pub(super) skipped: Skipped,
    pub(super) trailer: Option<Record>,
}

/// The rows that have the same text in the column.
pub(super) struct LabelRows {
    pub(super) first: Record,
    pub(super) rows: u64,
    blocks: Vec<Range<u64>>,
}

impl Split {
    /// Reads all rows. Returns `None` for a file that is too large or malformed, or if the disk has no room.
    pub(super) fn of(mut rows: RawRows, join: &[usize], column: usize) -> Option<Self> {
        let file = tempfile::tempfile().ok()?;
        let most = inquisitor_folder::room_for_large_data(&file).unwrap_or(u64::MAX).min(MAX_DISK_BYTES);
        let mut blocks = Blocks { file: BufWriter::with_capacity(64 * BLOCK_BYTES, file), written: 0 };
        let mut positions: HashMap<Vec<u8>, usize> = HashMap::new();
        let mut labels: Vec<(LabelRows, Vec<u8>)> = Vec::new();
        let mut damaged = Vec::new();
        let mut kept_bytes = 0;
        let mut record = Record::default();
        while rows.read(&mut record, join).ok()? {
            if kept_bytes > MAX_KEPT_BYTES || labels.len() > MAX_LABELS || blocks.written > most {
                return None;
            }
            if let Some(fault) = &record.fault {
                let fields: usize = fault.fields.iter().map(|field| size_of_val(field) + field.len()).sum();
                kept_bytes += size_of::<Record>() + size_of_val(&**fault) + record.size() + fields;
                damaged.push(record.clone());
                continue;
            }
            let position = positions.get(record.trimmed(column)).copied().unwrap_or(labels.len());
            if position == labels.len() {
                kept_bytes += 2 * record.size();
                positions.insert(record.trimmed(column).to_vec(), position);
                labels.push((LabelRows { first: record.clone(), rows: 0, blocks: Vec::new() }, Vec::new()));
            }
            let (label, unwritten) = &mut labels[position];
            label.rows += 1;
            postcard::to_io(&record, &mut *unwritten).ok()?;
            if unwritten.len() >= BLOCK_BYTES {
                label.blocks.push(blocks.write(&std::mem::take(unwritten)).ok()?);
            }
        }
        for (label, unwritten) in labels.iter_mut().filter(|(_, unwritten)| !unwritten.is_empty()) {
            label.blocks.push(blocks.write(unwritten).ok()?);
        }
        let (skipped, trailer) = rows.skipped();
        Some(Self {
            file: blocks.file.into_inner().ok()?,
            labels: labels.into_iter().map(|(label, _)| label).collect(),
            damaged,
            rows: rows.count,
            skipped,
            trailer: trailer.cloned(),
        })
    }

    /// Returns the rows of a block, the last one first.
    fn read(&self, block: &Range<u64>) -> io::Result<Vec<Record>> {
        let mut bytes = vec![0; (block.end - block.start) as usize];
        self.file.read_exact_at(&mut bytes, block.start)?;
        let mut records = Vec::new();
        let mut rest = bytes.as_slice();
        while !rest.is_empty() {
            let (record, after) = postcard::take_from_bytes(rest).map_err(io::Error::other)?;
            records.push(record);
            rest = after;
        }
        records.reverse();
        Ok(records)
    }
}

struct Blocks {
    file: BufWriter<File>,
    written: u64,
}

impl Blocks {
    fn write(&mut self, block: &[u8]) -> io::Result<Range<u64>> {
        self.file.write_all(block)?;
        let start = self.written;
        self.written += block.len() as u64;
        Ok(start..self.written)
    }
}

/// A reader of the damaged rows and of the rows of some labels.
pub(super) struct SplitRows {
    pub(super) split: Arc<Split>,
    cursors: Vec<Cursor>,
    /// The number of rows that were returned.
    pub(super) returned: u64,
}

struct Cursor {
    /// The next row is the last one.
    ready: Vec<Record>,
    blocks: std::vec::IntoIter<Range<u64>>,
}

impl SplitRows {
    /// `labels` are positions in [`Split::labels`].
    pub(super) fn new(split: Arc<Split>, labels: &[usize]) -> Self {
        let damaged = split.damaged.iter().rev().cloned().collect();
        let mut cursors = vec![Cursor { ready: damaged, blocks: Default::default() }];
        for label in labels {
            let blocks = split.labels[*label].blocks.clone().into_iter();
            cursors.push(Cursor { ready: Vec::new(), blocks });
        }
        Self { split, cursors, returned: 0 }
    }

    pub(super) fn next(&mut self) -> Result<Option<Record>, SourceError> {
        for cursor in self.cursors.iter_mut().filter(|cursor| cursor.ready.is_empty()) {
            if let Some(block) = cursor.blocks.next() {
                let read = self.split.read(&block);
                cursor.ready = read.map_err(|error| SourceError::Unavailable(error.to_string()))?;
            }
        }
        let heads = self.cursors.iter_mut().filter_map(|one| Some((one.ready.last()?.number, one)));
        let next = heads.min_by_key(|(number, _)| *number).and_then(|(_, cursor)| cursor.ready.pop());
        self.returned += u64::from(next.is_some());
        Ok(next)
    }
}
