//! Turns the rounds of an inquiry into an archive, and stores and reads archives as chunks.

use std::collections::BTreeMap;

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_journal::lineage::{Chunk, ChunkData, Chunks, Lineage, StoredReadings};
use inquisitor_journal::{AttemptStore, Inquiry, Journal, JournalError, StepResult};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::cause::SkipReason;
use inquisitor_model::reading::Observed;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::text::bounded;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use super::predecessors::{EarlierPlace, Predecessors};
use super::rounds::RecordedRounds;
use crate::error::EngineError;
use crate::history::counts;
use crate::history::load::{failure_of, outcome};

/// The largest chunk, in bytes, that is stored inline. A larger chunk is stored as a blob. Small chunks are
/// not stored as blobs, because each would waste much of a file system block.
const MAX_INLINE_BYTES: usize = 32 << 10;
/// The size limit of a batch, in readings. [`collect`] stops after the round that takes the total above this
/// limit.
const READINGS_AT_ONCE: usize = 1_000_000;

/// The result of [`collect`]: the readings of rounds that are not archived yet.
pub(crate) struct Collected {
    pub(crate) archive: Archive,
    /// Whether all remaining rounds were collected.
    pub(crate) is_complete: bool,
}

/// Collects the rounds that are not archived yet, for one instrument or for all. `archived` holds the last
/// archived round of each step, and is advanced.
///
/// A file or a database returns the same rows in each round, so only the rows that the last round with rows
/// lacked are taken. If that round is unknown, the rows since the instrument was first watched are taken, unless
/// their period is closed. [`unstored`] removes the duplicates among those rows. A row that a sender has sent twice is taken once.
pub(crate) async fn collect(
    journal: &dyn Journal,
    inquiry: &Inquiry,
    instrument: Option<&str>,
    archived: &mut BTreeMap<usize, u32>,
    lineage: &Lineage,
    batch: u32,
) -> Result<Collected, EngineError> {
    let closed_until = lineage.closed.as_ref().map_or(Timestamp::MIN, |(_, until)| *until);
    let mut predecessors = Predecessors::of(inquiry);
    let mut archive = Archive::default();
    let mut readings = 0;
    for (position, step) in inquiry.plan.steps.iter().enumerate() {
        if !counts(step) || instrument.is_some_and(|id| step.action.instrument() != Some(id)) {
            continue;
        }
        let mut of_step =
            StepRounds { journal, inquiry, position, closed_until, batch, archive: Archive::default() };
        let most = READINGS_AT_ONCE.saturating_sub(readings);
        let is_complete = of_step.collect(archived, &mut predecessors, most).await?;
        readings += of_step.archive.readings();
        if inquiry.plan.source_of_step(step).is_some_and(Substrate::is_read_once) {
            archive.extend(of_step.archive.without_repeats());
        } else {
            archive.extend(of_step.archive);
        }
        if !is_complete {
            return Ok(Collected { archive, is_complete });
        }
    }
    Ok(Collected { archive, is_complete: true })
}

/// The rounds of one step, while [`collect`] reads them.
struct StepRounds<'a> {
    journal: &'a dyn Journal,
    inquiry: &'a Inquiry,
    position: usize,
    /// The end of the last closed period.
    closed_until: Timestamp,
    batch: u32,
    archive: Archive,
}

impl StepRounds<'_> {
    /// Returns the round from which to read in order to meet the last round up to `done` that has rows.
    async fn start_of_comparison(&self, done: u32) -> Result<u32, EngineError> {
        let rounds = self.journal.rounds(&self.inquiry.id, self.position, done).await?;
        let has_rows = rounds.first().is_none_or(|(_, record)| record.result.readings() > 0);
        Ok(if has_rows { done } else { 0 })
    }

    /// Adds the rounds that are not archived. Returns false if it stopped early, after more than `most` readings.
    async fn collect(
        &mut self,
        archived: &mut BTreeMap<usize, u32>,
        predecessors: &mut Predecessors<'_>,
        most: usize,
    ) -> Result<bool, EngineError> {
        let Self { journal, inquiry, position, closed_until, batch, .. } = *self;
        let step = &inquiry.plan.steps[position];
        let is_read_again = inquiry.plan.source_of_step(step).is_some_and(Substrate::is_read_again);
        let is_read_once = inquiry.plan.source_of_step(step).is_some_and(Substrate::is_read_once);
        let done = archived.get(&position).copied();
        let first = match done {
            Some(done) if is_read_again => self.start_of_comparison(done).await?,
            Some(done) => done.saturating_add(1),
            None => 0,
        };
        let mut previous: Option<Archive> = None;
        let mut readings = 0;
        let mut rounds = RecordedRounds::new(&inquiry.id, position, first);
        while let Some((number, record)) = rounds.next(journal).await? {
            let mut round = Archive::default();
            let provenance = Provenance { submitted: inquiry.submitted, round: number, index: 0, batch };
            let read = match outcome(journal, step, &record).await {
                Err(EngineError::Journal(damage @ JournalError::Damaged { .. })) => {
                    let since = record.started - inquiry.plan.probe_interval(step).unwrap_or(TimeSpan::ZERO);
                    round.add_damage(step.action.instrument().unwrap_or_default(), since, record.ended);
                    Err(damage.to_string())
                }
                read => read?,
            };
            let failure = read.as_ref().err().cloned().or_else(|| failure_of(&record));
            match read {
                Ok(observed) if is_read_again => {
                    round.add_round(observed, provenance, true);
                    let all = round.filtered(|_| true);
                    round = match &previous {
                        Some(previous) => all.without(previous),
                        None => {
                            let instrument = step.action.instrument().unwrap_or_default();
                            let oldest = all.span().map_or(Timestamp::MAX, |(oldest, _)| oldest);
                            let earliest = oldest.max(closed_until);
                            let from = predecessors.watched_since(journal, instrument, earliest).await?;
                            all.filtered(|time| time >= from)
                        }
                    };
                    if !all.is_empty() {
                        previous = Some(all);
                    }
                }
                Ok(observed) if is_read_once => {
                    let oldest = observed.times().min().unwrap_or(Timestamp::MAX);
                    let places = predecessors.earlier_places(journal, &observed.instrument, oldest).await?;
                    round = by_place(observed, places, provenance);
                }
                Ok(observed) => round.add_round(observed, provenance, false),
                Err(_) => {}
            }
            if let Some(message) = failure
                && !matches!(&record.result, StepResult::Skipped { reason: SkipReason::InquiryStopped })
            {
                let instrument = step.action.instrument().unwrap_or_default();
                round.add_failure(instrument, &step.name, record.started, bounded(message));
            }
            if Some(number) > done {
                readings += round.readings();
                self.archive.extend(round);
                archived.insert(position, number);
                if readings > most {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}

/// Gives each reading of a round to the instrument that had its probe at the reading's time.
fn by_place(mut observed: Observed, places: Vec<EarlierPlace>, provenance: Provenance) -> Archive {
    let mut archive = Archive::default();
    if places.is_empty() {
        archive.add_round(observed, provenance, false);
        return archive;
    }
    let mut add = |observed: Observed, from: Timestamp, until: Timestamp| {
        let mut all = Archive::default();
        all.add_round(observed, provenance, false);
        archive.extend(all.filtered(|time| (from..until).contains(&time)));
    };
    let mut until = Timestamp::MAX;
    for place in places {
        add(observed.clone(), place.until, until);
        observed.instrument = place.instrument;
        // With the earlier step's name, a row that the probe had already sent is recognized as a repeat.
        observed.step = place.step;
        until = place.until;
    }
    add(observed, Timestamp::MIN, until);
    archive
}

/// Returns whether a source of the plan can deliver a row a second time.
pub(crate) fn may_repeat(plan: &Plan) -> bool {
    plan.site.is_some() || plan.sources().any(|source| source.is_read_again() || source.is_read_once())
}

/// Returns the entries of `new` that the series of this inquiry's watch does not have yet. `inspect` sees each
/// chunk that is read for that. `imported_for` is the instrument of `new`, if it is an import.
///
/// The entries of a damaged chunk count as missing, so a source that still has them stores them again.
pub(crate) async fn unstored(
    journal: &dyn Journal,
    id: &InquiryId,
    mut new: Archive,
    imported_for: Option<&str>,
    mut inspect: impl FnMut(&Archive),
) -> Result<Archive, EngineError> {
    let times = new.times();
    let Some((&first, &last)) = times.first().zip(times.last()) else { return Ok(new) };
    let StoredReadings { chunks, mut imports, .. } =
        journal.chunks(id, Chunks::Touching(first..last + TimeSpan::NANOSECOND)).await?;
    // An imported reading never equals one of the watch's own, or one of another instrument.
    let alike = match imported_for {
        Some(instrument) => imports.remove(instrument).unwrap_or_default(),
        None => chunks,
    };
    for chunk in alike {
        // One row from a wrong clock makes the batch touch all chunks, so look for an entry within each chunk.
        let (from, until) = chunk.span().unwrap_or((first, last));
        if times.get(times.partition_point(|time| *time < from)).is_some_and(|time| *time <= until) {
            let Some(stored) = read_chunk(journal, &chunk, None).await? else { continue };
            inspect(&stored);
            let work = move || new.without(&stored.filtered(|time| (first..=last).contains(&time)));
            new = spawn_blocking(work).await.map_err(problem)?;
        }
    }
    Ok(new)
}

/// An archive that has been compressed but not yet stored.
pub(crate) struct Encoded {
    readings: usize,
    bytes: Vec<u8>,
    /// The time range of the readings.
    span: (Timestamp, Timestamp),
}

impl Encoded {
    /// Compresses the archive. The call blocks for up to a second.
    pub(crate) fn of(archive: &Archive) -> Result<Self, EngineError> {
        let span = archive.span().unwrap_or_default();
        Ok(Self { readings: archive.readings(), bytes: archive.encode().map_err(problem)?, span })
    }

    pub(crate) async fn store(self, journal: &dyn Journal) -> Result<Chunk, EngineError> {
        let readings = self.readings as u64;
        let bytes = self.bytes.len() as u64;
        let data = if self.bytes.len() <= MAX_INLINE_BYTES {
            ChunkData::DatedInline(self.bytes, self.span)
        } else {
            ChunkData::DatedBlob(journal.put_blob(self.bytes).await?, self.span)
        };
        Ok(Chunk { readings, bytes, data })
    }
}

/// Returns the bytes of a chunk, or `None` if they are damaged or missing on all members.
pub(super) async fn chunk_bytes(
    store: &dyn AttemptStore,
    chunk: &Chunk,
) -> Result<Option<Vec<u8>>, EngineError> {
    match chunk.inline() {
        Ok(bytes) => Ok(Some(bytes.to_vec())),
        Err(digest) => match store.blob(digest).await {
            Err(JournalError::Damaged { .. }) => Ok(None),
            read => Ok(Some(read?)),
        },
    }
}

/// Reads the readings of a chunk. If `instrument` is given, returns only that instrument's readings. Returns `None` if
/// the chunk is damaged or missing on all members.
///
/// # Errors
/// If the chunk cannot be read now.
pub async fn read_chunk(
    store: &dyn AttemptStore,
    chunk: &Chunk,
    instrument: Option<&str>,
) -> Result<Option<Archive>, EngineError> {
    let Some(bytes) = chunk_bytes(store, chunk).await? else { return Ok(None) };
    let instrument = instrument.map(str::to_owned);
    let decoded = spawn_blocking(move || Archive::decode(&bytes, instrument.as_deref())).await;
    decoded.map_err(problem)?.map(Some).map_err(problem)
}

pub(crate) fn problem(error: impl std::fmt::Display) -> EngineError {
    EngineError::Period { message: error.to_string() }
}
