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
    ANY_QUANTITY, About, Capability, Channel, Context, DeviceUnit, Error, Instrument, Meaning, NoParameters,
    Observation, Poll, Raw, Reading,
};

use blocks::Block;
use parameters::{Parameters, Register};
use protocol::Device;

struct Modbus {
    parameters: Parameters,
    /// The meaning of each register.
    meanings: Vec<Meaning>,
    /// The channel of each register.
    channels: Vec<Channel>,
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
        let meanings = parameters.registers.iter().map(Register::meaning).collect();
        let channels =
            Channel::all(parameters.registers.iter().map(|one| (one.quantity.as_str(), one.name())));
        Ok(Self { parameters, meanings, channels, blocks, device: None })
    }

    fn observe(&mut self, _step: NoParameters, context: &Context) -> Result<Observation, Error> {
        // Take the connection out. If something fails, it is dropped, and late answers with it.
        let kept = self.device.take().and_then(|mut device| device.is_idle().then_some(device));
        let mut device = match kept {
            Some(device) => device,
            None => Device::connect(&self.parameters, context)?,
        };
        let mut poll = Poll::new(context);
        for block in &self.blocks {
            let answer = device.read(block, context)?;
            let time = context.now();
            for &index in &block.registers {
                let register = &self.parameters.registers[index];
                let reading = match &answer {
                    Ok(data) => reading(register, &self.meanings[index], block, data),
                    Err(exception) => Err(exception.clone()),
                };
                poll.add(&self.channels[index], reading.map(|reading| reading.at(time)))?;
            }
        }
        self.device = Some(device);
        poll.finish()
    }
}

fn reading(register: &Register, meaning: &Meaning, block: &Block, data: &[u8]) -> Result<Reading, Error> {
    let reading = match raw(register, block, data) {
        Some(raw) => meaning.reading(raw, &DeviceUnit::Unstated),
        None => Err("holds no value".to_owned()),
    };
    reading.map_err(|problem| Error::failed(format!("register {} {problem}", register.at)))
}

/// The value of a register in the answer for its block.
fn raw(register: &Register, block: &Block, data: &[u8]) -> Option<Raw> {
    let at = usize::from(register.at - block.first);
    if register.table.is_of_bits() {
        return Some(Raw::Boolean(data.get(at / 8)? >> (at % 8) & 1 == 1));
    }
    let bytes = data.get(2 * at..2 * (at + usize::from(register.kind.words())))?;
    Some(register.kind.number(bytes, register.word_order))
}

inquisitor_sdk::export!(Modbus);
