//! The excursions that a requirement permits.

use serde::Serialize;

/// An entry of a requirement's `allow`.
#[derive(Serialize, Default, PartialEq)]
pub(crate) struct Allowance {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) up_to: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) down_to: Option<f64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) per_excursion: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) in_total: Option<String>,
}
