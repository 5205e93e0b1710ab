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

/// Writes a [`Split`]. Its functions return `None` for a file that is too large, or if the disk has no room.
pub(super) struct Splitter {
    column: usize,
    blocks: Blocks,
    max_disk_bytes: u64,
    positions: HashMap<Vec<u8>, usize>,
    /// With the rows that are not in a block yet.
    labels: Vec<(LabelRows, Vec<u8>)>,
    damaged: Vec<Record>,
    kept_bytes: usize,
}

impl Splitter {
    pub(super) fn new(column: usize) -> Option<Self> {
        let file = tempfile::tempfile().ok()?;
        let room = inquisitor_folder::room_for_large_data(&file).unwrap_or(u64::MAX);
        Some(Self {
            column,
            blocks: Blocks { file: BufWriter::with_capacity(64 * BLOCK_BYTES, file), written: 0 },
            max_disk_bytes: room.min(MAX_DISK_BYTES),
            positions: HashMap::new(),
            labels: Vec::new(),
            damaged: Vec::new(),
            kept_bytes: 0,
        })
    }

    pub(super) fn push(&mut self, record: &Record) -> Option<()> {
        if self.kept_bytes > MAX_KEPT_BYTES
            || self.labels.len() > MAX_LABELS
            || self.blocks.written > self.max_disk_bytes
        {
            return None;
        }
        if let Some(fault) = &record.fault {
            let fields: usize = fault.fields.iter().map(|field| size_of_val(field) + field.len()).sum();
            self.kept_bytes += size_of::<Record>() + size_of_val(&**fault) + record.size() + fields;
            self.damaged.push(record.clone());
            return Some(());
        }
        let text = record.trimmed(self.column);
        let position = self.positions.get(text).copied().unwrap_or(self.labels.len());
        if position == self.labels.len() {
            self.kept_bytes += 2 * record.size();
            self.positions.insert(text.to_vec(), position);
            self.labels.push((LabelRows { first: record.clone(), rows: 0, blocks: Vec::new() }, Vec::new()));
        }
        let (label, unwritten) = &mut self.labels[position];
        label.rows += 1;
        postcard::to_io(record, &mut *unwritten).ok()?;
        if unwritten.len() >= BLOCK_BYTES {
            label.blocks.push(self.blocks.write(&std::mem::take(unwritten)).ok()?);
        }
        Some(())
    }

    /// The arguments describe the whole file, after its last row.
    pub(super) fn finish(mut self, rows: u64, skipped: Skipped, trailer: Option<Record>) -> Option<Split> {
        for (label, unwritten) in self.labels.iter_mut().filter(|(_, unwritten)| !unwritten.is_empty()) {
            label.blocks.push(self.blocks.write(unwritten).ok()?);
        }
        Some(Split {
            file: self.blocks.file.into_inner().ok()?,
            labels: self.labels.into_iter().map(|(label, _)| label).collect(),
            damaged: self.damaged,
            rows,
            skipped,
            trailer,
        })
    }
}

impl Split {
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
