//! `line`: a balance or any other device that answers with lines of text, on a serial port or a TCP socket.
//!
//! `parameters` defines the options of the manifest, `device` talks to the device, `answer` finds the value in a line.
//! `stream` reads all lines of a device that sends by itself.

#![deny(missing_docs, unsafe_code)]

mod answer;
mod device;
mod parameters;
mod stream;
#[cfg(test)]
mod tests;

use inquisitor_sdk::{ANY_QUANTITY, About, Capability, Channel, Context, Error, Instrument, Observation};

use device::Device;
use parameters::{Parameters, Query, Step, check_queries, is_stream};
use stream::{Heard, Stream};

struct Line {
    parameters: Parameters,
    /// Kept connected between calls.
    kept: Option<Kept>,
}

enum Kept {
    Device(Device),
    Stream(Stream),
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
        check_queries(&parameters.queries)?;
        Ok(Self { parameters, kept: None })
    }

    fn observe(&mut self, mut step: Step, context: &Context) -> Result<Observation, Error> {
        if self.parameters.is_cleanup && !step.commands.is_empty() {
            let device = Device::clean_up(&std::mem::take(&mut step.commands), &self.parameters, context)?;
            if step.queries.is_empty() {
                return Ok(context.observation());
            }
            check_queries(&step.queries)?;
            // The setup is not sent again, because it might undo the commands.
            let device = device.map_or_else(|| Device::connect(&self.parameters, context), Ok)?;
            return self.sample_with(device, &step, context);
        }
        check_queries(&step.queries)?;
        if self.queries(&step).is_empty() && step.commands.is_empty() {
            let message = "ask for nothing: give the instrument `queries`, or give the step `commands`";
            return Err(Error::invalid("/queries", message));
        }
        // Take the connection out. If something fails, it is dropped.
        match self.kept.take() {
            Some(Kept::Stream(stream)) if step.commands.is_empty() => self.listen(stream, &step, context),
            Some(Kept::Device(device)) => self.sample(Some(device), &step, context),
            _ => self.sample(None, &step, context),
        }
    }

    fn checkpoint(&mut self, _context: &Context) -> Result<Vec<u8>, Error> {
        if let Some(Kept::Device(device)) = &mut self.kept
            && device.is_idle()
        {
            return Ok(Vec::new());
        }
        Err(Error::failed("the connection is not idle"))
    }

    fn restore(&mut self, _checkpoint: &[u8], context: &Context) -> Result<(), Error> {
        // The previous instrument has sent the same setup on this connection.
        self.kept = Some(Kept::Device(Device::connect(&self.parameters, context)?));
        Ok(())
    }
}

fn channels(queries: &[Query]) -> Vec<Channel> {
    Channel::all(queries.iter().map(|query| (query.quantity.as_str(), query.name_among(queries))))
}

impl Line {
    fn queries<'a>(&'a self, step: &'a Step) -> &'a [Query] {
        if step.queries.is_empty() { &self.parameters.queries } else { &step.queries }
    }

    fn listen(&mut self, mut stream: Stream, step: &Step, context: &Context) -> Result<Observation, Error> {
        let queries = self.queries(step);
        let lost_since = match stream.read(&self.parameters, queries, &channels(queries), context)? {
            Heard::Lines(observation) => {
                self.kept = Some(Kept::Stream(stream));
                return Ok(observation);
            }
            Heard::End(since) => since,
        };
        drop(stream);
        let mut observation = self.sample(None, step, context)?;
        if let Some(since) = lost_since {
            let why = format!("the connection to {} was lost", self.parameters.address);
            observation.note_loss(&self.queries(step)[0].quantity, since, context.now(), &why)?;
        }
        Ok(observation)
    }

    /// Sends the step's commands, and reads one value for each query.
    fn sample(&mut self, kept: Option<Device>, step: &Step, context: &Context) -> Result<Observation, Error> {
        self.sample_with(Device::ready(kept, &self.parameters, context)?, step, context)
    }

    fn sample_with(
        &mut self,
        mut device: Device,
        step: &Step,
        context: &Context,
    ) -> Result<Observation, Error> {
        let queries = self.queries(step);
        for command in &step.commands {
            device.command(command, &self.parameters, context)?;
        }
        let mut observation = context.observation();
        for (query, channel) in queries.iter().zip(channels(queries)) {
            let value = device.read(query, queries, &self.parameters, context)?;
            observation.push(channel.mark(answer::reading(value, query).at(context.now())))?;
        }
        // A step of a procedure must not read the lines from before it.
        let is_stream = step.commands.is_empty() && is_stream(queries) && !self.parameters.is_procedure;
        self.kept = Some(if is_stream {
            Kept::Stream(Stream::new(device.into_listener()))
        } else {
            Kept::Device(device)
        });
        Ok(observation)
    }
}

inquisitor_sdk::export!(Line);
