//! `line`: a balance or any other device that answers with lines of text, on a serial port or a TCP socket.
//!
//! `parameters` defines the options of the manifest, `device` talks to the device, `answer` finds the value in a line.

#![deny(missing_docs, unsafe_code)]

mod answer;
mod device;
mod parameters;
#[cfg(test)]
mod tests;

use inquisitor_payload::OVERLOAD;
use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Channel, Context, Error, Instrument, Observation, Reading, log,
};

use device::Device;
use parameters::{Parameters, Step};

struct Line {
    parameters: Parameters,
    /// The channel of each query.
    channels: Vec<Channel>,
    /// Kept connected between calls.
    device: Option<Device>,
}

impl Instrument for Line {
    type Parameters = Parameters;
    type Step = Step;

    fn about() -> About {
        About::new("line")
            .quantity(ANY_QUANTITY, "1", "What the lines of the device hold")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check()?;
        let queries = &parameters.queries;
        let channels =
            Channel::all(queries.iter().map(|query| (query.quantity.as_str(), query.name_among(queries))));
        Ok(Self { parameters, channels, device: None })
    }

    fn observe(&mut self, step: Step, context: &Context) -> Result<Observation, Error> {
        if self.parameters.is_cleanup && !step.commands.is_empty() {
            Device::clean_up(&step.commands, &self.parameters, context)?;
            return Ok(context.observation());
        }
        if self.parameters.queries.is_empty() && step.commands.is_empty() {
            let message = "ask for nothing: give the instrument `queries`, or give the step `commands`";
            return Err(Error::invalid("/queries", message));
        }
        // Take the connection out. If something fails, it is dropped.
        let mut device = Device::ready(self.device.take(), &self.parameters, context)?;
        for command in &step.commands {
            device.command(command, &self.parameters, context)?;
        }
        let (mut observation, mut overloads) = (context.observation(), context.observation());
        for (query, channel) in self.parameters.queries.iter().zip(&self.channels) {
            let value = match device.read(query, &self.parameters, context) {
                Ok(value) => value,
                Err(error) if overloads.is_empty() => return Err(error),
                // A retry must not make the host forget an overload.
                Err(error) => {
                    log::warn!("only the overloads are kept: {error}");
                    overloads.note_unread(&query.quantity, &error.to_string())?;
                    return Ok(overloads);
                }
            };
            let mut reading = channel.mark(
                Reading::of(query.quantity.as_str(), value).unit(query.unit.as_str()).at(context.now()),
            );
            if value.abs() == OVERLOAD {
                overloads.push(reading.clone())?;
            } else {
                reading.uncertainty = query.accuracy.and_then(|accuracy| accuracy.uncertainty(value));
            }
            observation.push(reading)?;
        }
        self.device = Some(device);
        Ok(observation)
    }
}

inquisitor_sdk::export!(Line);
