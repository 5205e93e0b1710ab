//! Holds the chunks of a range in their compressed form, and unpacks one instrument at a time.

use std::ops::Range;

use inquisitor_codec::archive::Archive;
use inquisitor_values::Timestamp;

use super::chunks::problem;
use crate::error::EngineError;

/// The readings of a range, at a few bytes each. Each chunk is read from the disk only once, although it may have
/// readings of all instruments.
pub(crate) struct PackedSeries {
    /// The bytes of each chunk, with its instrument if it is an import.
    pub(super) chunks: Vec<(Option<String>, Vec<u8>)>,
    pub(super) unarchived: Archive,
    pub(super) times: Range<Timestamp>,
}

impl PackedSeries {
    /// Returns the instruments that have imports.
    pub(crate) fn imported(&self) -> impl Iterator<Item = &String> {
        self.chunks.iter().filter_map(|(instrument, _)| instrument.as_ref())
    }

    /// Returns the readings of one instrument, or of all. Fails if there are more than `most`.
    pub(crate) fn unpack(&self, instrument: Option<&str>, most: u64) -> Result<Archive, EngineError> {
        let mut all = Gathering::new(self.times.clone(), most);
        for (imported_for, bytes) in &self.chunks {
            if imported_for.as_deref().zip(instrument).is_none_or(|(own, wanted)| own == wanted) {
                all.add(Archive::decode(bytes, instrument).map_err(problem)?)?;
            }
        }
        Ok(all.finish(&self.unarchived.of_instrument(instrument)))
    }
}

/// Joins the readings of a range, chunk by chunk.
pub(super) struct Gathering {
    all: Archive,
    times: Range<Timestamp>,
    most: u64,
}

impl Gathering {
    pub(super) fn new(times: Range<Timestamp>, most: u64) -> Self {
        Self { all: Archive::default(), times, most }
    }

    pub(super) fn add(&mut self, chunk: Archive) -> Result<(), EngineError> {
        let is_inside = |time| self.times.contains(&time);
        if chunk.span().is_none_or(|(first, last)| is_inside(first) && is_inside(last)) {
            self.all.extend(chunk);
        } else {
            self.all.extend(chunk.filtered(is_inside));
        }
        if self.all.readings() as u64 > self.most {
            return Err(too_many(self.most));
        }
        Ok(())
    }

    /// Adds the rounds that are not archived yet, and returns the readings in chronological order.
    pub(super) fn finish(mut self, unarchived: &Archive) -> Archive {
        self.all.extend(unarchived.filtered(|time| self.times.contains(&time)));
        self.all.filtered(|_| true)
    }
}

pub(crate) fn too_many(most: u64) -> EngineError {
    let message = format!(
        "the range has more than {most} readings that must be judged together; choose a shorter range or one instrument, or export the readings as CSV"
    );
    EngineError::Range { message }
}
