//! The [log of a watch](inquisitor_log), as the journal stores it.
//!
//! The log belongs to the lineage, so its positions go on counting after an edit. Each inquiry has two readers. A block is
//! removed once both have passed it, and no trace needs its readings. A [site](crate::site_log) keeps its blocks for longer.
//! The conductor stores these types in postcard.

use inquisitor_alarms::Summary;
use inquisitor_attempts::{Answer, Token};
use inquisitor_decision::Carryover;
pub use inquisitor_log::{Position, Positions};
use inquisitor_values::{Digest, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

use crate::lineage::Chunk;

/// One call of a watch's instrument, as it is stored beside the log. Only logs, captures and replays read it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TracedCall {
    /// The position of the step in the plan.
    pub step: usize,
    /// The number of the round.
    pub round: u32,
    /// The token of the call's own lease. Most calls have none. Their token has the term of the step's last lease and the
    /// next number of an attempt, and only the leader of that term can append them.
    pub token: Token,
    /// The executor that has made the call.
    pub executor: String,
    /// Whether the round ends with this call.
    pub is_final: bool,
    /// The answer.
    pub answer: Answer,
    /// The index of the block's round that has exactly the readings of the answer. They are then not stored again, unless
    /// the round is a first one or the block is a blob.
    pub in_block: Option<usize>,
}

/// A block in the log of a watch that has a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopiedBlock {
    /// The rounds.
    pub block: Chunk,
    /// When the first of them has ended at the site.
    pub arrived: Timestamp,
    /// Whether the site took them before it knew of the watch's last edit.
    pub is_before_edit: bool,
}

/// The blocks that a centre has copied for one inquiry, from some position on.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Copies {
    /// In the order in which they were copied.
    pub blocks: Vec<(Position, CopiedBlock)>,
    /// Whether older blocks of the site were still missing when the last one was copied.
    pub has_gap: bool,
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

/// A reader's checkpoint and the blocks after it, at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Backlog {
    /// `None` if the reader has stored no checkpoint yet.
    pub checkpoint: Option<ReaderCheckpoint>,
    /// The inquiry's blocks from the checkpoint's position on.
    pub blocks: Vec<(Position, Chunk)>,
}

/// The summaries and the session that a step's record could have before data format 13.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RecordedSummaries {
    /// The summary of the verdict.
    pub memory: Option<Carryover>,
    /// The summary of the judge.
    pub judge: Option<Summary>,
    /// The name of the broker session that the step had taken over at an edit.
    pub subscription: Option<String>,
    /// The position of the record's step. The key of the record has it.
    #[serde(skip)]
    pub step: usize,
    /// When the record's attempt ended.
    pub ended: Timestamp,
}

impl_json!(RecordedSummaries);
