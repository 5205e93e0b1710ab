//! The section of the sensor forms for a value that was picked from a device's own list.

use inquisitor_manifest::secret::escape_all;
use inquisitor_server::problem::Result;
use serde_json::{Map, Value, json};

use super::json::{number, set};
use super::limits;
use super::unit::{typed_unit, unit_field};
use crate::form::{Field, Form};
use crate::setup::Sensor;

/// A value of a device's list.
pub(super) struct Offered<'a> {
    /// The entry of the plugin's parameter `values` that reads the value.
    pub(super) entry: &'a Map<String, Value>,
    /// The unit that the device names.
    pub(super) unit: Option<&'a str>,
}

impl Offered<'_> {
    /// A device that names its unit needs no questions.
    pub(super) fn fields(&self) -> Vec<Field> {
        match self.unit {
            Some(_) => Vec::new(),
            None => {
                vec![unit_field(), Field::new("scale", "Scale", "0.1 if the value is in tenths. Empty: 1")]
            }
        }
    }

    pub(super) fn apply(&self, sensor: &mut Sensor, form: &Form) -> Result<()> {
        // The device has chosen these texts, so they must not become references to secrets.
        let mut entry = escape_all(&self.entry.clone().into());
        // A setting of the first step, such as the clock, wins over the list's suggestion.
        if let Some(fields) = entry.as_object_mut() {
            fields.retain(|name, _| sensor.instrument["parameters"].get(name).is_none());
        }
        let unit = match self.unit {
            // The entry gets no unit, so that it follows the device if somebody changes the unit there.
            Some(unit) => unit.to_owned(),
            None => {
                let unit = typed_unit(form)?;
                entry["unit"] = unit.as_str().into();
                set(&mut entry, "scale", form.number("scale")?.map(number));
                if let Some(quantity) = inquisitor_check::quantity_of(&unit) {
                    entry["quantity"] = quantity.into();
                }
                unit
            }
        };
        let requirement = json!({ "quantity": entry["quantity"], "unit": unit });
        if let Some(reading) = sensor.reading_mut() {
            *reading = entry;
        }
        sensor.requirement = requirement;
        limits::set_rule(sensor, false);
        Ok(())
    }
}
