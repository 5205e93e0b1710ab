//! The identity of a series within its watch.

use inquisitor_values::InstrumentId;

/// Identifies the readings of one probe, across the revisions of a watch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SeriesKey<'a> {
    /// The instrument that took the readings.
    pub instrument: &'a InstrumentId,
    /// The channel, or `None` for the instrument as a whole.
    pub channel: Option<&'a str>,
    /// The name of the quantity.
    pub quantity: &'a str,
}

impl<'a> SeriesKey<'a> {
    /// Returns the key of a quantity at the instrument as a whole.
    pub fn whole(instrument: &'a InstrumentId, quantity: &'a str) -> Self {
        Self { instrument, channel: None, quantity }
    }
}
