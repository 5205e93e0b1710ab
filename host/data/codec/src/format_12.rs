//! Reads the rows in which a site of data format 12 has forwarded its rounds. An upgrade may find them in the inbox of a
//! centre, and in the outbox of a site.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Observed};
use serde::Deserialize;

use crate::archive::Archive;

/// Any number of rounds of one step. Each reading has its time.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub struct ForwardedRow {
    /// The readings of all rounds but the last, as the Base64 of an [`Archive`].
    earlier: String,
    last: Observation,
    /// The data that the site could not read or keep.
    pub losses: Vec<Loss>,
}

impl ForwardedRow {
    /// Adds the readings to an observation.
    ///
    /// # Errors
    /// If the row is damaged.
    pub fn add_readings_to(&self, all: &mut Observation) -> Result<(), String> {
        if !self.earlier.is_empty() {
            let bytes = BASE64.decode(&self.earlier).map_err(|error| error.to_string())?;
            let archive = Archive::decode(&bytes, None).map_err(|error| error.to_string())?;
            for Observed { observation, .. } in archive.into_observed() {
                all.readings.extend(observation.readings);
                all.series.extend(observation.series);
            }
        }
        all.readings.extend_from_slice(&self.last.readings);
        all.series.extend_from_slice(&self.last.series);
        Ok(())
    }
}
