//! Turns the rounds of an inquiry into an archive, and stores and reads archives as chunks.

use std::collections::BTreeMap;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_findings::loss::SkipReason;
use inquisitor_journal::lineage::{Chunk, ChunkData, Lineage};
use inquisitor_journal::{AttemptStore, Inquiry, Journal, StepResult};
use inquisitor_manifest::spec::Substrate;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::text::bounded;
use inquisitor_values::{DataFormat, Timestamp};

use crate::error::EngineError;
use crate::history::counts;
use crate::history::load::outcome;

/// The largest chunk, in bytes, that is stored inline. A larger chunk is stored as a blob. Small chunks are
/// not stored as blobs, because each would waste much of a file system block.
const MAX_INLINE_BYTES: usize = 32 << 10;
/// The size limit of a batch, in readings. [`collect`] stops after the round that takes the total above this
/// limit.
const READINGS_AT_ONCE: usize = 1_000_000;

/// The result of [`collect`]: the readings of rounds that are not archived yet.
pub(super) struct Collected {
    pub(super) archive: Archive,
    /// Whether all remaining rounds were collected.
    pub(super) is_complete: bool,
}

/// Collects the rounds that are not archived yet, for one instrument or for all. `archived` holds the last
/// archived round of each step, and is advanced.
///
/// A file or a database returns the same rows in each round, so only the rows that the previous round lacked
/// are taken. If the previous round is unknown, the rows after the last closed period are taken. Closing a
/// period removes the duplicates among those rows.
pub(super) async fn collect(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    instrument: Option<&str>,
    archived: &mut BTreeMap<usize, u32>,
    lineage: &Lineage,
    batch: u32,
) -> Result<Collected, EngineError> {
    let open_from =
        lineage.closed.as_ref().map_or(Timestamp::MIN, |(_, until)| *until).max(inquiry.submitted);
    let mut archive = Archive::default();
    let mut readings = 0;
    for (position, step) in
        inquiry.plan.steps.iter().enumerate().filter(|(_, step)| {
            counts(step) && instrument.is_none_or(|id| step.action.instrument() == Some(id))
        })
    {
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
                let provenance = Provenance { submitted: inquiry.submitted, round: number, index: 0, batch };
                match outcome(journal, step, &record).await? {
                    Ok(observed) if is_read_again => {
                        round.add_round(observed, provenance, true);
                        let all = round.filtered(|_| true);
                        round = match &previous {
                            Some(previous) => all.without(previous),
                            None => all.filtered(|time| time >= open_from),
                        };
                        previous = Some(all).filter(|all| !all.is_empty());
                    }
                    Ok(observed) => round.add_round(observed, provenance, false),
                    Err(_)
                        if matches!(
                            &record.result,
                            StepResult::Skipped { reason: SkipReason::InquiryStopped }
                        ) => {}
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

/// An archive that has been compressed but not yet stored.
pub(crate) struct Encoded {
    readings: usize,
    bytes: Vec<u8>,
    /// The time range of the readings, or `None` for data formats before 9.
    span: Option<(Timestamp, Timestamp)>,
}

impl Encoded {
    /// Compresses the archive. The call blocks for up to a second.
    pub(crate) fn of(archive: &Archive, format: DataFormat) -> Result<Self, EngineError> {
        let span = (format >= DataFormat::V9).then(|| archive.span().unwrap_or_default());
        Ok(Self { readings: archive.readings(), bytes: archive.encode(format).map_err(problem)?, span })
    }

    pub(crate) async fn store(self, journal: &dyn Journal) -> Result<Chunk, EngineError> {
        let readings = self.readings as u64;
        let bytes = self.bytes.len() as u64;
        let data = match (self.bytes.len(), self.span) {
            (..=MAX_INLINE_BYTES, None) => ChunkData::Inline(self.bytes),
            (..=MAX_INLINE_BYTES, Some(span)) => ChunkData::DatedInline(self.bytes, span),
            (_, None) => ChunkData::Blob(journal.put_blob(self.bytes).await?),
            (_, Some(span)) => ChunkData::DatedBlob(journal.put_blob(self.bytes).await?, span),
        };
        Ok(Chunk { readings, bytes, data })
    }
}

/// Reads the readings of a chunk. If `instrument` is given, returns only that instrument's readings.
///
/// # Errors
/// If the chunk's blob is missing, or its bytes are damaged.
pub async fn read_chunk(
    store: &dyn AttemptStore,
    chunk: &Chunk,
    instrument: Option<&str>,
) -> Result<Archive, EngineError> {
    let bytes = match chunk.inline() {
        Ok(bytes) => bytes.to_vec(),
        Err(digest) => store.blob(digest).await?,
    };
    let instrument = instrument.map(str::to_owned);
    spawn_blocking(move || Archive::decode(&bytes, instrument.as_deref()))
        .await
        .map_err(problem)?
        .map_err(problem)
}

pub(crate) fn problem(error: impl std::fmt::Display) -> EngineError {
    EngineError::Period { message: error.to_string() }
}
