//! An entry of the parameter `values`: which object it means, and how its neighbours make a reading of it.

use std::fmt;

use inquisitor_sdk::{DeviceUnit, DeviceValue, Error, Held, Reading};
use inquisitor_units::is_temperature;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::number::{Number, unit_code};
use crate::objects::Objects;
use crate::oid::{self, Addresses, Oid, Pattern};

/// A value of the agent. It has either `oid` or `sensor`. In an address, `*` stands for the value's row.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct EntryFields {
    /// The identifier of an instance, in numbers, as `oid: 1.3.6.1.4.1.2021.10.1.5.1`.
    pub(crate) oid: Option<String>,
    /// The end of `oid` for which `*` stands, as `row: "7"`. Only neighbours in another table need it.
    pub(crate) row: Option<String>,
    /// A row of the standard table of sensors (RFC 3433): its name, or its index.
    pub(crate) sensor: Option<Sensor>,
    #[serde(flatten)]
    pub(crate) value: DeviceValue,
}

#[derive(Deserialize, JsonSchema)]
#[serde(untagged)]
pub(crate) enum Sensor {
    Index(u32),
    Name(String),
}

/// Which value of the agent is meant.
pub(crate) enum Selector {
    Object {
        pattern: Pattern,
        /// The row to try first. It is empty if the pattern has no rows, and `None` if only the ids tell the row.
        row: Option<Oid>,
    },
    SensorAt(u32),
    SensorNamed(String),
}

impl fmt::Display for Selector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Object { pattern, row: Some(row) } => oid::dotted(&pattern.in_row(row)).fmt(formatter),
            Self::Object { pattern, row: None } => pattern.fmt(formatter),
            Self::SensorAt(index) => write!(formatter, "sensor {index}"),
            Self::SensorNamed(name) => write!(formatter, "sensor `{name}`"),
        }
    }
}

pub(crate) struct Entry {
    pub(crate) selector: Selector,
    pub(crate) value: DeviceValue,
    neighbours: Addresses,
}

impl Entry {
    /// `pointer` is the place of the fields in the parameters.
    pub(crate) fn new(fields: &EntryFields, pointer: &str) -> Result<Self, Error> {
        fields.value.check(pointer)?;
        let neighbours = oid::addresses(fields.value.neighbours(), pointer)?;
        let mut patterns = fields.value.neighbours().map(|address| &neighbours[address]);
        let first_column = patterns.find(|pattern| pattern.has_rows());
        if fields.row.is_some() && (fields.oid.is_none() || first_column.is_none()) {
            return Err(Error::invalid(format!("{pointer}/row"), "needs `oid` and a neighbour with a `*`"));
        }
        let selector = match (&fields.oid, &fields.sensor) {
            (Some(oid), None) => object(oid, fields.row.as_deref(), first_column, &format!("{pointer}/oid"))?,
            (None, Some(Sensor::Index(index))) => Selector::SensorAt(*index),
            (None, Some(Sensor::Name(name))) => Selector::SensorNamed(name.clone()),
            _ => return Err(Error::invalid(pointer, "needs either `oid` or `sensor`")),
        };
        let entry = Self { selector, value: fields.value.clone(), neighbours };
        if matches!(entry.selector, Selector::Object { row: None, .. }) && entry.id_column().is_none() {
            let problem = "has a `*`, so `where` needs an address with a `*` whose id selects the row";
            return Err(Error::invalid(format!("{pointer}/oid"), problem));
        }
        Ok(entry)
    }

    /// The name of the channel. If ids select the row, the row that is tried first is no part of the name.
    pub(crate) fn name(&self) -> String {
        match &self.selector {
            Selector::Object { pattern, .. } if self.id_column().is_some() => self.value.name(pattern),
            selector => self.value.name(selector),
        }
    }

    pub(crate) fn ids(&self) -> impl Iterator<Item = &Pattern> {
        self.value.id_addresses().map(|address| &self.neighbours[address])
    }

    /// A column whose id selects the row.
    pub(crate) fn id_column(&self) -> Option<&Pattern> {
        self.ids().find(|pattern| pattern.has_rows())
    }

    pub(crate) fn neighbours_in(&self, row: &[u32]) -> Vec<Oid> {
        self.neighbours.values().map(|pattern| pattern.in_row(row)).collect()
    }

    /// What the agent holds at the address of a neighbour.
    pub(crate) fn held(&self, objects: &Objects, row: &[u32], address: &str) -> Result<Held, String> {
        objects.at(&self.neighbours[address].in_row(row)).held()
    }

    /// The only row of `column` that has the ids.
    pub(crate) fn select(&self, objects: &Objects, column: &Pattern) -> Result<Oid, String> {
        self.value.select(objects.rows(column), |row, address| self.held(objects, row, address))
    }

    /// The reading of a number, whose neighbours are among `objects`.
    pub(crate) fn reading(
        &self,
        number: Result<Number, String>,
        objects: &Objects,
        row: &[u32],
    ) -> Result<Reading, String> {
        let number = number?;
        let mut reading =
            self.value.reading(number.raw, &number.unit, |address| self.held(objects, row, address))?;
        let Some(address) = self.value.unit_at() else { return Ok(reading) };
        // Agents do not speak UCUM, in which `C` is the coulomb.
        if self.value.takes_any_unit() && !is_temperature(&reading.unit) {
            let name = &reading.unit;
            let unknown =
                || format!("has the unit `{name:.60}` at `{address}`; add its UCUM code to `units`");
            reading.unit = unit_code(name).ok_or_else(unknown)?.to_owned();
        }
        match number.unit {
            DeviceUnit::Ucum(own) if own != reading.unit && self.value.meaning().scale == 1.0 => {
                Err(format!("is in {own}, but `unit_at` says {}", reading.unit))
            }
            _ => Ok(reading),
        }
    }
}

/// Finds the row in an `oid`. `column` is the first neighbour that has a `*`.
fn object(oid: &str, row: Option<&str>, column: Option<&Pattern>, pointer: &str) -> Result<Selector, Error> {
    let written = Pattern::parse(oid, pointer)?;
    let pattern = match (row, column) {
        (None, _) if written.has_rows() => return Ok(Selector::Object { pattern: written, row: None }),
        (None, None) => Some(written.clone()),
        (None, Some(column)) => column.applied_to(&written.prefix),
        (Some(_), _) if written.has_rows() => None,
        (Some(row), _) => {
            oid::arcs(row).and_then(|row| written.prefix.strip_suffix(&row[..])).map(Pattern::column)
        }
    };
    match pattern {
        Some(pattern) if pattern.prefix.len() >= 2 => {
            let row = pattern.row_of(&written.prefix).map(Oid::from);
            Ok(Selector::Object { pattern, row })
        }
        _ => Err(Error::invalid(pointer, "must end in the row for which `*` stands; name that end as `row`")),
    }
}
