//! Readings, and whether the finding uses them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;

/// A reading, and whether the finding uses it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReadingItem {
    /// Name of the step that produced the reading.
    pub step: String,
    /// Id of the instrument.
    pub instrument: String,
    /// The round, from 0; more than 0 only in continuous inquiries.
    pub round: u32,
    /// Position among the step's readings in this round, from 0. Single readings come first, then the rows of
    /// each series.
    pub index: usize,
    /// Name of the quantity.
    pub quantity: String,
    /// The value: a number, a text, true or false; bytes as hexadecimal text.
    #[schema(example = json!(21.5))]
    pub value: serde_json::Value,
    /// The type of the value.
    pub value_type: ValueType,
    /// UCUM code; `1` where the value has no unit.
    pub unit: String,
    /// Standard uncertainty (k = 1) in the reading's unit, where one was stated.
    pub uncertainty: Option<f64>,
    /// How much the instrument trusts the reading, from 0 to 1.
    pub confidence: f64,
    /// The reading's own time, or the start of the step if the reading has no time (RFC 3339).
    #[schema(value_type = String)]
    pub time: Rfc3339,
    /// Further attributes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(value_type = BTreeMap<String, serde_json::Value>)]
    pub attributes: BTreeMap<String, serde_json::Value>,
    /// Whether the finding uses it.
    #[serde(rename = "use")]
    pub used: ReadingUse,
    /// The axiom that excluded it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exclusion: Option<ReadingExclusion>,
}

/// The type of a reading's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema, strum::Display)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ValueType {
    /// A real number.
    Number,
    /// An integer.
    Integer,
    /// Text.
    Text,
    /// True or false.
    Boolean,
    /// Bytes.
    Bytes,
}

/// Whether the finding uses a reading.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema, strum::Display)]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum ReadingUse {
    /// The finding uses the reading.
    Used,
    /// An axiom excluded it.
    Excluded,
    /// The reading comes from a diagnosis or calibration step. Findings never use such readings.
    NotCounted,
    /// The inquiry has no finding that could include this reading.
    Undecided,
    /// It is unknown whether the finding uses the reading. A finding lists only the first 1000 exclusions and
    /// counts the rest, and this reading may be among the rest. Imported readings also have this
    /// status, and so do readings from before the history if the watch has an axiom.
    Unlisted,
}

/// Why a reading was excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReadingExclusion {
    /// Position of the axiom in the manifest, from 0; `null` if the rule is the host's own.
    pub axiom: Option<usize>,
    /// A readable description of the rule.
    pub rule: String,
    /// How far the reading lies beyond the axiom's limit, in the axiom's unit; `null` if the axiom does not
    /// define a distance.
    pub margin: Option<f64>,
}

/// The parameters of the list of readings.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ReadingsQuery {
    /// Only readings of the step of this name.
    pub step: Option<String>,
    /// Only readings of this instrument.
    pub instrument: Option<String>,
    /// Only readings of this quantity.
    pub quantity: Option<String>,
    /// Only readings taken at or after this time (RFC 3339).
    pub since: Option<String>,
    /// Maximum number of items on the page. Does not apply to CSV, which contains all readings.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page. Does not apply to CSV.
    pub cursor: Option<String>,
    /// `json` or `csv`; takes precedence over `Accept`.
    #[param(inline)]
    pub format: Option<Format>,
}

// This enum has no doc comments, because they would be published in `openapi.json`. The `format` parameter
// already has a description there.
#[allow(missing_docs)]
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    Json,
    Csv,
}
