//! Encodes the commands of a step, and sends them.

use inquisitor_sdk::{Context, Error};

use crate::parameters::{Command, Kind, Parameters, Setting, Table};
use crate::place::Place;
use crate::protocol::{Device, Write};

/// A larger whole number may have lost digits on its way from the manifest.
const LARGEST_EXACT: f64 = ((1_u64 << 53) - 1) as f64;

/// Returns the requests of a step. A wrong value is found before any of them is sent.
pub(crate) fn encode_all(commands: &[Command], parameters: &Parameters) -> Result<Vec<Write>, Error> {
    commands.iter().enumerate().map(|(index, command)| encode(command, index, parameters)).collect()
}

/// Sends the commands of a cleanup. Each is sent even if an earlier one failed.
///
/// # Errors
/// The first failure that is worth a retry, or else the first failure.
pub(crate) fn clean_up(
    commands: &[Command],
    parameters: &Parameters,
    context: &Context,
) -> Result<(), Error> {
    let mut failures = Vec::new();
    let mut kept = None;
    for (index, command) in commands.iter().enumerate() {
        let sent = encode(command, index, parameters).and_then(|write| {
            let mut device = Device::ready(kept.take(), parameters, context)?;
            let answer = device.write(&write, context)?;
            kept = Some(device);
            answer
        });
        failures.extend(sent.err());
    }
    failures.into_iter().min_by_key(|error| !matches!(error, Error::Unavailable { .. })).map_or(Ok(()), Err)
}

fn encode(command: &Command, index: usize, parameters: &Parameters) -> Result<Write, Error> {
    let Command { at, table, kind, word_order, byte_order, scale, offset, value, multiple } = *command;
    let invalid = |field: &str, problem: &str| Error::invalid(format!("/commands/{index}/{field}"), problem);
    let place = Place { table, at, kind, word_order, byte_order, bit: None };
    place.check(parameters.max_registers).map_err(|mistake| invalid(mistake.field, mistake.problem))?;
    if scale == Some(0.0) {
        return Err(invalid("scale", "must not be 0"));
    }
    let value = match value {
        Setting::Number(number) => number,
        Setting::Boolean(is_on) => f64::from(is_on),
    };
    let held = (value - offset.unwrap_or(0.0)) / scale.unwrap_or(1.0);
    // Modbus Application Protocol 1.1b3, 6.5, 6.6, 6.11 and 6.12.
    let (function, data) = match table {
        Table::Input | Table::Discrete => {
            return Err(invalid("table", "can only be read; write `holding` or `coil`"));
        }
        Table::Coil if held != 0.0 && held != 1.0 => {
            return Err(invalid(
                "value",
                &format!("is {value}, but a coil takes only `true`, `false`, 1 or 0"),
            ));
        }
        Table::Coil if multiple => (15, vec![0, 1, 1, held as u8]),
        Table::Coil => (5, vec![0xff * held as u8, 0]),
        Table::Holding => {
            let bits = bits(held, kind).map_err(|why| {
                invalid(
                    "value",
                    &format!("is {value}, which {place} cannot hold: {why}; check `type` and `scale`"),
                )
            })?;
            let count = kind.words() as u8;
            let mut bytes = bits.to_be_bytes()[8 - 2 * usize::from(count)..].to_vec();
            place.reorder(&mut bytes);
            if count == 1 && !multiple {
                (6, bytes)
            } else {
                (16, [&[0, count, 2 * count], &bytes[..]].concat())
            }
        }
    };
    Ok(Write { place, function, data })
}

/// Returns the bits of a number, or why the type has no such number.
fn bits(number: f64, kind: Kind) -> Result<u64, String> {
    let (lowest, highest) = match kind {
        Kind::Float32 if (number as f32).is_finite() => return Ok((number as f32).to_bits().into()),
        Kind::Float64 if number.is_finite() => return Ok(number.to_bits()),
        Kind::Float32 | Kind::Float64 => return Err("it is too large".to_owned()),
        Kind::Uint16 => (0.0, u16::MAX.into()),
        Kind::Int16 => (i16::MIN.into(), i16::MAX.into()),
        Kind::Uint32 => (0.0, u32::MAX.into()),
        Kind::Int32 => (i32::MIN.into(), i32::MAX.into()),
        Kind::Uint64 => (0.0, LARGEST_EXACT),
        Kind::Int64 => (-LARGEST_EXACT, LARGEST_EXACT),
    };
    let whole = number.round();
    if !(lowest..=highest).contains(&whole) {
        return Err(format!("{whole} is not between {lowest} and {highest}"));
    }
    // The tolerance is for binary arithmetic, in which 8.2 / 0.1 is 81.99999999999999.
    if (number - whole).abs() > 1e-6 + 4.0 * f64::EPSILON * whole.abs() {
        return Err(format!("it lies between the steps {} and {}", number.floor(), number.ceil()));
    }
    Ok((whole as i64) as u64)
}
