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
    ANY_QUANTITY, About, Calibration, Capability, Channel, Context, Error, Instrument, ListStep, Observation,
    Poll, log, tcp,
};

use latest::Latest;
use nodes::Node;
use parameters::Parameters;
use reader::{Sample, Wanted};
use session::Session;
use values::Clock;
use variable::Variable;

struct Opcua {
    parameters: Parameters,
    variables: Vec<Variable>,
    /// The channel of each variable.
    channels: Vec<Channel>,
    /// Kept open between calls. Dropping it logs out.
    connection: Option<Connection>,
}

struct Connection {
    session: Session,
    /// The nodes of each variable, from the first poll on. `None` if the server lacks one of their namespaces.
    wanted: Vec<Option<Wanted>>,
}

impl Instrument for Opcua {
    type Parameters = Parameters;
    type Step = ListStep;

    fn about() -> About {
        About::new("opcua")
            .quantity(ANY_QUANTITY, "1", "What the server's variables hold")
            .capability(Capability::Tcp("*".to_owned()))
            .calibrates()
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        let variables = parameters.variables()?;
        let channels =
            Channel::all(variables.iter().map(|one| (one.value.meaning().quantity.as_str(), one.name())));
        Ok(Self { parameters, variables, channels, connection: None })
    }

    /// Checks the keys and the login. An instrument that takes over a session does not need them.
    fn calibrate(&mut self, _context: &Context) -> Result<Calibration, Error> {
        self.parameters.server().map(|_| Calibration::default())
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if let Some(text) = step.list {
            self.connection = None;
            // The source's time stamp marks the last change, so a steady value would look like silence.
            let clock = self.parameters.time.unwrap_or(Clock::Server);
            return list::offers(&self.parameters.server()?, &text, clock, context);
        }
        if self.variables.is_empty() {
            return Err(ListStep::no_values());
        }
        self.poll(context)
    }

    fn checkpoint(&mut self, context: &Context) -> Result<Vec<u8>, Error> {
        if let Some(Connection { session, .. }) = &mut self.connection
            && session.resume(context)
        {
            return session.checkpoint(context);
        }
        Err(Error::failed("the session has ended"))
    }

    fn restore(&mut self, checkpoint: &[u8], context: &Context) -> Result<(), Error> {
        let connection = tcp::connect(context, &self.parameters.address(), self.parameters.timeout()?)?;
        self.connection = Some(Connection::new(Session::restore(checkpoint, connection, context)?));
        Ok(())
    }
}

impl Opcua {
    fn poll(&mut self, context: &Context) -> Result<Observation, Error> {
        let mut poll = Poll::new(context);
        let mut latest = Latest::load(self.variables.len(), context);
        let mut samples = Vec::new();
        let read = self.read(&mut samples, context);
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
        // The poll now has the readings from before a failed request, so the host gets those with the error.
        read?;
        latest.store(context)?;
        poll.finish()
    }

    /// Reads all nodes. If the kept session has expired or its connection is lost, a new one takes its place. After an error,
    /// `samples` has those of the first variables.
    fn read(&mut self, samples: &mut Vec<Option<Sample>>, context: &Context) -> Result<(), Error> {
        if let Some(mut connection) = self.connection.take()
            && connection.session.resume(context)
        {
            match connection.read(&self.variables, samples) {
                Ok(()) => {
                    self.connection = Some(connection);
                    return Ok(());
                }
                Err(error) => log::info!("opening a new session: {error}"),
            }
        }
        let mut connection = Connection::new(Session::open(&self.parameters.server()?, context)?);
        connection.read(&self.variables, samples)?;
        self.connection = Some(connection);
        Ok(())
    }
}

impl Connection {
    fn new(session: Session) -> Self {
        Self { session, wanted: Vec::new() }
    }

    /// Adds the samples of the variables that `samples` lacks. One that an earlier session has read is not replaced.
    fn read(&mut self, variables: &[Variable], samples: &mut Vec<Option<Sample>>) -> Result<(), Error> {
        // A server may add a namespace after its start, so each poll looks for a missing one.
        if self.wanted.iter().flatten().count() < variables.len() {
            let has_uris = variables.iter().flat_map(Variable::nodes).any(Node::has_uri);
            let namespaces = if has_uris { nodes::namespaces(&mut self.session)? } else { Vec::new() };
            self.wanted = variables.iter().map(|variable| variable.wanted(&namespaces)).collect();
        }
        let lacking = &mut self.wanted[samples.len()..];
        let mut answered = Vec::new();
        let mut known = Vec::from_iter(lacking.iter_mut().flatten());
        let result = reader::read_into(&mut answered, &mut self.session, &mut known);
        let mut answered = answered.into_iter();
        samples.extend(lacking.iter().map_while(|wanted| match wanted {
            Some(_) => answered.next().map(Some),
            None => Some(None),
        }));
        result
    }
}

inquisitor_sdk::export!(Opcua);
