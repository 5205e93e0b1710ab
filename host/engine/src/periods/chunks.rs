//! Turns the rounds of an inquiry into an archive, and stores and reads archives as chunks.

use std::collections::BTreeMap;

use inquisitor_journal::archive::Archive;
use inquisitor_journal::lineage::{Chunk, ChunkData};
use inquisitor_journal::text::bounded;
use inquisitor_journal::{AttemptStore, Inquiry, Journal};
use inquisitor_manifest::spec::Substrate;
use inquisitor_resources::blocking::spawn_blocking;

use crate::error::EngineError;
use crate::history::counts;
use crate::history::load::outcome;

/// A larger chunk is stored as a blob. A smaller one would waste most of a file's last block.
const MAX_INLINE_BYTES: usize = 32 << 10;
/// Collecting stops after the round that brings it above this many readings.
const READINGS_AT_ONCE: usize = 1_000_000;

/// The readings of rounds that were not archived.
pub(super) struct Collected {
    pub(super) archive: Archive,
    /// Whether there are no further rounds.
    pub(super) is_complete: bool,
}

/// Collects the rounds after those in `archived`, and moves `archived` on.
///
/// A file or a database gives the same rows in each round, so only rows that the round before lacked are taken. If that round is
/// unknown, the rows from `open_from` on are taken. Closing a period removes the repetitions among those.
pub(super) async fn collect(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    archived: &mut BTreeMap<usize, u32>,
    open_from: i64,
) -> Result<Collected, EngineError> {
    let (mut archive, mut readings) = (Archive::default(), 0);
    for (position, step) in inquiry.plan.steps.iter().enumerate().filter(|(_, step)| counts(step)) {
        let is_read_again = inquiry.plan.source_of_step(step).is_some_and(Substrate::is_read_again);
        let done = archived.get(&position).copied();
        let mut first = done.map_or(0, |done| done.saturating_add((!is_read_again).into()));
        let mut previous: Option<Archive> = None;
        loop {
            let rounds = journal.lineages()?.rounds(&inquiry.id, position, first).await?;
            let Some((last, _)) = rounds.last() else { break };
            first = last.saturating_add(1);
            for (number, record) in rounds {
                let mut round = Archive::default();
                match outcome(journal, step, &record).await? {
                    Ok(observed) if is_read_again => {
                        round.add_round(observed, true);
                        let all = round.filtered(|_| true);
                        round = match &previous {
                            Some(previous) => all.without(previous),
                            None => all.filtered(|time| time >= open_from),
                        };
                        previous = Some(all).filter(|all| !all.is_empty());
                    }
                    Ok(observed) => round.add_round(observed, false),
                    Err(message) => {
                        let instrument = step.action.instrument().unwrap_or_default();
                        round.add_failure(instrument, &step.name, record.started, bounded(message));
                    }
                }
                if Some(number) > done {
                    readings += round.readings();
                    archive.extend(round);
                    archived.insert(position, number);
                }
                if readings > READINGS_AT_ONCE && Some(number) > done {
                    return Ok(Collected { archive, is_complete: false });
                }
            }
        }
    }
    Ok(Collected { archive, is_complete: true })
}

/// An archive that is compressed and not stored yet.
pub(super) struct Encoded {
    readings: usize,
    bytes: Vec<u8>,
}

impl Encoded {
    /// This blocks for up to a second.
    pub(super) fn of(archive: &Archive) -> Result<Self, EngineError> {
        Ok(Self { readings: archive.readings(), bytes: archive.encode().map_err(problem)? })
    }

    pub(super) async fn store(self, journal: &dyn Journal) -> Result<Chunk, EngineError> {
        let (readings, bytes) = (self.readings as u64, self.bytes.len() as u64);
        let data = match self.bytes.len() {
            ..=MAX_INLINE_BYTES => ChunkData::Inline(self.bytes),
            _ => ChunkData::Blob(journal.put_blob(self.bytes).await?),
        };
        Ok(Chunk { readings, bytes, data })
    }
}

/// The readings of a chunk.
///
/// # Errors
/// If its blob is missing, or its bytes are damaged.
pub async fn read_chunk(store: &dyn AttemptStore, chunk: Chunk) -> Result<Archive, EngineError> {
    let bytes = match chunk.data {
        ChunkData::Inline(bytes) => bytes,
        ChunkData::Blob(digest) => store.blob(&digest).await?,
    };
    spawn_blocking(move || Archive::decode(&bytes)).await.map_err(problem)?.map_err(problem)
}

pub(super) fn problem(error: impl std::fmt::Display) -> EngineError {
    EngineError::Period { message: error.to_string() }
}
