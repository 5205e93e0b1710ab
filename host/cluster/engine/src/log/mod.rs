//! Stores and reads the blocks of a watch's [log](inquisitor_log).

mod before_log;

use inquisitor_journal::lineage::{Chunk, ChunkData};
use inquisitor_journal::{Answer, Journal, JournalError, StepResult};
use inquisitor_log::Block;
use inquisitor_manifest::plan::Plan;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::Timestamp;

pub use self::before_log::RoundsInRecords;
use crate::error::EngineError;
use crate::records::{counts, damaged_round};

/// Larger values become blobs. Those wait for the disks of a majority once more, so the usual block stays below this.
const MAX_INLINE_BYTES: usize = 256 << 10;

/// The number of readings above which work on them moves to a thread of its own. So many take about a millisecond.
pub(crate) const MANY_READINGS: usize = 5000;

/// Runs work on so many `readings`, without holding up other tasks.
pub(crate) async fn work_on<T: Send + 'static>(
    readings: usize,
    work: impl FnOnce() -> T + Send + 'static,
) -> Result<T, EngineError> {
    if readings < MANY_READINGS { Ok(work()) } else { spawn_blocking(work).await.map_err(defect) }
}

pub(crate) fn defect(error: impl std::fmt::Display) -> EngineError {
    EngineError::Defect { message: error.to_string() }
}

/// Encodes a block, and stores its blob if it needs one.
pub(crate) async fn store_block(journal: &dyn Journal, block: Block) -> Result<Chunk, EngineError> {
    let readings = block.readings();
    let ended = block.rounds.iter().map(|round| round.ended).max().unwrap_or_default();
    let span = block.span().unwrap_or((ended, ended));
    let bytes = work_on(readings, move || block.encode()).await?.map_err(defect)?;
    store(journal, bytes, readings, span).await
}

/// Returns the stored form of a block or of a reader's state.
pub(crate) async fn store(
    journal: &dyn Journal,
    bytes: Vec<u8>,
    readings: usize,
    span: (Timestamp, Timestamp),
) -> Result<Chunk, EngineError> {
    let size = bytes.len();
    let data = if size <= MAX_INLINE_BYTES {
        ChunkData::DatedInline(bytes, span)
    } else {
        ChunkData::DatedBlob(journal.put_blob(bytes).await?, span)
    };
    Ok(Chunk { readings: readings as u64, bytes: size as u64, data })
}

/// Reads a block of an inquiry with this plan. A damaged block gives a loss for each step.
pub(crate) async fn read_block(
    journal: &dyn Journal,
    plan: &Plan,
    stored: Chunk,
) -> Result<Block, EngineError> {
    // A reader may have many blocks to read, and the host's other tasks must not wait for all of them.
    tokio::task::yield_now().await;
    let (first, last) = stored.span().unwrap_or_default();
    let bytes = match stored.data {
        ChunkData::Inline(bytes) | ChunkData::DatedInline(bytes, _) => bytes,
        ChunkData::Blob(digest) | ChunkData::DatedBlob(digest, _) => match journal.blob(&digest).await {
            Err(damage @ JournalError::Damaged { .. }) => {
                let answer = Answer::without_call(StepResult::Inline(Default::default()), first, last);
                let steps = plan.steps.iter().filter(|step| counts(step));
                return Ok(Block {
                    rounds: steps.map(|step| damaged_round(plan, step, 1, &answer, &damage)).collect(),
                });
            }
            bytes => bytes?,
        },
    };
    let readings = usize::try_from(stored.readings).unwrap_or(usize::MAX);
    work_on(readings, move || Block::decode(&bytes)).await?.map_err(defect)
}
