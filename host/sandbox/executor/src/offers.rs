//! Reads the list of values that a device offers, which a plugin gives for a step with the parameter `list`.

use inquisitor_model::reading::{Observation, Reading, Value};
use inquisitor_model::reserved::{Offered, Reserved};
use serde::Serialize;

/// The step parameter that asks a plugin for its list.
pub const LIST: &str = "list";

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
    let Value::Text(name) = &reading.value else { return None };
    let Offered { entry, value, unit, note } = Reserved(&reading.attributes).offer()?;
    Some(Offer {
        name: name.clone(),
        entry,
        value,
        unit: unit.map(str::to_owned),
        note: note.map(str::to_owned),
    })
}
