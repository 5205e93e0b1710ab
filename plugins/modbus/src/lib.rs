//! `modbus`: reads and writes registers of a device that speaks Modbus TCP or Modbus RTU.
//!
//! `parameters` defines the options of the manifest, and `rows` turns them into the places of `place`. `blocks` decides
//! which registers are read together, `reader` splits the requests that the device refuses, and `memory` keeps those.
//! `snapshot` reads values with their neighbours, and `list` offers those of a profile. `protocol` talks to the device,
//! with the framing of `mbap` or `rtu`. `write` sends the commands of a step.

#![deny(missing_docs, unsafe_code)]

mod blocks;
mod list;
mod mbap;
mod memory;
mod parameters;
mod place;
mod protocol;
mod reader;
mod response_time;
mod rows;
mod rtu;
mod snapshot;
#[cfg(test)]
mod tests;
mod write;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Channel, Context, Error, Instrument, Observation, Poll,
};

use parameters::{Parameters, Step};
use protocol::Device;
use reader::Reader;
use rows::Row;
use snapshot::Snapshot;

struct Modbus {
    parameters: Parameters,
    /// The rows of each register.
    rows: Vec<Vec<Row>>,
    /// The channel of each register.
    channels: Vec<Channel>,
    /// Kept connected between calls.
    device: Option<Device>,
}

impl Instrument for Modbus {
    type Parameters = Parameters;
    type Step = Step;

    fn about() -> About {
        About::new("modbus")
            .quantity(ANY_QUANTITY, "1", "What the registers hold")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check()?;
        let mut rows = Vec::new();
        let mut names = Vec::new();
        for (index, register) in parameters.registers.iter().enumerate() {
            let own = rows::find(register, &[], parameters.max_registers, &format!("/registers/{index}"))?;
            names.push((register.value.meaning().quantity.as_str(), register.value.name(own[0].value)));
            rows.push(own);
        }
        let channels = Channel::all(names);
        Ok(Self { parameters, rows, channels, device: None })
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        let Step { commands, listing } = step;
        listing.check()?;
        if let Some(search) = &listing.list {
            if !commands.is_empty() {
                return Err(Error::invalid("/commands", "are not sent by a step that has `list`"));
            }
            let problem =
                "is needed, because a Modbus device does not describe its registers; add `--profile FILE`";
            let profile = listing.profile.ok_or_else(|| Error::invalid("/profile", problem))?;
            return list::offers(&self.parameters, &profile, search, context);
        }
        if self.parameters.is_cleanup && !commands.is_empty() {
            write::clean_up(&commands, &self.parameters, context)?;
            return Ok(context.observation());
        }
        let writes = write::encode_all(&commands, &self.parameters)?;
        if self.rows.is_empty() && writes.is_empty() {
            let problem = "names nothing to read; write `registers: [{ at: 0, quantity: level, unit: m }]`";
            return Err(Error::invalid("/registers", problem));
        }
        // Take the connection out. If something fails, it is dropped, and late answers with it.
        let mut device = Device::ready(self.device.take(), &self.parameters, context)?;
        for write in &writes {
            device.write(write, context)??;
        }
        let rows = Vec::from_iter(self.rows.iter().flatten());
        let mut reader = Reader::new(device, &self.parameters, context);
        reader.recall();
        let mut snapshot = Snapshot::default();
        let taken = snapshot::take_into(&mut snapshot, &rows, &mut reader);

        // The readings come in the order of their requests, and so of their times.
        let registers = &self.parameters.registers;
        let mut order = Vec::from_iter(0..registers.len());
        order.sort_by_key(|&index| (registers[index].table, registers[index].at));
        let mut poll = Poll::new(context);
        for index in order {
            poll.add(&self.channels[index], snapshot.reading(&registers[index].value, &self.rows[index]))?;
        }
        // The poll now has the readings from before a failed request, so the host gets those with the error.
        taken?;
        reader.remember(snapshot::places(&rows));
        self.device = reader.device;
        poll.finish()
    }

    fn checkpoint(&mut self, _context: &Context) -> Result<Vec<u8>, Error> {
        if let Some(device) = &mut self.device
            && device.is_idle()
        {
            return Ok(device.checkpoint());
        }
        Err(Error::failed("the connection is not idle"))
    }

    fn restore(&mut self, checkpoint: &[u8], context: &Context) -> Result<(), Error> {
        self.device = Some(Device::restore(checkpoint, &self.parameters, context)?);
        Ok(())
    }
}

inquisitor_sdk::export!(Modbus);
