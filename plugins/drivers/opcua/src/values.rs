//! Interprets the value of a node: its status, time stamps and content.

use inquisitor_sdk::{DeviceUnit, Held, Raw};
use opcua_types::{DataValue, EUInformation, StatusCode, StatusCodeLimit, SubStatusCode, Variant};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::encoding::{status_name, unix_nanoseconds};
use crate::units;

/// The clock that dates a reading.
#[derive(Clone, Copy, Deserialize, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Clock {
    Source,
    Server,
    Host,
}

impl Clock {
    /// The time by this clock. If the server gave none, the next clock takes its place; `None` stands for the host's.
    pub(crate) fn time_of(self, data: &DataValue) -> Option<i64> {
        let server_time = data.server_timestamp.and_then(unix_nanoseconds);
        match self {
            Self::Source => data.source_timestamp.and_then(unix_nanoseconds).or(server_time),
            Self::Server => server_time,
            Self::Host => None,
        }
    }
}

/// What a node holds, or why that is no measurement.
pub(crate) fn content(data: &DataValue) -> Result<&Variant, String> {
    let status = data.status.unwrap_or(StatusCode::Good);
    if !status.is_good() || status.sub_code() == SubStatusCode::GoodLocalOverride {
        return Err(format!("has the status {}", status_name(status)));
    }
    match status.limit() {
        // The true value may lie anywhere beyond.
        StatusCodeLimit::Low | StatusCodeLimit::High => Err("is held at an end of its range".to_owned()),
        _ => Ok(data.value.as_ref().unwrap_or(&Variant::Empty)),
    }
}

/// The overload that a single number stands for, if the server says that it is held at an end of its range.
pub(crate) fn overload(data: &DataValue) -> Option<Raw> {
    let status = data.status?;
    if status.is_bad() || status.sub_code() == SubStatusCode::GoodLocalOverride {
        return None;
    }
    number(data.value.as_ref()?)?;
    match status.limit() {
        StatusCodeLimit::Low => Some(Raw::Double(f64::NEG_INFINITY)),
        StatusCodeLimit::High => Some(Raw::Double(f64::INFINITY)),
        _ => None,
    }
}

pub(crate) fn number(value: &Variant) -> Option<Raw> {
    Some(match *value {
        Variant::Boolean(value) => Raw::whole(value.into()),
        // Single bytes hold states and bits, whose ends are ordinary values.
        Variant::SByte(value) => Raw::whole(value.into()),
        Variant::Byte(value) => Raw::whole(value.into()),
        Variant::Int16(value) => Raw::integer(value, i16::MIN, i16::MAX),
        Variant::UInt16(value) => Raw::integer(value, 0, u16::MAX),
        Variant::Int32(value) => Raw::integer(value, i32::MIN, i32::MAX),
        Variant::UInt32(value) => Raw::integer(value, 0, u32::MAX),
        Variant::Int64(value) => Raw::integer(value, i64::MIN, i64::MAX),
        Variant::UInt64(value) => Raw::integer(value, 0, u64::MAX),
        Variant::Float(value) => Raw::Single(value),
        Variant::Double(value) => Raw::Double(value),
        // An array of mixed types wraps each element.
        Variant::Variant(ref inner) => number(inner)?,
        _ => return None,
    })
}

/// An id, a status, a unit or a scale.
pub(crate) fn held(value: &Variant) -> Result<Held, String> {
    let held = match value {
        Variant::Empty => Some(Held::Null),
        Variant::Boolean(is_on) => Some((*is_on).into()),
        // A serial number may have more digits than a floating-point number keeps.
        Variant::Int64(number) => Some((*number).into()),
        Variant::UInt64(number) => Some((*number).into()),
        Variant::String(text) => Some(text.as_ref().into()),
        Variant::LocalizedText(text) => Some(text.text.as_ref().into()),
        Variant::Guid(id) => Some(id.to_string().into()),
        Variant::StatusCode(status) => Some(status_name(*status).into()),
        Variant::Variant(inner) => Some(held(inner)?),
        Variant::ExtensionObject(object) => {
            object.inner_as::<EUInformation>().map(|unit| match units::of(unit, false) {
                DeviceUnit::Ucum(code) => code.into(),
                _ => unit.unit_id.into(),
            })
        }
        other => number(other).map(Held::from),
    };
    held.ok_or_else(|| "holds neither a number nor a text".to_owned())
}

/// The unit in the property `EngineeringUnits`. `is_stated` says whether the manifest names a unit too.
pub(crate) fn unit(data: &DataValue, is_stated: bool) -> Result<DeviceUnit, String> {
    if let Some(status) = data.status
        && status.is_bad()
    {
        return Err(format!("has a unit that could not be read: {}", status_name(status)));
    }
    Ok(match &data.value {
        Some(Variant::ExtensionObject(object)) => match object.inner_as::<EUInformation>() {
            Some(unit) => units::of(unit, is_stated),
            None => DeviceUnit::Unstated,
        },
        // Some servers give the unit as a text.
        Some(Variant::String(name)) => units::named(name.as_ref(), is_stated),
        _ => DeviceUnit::Unstated,
    })
}
