//! Stores and reads archives as chunks.

use inquisitor_codec::archive::Archive;
use inquisitor_journal::lineage::{Chunk, ChunkData, Chunks, StoredReadings};
use inquisitor_journal::{AttemptStore, Journal, JournalError};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use crate::error::EngineError;

/// The largest chunk, in bytes, that is stored inline. A larger chunk is stored as a blob. Small chunks are
/// not stored as blobs, because each would waste much of a file system block.
const MAX_INLINE_BYTES: usize = 32 << 10;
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
