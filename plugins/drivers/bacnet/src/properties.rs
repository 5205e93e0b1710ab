//! Finds the values of properties in the answers to ReadProperty and ReadPropertyMultiple.

use bacnet_types::enums::{ErrorCode, PropertyIdentifier};
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};

use crate::link::Refusal;
use crate::tags::{self, Item};

/// The value of a property, or why the device gave none.
pub(crate) type Property = Result<PropertyValue, Refusal>;

/// The answer for a property that an object does not have.
pub(crate) const ABSENT: Refusal = Refusal::Error(ErrorCode::UNKNOWN_PROPERTY);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Address {
    pub(crate) object: ObjectIdentifier,
    pub(crate) property: PropertyIdentifier,
}

impl Address {
    fn decode(object: &[u8], property: &[u8]) -> Option<Self> {
        let property = PropertyIdentifier::from_raw(tags::unsigned(property)?.try_into().ok()?);
        Some(Self { object: ObjectIdentifier::decode(object).ok()?, property })
    }
}

pub(crate) struct Answer {
    pub(crate) address: Address,
    /// The element of an array.
    pub(crate) index: Option<u64>,
    pub(crate) value: Property,
}

/// What a device has answered. A property that was read twice has two answers.
pub(crate) struct Properties(pub(crate) Vec<Answer>);

impl Properties {
    pub(crate) fn all(
        &self,
        object: ObjectIdentifier,
        property: PropertyIdentifier,
    ) -> impl Iterator<Item = &Property> {
        let address = Address { object, property };
        self.0.iter().filter(move |answer| answer.address == address).map(|answer| &answer.value)
    }

    pub(crate) fn first(&self, object: ObjectIdentifier, property: PropertyIdentifier) -> &Property {
        self.all(object, property).next().unwrap_or(&Err(ABSENT))
    }
}

/// The result of ReadProperty.
pub(crate) fn single(result: &[u8]) -> Option<Answer> {
    let items = tags::parse(result);
    let [Item::Field(0, object), Item::Field(1, property), rest @ ..] = &items[..] else { return None };
    let address = Address::decode(object, property)?;
    match rest {
        [Item::Group(3, content), ..] => Some(Answer { address, index: None, value: value_in(content) }),
        [Item::Field(2, index), Item::Group(3, content), ..] => {
            Some(Answer { address, index: Some(tags::unsigned(index)?), value: value_in(content) })
        }
        _ => None,
    }
}

/// The results of ReadPropertyMultiple, as far as they are complete.
pub(crate) fn multiple(result: &[u8]) -> Vec<Answer> {
    let mut answers = Vec::new();
    for pair in tags::parse(result).chunks(2) {
        let [Item::Field(0, object), Item::Group(1, results)] = pair else { break };
        answers.extend(results.chunks(2).map_while(|pair| answer_in(object, pair)));
    }
    answers
}

fn answer_in(object: &[u8], pair: &[Item<'_>]) -> Option<Answer> {
    let [Item::Field(2, property), Item::Group(kind, content)] = pair else { return None };
    let value = match (kind, &content[..]) {
        (4, _) => value_in(content),
        (5, [_class, Item::Value(Some(PropertyValue::Enumerated(code)))]) => {
            Err(Refusal::Error(ErrorCode::from_raw((*code).try_into().ok()?)))
        }
        _ => return None,
    };
    Some(Answer { address: Address::decode(object, property)?, index: None, value })
}

fn value_in(content: &[Item<'_>]) -> Property {
    let mut values = Vec::new();
    for item in content {
        let Item::Value(Some(value)) = item else { return Err(Refusal::Unreadable) };
        values.push(value.clone());
    }
    Ok(if values.len() == 1 { values.remove(0) } else { PropertyValue::List(values) })
}
