//! The history of an earlier system, which is added to a watch.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::time::Rfc3339;

/// The largest number of readings in one request.
pub const MAX_READINGS: usize = 50_000;

/// Readings of one quantity from before a watch began.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewImport {
    /// The id of the watch's instrument whose history the readings are.
    #[schema(example = "fridge")]
    pub instrument: String,
    /// The name of the file that the readings come from, for the ledger.
    #[schema(example = "fridge-2025.csv")]
    pub file: String,
    /// The quantity of one of the watch's requirements.
    #[schema(example = "temperature")]
    pub quantity: String,
    /// The UCUM code of the values and their uncertainties.
    #[schema(example = "Cel")]
    pub unit: String,
    /// The standard uncertainty of each value, if the accuracy of the earlier system is known.
    pub uncertainty: Option<f64>,
    /// At most 50,000 readings, in any order.
    pub readings: Vec<ImportedReading>,
}

/// One reading of an earlier system.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ImportedReading {
    /// When it was taken (RFC 3339).
    #[schema(value_type = String)]
    pub time: Rfc3339,
    /// Its value.
    pub value: f64,
}

/// What became of the readings of an import.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
pub struct Imported {
    /// How many were added.
    pub added: u64,
    /// How many were left out because they had been imported before.
    pub repeated: u64,
    /// How many were left out because they are not from before the watch began.
    pub too_late: u64,
}
