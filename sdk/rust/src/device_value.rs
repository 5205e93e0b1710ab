//! A value of a device together with its neighbours: the places that state its id, status, unit and scale.

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;
use std::ops::RangeInclusive;

use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::code::{self, Code, Held};
use crate::error::Error;
use crate::meaning::{DeviceUnit, Meaning, Raw};
use crate::reading::Reading;

/// The powers of ten that SunSpec allows. A device marks a missing one with a number outside this range.
const EXPONENTS: RangeInclusive<i32> = -10..=10;

/// The parameters of a [`Meaning`], and the addresses at which the device says more about the value.
///
/// Flatten it into the parameters that select the value. An address is a text in the driver's own notation. The methods
/// take a function `at`, which returns what the device holds at an address, or why that could not be read. Each error
/// continues a sentence that begins with the name of the value or the address.
///
/// ```
/// # use inquisitor_sdk::{DeviceUnit, DeviceValue, Raw};
/// let value: DeviceValue = serde_json::from_str(r#"{"quantity": "temperature", "status": {"state": ["ok"]}}"#)?;
/// let read = |state: &str| value.reading(Raw::Double(4.5), &DeviceUnit::Ucum("Cel"), |_| Ok(state.into()));
/// assert!(read("ok").is_ok());
/// assert_eq!(read("unplugged").unwrap_err(), "has the status `unplugged` at `state`, which is not a good one; check the probe");
/// # Ok::<(), serde_json::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct DeviceValue(Fields);

#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
struct Fields {
    #[serde(flatten)]
    meaning: Meaning,
    /// The id that the device must hold at each address. In a list or a table, the ids select the entry.
    #[serde(default, rename = "where")]
    ids: BTreeMap<String, Code>,
    /// The good statuses at each address. With any other status, there is no reading.
    #[serde(default)]
    status: BTreeMap<String, Vec<Code>>,
    /// The address at which the device names the unit that the value has after scaling.
    unit_at: Option<String>,
    /// The UCUM code for each name or number at `unit_at`, as `units: { "1": Cel, "2": "[degF]" }`.
    #[serde(default)]
    units: BTreeMap<String, String>,
    /// The address of a power of ten by which the number is multiplied, such as a scale factor of SunSpec.
    exponent_at: Option<String>,
}

/// The names of all [`Fields`].
#[rustfmt::skip]
const NAMES: &[&str] = &[
    "accuracy", "exponent_at", "full_range", "invalid", "offset", "quantity", "scale", "status", "unit", "unit_at", "units",
    "where",
];

/// serde does not tell an outer `deny_unknown_fields` which fields a nested `flatten` takes, so this names them.
impl<'de> Deserialize<'de> for DeviceValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_struct("DeviceValue", NAMES, FieldsVisitor).map(Self)
    }
}

/// A derived schema would only refer to the fields, so they would not be listed beside the driver's own.
impl JsonSchema for DeviceValue {
    fn schema_name() -> Cow<'static, str> {
        "DeviceValue".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Fields::json_schema(generator)
    }
}

struct FieldsVisitor;

impl<'de> Visitor<'de> for FieldsVisitor {
    type Value = Fields;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("the parameters of a value")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Fields, A::Error> {
        Fields::deserialize(MapAccessDeserializer::new(map))
    }
}

impl DeviceValue {
    /// The quantity, unit, scale and accuracy that the manifest states.
    pub fn meaning(&self) -> &Meaning {
        &self.0.meaning
    }

    /// The address at which the device names the unit.
    pub fn unit_at(&self) -> Option<&str> {
        self.0.unit_at.as_deref()
    }

    /// Whether the text at `unit_at` becomes the unit as it is, because the parameters have neither `unit` nor `units`.
    pub fn takes_any_unit(&self) -> bool {
        self.0.meaning.unit.is_none() && self.0.units.is_empty()
    }

    /// The address of the power of ten.
    pub fn exponent_at(&self) -> Option<&str> {
        self.0.exponent_at.as_deref()
    }

    /// The addresses of the ids.
    pub fn id_addresses(&self) -> impl Iterator<Item = &str> {
        self.0.ids.keys().map(String::as_str)
    }

    /// The addresses of all neighbours. Read them in one request with the value, if the protocol allows that.
    pub fn neighbours(&self) -> impl Iterator<Item = &str> {
        let Fields { ids, status, unit_at, exponent_at, .. } = &self.0;
        ids.keys().chain(status.keys()).chain(unit_at).chain(exponent_at).map(String::as_str)
    }

    /// A name for the value's [`Channel`](crate::Channel): its address, followed by its ids.
    pub fn name(&self, address: impl fmt::Display) -> String {
        self.0.ids.values().fold(address.to_string(), |name, id| format!("{name} {id}"))
    }

    /// Checks what the schema cannot express. `pointer` is the place of these parameters, such as `/values/0`.
    ///
    /// # Errors
    /// As for [`Meaning::check`], or if a neighbour is incomplete.
    pub fn check(&self, pointer: &str) -> Result<(), Error> {
        let Fields { meaning, status, unit_at, units, .. } = &self.0;
        if let Some((address, _)) = status.iter().find(|(_, good)| good.is_empty()) {
            let problem = format!("names no good status for `{address}`, so there would never be a reading");
            return Err(Error::invalid(format!("{pointer}/status"), problem));
        }
        match unit_at {
            Some(_) => meaning.check_accuracy(pointer),
            None if units.is_empty() => meaning.check(pointer),
            None => Err(Error::invalid(format!("{pointer}/units"), "needs `unit_at` too")),
        }
    }

    /// Like [`Self::check`], for a protocol that has no units of its own.
    ///
    /// # Errors
    /// Also if the parameters name no unit.
    pub fn check_with_unit(&self, pointer: &str) -> Result<(), Error> {
        if self.0.meaning.unit.is_none() && self.0.unit_at.is_none() {
            let problem =
                "needs a unit, as `unit: Cel` or `unit: \"1\"`, or `unit_at` if the device names it";
            return Err(Error::invalid(pointer, problem));
        }
        self.check(pointer)
    }

    /// Returns the entry of a list or a table that has the ids. `at` looks up an address in an entry.
    ///
    /// # Errors
    /// Unless exactly one entry has them.
    pub fn select<E>(
        &self,
        entries: impl IntoIterator<Item = E>,
        at: impl Fn(&E, &str) -> Result<Held, String>,
    ) -> Result<E, String> {
        let mut found = Vec::from_iter(entries);
        found.retain(|entry| self.check_ids(|address| at(entry, address)).is_ok());
        if found.len() == 1 {
            return Ok(found.remove(0));
        }
        let ids = Vec::from_iter(self.0.ids.iter().map(|(address, id)| format!("`{id}` at `{address}`")));
        let ids = ids.join(" and ");
        Err(match found.len() {
            0 => format!("is missing: no entry has {ids}"),
            count => format!(
                "is unclear: {count} entries have {ids}; add a field that tells them apart to `where`"
            ),
        })
    }

    /// Checks that the value belongs to the probe that the manifest means.
    ///
    /// # Errors
    /// If an id differs or cannot be read.
    pub fn check_ids(&self, at: impl Fn(&str) -> Result<Held, String>) -> Result<(), String> {
        for (address, id) in &self.0.ids {
            let held = neighbour("id", address, &at)?;
            if !id.matches(&held) {
                return Err(format!("has the id `{:.60}` at `{address}`, and not `{id}`", code::text(&held)));
            }
        }
        Ok(())
    }

    /// Checks that each status is good.
    ///
    /// # Errors
    /// If a status is bad or cannot be read.
    pub fn check_status(&self, at: impl Fn(&str) -> Result<Held, String>) -> Result<(), String> {
        for (address, good) in &self.0.status {
            let held = neighbour("status", address, &at)?;
            if !good.iter().any(|code| code.matches(&held)) {
                let status = code::text(&held);
                return Err(format!(
                    "has the status `{status:.60}` at `{address}`, which is not a good one; check the probe"
                ));
            }
        }
        Ok(())
    }

    /// The UCUM code of the reading's unit. `device_unit` is what the protocol itself says.
    ///
    /// # Errors
    /// If the unit is in doubt.
    pub fn unit(
        &self,
        device_unit: &DeviceUnit,
        at: impl Fn(&str) -> Result<Held, String>,
    ) -> Result<String, String> {
        let Fields { meaning, unit_at, units, .. } = &self.0;
        let Some(address) = unit_at else { return meaning.unit_of(device_unit).map(str::to_owned) };
        let held = neighbour("unit", address, &at)?;
        let name = code::text(&held);
        let unit = match units.iter().find(|(known, _)| code::is_code(known, &held)) {
            Some((_, unit)) => unit.clone(),
            None if units.is_empty() && held.is_string() => name,
            None => {
                return Err(format!(
                    "has the unit `{name:.60}` at `{address}`; add its UCUM code to `units`"
                ));
            }
        };
        match &meaning.unit {
            Some(stated) if *stated != unit => Err(crate::meaning::other_unit(&unit, stated)),
            _ => Ok(unit),
        }
    }

    /// The reading of a value.
    ///
    /// # Errors
    /// As for [`Meaning::reading`], or if a neighbour speaks against the value or cannot be read.
    pub fn reading(
        &self,
        raw: Raw,
        device_unit: &DeviceUnit,
        at: impl Fn(&str) -> Result<Held, String>,
    ) -> Result<Reading, String> {
        self.check_ids(&at)?;
        self.check_status(&at)?;
        let unit = self.unit(device_unit, &at)?;
        self.0.meaning.reading_in(&unit, raw, self.exponent(&at)?)
    }

    fn exponent(&self, at: impl Fn(&str) -> Result<Held, String>) -> Result<i32, String> {
        let Some(address) = &self.0.exponent_at else { return Ok(0) };
        let held = neighbour("scale", address, at)?;
        let text = code::text(&held);
        let number = text.parse::<f64>().ok();
        let exponent = EXPONENTS.into_iter().find(|exponent| number == Some(f64::from(*exponent)));
        exponent
            .ok_or_else(|| format!("has the power of ten `{text:.60}` at `{address}`, which cannot be right"))
    }
}

fn neighbour(what: &str, address: &str, at: impl Fn(&str) -> Result<Held, String>) -> Result<Held, String> {
    at(address).map_err(|why| format!("has no {what}: `{address}` {why}"))
}
