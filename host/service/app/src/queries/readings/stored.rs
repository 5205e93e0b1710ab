//! Reads archived readings in windows of time that fit into memory.

use std::borrow::Cow;
use std::ops::Range;

use inquisitor_access::error::Result;
use inquisitor_access::gate::Principal;
use inquisitor_api_types::readings::{ReadingItem, ReadingUse};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_codec::archive::{Archive, Entry, Shape};
use inquisitor_decision::Correction;
use inquisitor_decision::revisions::Revision;
use inquisitor_engine::{Revisions, SeriesReader};
use inquisitor_resources::shares::Share;
use inquisitor_values::Timestamp;

use super::corrections::Corrections;
use super::reader::json;
use crate::queries::recent::room;
use crate::state::App;

/// Archived readings, and the inquiries whose calibrations apply to them.
pub struct Stored {
    readers: Vec<SeriesReader>,
    pub(crate) revisions: Revisions,
    times: Range<Timestamp>,
}

/// The readings of one window of time.
pub(in crate::queries) struct Window {
    // The field is private so that no closure can take the readings and leave their memory's reservation behind.
    readings: Archive,
    _room: Option<Share>,
}

impl Window {
    pub(in crate::queries) fn readings(&self) -> &Archive {
        &self.readings
    }
}

impl Stored {
    pub(in crate::queries) fn new(
        reader: SeriesReader,
        revisions: Revisions,
        times: Range<Timestamp>,
    ) -> Self {
        Self { readers: reader.split(), revisions, times }
    }

    /// Like [`Self::new`], for a reader of one instrument. The windows then follow each other in time.
    pub(super) fn of_one(reader: SeriesReader, revisions: Revisions, times: Range<Timestamp>) -> Self {
        Self { readers: vec![reader], revisions, times }
    }

    /// Returns the windows of each instrument's imports, and then those of the watch's own readings.
    pub(in crate::queries) fn windows(&self) -> Vec<UnreadWindow<'_>> {
        let mut windows = Vec::new();
        for reader in &self.readers {
            windows
                .extend(reader.windows(&self.times).into_iter().map(|times| UnreadWindow { reader, times }));
        }
        windows
    }
}

pub(in crate::queries) struct UnreadWindow<'a> {
    reader: &'a SeriesReader,
    times: Range<Timestamp>,
}

impl UnreadWindow<'_> {
    /// Waits for memory, and reads the window.
    pub(in crate::queries) async fn read(
        self,
        app: &App,
        principal: &Principal,
        corrections: &mut Corrections,
    ) -> Result<Window> {
        let room =
            room(app, principal, usize::try_from(self.reader.at_most(&self.times)).unwrap_or(usize::MAX))
                .await;
        let readings = self.reader.read(app.conductor.as_ref(), self.times).await?;
        for shape in readings.numeric() {
            corrections.note(&shape.instrument, &shape.quantity);
        }
        Ok(Window { readings, _room: room })
    }
}

pub(super) fn item_of(
    Entry { shape, time, provenance, value, uncertainty }: &Entry<'_>,
    revisions: &Revisions,
) -> ReadingItem {
    let (value, value_type) = json(value);
    ReadingItem {
        step: shape.step.clone(),
        instrument: instrument_of(shape, revisions).into_owned(),
        round: provenance.round,
        index: provenance.index as usize,
        quantity: shape.quantity.clone(),
        value,
        value_type,
        unit: shape.unit.clone(),
        uncertainty: *uncertainty,
        confidence: shape.confidence,
        time: Rfc3339(*time),
        attributes: shape.attributes.iter().map(|(name, value)| (name.clone(), json(value).0)).collect(),
        used: ReadingUse::Unlisted,
        exclusion: None,
    }
}

/// Returns the name of an instrument in an export, which tells imported readings from the host's own.
pub(super) fn instrument_of<'s>(shape: &'s Shape, revisions: &Revisions) -> Cow<'s, str> {
    if !shape.is_imported() {
        return shape.instrument.as_str().into();
    }
    let is_declared = |name: &str| revisions.iter().any(|one| one.plan.instruments.contains_key(name));
    Revision::Imported.name(&shape.instrument, is_declared).into()
}

/// Returns a reading's value after calibration, or `None` if it is no number.
pub(super) fn corrected(entry: &Entry<'_>, revisions: &Revisions, corrections: &Corrections) -> Option<f64> {
    Some(correction_of(entry, revisions, corrections).apply(entry.value.as_f64()?))
}

pub(in crate::queries) fn correction_of<'r>(
    entry: &Entry<'_>,
    revisions: &'r Revisions,
    corrections: &Corrections,
) -> Correction<'r> {
    let Shape { quantity, unit, .. } = entry.shape;
    corrections.of(&revisions.at(entry.time).plan, &instrument_of(entry.shape, revisions), quantity, unit)
}
