//! Names objects, and decides whether an object's present value is a measurement.

use std::fmt::Display;

use bacnet_types::enums::{EngineeringUnits, ErrorCode, ObjectType, PropertyIdentifier as Id, Reliability};
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use inquisitor_sdk::{DeviceUnit, Raw};

use crate::link::Refusal;
use crate::properties::{ABSENT, Address, Properties, Property};
use crate::units;

const BINARY: [ObjectType; 3] =
    [ObjectType::BINARY_INPUT, ObjectType::BINARY_OUTPUT, ObjectType::BINARY_VALUE];
const MULTI_STATE: [ObjectType; 3] =
    [ObjectType::MULTI_STATE_INPUT, ObjectType::MULTI_STATE_OUTPUT, ObjectType::MULTI_STATE_VALUE];
/// The types whose present value has a unit.
const MEASURING: [ObjectType; 8] = [
    ObjectType::ANALOG_INPUT,
    ObjectType::ANALOG_OUTPUT,
    ObjectType::ANALOG_VALUE,
    ObjectType::LARGE_ANALOG_VALUE,
    ObjectType::INTEGER_VALUE,
    ObjectType::POSITIVE_INTEGER_VALUE,
    ObjectType::PULSE_CONVERTER,
    ObjectType::ACCUMULATOR,
];

/// The status flags that make a value unusable. The flag `in-alarm` does not, because such a value is bad news and not
/// a bad measurement.
const BAD_FLAGS: [(u8, &str); 3] =
    [(0x40, "reports a fault"), (0x20, "is overridden"), (0x10, "is out of service")];

pub(crate) struct State {
    /// The present value, or why it is no measurement.
    pub(crate) value: Result<Raw, String>,
    pub(crate) unit: DeviceUnit,
    pub(crate) is_humidity: bool,
}

pub(crate) fn has_value(object: ObjectIdentifier) -> bool {
    [&BINARY[..], &MULTI_STATE, &MEASURING].iter().any(|types| types.contains(&object.object_type()))
}

/// Parses a name such as `analog-input:1`.
pub(crate) fn parse(name: &str) -> Option<ObjectIdentifier> {
    let (kind, instance) = name.split_once([':', ','])?;
    ObjectIdentifier::new_addressable(kind.trim().parse().ok()?, instance.trim().parse().ok()?).ok()
}

pub(crate) fn name(object: ObjectIdentifier) -> String {
    format!("{}:{}", standard_name(object.object_type()), object.instance_number())
}

/// A constant as the standard writes it, such as `unknown-object`.
fn standard_name(constant: impl Display) -> String {
    format!("{constant}").to_lowercase().replace('_', "-")
}

/// The properties that [`state`] needs. A fault may come or go between separate requests, so its signs occur twice.
pub(crate) fn addresses(object: ObjectIdentifier) -> Vec<Address> {
    let faults = [Id::STATUS_FLAGS, Id::RELIABILITY];
    let mut properties = [&faults[..], &[Id::PRESENT_VALUE], &faults, &[Id::OUT_OF_SERVICE]].concat();
    if MEASURING.contains(&object.object_type()) {
        properties.push(Id::UNITS);
    }
    properties.into_iter().map(|property| Address { object, property }).collect()
}

pub(crate) fn state(object: ObjectIdentifier, properties: &Properties) -> State {
    let unit = engineering_unit(object, properties.first(object, Id::UNITS));
    let value = number(object, properties.first(object, Id::PRESENT_VALUE)).and_then(|raw| {
        let raw = match overload(object, properties) {
            Some(overload) => overload,
            None => check_status(object, properties).map(|()| raw)?,
        };
        unit.clone()?;
        Ok(raw)
    });
    let unit = unit.unwrap_or(EngineeringUnits::NO_UNITS);
    let device_unit = match units::ucum(unit) {
        _ if unit == EngineeringUnits::NO_UNITS => DeviceUnit::Unstated,
        // An accumulator counts pulses. Its unit applies only after its property `scale`.
        _ if object.object_type() == ObjectType::ACCUMULATOR => {
            DeviceUnit::Unknown(format!("pulses of {}", standard_name(unit)))
        }
        Some(code) => DeviceUnit::Ucum(code),
        None => DeviceUnit::Unknown(format!("the unit {}", standard_name(unit))),
    };
    State { value, unit: device_unit, is_humidity: unit == EngineeringUnits::PERCENT_RELATIVE_HUMIDITY }
}

fn number(object: ObjectIdentifier, value: &Property) -> Result<Raw, String> {
    let is_binary = BINARY.contains(&object.object_type());
    match *value {
        Ok(PropertyValue::Enumerated(state @ (0 | 1))) if is_binary => Ok(Raw::whole(state.into())),
        Ok(PropertyValue::Boolean(is_on)) if is_binary => Ok(Raw::whole(is_on.into())),
        Ok(PropertyValue::Enumerated(state)) if MULTI_STATE.contains(&object.object_type()) => {
            Ok(Raw::whole(state.into()))
        }
        Ok(PropertyValue::Real(value)) => Ok(Raw::Single(value)),
        Ok(PropertyValue::Double(value)) => Ok(Raw::Double(value)),
        // An accumulator wraps around, so its largest value is an ordinary one.
        Ok(PropertyValue::Unsigned(value)) if object.object_type() == ObjectType::ACCUMULATOR => {
            Ok(Raw::whole(value as f64))
        }
        // The encoding does not tell the size of a type. Most devices have 32 bits.
        Ok(PropertyValue::Unsigned(value)) => Ok(match u32::try_from(value) {
            Ok(value) => Raw::integer(value, 0, u32::MAX),
            Err(_) => Raw::integer(value, 0, u64::MAX),
        }),
        Ok(PropertyValue::Signed(value)) => Ok(Raw::integer(value, i32::MIN, i32::MAX)),
        Ok(_) => Err("has a present value that is not a number".to_owned()),
        Err(refusal) => Err(unread(refusal)),
    }
}

/// The overload that a value stands for, if its reliability says that the sensor is beyond its range.
fn overload(object: ObjectIdentifier, properties: &Properties) -> Option<Raw> {
    // An operator may set the reliability of an object that is out of service, as a test.
    if let Ok(out_of_service) = properties.first(object, Id::OUT_OF_SERVICE) {
        check_sign(Id::OUT_OF_SERVICE, out_of_service).ok()?;
    }
    properties.all(object, Id::RELIABILITY).flatten().filter_map(constant).find_map(|fault| {
        match Reliability::from_raw(fault) {
            Reliability::OVER_RANGE => Some(Raw::Double(f64::INFINITY)),
            Reliability::UNDER_RANGE => Some(Raw::Double(f64::NEG_INFINITY)),
            _ => None,
        }
    })
}

/// The flags should mirror the reliability and `out-of-service`, but some devices set only one of them, or lack some.
pub(crate) fn check_status(object: ObjectIdentifier, properties: &Properties) -> Result<(), String> {
    for property in [Id::STATUS_FLAGS, Id::RELIABILITY, Id::OUT_OF_SERVICE] {
        for answer in properties.all(object, property) {
            match answer {
                Ok(value) => check_sign(property, value)?,
                Err(ABSENT) => {}
                // Devices refuse an optional property in many ways. The flags then speak for it.
                Err(_)
                    if property != Id::STATUS_FLAGS && properties.first(object, Id::STATUS_FLAGS).is_ok() => {
                }
                Err(refusal) => return Err(format!("has a status that {}", unread(*refusal))),
            }
        }
    }
    Ok(())
}

fn check_sign(property: Id, value: &PropertyValue) -> Result<(), String> {
    match (property, value, constant(value)) {
        (Id::STATUS_FLAGS, PropertyValue::BitString { data, .. }, _) if !data.is_empty() => {
            match BAD_FLAGS.iter().find(|(flag, _)| data[0] & flag != 0) {
                Some((_, meaning)) => Err((*meaning).to_owned()),
                None => Ok(()),
            }
        }
        (Id::RELIABILITY | Id::OUT_OF_SERVICE, _, Some(0))
        | (Id::RELIABILITY | Id::OUT_OF_SERVICE, PropertyValue::Null | PropertyValue::Boolean(false), _) => {
            Ok(())
        }
        (Id::RELIABILITY, _, Some(fault)) => {
            Err(format!("reports the fault {}", standard_name(Reliability::from_raw(fault))))
        }
        (Id::OUT_OF_SERVICE, PropertyValue::Boolean(true), _) | (Id::OUT_OF_SERVICE, _, Some(_)) => {
            Err("is out of service".to_owned())
        }
        _ => Err(format!("has a malformed `{}`, so its value may be a bad one", standard_name(property))),
    }
}

/// The number of an enumerated value. Some devices send it as a plain number.
fn constant(value: &PropertyValue) -> Option<u32> {
    match *value {
        PropertyValue::Enumerated(number) => Some(number),
        PropertyValue::Unsigned(number) => number.try_into().ok(),
        _ => None,
    }
}

fn engineering_unit(object: ObjectIdentifier, unit: &Property) -> Result<EngineeringUnits, String> {
    match unit.as_ref().map(constant) {
        _ if !MEASURING.contains(&object.object_type()) => Ok(EngineeringUnits::NO_UNITS),
        Ok(Some(unit)) => Ok(EngineeringUnits::from_raw(unit)),
        Err(&ABSENT) => Ok(EngineeringUnits::NO_UNITS),
        _ => Err("has a unit that could not be read".to_owned()),
    }
}

/// Continues a sentence about the object or the property that the device has refused.
pub(crate) fn unread(refusal: Refusal) -> String {
    let reason = match refusal {
        Refusal::Error(ErrorCode::UNKNOWN_OBJECT) => return "does not exist in the device".to_owned(),
        Refusal::Unreadable => "the device's answer holds no plain value".to_owned(),
        Refusal::Error(code) => format!("the device answered with the error {}", standard_name(code)),
        Refusal::Reject(reason) => format!("the device rejected the request as {}", standard_name(reason)),
        Refusal::Abort(reason) => format!("the device aborted the request with {}", standard_name(reason)),
    };
    format!("could not be read: {reason}")
}
