//! Readings that were excluded.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A reading that an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Exclusion {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the step.
    pub step: String,
    /// Position of the reading in the step's observation: readings first, then the rows of each series.
    pub index: usize,
    /// Name of the quantity.
    pub quantity: String,
    /// The reading's value, in `unit`; `None` if it is not a number.
    pub value: Option<f64>,
    /// UCUM code of the reading's unit.
    pub unit: String,
    /// Nanoseconds since the Unix epoch.
    pub time: i64,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host, such as `minimum_confidence`.
    pub axiom: Option<usize>,
    /// The rule in words, such as `temperature within [-273.15, 100] °C`.
    pub rule: String,
    /// How far beyond the rule the reading lies, in the axiom's unit; `None` if the rule has no distance.
    pub margin: Option<f64>,
}

/// How many readings of an instrument an axiom excluded.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ExclusionCount {
    /// Id of the instrument.
    pub instrument: String,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule in words.
    pub rule: String,
    /// Readings excluded.
    pub readings: usize,
}
