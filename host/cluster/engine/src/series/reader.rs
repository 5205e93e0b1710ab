//! Reads the readings of a range of time, from chunks and from the rounds that are not archived yet.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use futures::{FutureExt as _, StreamExt as _, TryStreamExt as _};
use inquisitor_codec::archive::Archive;
use inquisitor_decision::revisions::{Combined, swapped_with};
use inquisitor_journal::lineage::{Chunk, Chunks, StoredReadings};
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_model::reading::Observed;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{TimeSpan, Timestamp};

use super::chunks::{chunk_bytes, problem, read_chunk, unstored};
use super::damage::{DamagedChunk, check_rounds};
use super::head::Head;
use super::packed::{Gathering, PackedSeries};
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
    /// The chunks of imported readings, by their instrument.
    imports: BTreeMap<String, Vec<Chunk>>,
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
        let StoredReadings { mut links, chunks, lineage, mut blocks, imports } = stored;
        let imported_from = imports.values().flatten().filter_map(Chunk::span).map(|(first, _)| first).min();
        let mut reader = Self { imports, imported_from, ..Self::of_chunks(chunks, instrument) };
        reader.retain_imports(|id| instrument.is_none_or(|wanted| wanted == id));
        // After a swap, the rounds of another instrument may have late readings of this one.
        let was_swapped = instrument.is_some_and(|id| {
            inquiries.windows(2).any(|pair| swapped_with(&pair[0].plan, &pair[1].plan, id).is_some())
        });
        let collected = if was_swapped { None } else { instrument };
        for inquiry in inquiries {
            let mut head = Head::new(journal, inquiry, &lineage, 0);
            if let Some(blocks) = blocks.remove(&inquiry.id) {
                for block in blocks {
                    head.add_block(block, collected).boxed().await?;
                }
            } else if let Some(mut link) = links.remove(&inquiry.id) {
                head.add_records(&mut link.archived, collected).boxed().await?;
                let own = std::mem::take(&mut head.archive);
                head.archive = unstored(journal, &inquiry.id, own, None, |_| ()).boxed().await?;
            }
            reader.unarchived.extend(if instrument.is_some() {
                head.archive.of_instrument(instrument)
            } else {
                head.archive
            });
        }
        Ok(reader)
    }

    /// Returns a reader for one instrument of this snapshot.
    #[must_use]
    pub fn of_instrument(&self, id: &str) -> Self {
        let imports = self.imports.get_key_value(id).map(|(id, chunks)| (id.clone(), chunks.clone()));
        Self {
            imports: BTreeMap::from_iter(imports),
            unarchived: self.unarchived.of_instrument(Some(id)),
            imported_from: self.imported_from,
            ..Self::of_chunks(self.chunks.clone(), Some(id))
        }
    }

    /// Leaves out the imports of the instruments that are not wanted.
    pub fn retain_imports(&mut self, is_wanted: impl Fn(&str) -> bool) {
        self.imports.retain(|instrument, _| is_wanted(instrument));
    }

    /// Returns a reader for the imports of each instrument, and last one for the watch's own readings. The imports of all
    /// instruments cover the same months, so [`Self::windows`] cannot separate them.
    pub fn split(mut self) -> Vec<Self> {
        let imports = std::mem::take(&mut self.imports).into_iter();
        imports.map(|own| Self { imports: [own].into(), ..Self::default() }).chain([self]).collect()
    }

    /// Returns the chunks that may have readings in the range, each with its instrument if it is an import.
    fn touching(&self, times: &Range<Timestamp>) -> Vec<(Option<&String>, &Chunk)> {
        let imported =
            self.imports.iter().flat_map(|(id, chunks)| chunks.iter().map(move |chunk| (Some(id), chunk)));
        let own = self.chunks.iter().map(|chunk| (None, chunk));
        imported.chain(own).filter(|(_, chunk)| chunk.touches(times)).collect()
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
        let (all, _) = self.read_sound(journal, times.clone(), u64::MAX).await?;
        let (signed, _) =
            Self::of_chunks(Vec::from_iter(own), None).read_sound(journal, times, u64::MAX).await?;
        Ok(all.readings().saturating_sub(signed.readings()) as u64)
    }

    /// Returns an upper bound on the number of readings in the range.
    pub fn at_most(&self, times: &Range<Timestamp>) -> u64 {
        self.touching(times).iter().map(|(_, chunk)| chunk.readings).sum::<u64>()
            + self.unarchived.readings() as u64
    }

    /// Divides a range into parts that fit into memory, oldest first.
    pub fn windows(&self, times: &Range<Timestamp>) -> Vec<Range<Timestamp>> {
        self.windows_of(times, WINDOW)
    }

    /// Like [`Self::windows`], with parts of about `size` readings.
    pub(crate) fn windows_of(&self, times: &Range<Timestamp>, size: u64) -> Vec<Range<Timestamp>> {
        let mut ends: Vec<(Timestamp, u64)> = self
            .touching(times)
            .iter()
            .filter_map(|(_, chunk)| Some((chunk.span()?.1 + TimeSpan::NANOSECOND, chunk.readings)))
            .collect();
        ends.sort_unstable();
        let mut windows = Vec::new();
        let mut from = times.start;
        let mut readings = 0;
        for (end, more) in ends.into_iter().filter(|(end, _)| times.contains(end)) {
            readings += more;
            if readings >= size {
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

    /// Returns the time from which there are about this many readings before `end`.
    pub(crate) fn start_of_last(&self, readings: u64, end: Timestamp) -> Timestamp {
        let mut ends = Vec::new();
        for chunk in &self.chunks {
            // One row from a clock that is ahead must not make a chunk the latest for ever.
            if let Some((first, last)) = chunk.span().filter(|(first, _)| *first < end) {
                ends.push((if last > Timestamp::now() { first } else { last }, chunk.readings));
            }
        }
        ends.sort_unstable();
        let mut found = 0;
        for (last, more) in ends.into_iter().rev() {
            if found >= readings {
                return last + TimeSpan::NANOSECOND;
            }
            found += more;
        }
        Timestamp::MIN
    }

    /// Fails if a chunk or a round of the range is damaged. A response that is streamed cannot say so once it has begun.
    ///
    /// # Errors
    /// Also if a chunk cannot be read now.
    pub async fn check(&self, journal: &dyn Journal, times: &Range<Timestamp>) -> Result<(), EngineError> {
        for (imported_for, chunk) in self.touching(times) {
            let Some(readings) = read_chunk(journal, chunk, self.instrument.as_deref()).await? else {
                return Err(
                    DamagedChunk { chunk: chunk.clone(), imported_for: imported_for.cloned() }.error()
                );
            };
            check_rounds(&readings, times)?;
        }
        check_rounds(&self.unarchived, times)
    }

    /// Returns all readings of a time range in chronological order.
    ///
    /// # Errors
    /// If a chunk is damaged, or cannot be read now.
    pub async fn read(&self, journal: &dyn Journal, times: Range<Timestamp>) -> Result<Archive, EngineError> {
        let (readings, damaged) = self.read_sound(journal, times.clone(), u64::MAX).await?;
        check_rounds(&readings, &times)?;
        match damaged.first() {
            Some(first) => Err(first.error()),
            None => Ok(readings),
        }
    }

    /// Like [`Self::read`], but returns the damaged chunks beside the readings of the others. Fails if there are more than
    /// `most` readings.
    pub(crate) async fn read_sound(
        &self,
        journal: &dyn Journal,
        times: Range<Timestamp>,
        most: u64,
    ) -> Result<(Archive, Vec<DamagedChunk>), EngineError> {
        let touched = self.touching(&times);
        let parts = Vec::from_iter(
            touched.iter().map(|(_, chunk)| read_chunk(journal, chunk, self.instrument.as_deref()).boxed()),
        );
        let mut parts = futures::stream::iter(parts).buffered(CHUNKS_AT_ONCE).boxed();
        let latest = self.unarchived.filtered(|time| times.contains(&time));
        let mut all = Gathering::new(times, most);
        let mut damaged = Vec::new();
        for &(imported_for, chunk) in &touched {
            match parts.try_next().await?.flatten() {
                Some(part) => {
                    all = spawn_blocking(move || all.add(part).map(|()| all)).await.map_err(problem)??;
                }
                None => {
                    damaged.push(DamagedChunk { chunk: chunk.clone(), imported_for: imported_for.cloned() });
                }
            }
        }
        Ok((spawn_blocking(move || all.finish(&latest)).await.map_err(problem)?, damaged))
    }

    /// Returns the number of bytes that [`Self::pack`] loads.
    pub(crate) fn packed_bytes(&self, times: &Range<Timestamp>) -> u64 {
        self.touching(times).iter().map(|(_, chunk)| chunk.bytes).sum()
    }

    /// Loads the chunks of a range without unpacking them. Also returns those that are damaged.
    pub(crate) async fn pack(
        self,
        journal: &dyn Journal,
        times: Range<Timestamp>,
    ) -> Result<(PackedSeries, Vec<DamagedChunk>), EngineError> {
        let mut chunks = Vec::new();
        let mut damaged = Vec::new();
        for (imported_for, chunk) in self.touching(&times) {
            let imported_for = imported_for.cloned();
            let Some(mut bytes) = chunk_bytes(journal, chunk).await? else {
                damaged.push(DamagedChunk { chunk: chunk.clone(), imported_for });
                continue;
            };
            if chunk.span().is_none() {
                // Before data format 9, a chunk could only be unpacked as a whole.
                let convert = move || Archive::decode(&bytes, None)?.encode();
                bytes = spawn_blocking(convert).await.map_err(problem)?.map_err(problem)?;
            }
            chunks.push((imported_for, bytes));
        }
        Ok((PackedSeries { chunks, unarchived: self.unarchived, times }, damaged))
    }
}

/// Converts the archive to observations that have the instrument ids of the combined plan `question`. Late
/// readings from instruments that are not in that plan are left out.
pub fn observed_for(archive: Archive, question: &Combined) -> Vec<Observed> {
    archive
        .renamed(&question.renamed)
        .into_observed()
        .into_iter()
        .filter(|one| question.plan.instruments.contains_key(&one.instrument))
        .collect()
}
