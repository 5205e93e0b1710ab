//! The standard table of sensors (RFC 3433), whose rows state their own unit, scale and status.

use std::collections::BTreeMap;

use inquisitor_sdk::{Context, DeviceUnit, Error, Raw};
use rasn::types::ObjectIdentifier;
use rasn_snmp::v2::VarBindValue;

use crate::agent::Agent;
use crate::objects::{below, integer, text};

/// `entPhySensorEntry`, and its columns.
const SENSOR: [u32; 10] = [1, 3, 6, 1, 2, 1, 99, 1, 1, 1];
const TYPE: u32 = 1;
const SCALE: u32 = 2;
const PRECISION: u32 = 3;
const VALUE: u32 = 4;
const STATUS: u32 = 5;
/// `entPhysicalName`. A sensor has the same index in both tables.
const NAME: [u32; 12] = [1, 3, 6, 1, 2, 1, 47, 1, 1, 1, 1, 7];

/// Types of sensors that need more than a unit.
const RELATIVE_HUMIDITY: i64 = 9;
const TRUTH_VALUE: i64 = 12;

/// The value by which a sensor reports an overflow. Its negative is an underflow.
const OVERFLOW: u64 = 1_000_000_000;
/// The most rows that are read of either table.
const MAX_ROWS: usize = 10_000;

pub(crate) struct Sensor {
    /// The present value, or why the sensor has none.
    pub(crate) value: Result<Raw, String>,
    pub(crate) unit: DeviceUnit,
    pub(crate) is_humidity: bool,
}

/// Reads the sensor with this index. The inner error says why the agent has no such sensor.
pub(crate) fn read(
    agent: &mut Agent,
    index: u32,
    context: &Context,
) -> Result<Result<Sensor, String>, Error> {
    let answer =
        agent.get(&[TYPE, SCALE, PRECISION, VALUE, STATUS].map(|column| cell(column, index)), context)?;
    Ok(answer.and_then(|row| sensor(&row)))
}

fn cell(column: u32, index: u32) -> ObjectIdentifier {
    below(&SENSOR, &[column, index])
}

fn sensor(row: &[VarBindValue; 5]) -> Result<Sensor, String> {
    let [Some(kind), Some(scale), Some(precision), Some(value), Some(status)] = row.each_ref().map(integer)
    else {
        return Err("is no complete row of the agent's table of sensors".to_owned());
    };
    let value = match status {
        1 => scaled(kind, scale, precision, value),
        2 => Err("is unavailable, as the agent says".to_owned()),
        _ => Err("is broken, as the agent says".to_owned()),
    };
    Ok(Sensor { value, unit: unit(kind), is_humidity: kind == RELATIVE_HUMIDITY })
}

fn scaled(kind: i64, scale: i64, precision: i64, value: i64) -> Result<Raw, String> {
    if kind == TRUTH_VALUE {
        return match value {
            1 | 2 => Ok(Raw::whole(f64::from(value == 1))),
            _ => Err("is neither true nor false".to_owned()),
        };
    }
    if value.unsigned_abs() >= OVERFLOW {
        return Ok(Raw::Double(f64::INFINITY.copysign(value as f64)));
    }
    // The scales go from yocto (1) through units (9) to tera (13). The RFC has the next two in the wrong order.
    if !(1..=13).contains(&scale) || !(-8..=9).contains(&precision) {
        return Err(format!(
            "has the scale {scale} and the precision {precision}, which the plugin cannot apply"
        ));
    }
    // A negative precision counts accurate digits, and does not move the decimal point.
    Ok(Raw::decimal(value, (3 * (scale - 9) - precision.max(0)) as i32))
}

fn unit(kind: i64) -> DeviceUnit {
    DeviceUnit::Ucum(match kind {
        3 | 4 => "V",
        5 => "A",
        6 => "W",
        7 => "Hz",
        8 => "Cel",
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
    pub(crate) names: BTreeMap<u32, String>,
}

impl SensorTable {
    pub(crate) fn load(agent: &mut Agent, context: &Context) -> Result<Self, Error> {
        let mut names = BTreeMap::new();
        agent.walk(&below(&SENSOR, &[TYPE]), context, |oid, _| {
            names.extend(oid.last().map(|index| (*index, String::new())));
            names.len() < MAX_ROWS
        })?;
        let mut rows = 0;
        agent.walk(&below(&NAME, &[]), context, |oid, value| {
            if let Some(name) = oid.last().and_then(|index| names.get_mut(index)) {
                *name = text(value).unwrap_or_default();
            }
            rows += 1;
            rows < MAX_ROWS
        })?;
        Ok(Self { names })
    }

    pub(crate) fn index_of(&self, name: &str) -> Result<u32, String> {
        let mut named = self.names.iter().filter(|(_, own)| *own == name).map(|(index, _)| *index);
        match (named.next(), named.next()) {
            (Some(index), None) => Ok(index),
            (Some(one), Some(other)) => {
                Err(format!("names both sensor {one} and sensor {other}; write an index"))
            }
            (None, _) => Err("is not in the agent's table of sensors".to_owned()),
        }
    }

    /// Reads the sensor with this name. An agent may renumber its sensors when it restarts, so each request also asks
    /// for the name at the index.
    pub(crate) fn read_named(
        &mut self,
        agent: &mut Agent,
        name: &str,
        context: &Context,
    ) -> Result<Result<Sensor, String>, Error> {
        if let Ok(index) = self.index_of(name)
            && let Ok(sensor) = read_if_named(agent, index, name, context)?
        {
            return Ok(Ok(sensor));
        }
        *self = Self::load(agent, context)?;
        match self.index_of(name) {
            Ok(index) => read_if_named(agent, index, name, context),
            Err(problem) => Ok(Err(problem)),
        }
    }
}

fn read_if_named(
    agent: &mut Agent,
    index: u32,
    name: &str,
    context: &Context,
) -> Result<Result<Sensor, String>, Error> {
    let [kind, scale, precision, value, status] =
        [TYPE, SCALE, PRECISION, VALUE, STATUS].map(|column| cell(column, index));
    let answer = agent.get(&[below(&NAME, &[index]), kind, scale, precision, value, status], context)?;
    Ok(answer.and_then(|[own_name, row @ ..]| match text(&own_name) {
        Some(own_name) if own_name == name => sensor(&row),
        _ => Err("has just moved to another index".to_owned()),
    }))
}
