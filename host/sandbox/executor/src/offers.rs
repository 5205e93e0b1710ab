//! Reads the list of values that a device offers, which a plugin gives for a step with the parameter `list`.

use inquisitor_model::reading::{Observation, Reading, Value};
use serde::Serialize;

/// The step parameter that asks a plugin for its list.
pub const LIST: &str = "list";

/// The attributes that make a text reading an offer. `docs/reference/contract.md` describes them.
const ENTRY: &str = "inquisitor:offer";
const VALUE: &str = "inquisitor:offer-value";
const UNIT: &str = "inquisitor:offer-unit";
const NOTE: &str = "inquisitor:offer-note";

/// One value that a device offers.
#[derive(Debug, PartialEq, Serialize)]
pub struct Offer {
    /// The name by which people know the value.
    pub name: String,
    /// The entry of the plugin's parameter `values` that reads the value.
    pub entry: serde_json::Map<String, serde_json::Value>,
    /// The present value, if the device has a good one.
    pub value: Option<f64>,
    /// The UCUM code of the device's unit, if it is known.
    pub unit: Option<String>,
    /// Why there is no value, or else what is known about a unit without a code.
    pub note: Option<String>,
}

/// Returns the offers among the readings.
pub fn among(observation: &Observation) -> Vec<Offer> {
    observation.readings.iter().filter_map(offer).collect()
}

fn offer(reading: &Reading) -> Option<Offer> {
    let text = |value: Option<&Value>| match value {
        Some(Value::Text(text)) => Some(text.clone()),
        _ => None,
    };
    let attribute = |name: &str| reading.attributes.get(name);
    Some(Offer {
        name: text(Some(&reading.value))?,
        entry: serde_json::from_str(&text(attribute(ENTRY))?).ok()?,
        value: attribute(VALUE).and_then(Value::as_f64),
        unit: text(attribute(UNIT)),
        note: text(attribute(VALUE)).or_else(|| text(attribute(NOTE))),
    })
}
