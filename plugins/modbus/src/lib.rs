//! `modbus`: reads registers of a device that speaks Modbus TCP or Modbus RTU.
//!
//! `parameters` defines the options of the manifest, `blocks` decides which registers are read together, `protocol`
//! talks to the device, and `rtu` has the framing of serial lines.

#![deny(missing_docs, unsafe_code)]

mod blocks;
mod parameters;
mod protocol;
mod rtu;
#[cfg(test)]
mod tests;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Change, Context, Error, Instrument, NoParameters, Observation, Reading,
    log,
};

use blocks::Block;
use parameters::{Kind, Parameters, Register};
use protocol::Device;

struct Modbus {
    parameters: Parameters,
    blocks: Vec<Block>,
    /// Kept connected between calls.
    device: Option<Device>,
}

impl Instrument for Modbus {
    type Parameters = Parameters;
    type Step = NoParameters;

    fn about() -> About {
        About::new("modbus")
            .quantity(ANY_QUANTITY, "1", "What the registers hold")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check()?;
        let blocks = blocks::of(&parameters.registers, parameters.max_registers);
        Ok(Self { parameters, blocks, device: None })
    }

    fn observe(&mut self, _step: NoParameters, context: &Context) -> Result<Observation, Error> {
        // Take the connection out. If something fails, it is dropped, and late answers with it.
        let kept = self.device.take().and_then(|mut device| device.is_idle().then_some(device));
        let mut device = match kept {
            Some(device) => device,
            None => Device::connect(&self.parameters, context)?,
        };
        let mut observation = context.observation();
        let mut missing = Vec::new();
        for block in &self.blocks {
            let registers = || block.registers.iter().map(|&index| &self.parameters.registers[index]);
            let data = match device.read(block, context)? {
                Ok(data) => data,
                Err(exception) => {
                    missing.extend(registers().map(|register| (&register.quantity, exception.clone())));
                    continue;
                }
            };
            let time = context.now();
            for register in registers() {
                match reading(register, block, &data) {
                    Some(reading) => observation.push(reading.at(time))?,
                    None => {
                        let message = format!("register {} holds no value", register.at);
                        missing.push((&register.quantity, Error::failed(message)));
                    }
                }
            }
        }
        self.device = Some(device);
        for (quantity, why) in &missing {
            log::warn!("no reading of {quantity}: {why}");
            observation.note_unread(quantity, &why.to_string())?;
        }
        match missing.into_iter().next() {
            Some((_, why)) if observation.is_empty() => Err(why),
            _ => Ok(observation),
        }
    }
}

/// The value of a register. Infinity is an overload. `None` if it is NaN, or if the device marks it as invalid.
fn reading(register: &Register, block: &Block, data: &[u8]) -> Option<Reading> {
    let at = usize::from(register.at - block.first);
    if register.table.is_of_bits() {
        let bit = data.get(at / 8)? >> (at % 8) & 1;
        return Some(Reading::of(register.quantity.as_str(), bit == 1).unit(register.unit.as_str()));
    }
    let bytes = data.get(2 * at..2 * (at + usize::from(register.kind.words())))?;
    let held = register.kind.number(bytes, register.word_order);
    let value = register.scaled(held);
    // 32 bits cannot hold -999.9 as exactly as the manifest writes it.
    let is_held =
        |mark: &f64| if register.kind == Kind::Float32 { *mark as f32 == held as f32 } else { *mark == held };
    let value = if value.is_infinite() { inquisitor_payload::OVERLOAD.copysign(value) } else { value };
    if value.is_nan() || register.invalid.iter().any(is_held) {
        return None;
    }
    let mut reading = Reading::of(register.quantity.as_str(), value)
        .unit(register.unit.as_str())
        .changed(Change::Gain(register.scale))
        .changed(Change::Offset(register.offset));
    // A whole number is off by up to half a step, however good the sensor is (GUM F.2.2.1).
    let step =
        if matches!(register.kind, Kind::Float32 | Kind::Float64) { 0.0 } else { register.scale.abs() };
    let stated = register.accuracy.and_then(|accuracy| accuracy.uncertainty(value));
    reading.uncertainty =
        stated.map(|stated| if stated > 0.0 { stated.max(step / 12.0_f64.sqrt()) } else { stated });
    Some(reading)
}

inquisitor_sdk::export!(Modbus);
