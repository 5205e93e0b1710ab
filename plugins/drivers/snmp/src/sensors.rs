//! The standard table of sensors (RFC 3433), whose rows state their own unit, scale and status.

use std::collections::BTreeMap;

use inquisitor_sdk::{Context, DeviceUnit, Error, Raw};

use crate::agent::Agent;
use crate::number::Number;
use crate::objects::{Objects, PADDING, Value};
use crate::oid::{Oid, Pattern, below, dotted};

/// `entPhySensorEntry`, and its columns.
const SENSOR: [u32; 10] = [1, 3, 6, 1, 2, 1, 99, 1, 1, 1];
const TYPE: u32 = 1;
const SCALE: u32 = 2;
const PRECISION: u32 = 3;
const VALUE: u32 = 4;
const STATUS: u32 = 5;
/// Cisco's older table, which has the same columns.
const CISCO_SENSOR: [u32; 13] = [1, 3, 6, 1, 4, 1, 9, 9, 91, 1, 1, 1, 1];
/// `entPhysicalName`. A sensor has the same index in both tables.
const NAME: [u32; 12] = [1, 3, 6, 1, 2, 1, 47, 1, 1, 1, 1, 7];

/// Types of sensors that need more than a unit.
const CELSIUS: i64 = 8;
const RELATIVE_HUMIDITY: i64 = 9;
const TRUTH_VALUE: i64 = 12;

/// The value by which a sensor reports an overflow. Its negative is an underflow.
const OVERFLOW: u64 = 1_000_000_000;

pub(crate) struct Sensor {
    /// The present value, or why the sensor has none.
    pub(crate) value: Result<Raw, String>,
    pub(crate) unit: DeviceUnit,
    pub(crate) is_humidity: bool,
}

fn cell(column: u32, row: &[u32]) -> Oid {
    [&SENSOR[..], &[column], row].concat()
}

pub(crate) fn type_cell(row: &[u32]) -> Oid {
    cell(TYPE, row)
}

pub(crate) fn value_cell(row: &[u32]) -> Oid {
    cell(VALUE, row)
}

pub(crate) fn name_cell(row: &[u32]) -> Oid {
    below(&NAME, row)
}

/// The objects that [`sensor`] needs.
pub(crate) fn cells(row: &[u32]) -> Vec<Oid> {
    [TYPE, SCALE, PRECISION, VALUE, STATUS].map(|column| cell(column, row)).into()
}

/// The sensor's name, or an empty text. Manifests hold it, so bytes that are not UTF-8 must always give the same text.
pub(crate) fn name(objects: &Objects, row: &[u32]) -> String {
    match objects.at(&name_cell(row)) {
        Value::Octets(bytes) => String::from_utf8_lossy(bytes).trim_matches(PADDING).to_owned(),
        _ => String::new(),
    }
}

pub(crate) fn is_climate(objects: &Objects, row: &[u32]) -> bool {
    matches!(objects.at(&type_cell(row)).integer(), Some(CELSIUS | RELATIVE_HUMIDITY))
}

/// The error says why the agent has no such sensor.
pub(crate) fn sensor(objects: &Objects, row: &[u32]) -> Result<Sensor, String> {
    let integer = |column| match objects.at(&cell(column, row)) {
        Value::Refused(why) => Err(why.clone()),
        value => {
            value.integer().ok_or_else(|| "is no complete row of the agent's table of sensors".to_owned())
        }
    };
    let kind = integer(TYPE)?;
    let value = scaled(kind, integer(SCALE)?, integer(PRECISION)?, integer(VALUE)?, row);
    let value = check_status(integer(STATUS)?).and(value);
    Ok(Sensor { value, unit: unit(kind), is_humidity: kind == RELATIVE_HUMIDITY })
}

pub(crate) fn number(objects: &Objects, row: &[u32]) -> Result<Number, String> {
    let sensor = sensor(objects, row)?;
    Ok(Number { raw: sensor.value?, unit: sensor.unit })
}

/// The status that belongs to an object, if the object is the value of a sensor.
fn status_of(oid: &[u32]) -> Option<Oid> {
    match oid {
        [table @ .., VALUE, index] if table == SENSOR || table == CISCO_SENSOR => {
            Some(below(table, &[STATUS, *index]))
        }
        _ => None,
    }
}

/// The objects that [`unscaled`] needs.
pub(crate) fn with_status(oid: &[u32]) -> Vec<Oid> {
    let mut names = vec![oid.to_vec()];
    names.extend(status_of(oid));
    names
}

/// The number of any object. If it is the value of a sensor that has a status, that status must be good.
pub(crate) fn unscaled(objects: &Objects, oid: &[u32]) -> Result<Number, String> {
    let number = objects.at(oid).number()?;
    if let Some(status) = status_of(oid).map(|status| objects.at(&status))
        && !status.is_absent()
    {
        check_status(status.integer().ok_or("has a status that cannot be read")?)?;
    }
    Ok(number)
}

fn check_status(status: i64) -> Result<(), String> {
    match status {
        1 => Ok(()),
        2 => Err("is unavailable, as the agent says".to_owned()),
        _ => Err("is broken, as the agent says".to_owned()),
    }
}

fn scaled(kind: i64, scale: i64, precision: i64, value: i64, row: &[u32]) -> Result<Raw, String> {
    if kind == TRUTH_VALUE {
        return match value {
            1 | 2 => Ok(Raw::whole(f64::from(value == 1))),
            _ => Err("is neither true nor false".to_owned()),
        };
    }
    if value.unsigned_abs() >= OVERFLOW {
        return Ok(Raw::Double(f64::INFINITY.copysign(value as f64)));
    }
    match exponent(kind, scale, precision) {
        Some(exponent) => Ok(Raw::decimal(value, exponent)),
        None => Err(format!(
            "has the scale {scale} and the precision {precision}, which cannot be right; its bare number is \
             {value}, which `oid: {}` reads with a `unit` of your choice",
            dotted(&value_cell(row))
        )),
    }
}

/// The power of ten of a sensor's value, unless it is absurd. Some firewalls state whole degrees with the scale yocto.
fn exponent(kind: i64, scale: i64, precision: i64) -> Option<i32> {
    // These scales go from pico (5) through units (9) to tera (13). The RFC has the next two in the wrong order.
    if !(5..=13).contains(&scale) || !(-8..=9).contains(&precision) {
        return None;
    }
    // A negative precision counts accurate digits, and does not move the decimal point.
    let exponent = 3 * (scale - 9) - precision.max(0);
    // With smaller steps, the nine digits of a value end at 10 °C or 10 %.
    if matches!(kind, CELSIUS | RELATIVE_HUMIDITY) && !(-7..=0).contains(&exponent) {
        return None;
    }
    Some(exponent as i32)
}

fn unit(kind: i64) -> DeviceUnit {
    DeviceUnit::Ucum(match kind {
        3 | 4 => "V",
        5 => "A",
        6 => "W",
        7 => "Hz",
        CELSIUS => "Cel",
        RELATIVE_HUMIDITY => "%",
        10 => "1/min",
        11 => "m3/min",
        TRUTH_VALUE => "1",
        _ => return DeviceUnit::Unknown(format!("the unit of type {kind}")),
    })
}

/// The indices of the agent's sensors, each with its name. A sensor without a name has an empty one.
#[derive(Default)]
pub(crate) struct SensorTable {
    names: BTreeMap<Oid, String>,
}

impl SensorTable {
    pub(crate) fn load(agent: &mut Agent, context: &Context) -> Result<Self, Error> {
        let mut objects = agent.column(&type_cell(&[]), context)?;
        objects.extend(agent.column(&NAME, context)?);
        Ok(Self::of(&objects))
    }

    pub(crate) fn of(objects: &Objects) -> Self {
        let rows = objects.rows(&Pattern::column(&type_cell(&[])));
        Self { names: rows.iter().map(|row| (row.clone(), name(objects, row))).collect() }
    }

    pub(crate) fn row_of(&self, name: &str) -> Result<Oid, String> {
        let mut named = self.names.iter().filter(|(_, own)| *own == name).map(|(row, _)| row);
        match (named.next(), named.next()) {
            (Some(row), None) => Ok(row.clone()),
            (Some(one), Some(other)) => {
                Err(format!("names both sensor {} and sensor {}; write an index", dotted(one), dotted(other)))
            }
            (None, _) => Err("is not in the agent's table of sensors".to_owned()),
        }
    }
}
