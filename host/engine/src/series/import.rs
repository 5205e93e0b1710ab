//! Stores readings from before a watch began as a chunk of its series.

use inquisitor_codec::archive::{Archive, Provenance};
use inquisitor_findings::reading::{IMPORTED, Observed, Value};
use inquisitor_journal::Journal;
use inquisitor_journal::lineage::{Chunk, Chunks};
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, TimeSpan, Timestamp};

use super::SERIES_FORMAT;
use super::chunks::{Encoded, problem, read_chunk, unstored};
use crate::error::EngineError;

/// What an import would add to a series.
pub enum ImportedChunk {
    /// The readings that the series does not have yet.
    New(Chunk),
    /// The series has all of the readings.
    Known,
    /// An earlier import has another value for this time. Most likely, one of the files is that of another sensor.
    Differs(Timestamp),
}

/// Marks the readings of one quantity as imported, and compares them with the series of the inquiry `id`.
///
/// # Errors
/// If the series cannot be read, or the chunk cannot be stored.
pub async fn imported_chunk(
    journal: &dyn Journal,
    id: &InquiryId,
    mut observed: Observed,
) -> Result<ImportedChunk, EngineError> {
    for series in &mut observed.observation.series {
        series.attributes.insert(IMPORTED.to_owned(), Value::Boolean(true));
    }
    let mut archive = Archive::default();
    // Exports often overlap, so equal rows count once.
    archive.add_round(observed, Provenance::default(), true);
    let new = unstored(journal, id, archive).await?;
    if new.is_empty() {
        return Ok(ImportedChunk::Known);
    }
    if let Some(time) = first_taken(journal, id, &new).await? {
        return Ok(ImportedChunk::Differs(time));
    }
    let encoded = spawn_blocking(move || Encoded::of(&new.filtered(|_| true), SERIES_FORMAT))
        .await
        .map_err(problem)??;
    encoded.store(journal).await.map(ImportedChunk::New)
}

/// Returns a time in `new` for which the series already has a reading of the same instrument and quantity.
async fn first_taken(
    journal: &dyn Journal,
    id: &InquiryId,
    new: &Archive,
) -> Result<Option<Timestamp>, EngineError> {
    let Some((shape, (first, last))) = new.numeric().next().zip(new.span()) else { return Ok(None) };
    let times = new.times();
    for chunk in journal.chunks(id, Chunks::Touching(first..last + TimeSpan::NANOSECOND)).await?.chunks {
        let stored = read_chunk(journal, &chunk, Some(&shape.instrument)).await?;
        for entry in stored.entries() {
            let is_alike = entry.shape.is_imported() && entry.shape.quantity == shape.quantity;
            if is_alike && times.binary_search(&entry.time).is_ok() {
                return Ok(Some(entry.time));
            }
        }
    }
    Ok(None)
}
