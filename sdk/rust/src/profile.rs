//! Profiles say how to recognise a model of device, and what its values mean. They serve only to list values.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::code::{self, Code, Held};
use crate::error::Error;

/// An entry of the parameter that selects an instrument's values.
type Entry = serde_json::Map<String, serde_json::Value>;

/// The parameters of a step for an instrument that can list a device's values with a profile.
#[derive(Debug, Clone, PartialEq, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ProfileStep {
    /// List what the device offers instead of reading. The text narrows the list, unless it is empty.
    pub list: Option<String>,
    /// A profile of your own for the list.
    pub profile: Option<Profile>,
}

impl ProfileStep {
    /// Checks what the schema cannot express.
    ///
    /// # Errors
    /// If the step has a profile, but lists nothing.
    pub fn check(&self) -> Result<(), Error> {
        if self.profile.is_some() && self.list.is_none() {
            return Err(Error::invalid("/profile", "serves only to list values, so it needs `list` too"));
        }
        Ok(())
    }
}

/// What the values of one model of device mean.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Profile {
    /// The maker and the model.
    pub name: String,
    /// How to recognise the model. Without this, the profile fits each device that has its values.
    #[serde(default)]
    pub when: Conditions,
    /// For a Modbus map: whether the registers between its values can be read without any effect.
    #[serde(default)]
    pub read_gaps: bool,
    /// The values to offer.
    #[schemars(length(min = 1, max = 1000))]
    pub values: Vec<ProfileValue>,
}

/// What the device must hold at each address.
#[derive(Debug, Clone, PartialEq, Default, Deserialize, JsonSchema)]
pub struct Conditions(BTreeMap<String, Condition>);

#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(untagged, deny_unknown_fields, expecting = "expected a list of codes, or both `min` and `max`")]
enum Condition {
    /// One of these codes. An empty list accepts any answer.
    OneOf(Vec<Code>),
    /// A number from `min` to `max`.
    Between { min: f64, max: f64 },
}

impl Condition {
    fn accepts(&self, held: &Held) -> bool {
        match self {
            Self::OneOf(codes) => codes.is_empty() || codes.iter().any(|code| code.matches(held)),
            Self::Between { min, max } => {
                code::text(held).parse().is_ok_and(|number: f64| (*min..=*max).contains(&number))
            }
        }
    }
}

impl Conditions {
    /// The addresses to read.
    pub fn addresses(&self) -> impl Iterator<Item = &str> {
        self.0.keys().map(String::as_str)
    }

    /// Checks the conditions. `at` is as for a [`DeviceValue`](crate::DeviceValue).
    ///
    /// # Errors
    /// A sentence about the first address that does not fit.
    pub fn check(&self, at: impl Fn(&str) -> Result<Held, String>) -> Result<(), String> {
        for (address, condition) in &self.0 {
            let held = at(address).map_err(|why| format!("`{address}` {why}"))?;
            if !condition.accepts(&held) {
                return Err(format!("`{address}` holds `{:.60}`", code::text(&held)));
            }
        }
        Ok(())
    }
}

/// One value of a profile, or one column of a table.
#[derive(Debug, Clone, PartialEq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ProfileValue {
    /// The name in the list. A `*` stands for the row of a table, as in `Probe *`.
    name: String,
    /// The address of the name that the device's owner has given to the probe.
    name_at: Option<String>,
    /// The addresses of the probe's ids. Their present values become the entry's `where`.
    #[serde(default)]
    id_at: Vec<String>,
    /// Offer the value only under these conditions, such as a type of probe. Lists of codes join the entry's `status`.
    #[serde(default)]
    pub when: Conditions,
    /// The entry that reads the value, as in a manifest.
    entry: Entry,
}

impl ProfileValue {
    /// Parses the entry as the profile has it. `index` is the value's position in the profile.
    ///
    /// # Errors
    /// If the instrument would not take the entry.
    pub fn parse_entry<T: DeserializeOwned>(&self, index: usize) -> Result<T, Error> {
        serde_json::from_value(self.entry.clone().into())
            .map_err(|problem| Error::invalid(format!("/profile/values/{index}/entry"), problem))
    }

    /// The addresses to read, apart from those in the entry.
    pub fn addresses(&self) -> impl Iterator<Item = &str> {
        self.name_at.iter().chain(&self.id_at).map(String::as_str).chain(self.when.addresses())
    }

    /// The address of the name that the device's owner has given to the probe.
    pub fn name_at(&self) -> Option<&str> {
        self.name_at.as_deref()
    }

    /// The name of the value in a row, such as `Probe 2, Cold room`.
    pub fn name(&self, row: &str, at: impl Fn(&str) -> Result<Held, String>) -> String {
        let name = self.name.replace('*', row);
        match self.name_at.as_deref().and_then(|address| filled(at(address))) {
            Some(given) => format!("{name}, {given}"),
            None => name,
        }
    }

    /// The entry for a manifest, which is tied to the probe that the device has now.
    pub fn entry(&self, at: impl Fn(&str) -> Result<Held, String>) -> Entry {
        let mut entry = self.entry.clone();
        for address in &self.id_at {
            if let Some(id) = filled(at(address)) {
                add(&mut entry, "where", address, id.into());
            }
        }
        // If somebody plugs another type of probe into the socket, its value means something else.
        for (address, condition) in &self.when.0 {
            if let Condition::OneOf(codes) = condition
                && !codes.is_empty()
            {
                add(&mut entry, "status", address, codes.iter().map(Code::to_string).collect());
            }
        }
        entry
    }
}

fn filled(held: Result<Held, String>) -> Option<String> {
    let text = code::text(&held.ok()?);
    if text.is_empty() { None } else { Some(text) }
}

fn add(entry: &mut Entry, field: &str, address: &str, codes: serde_json::Value) {
    if let Some(addresses) = entry.entry(field).or_insert(Entry::new().into()).as_object_mut() {
        addresses.entry(address).or_insert(codes);
    }
}
