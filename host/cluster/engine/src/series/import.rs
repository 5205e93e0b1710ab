//! Stores readings from before a watch began as a chunk of its series.

use std::collections::BTreeSet;

use inquisitor_codec::archive::{Archive, Provenance, Shape};
use inquisitor_journal::Journal;
use inquisitor_journal::lineage::Chunk;
use inquisitor_model::reading::{Observed, Value};
use inquisitor_model::reserved::IMPORTED;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, Timestamp};

use super::chunks::{Encoded, problem, unstored};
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
    let instrument = observed.instrument.clone();
    let mut archive = Archive::default();
    // Exports often overlap, so equal rows count once.
    archive.add_round(observed, Provenance::default(), true);
    let shape = archive.numeric().next().cloned();
    let mut imported_before = BTreeSet::new();
    let note_imports = |stored: &Archive| {
        for entry in stored.entries() {
            let is_alike = |own: &Shape| own.series() == entry.shape.series();
            if shape.as_ref().is_some_and(is_alike) {
                imported_before.insert(entry.time);
            }
        }
    };
    let new = unstored(journal, id, archive, Some(&instrument), note_imports).await?;
    if new.is_empty() {
        return Ok(ImportedChunk::Known);
    }
    if let Some(time) = new.times().into_iter().find(|time| imported_before.contains(time)) {
        return Ok(ImportedChunk::Differs(time));
    }
    let encoded = spawn_blocking(move || Encoded::of(&new.filtered(|_| true))).await.map_err(problem)??;
    encoded.store(journal).await.map(ImportedChunk::New)
}
