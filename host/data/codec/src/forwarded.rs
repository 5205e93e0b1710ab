//! The row in which a site forwards the rounds of one step. The centre stores it as a pushed row.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use inquisitor_model::loss::Loss;
use inquisitor_model::reading::{Observation, Observed};
use inquisitor_values::{Failure, Timestamp};
use serde::{Deserialize, Serialize};

use crate::archive::{Archive, ArchiveError, Provenance};

/// Any number of rounds of one step. Each reading has its time.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Forwarded {
    /// The readings of all rounds but the last, as the Base64 of an [`Archive`].
    #[serde(default, skip_serializing_if = "String::is_empty")]
    earlier: String,
    /// The readings of the last round. An archive would drop the attributes that say how long a value stands.
    #[serde(default, skip_serializing_if = "Observation::is_empty")]
    last: Observation,
    /// The data that the site could not read or keep.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub losses: Vec<Loss>,
    /// Why the last round has no readings, if it has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failure: Option<Failure>,
    /// Whether the site took the readings before it knew of the watch's last edit. The centre sets this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_before_edit: bool,
}

impl Forwarded {
    /// Packs the readings of these rounds, which are in the order of time.
    ///
    /// # Errors
    /// If they cannot be compressed.
    pub fn of(mut rounds: Vec<Observation>) -> Result<Self, ArchiveError> {
        let last = rounds.pop().unwrap_or_default();
        let mut archive = Archive::default();
        for observation in rounds {
            let observed =
                Observed { instrument: "".into(), step: String::new(), time: Timestamp::EPOCH, observation };
            archive.add_round(observed, Provenance::default(), false);
        }
        let earlier = if archive.is_empty() { String::new() } else { BASE64.encode(archive.encode()?) };
        Ok(Self { earlier, last, ..Self::default() })
    }

    /// Returns all readings.
    ///
    /// # Errors
    /// If the row is damaged.
    pub fn readings(&self) -> Result<Observation, String> {
        let mut all = Observation::default();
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
        Ok(all)
    }
}
