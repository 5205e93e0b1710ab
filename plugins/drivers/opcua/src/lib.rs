//! `opcua`: reads variables of an OPC UA server, over a signed and encrypted channel.
//!
//! From the wire upwards: `transport` has the TCP messages, `channel` the secure channel, and `session` the login.
//! `policy`, `keys` and `certificate` have the cryptography. `nodes` names nodes, `values` reads them, and `latest` notices
//! repeated measurements. `units` has the engineering units, and `list` finds what a server offers.

#![deny(unsafe_code)]

mod certificate;
mod channel;
mod encoding;
mod keys;
mod latest;
mod list;
mod nodes;
mod parameters;
mod policy;
mod session;
mod transport;
mod units;
mod values;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Capability, Channel, Context, Error, Instrument, ListStep, Meaning, Observation,
    Poll, log,
};

use latest::Latest;
use nodes::Node;
use parameters::Parameters;
use session::{Server, Session};
use values::{Clock, Reader, Sample};

struct Opcua {
    server: Server,
    clock: Clock,
    nodes: Vec<Node>,
    meanings: Vec<Meaning>,
    /// The channel of each value.
    channels: Vec<Channel>,
    /// Kept open between calls.
    connection: Option<(Session, Reader)>,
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
        let (nodes, meanings) = parameters.values()?;
        let channels = Channel::all(
            meanings.iter().zip(&nodes).map(|(meaning, node)| (meaning.quantity.as_str(), node.to_string())),
        );
        Ok(Self {
            server: parameters.server()?,
            clock: parameters.time,
            nodes,
            meanings,
            channels,
            connection: None,
        })
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if let Some(start) = step.list {
            return list::offers(&self.server, &start, context);
        }
        if self.nodes.is_empty() {
            return Err(ListStep::no_values());
        }
        let mut poll = Poll::new(context);
        let mut latest = Latest::load(self.nodes.len(), context);
        let samples = self.read(context)?;
        let now = context.now();
        for (index, sample) in samples.into_iter().enumerate() {
            let meaning = &self.meanings[index];
            let time = sample.time(self.clock);
            let mut reading = match sample.value.and_then(|raw| meaning.reading(raw, &sample.unit)) {
                Ok(reading) => reading.at(time.unwrap_or(now)),
                Err(problem) => {
                    let why = Error::failed(format!("{} {problem}", self.nodes[index]));
                    poll.add(&self.channels[index], Err(why))?;
                    continue;
                }
            };
            if let Some(time) = time {
                // The question is about the present. So the time since an old value is unseen, even if no other poll follows.
                if time < now && !latest.has_any(index) {
                    reading = reading.of_record(time, now);
                }
                if !latest.replace(index, &reading) {
                    log::info!(
                        "{} still has its old time stamp; if the server stamps only changes, write `time: server` or `time: host`",
                        self.nodes[index]
                    );
                    continue;
                }
            }
            poll.add(&self.channels[index], Ok(reading))?;
        }
        latest.store(context)?;
        poll.finish()
    }
}

impl Opcua {
    /// Reads all nodes. If the kept session has expired or its connection is lost, a new one takes its place.
    fn read(&mut self, context: &Context) -> Result<Vec<Sample>, Error> {
        if let Some((mut session, mut reader)) = self.connection.take()
            && session.channel.resume(context)
        {
            match reader.read(&mut session) {
                Ok(samples) => {
                    self.connection = Some((session, reader));
                    return Ok(samples);
                }
                Err(error) => log::info!("opening a new session: {error}"),
            }
        }
        let mut session = Session::open(&self.server, context)?;
        let namespaces = nodes::namespaces(&mut session)?;
        let mut reader = Reader::new(self.nodes.iter().map(|node| node.id_in(&namespaces)));
        let samples = reader.read(&mut session)?;
        // A server may add a namespace after its start, and the next session will then find it.
        if self.nodes.iter().all(|node| node.id_in(&namespaces).is_some()) {
            self.connection = Some((session, reader));
        }
        Ok(samples)
    }
}

inquisitor_sdk::export!(Opcua);
