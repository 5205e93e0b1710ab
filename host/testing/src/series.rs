//! The chunks of one inquiry, in memory.

use std::collections::BTreeMap;

use inquisitor_journal::lineage::{Chunk, LineageChange, SeriesChunk};
use inquisitor_journal::log::{Position, Reader, ReaderCheckpoint};
use inquisitor_values::{TenantName, Timestamp};

#[derive(Clone, Default)]
pub(crate) struct Series {
    pub(crate) batches: u64,
    /// The log. A block's position is its index.
    pub(crate) blocks: Vec<Chunk>,
    pub(crate) readers: BTreeMap<Reader, ReaderCheckpoint>,
    pub(crate) archived: BTreeMap<usize, u32>,
    pub(crate) chunks: Vec<SeriesChunk>,
}

impl Series {
    pub(crate) fn blocks_from(&self, from: Position) -> Vec<(Position, Chunk)> {
        (from.0..).map(Position).zip(self.blocks[from.0 as usize..].iter().cloned()).collect()
    }

    pub(crate) fn apply(&mut self, change: LineageChange, at: Timestamp) {
        let (chunk, is_sealed) = match change {
            LineageChange::Commit { archived, chunk: None, .. } => {
                self.archived = archived;
                (None, false)
            }
            LineageChange::CommitToSeries { archived, chunk, .. } => {
                self.archived = archived;
                (Some(chunk), false)
            }
            LineageChange::Seal { numbers, chunk } => {
                self.chunks.retain(|one| !numbers.contains(&one.number));
                (Some(chunk), true)
            }
            other => panic!("the engine does not propose {other:?} here"),
        };
        self.batches += 1;
        if let Some(chunk) = chunk {
            let number = self.batches;
            self.chunks.push(SeriesChunk {
                number,
                tenant: TenantName::default(),
                archived: at,
                is_sealed,
                chunk,
                imported_for: None,
            });
        }
    }
}
