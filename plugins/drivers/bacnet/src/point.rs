//! Turns an object's present value and its neighbours into a reading.

use std::collections::BTreeMap;

use bacnet_types::enums::PropertyIdentifier;
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use inquisitor_sdk::{DeviceValue, Held, Raw, Reading};

use crate::objects;
use crate::properties::{Address, Properties};

/// An entry of the parameter `values`.
pub(crate) struct Point {
    pub(crate) object: ObjectIdentifier,
    pub(crate) value: DeviceValue,
    /// The neighbours by their addresses in the parameters.
    pub(crate) neighbours: BTreeMap<String, Address>,
}

/// Parses a property of the object `own`, another object for its present value, or `OBJECT/PROPERTY`.
pub(crate) fn parse_neighbour(text: &str, own: ObjectIdentifier) -> Option<Address> {
    if let Some(object) = objects::parse(text) {
        return Some(Address { object, property: PropertyIdentifier::PRESENT_VALUE });
    }
    let (object, property) = match text.split_once('/') {
        Some((object, property)) => (objects::parse(object)?, property.trim()),
        None => (own, text.trim()),
    };
    // A maker's own property has only a number.
    let property = property.parse().map(PropertyIdentifier::from_raw).or_else(|_| property.parse()).ok()?;
    Some(Address { object, property })
}

impl Point {
    pub(crate) fn name(&self) -> String {
        self.value.name(objects::name(self.object))
    }

    /// The properties to read. The neighbours come before and after the value, in case that they need separate requests.
    pub(crate) fn addresses(&self) -> Vec<Address> {
        let mut addresses = Vec::from_iter(self.neighbours.values().copied());
        addresses.extend(objects::addresses(self.object));
        for neighbour in self.neighbours.values() {
            match neighbour.property {
                PropertyIdentifier::PRESENT_VALUE => addresses.extend(objects::addresses(neighbour.object)),
                _ => addresses.push(*neighbour),
            }
        }
        addresses
    }

    /// The error continues a sentence about the point.
    pub(crate) fn reading(&self, properties: &Properties) -> Result<Reading, String> {
        let state = objects::state(self.object, properties);
        self.value.reading(state.value?, &state.unit, |address| {
            held(*self.neighbours.get(address).ok_or("was not read")?, properties)
        })
    }
}

fn held(Address { object, property }: Address, properties: &Properties) -> Result<Held, String> {
    let first = properties.first(object, property);
    let value = first.as_ref().map_err(|refusal| objects::unread(*refusal))?;
    if properties.all(object, property).skip(1).any(|later| later != first) {
        return Err("has changed while the value was read".to_owned());
    }
    if property == PropertyIdentifier::PRESENT_VALUE {
        objects::check_status(object, properties)?;
    }
    Ok(match value {
        PropertyValue::Null => Held::Null,
        PropertyValue::Boolean(is_on) => (*is_on).into(),
        PropertyValue::Unsigned(number) => (*number).into(),
        PropertyValue::Signed(number) => (*number).into(),
        PropertyValue::Enumerated(number) => (*number).into(),
        PropertyValue::Real(number) => Raw::Single(*number).into(),
        PropertyValue::Double(number) => Raw::Double(*number).into(),
        PropertyValue::CharacterString(text) => text.as_str().into(),
        _ => return Err("holds neither a number nor a text".to_owned()),
    })
}
