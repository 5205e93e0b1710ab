//! `snmp`: reads values of an SNMP agent, by version 1, 2c or 3.
//!
//! `ber` and `pdu` encode messages, and `agent` sends them through a `link`. `usm` is the security model of version 3, and
//! `keys` has its cryptography. `oid`, `objects` and `number` convert identifiers and values, and `sensors` knows the
//! standard table of sensors. `read` polls an `entry` of the `parameters`, and `list` finds what an agent offers.

#![deny(unsafe_code)]

mod agent;
mod ber;
mod entry;
mod keys;
mod link;
mod list;
mod number;
mod objects;
mod oid;
mod parameters;
mod pdu;
mod read;
mod sensors;
#[cfg(test)]
mod tests;
mod usm;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Channel, Context, Error, Instrument, ListStep, Observation, Poll, ProfileStep,
};

use agent::Agent;
use parameters::Parameters;
use read::Probe;
use sensors::SensorTable;

struct Snmp {
    parameters: Parameters,
    probes: Vec<Probe>,
    /// The channel of each value.
    channels: Vec<Channel>,
    sensors: SensorTable,
    /// Kept between calls, with the keys of version 3.
    agent: Option<Agent>,
}

impl Instrument for Snmp {
    type Parameters = Parameters;
    type Step = ProfileStep;

    fn about() -> About {
        About::new("snmp").quantity(ANY_QUANTITY, "1", "What the agent's values hold")
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check_login()?;
        let entries = parameters.entries()?;
        let channels =
            Channel::all(entries.iter().map(|entry| (entry.value.meaning().quantity.as_str(), entry.name())));
        let probes = entries.into_iter().map(Probe::new).collect();
        Ok(Self { parameters, probes, channels, sensors: SensorTable::default(), agent: None })
    }

    fn observe(&mut self, step: ProfileStep, context: &Context) -> Result<Observation, Error> {
        step.check()?;
        if let Some(text) = &step.list {
            return list::offers(&self.parameters, text, step.profile.as_ref(), context);
        }
        if self.probes.is_empty() {
            return Err(ListStep::no_values());
        }
        // Take the agent out. If something fails, its socket is dropped, and late answers with it.
        let mut agent = match self.agent.take() {
            Some(agent) => agent,
            None => Agent::open(&self.parameters, context)?,
        };
        let mut poll = Poll::new(context);
        for (probe, channel) in self.probes.iter_mut().zip(&self.channels) {
            let reading = probe
                .read(&mut agent, &mut self.sensors, context)?
                .map(|reading| reading.at(context.now()))
                .map_err(|problem| Error::failed(format!("{} {problem}", probe.entry.selector)));
            poll.add(channel, reading)?;
        }
        self.agent = Some(agent);
        poll.finish()
    }
}

inquisitor_sdk::export!(Snmp);
