//! Reads the readings of a range of time, from chunks and from the rounds that are not archived yet.

use std::ops::Range;
use std::sync::Arc;

use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _};
use inquisitor_codec::archive::Archive;
use inquisitor_decision::revisions::Combined;
use inquisitor_journal::lineage::{Chunk, Chunks, StoredReadings};
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_model::reading::Observed;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{TimeSpan, Timestamp};

use super::chunks::{Collected, collect, problem, read_chunk};
use super::revisions::Revisions;
use crate::error::EngineError;

/// The approximate number of readings in each part that [`SeriesReader::windows`] returns. A part is larger
/// if a single chunk has more readings.
const WINDOW: u64 = 250_000;
/// The number of chunks that are read and unpacked concurrently.
const CHUNKS_AT_ONCE: usize = 2;

/// A snapshot of the readings of a lineage, which is an inquiry and its predecessors.
#[derive(Default)]
pub struct SeriesReader {
    chunks: Vec<Chunk>,
    unarchived: Archive,
    instrument: Option<String>,
    imported_from: Option<Timestamp>,
}

impl SeriesReader {
    /// Creates a reader that reads only these chunks.
    pub fn of_chunks(chunks: Vec<Chunk>, instrument: Option<&str>) -> Self {
        Self { chunks, instrument: instrument.map(str::to_owned), ..Self::default() }
    }

    /// A reader of readings that are in memory.
    pub fn of_archive(unarchived: Archive) -> Self {
        Self { unarchived, ..Self::default() }
    }

    /// Opens a reader for the `wanted` chunks of these inquiries and for their rounds that are not archived
    /// yet. If `instrument` is given, only that instrument is read.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn open(
        journal: &dyn Journal,
        revisions: &Revisions,
        wanted: Chunks,
        instrument: Option<&str>,
    ) -> Result<Self, EngineError> {
        let stored = journal.chunks(&revisions.newest.id, wanted).await?;
        Self::of_stored(journal, stored, &Vec::from_iter(revisions.iter().cloned()), instrument).await
    }

    /// Opens a reader for the chunks in `stored`, and for the rounds of `inquiries` that these chunks lack.
    ///
    /// # Errors
    /// If the journal cannot be read.
    pub async fn of_stored(
        journal: &dyn Journal,
        stored: StoredReadings,
        inquiries: &[Arc<Inquiry>],
        instrument: Option<&str>,
    ) -> Result<Self, EngineError> {
        let StoredReadings { mut links, chunks, lineage, imported_from } = stored;
        let mut reader = Self { imported_from, ..Self::of_chunks(chunks, instrument) };
        for inquiry in inquiries {
            let mut archived = links.remove(&inquiry.id).map(|link| link.archived).unwrap_or_default();
            loop {
                let Collected { archive, is_complete } =
                    collect(journal, inquiry, instrument, &mut archived, &lineage, 0).boxed().await?;
                reader.unarchived.extend(archive);
                if is_complete {
                    break;
                }
            }
        }
        Ok(reader)
    }

    /// Returns the time of the earliest imported reading in the chunks that were opened.
    pub(crate) fn imported_from(&self) -> Option<Timestamp> {
        self.imported_from
    }

    /// Returns the number of readings in a closed period's time that the period does not have, because they arrived
    /// after it had closed. `own` is the period's chunk, unless retention has removed it.
    ///
    /// # Errors
    /// If a chunk cannot be read.
    pub async fn late_readings(
        &self,
        journal: &dyn Journal,
        times: Range<Timestamp>,
        own: Option<Chunk>,
    ) -> Result<u64, EngineError> {
        let mut others = self.chunks.iter().filter(|chunk| Some(*chunk) != own.as_ref());
        let in_rounds = self.unarchived.filtered(|time| times.contains(&time)).readings();
        if in_rounds == 0 && !others.any(|chunk| chunk.touches(&times)) {
            return Ok(0);
        }
        let all = self.read(journal, times.clone(), u64::MAX).await?.readings();
        let signed =
            Self::of_chunks(Vec::from_iter(own), None).read(journal, times, u64::MAX).await?.readings();
        Ok(all.saturating_sub(signed) as u64)
    }

    /// Returns an upper bound on the number of readings in the range.
    pub fn at_most(&self, times: &Range<Timestamp>) -> u64 {
        self.chunks.iter().filter(|chunk| chunk.touches(times)).map(|chunk| chunk.readings).sum::<u64>()
            + self.unarchived.readings() as u64
    }

    /// Divides a range into parts that fit into memory, oldest first.
    pub fn windows(&self, times: &Range<Timestamp>) -> Vec<Range<Timestamp>> {
        let mut ends: Vec<(Timestamp, u64)> = self
            .chunks
            .iter()
            .filter_map(|chunk| Some((chunk.span()?.1 + TimeSpan::NANOSECOND, chunk.readings)))
            .collect();
        ends.sort_unstable();
        let mut windows = Vec::new();
        let mut from = times.start;
        let mut readings = 0;
        for (end, more) in ends.into_iter().filter(|(end, _)| times.contains(end)) {
            readings += more;
            if readings >= WINDOW {
                windows.push(from..end);
                (from, readings) = (end, 0);
            }
        }
        windows.push(from..times.end);
        windows
    }

    /// Returns the end of a range, as much of it as has about twice the readings of one of its [`Self::windows`].
    pub fn latest_window(&self, times: &Range<Timestamp>) -> Range<Timestamp> {
        // The last window may be nearly empty.
        let windows = self.windows(times);
        windows[windows.len().saturating_sub(2)].start..times.end
    }

    /// Returns the readings of a time range in chronological order.
    ///
    /// # Errors
    /// If there are more than `most` readings, or a chunk cannot be read.
    pub async fn read(
        &self,
        journal: &dyn Journal,
        times: Range<Timestamp>,
        most: u64,
    ) -> Result<Archive, EngineError> {
        let within = |archive: Archive| {
            let times = times.clone();
            spawn_blocking(move || archive.filtered(|time| times.contains(&time)))
                .map(|done| done.map_err(problem))
        };
        let touched = self.chunks.iter().filter(|chunk| chunk.touches(&times));
        let parts = Vec::from_iter(
            touched.map(|chunk| read_chunk(journal, chunk, self.instrument.as_deref()).boxed()),
        );
        let mut parts = futures::stream::iter(parts).buffered(CHUNKS_AT_ONCE).boxed();
        let mut all = Archive::default();
        while let Some(part) = parts.try_next().await? {
            let is_inside =
                part.span().is_none_or(|(first, last)| times.contains(&first) && times.contains(&last));
            all.extend(if is_inside { part } else { within(part).await? });
            if all.readings() as u64 > most {
                let message = format!(
                    "the range has more than {most} readings; choose a shorter range or one instrument, or export the readings as CSV"
                );
                return Err(EngineError::Range { message });
            }
        }
        let latest = self.unarchived.filtered(|time| times.contains(&time));
        if let Some((first, last)) = latest.span() {
            // The archiver will leave out the rows that a chunk already has.
            let stored = all.filtered(|time| (first..=last).contains(&time));
            all.extend(latest.without(&stored));
        }
        within(all).await
    }
}

/// Converts the archive to observations that have the instrument ids of the combined plan `question`. Late
/// readings from instruments that are not in that plan are left out.
pub fn observed_for(archive: Archive, question: &Combined) -> Vec<Observed> {
    let archive =
        question.renamed.iter().fold(archive, |archive, (id, until, name)| archive.renamed(id, *until, name));
    archive
        .into_observed()
        .into_iter()
        .filter(|one| question.plan.instruments.contains_key(&one.instrument))
        .collect()
}
