//! `opcua`: reads variables of an OPC UA server, over a signed and encrypted channel.
//!
//! From the wire upwards: `transport` has the TCP messages, `channel` the secure channel, and `session` and `login` the login.
//! `policy`, `keys` and `certificate` have the cryptography. `nodes` names nodes, and `reader` reads them in `batches`.
//! `values` and `units` interpret the answers, `variable` makes a reading of them, and `latest` notices repeated
//! measurements. `list` finds what a server offers.

#![deny(unsafe_code)]

mod batches;
mod certificate;
mod channel;
mod encoding;
mod keys;
mod latest;
mod list;
mod login;
mod nodes;
mod parameters;
mod policy;
mod reader;
mod session;
#[cfg(test)]
mod tests;
mod transport;
mod units;
mod values;
mod variable;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Channel, Context, Error, Instrument, ListStep, Observation, Poll, log,
};

use latest::Latest;
use nodes::Node;
use parameters::Parameters;
use reader::{Sample, Wanted};
use session::{Server, Session};
use values::Clock;
use variable::Variable;

struct Opcua {
    server: Server,
    /// The `time` that a list offers.
    offered_clock: Clock,
    variables: Vec<Variable>,
    /// The channel of each variable.
    channels: Vec<Channel>,
    /// Kept open between calls. Dropping it logs out.
    connection: Option<Connection>,
}

struct Connection {
    session: Session,
    /// The nodes of each variable. `None` if the server lacks one of their namespaces.
    wanted: Vec<Option<Wanted>>,
}

impl Instrument for Opcua {
    type Parameters = Parameters;
    type Step = ListStep;

    fn about() -> About {
        About::new("opcua")
            .quantity(ANY_QUANTITY, "1", "What the server's variables hold")
            .capability(Capability::Tcp("*".to_owned()))
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        let variables = parameters.variables()?;
        let channels =
            Channel::all(variables.iter().map(|one| (one.value.meaning().quantity.as_str(), one.name())));
        Ok(Self {
            server: parameters.server()?,
            // The source's time stamp marks the last change, so a steady value would look like silence.
            offered_clock: parameters.time.unwrap_or(Clock::Server),
            variables,
            channels,
            connection: None,
        })
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if let Some(text) = step.list {
            self.connection = None;
            return list::offers(&self.server, &text, self.offered_clock, context);
        }
        if self.variables.is_empty() {
            return Err(ListStep::no_values());
        }
        let observation = self.poll(context);
        if observation.is_err() {
            self.connection = None;
        }
        observation
    }
}

impl Opcua {
    fn poll(&mut self, context: &Context) -> Result<Observation, Error> {
        let mut poll = Poll::new(context);
        let mut latest = Latest::load(self.variables.len(), context);
        let samples = self.read(context)?;
        let now = context.now();
        for (index, sample) in samples.into_iter().enumerate() {
            let variable = &self.variables[index];
            let sample = sample.ok_or_else(|| "needs a namespace that the server does not have".to_owned());
            let mut reading = match sample.and_then(|sample| variable.reading(&sample)) {
                Ok(reading) => reading,
                Err(problem) => {
                    let why = Error::failed(format!("{} {problem}", variable.name()));
                    poll.add(&self.channels[index], Err(why))?;
                    continue;
                }
            };
            if let Some(time) = reading.time {
                // The question is about the present. So the time since an old value is unseen, even if no other poll follows.
                if time < now && !latest.has_any(index) {
                    reading = reading.of_record(time, now);
                }
                if !latest.replace(index, &reading) {
                    log::warn!(
                        "{} still has its old time stamp; if the server stamps only changes, write `time: server` or `time: host`",
                        variable.name()
                    );
                    continue;
                }
            }
            reading.time.get_or_insert(now);
            poll.add(&self.channels[index], Ok(reading))?;
        }
        latest.store(context)?;
        poll.finish()
    }

    /// Reads all nodes. If the kept session has expired or its connection is lost, a new one takes its place.
    fn read(&mut self, context: &Context) -> Result<Vec<Option<Sample>>, Error> {
        if let Some(mut connection) = self.connection.take()
            && connection.session.resume(context)
        {
            match connection.read() {
                Ok(samples) => {
                    self.connection = Some(connection);
                    return Ok(samples);
                }
                Err(error) => log::info!("opening a new session: {error}"),
            }
        }
        let mut session = Session::open(&self.server, context)?;
        let has_uris = self.variables.iter().flat_map(Variable::nodes).any(Node::has_uri);
        let namespaces = if has_uris { nodes::namespaces(&mut session)? } else { Vec::new() };
        let wanted = self.variables.iter().map(|variable| variable.wanted(&namespaces)).collect();
        let mut connection = Connection { session, wanted };
        let samples = connection.read()?;
        // A server may add a namespace after its start, and the next session will then find it.
        if connection.wanted.iter().all(Option::is_some) {
            self.connection = Some(connection);
        }
        Ok(samples)
    }
}

impl Connection {
    fn read(&mut self) -> Result<Vec<Option<Sample>>, Error> {
        let mut known = Vec::from_iter(self.wanted.iter_mut().flatten());
        let mut samples = reader::read(&mut self.session, &mut known)?.into_iter();
        Ok(self.wanted.iter().map(|wanted| if wanted.is_some() { samples.next() } else { None }).collect())
    }
}

inquisitor_sdk::export!(Opcua);
