//! The [log of a watch](inquisitor_log), as the journal stores it.
//!
//! The log belongs to the lineage, and each block names the inquiry that has appended it. Each inquiry has two readers.
//! A block is removed once both have passed it. The conductor stores these types in postcard.

use inquisitor_alarms::Summary;
use inquisitor_decision::Carryover;
pub use inquisitor_log::Position;
use inquisitor_values::{Digest, InquiryId, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

use crate::lineage::Chunk;

/// A change of a log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LogChange {
    /// Append an encoded [`Block`](inquisitor_log::Block).
    Append(Chunk),
    /// Replace a reader's checkpoint, unless the stored one has a later position.
    Advance(Reader, ReaderCheckpoint),
}

impl LogChange {
    /// Returns the digests of the blobs that the change refers to.
    pub fn blobs(&self) -> Vec<&Digest> {
        match self {
            Self::Append(block) => Vec::from_iter(block.blob()),
            Self::Advance(_, checkpoint) => checkpoint.blobs().collect(),
        }
    }
}

/// The readers whose positions are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Reader {
    /// Copies the readings into the chunks of the series.
    Archiver = 0,
    /// Decides the alarms, and follows the losses.
    Judge = 1,
}

/// How far a reader has come.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct ReaderCheckpoint {
    /// The position from which the reader goes on.
    pub position: Position,
    /// All that the reader remembers of the earlier blocks.
    pub state: Option<Chunk>,
    /// The blobs that the state refers to.
    pub further_blobs: Vec<Digest>,
}

impl ReaderCheckpoint {
    /// Returns the digests of all blobs that the checkpoint needs.
    pub fn blobs(&self) -> impl Iterator<Item = &Digest> {
        self.state.iter().filter_map(Chunk::blob).chain(&self.further_blobs)
    }
}

/// A row of the log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredBlock {
    /// The inquiry whose rounds the block has.
    pub inquiry: InquiryId,
    /// The encoded block.
    pub block: Chunk,
}

/// A reader's checkpoint and the blocks after it, at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Backlog {
    /// `None` if the reader has stored no checkpoint yet.
    pub checkpoint: Option<ReaderCheckpoint>,
    /// The inquiry's blocks from the checkpoint's position on.
    pub blocks: Vec<(Position, Chunk)>,
}

/// The summaries that a step's record could have before data format 13.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecordedSummaries {
    /// The summary of the verdict.
    pub memory: Option<Carryover>,
    /// The summary of the judge.
    pub judge: Option<Summary>,
    /// When the record's attempt ended.
    pub ended: Timestamp,
}

impl_json!(RecordedSummaries);
