//! Names objects, and decides whether an object's present value is a measurement.

use std::fmt::Display;

use bacnet_types::enums::{EngineeringUnits, ErrorCode, ObjectType, PropertyIdentifier};
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use inquisitor_sdk::{Context, DeviceUnit, Error, Raw};

use crate::device::{Device, Property};
use crate::link::Refusal;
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
    let object =
        ObjectIdentifier::new_addressable(kind.trim().parse().ok()?, instance.trim().parse().ok()?).ok()?;
    if has_value(object) { Some(object) } else { None }
}

pub(crate) fn name(object: ObjectIdentifier) -> String {
    format!("{}:{}", standard_name(object.object_type()), object.instance_number())
}

/// A constant as the standard writes it, such as `unknown-object`.
fn standard_name(constant: impl Display) -> String {
    format!("{constant}").to_lowercase().replace('_', "-")
}

pub(crate) fn read(device: &mut Device, object: ObjectIdentifier, context: &Context) -> Result<State, Error> {
    use PropertyIdentifier as Id;
    let together = device.read_together(object, [Id::PRESENT_VALUE, Id::STATUS_FLAGS, Id::UNITS], context)?;
    if let Some([value, flags, unit]) = together {
        return Ok(state(object, &value, &[flags], &unit));
    }
    // The flags are read before and after the value, because they may change between the requests.
    let flags_before = device.read(object, Id::STATUS_FLAGS, None, context)?;
    let value = device.read(object, Id::PRESENT_VALUE, None, context)?;
    let flags_after = device.read(object, Id::STATUS_FLAGS, None, context)?;
    let unit = device.read(object, Id::UNITS, None, context)?;
    Ok(state(object, &value, &[flags_before, flags_after], &unit))
}

fn state(object: ObjectIdentifier, value: &Property, flags: &[Property], unit: &Property) -> State {
    let unit = engineering_unit(object, unit);
    let value = number(object, value).and_then(|raw| {
        flags.iter().try_for_each(check_flags)?;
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
        Ok(PropertyValue::Real(value)) => Ok(Raw::Single(value)),
        Ok(PropertyValue::Double(value)) => Ok(Raw::Double(value)),
        Ok(PropertyValue::Unsigned(value)) => Ok(Raw::whole(value as f64)),
        Ok(PropertyValue::Signed(value)) => Ok(Raw::whole(value.into())),
        Ok(_) => Err("has a present value that is not a number".to_owned()),
        Err(Refusal::Error(ErrorCode::UNKNOWN_OBJECT)) => Err("does not exist in the device".to_owned()),
        Err(refusal) => Err(format!("could not be read: {}", reason(refusal))),
    }
}

fn check_flags(flags: &Property) -> Result<(), String> {
    let bits = match flags {
        Ok(PropertyValue::BitString { data, .. }) => data.first(),
        _ => None,
    };
    let bits = bits.ok_or("has no status flags, so its value may be a bad one")?;
    match BAD_FLAGS.iter().find(|(flag, _)| bits & flag != 0) {
        Some((_, meaning)) => Err((*meaning).to_owned()),
        None => Ok(()),
    }
}

fn engineering_unit(object: ObjectIdentifier, unit: &Property) -> Result<EngineeringUnits, String> {
    match *unit {
        _ if !MEASURING.contains(&object.object_type()) => Ok(EngineeringUnits::NO_UNITS),
        Ok(PropertyValue::Enumerated(unit)) => Ok(EngineeringUnits::from_raw(unit)),
        Err(Refusal::Error(ErrorCode::UNKNOWN_PROPERTY)) => Ok(EngineeringUnits::NO_UNITS),
        _ => Err("has a unit that could not be read".to_owned()),
    }
}

pub(crate) fn reason(refusal: Refusal) -> String {
    match refusal {
        Refusal::Error(code) => format!("the device answered with the error {}", standard_name(code)),
        Refusal::Reject(reason) => format!("the device rejected the request as {}", standard_name(reason)),
        Refusal::Abort(reason) => format!("the device aborted the request with {}", standard_name(reason)),
    }
}
