//! `snmp`: reads values of an SNMP agent, by version 2c or 3.
//!
//! `agent` sends requests, `usm` is the security model of version 3, and `keys` has its cryptography. `objects` converts
//! identifiers and values, `sensors` reads the standard table of sensors, and `list` finds what an agent offers.

#![deny(unsafe_code)]

mod agent;
mod keys;
mod list;
mod objects;
mod parameters;
mod sensors;
mod usm;

use inquisitor_sdk::{
    ANY_QUANTITY, About, Channel, Context, DeviceUnit, Error, Instrument, ListStep, Meaning, Observation,
    Poll, Raw,
};

use agent::Agent;
use parameters::{Parameters, Selector};
use sensors::SensorTable;

struct Snmp {
    parameters: Parameters,
    values: Vec<(Selector, Meaning)>,
    /// The channel of each value.
    channels: Vec<Channel>,
    sensors: SensorTable,
    /// Kept between calls, with the keys of version 3.
    agent: Option<Agent>,
}

impl Instrument for Snmp {
    type Parameters = Parameters;
    type Step = ListStep;

    fn about() -> About {
        About::new("snmp").quantity(ANY_QUANTITY, "1", "What the agent's values hold")
    }

    fn open(parameters: Parameters, _context: &Context) -> Result<Self, Error> {
        parameters.check_login()?;
        let values = parameters.values()?;
        let channels = Channel::all(
            values.iter().map(|(selector, meaning)| (meaning.quantity.as_str(), selector.to_string())),
        );
        Ok(Self { parameters, values, channels, sensors: SensorTable::default(), agent: None })
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if step.list.is_none() && self.values.is_empty() {
            return Err(ListStep::no_values());
        }
        // Take the agent out. If something fails, its socket is dropped, and late answers with it.
        let mut agent = match self.agent.take() {
            Some(agent) => agent,
            None => Agent::open(&self.parameters, context)?,
        };
        if let Some(subtree) = step.list {
            return list::offers(&mut agent, &subtree, context);
        }
        let mut poll = Poll::new(context);
        for ((selector, meaning), channel) in self.values.iter().zip(&self.channels) {
            let reading = read(&mut agent, &mut self.sensors, selector, context)?
                .and_then(|(raw, unit)| meaning.reading(raw, &unit))
                .map(|reading| reading.at(context.now()))
                .map_err(|problem| Error::failed(format!("{selector} {problem}")));
            poll.add(channel, reading)?;
        }
        self.agent = Some(agent);
        poll.finish()
    }
}

/// Reads one value. The inner error says why the agent has none.
fn read(
    agent: &mut Agent,
    sensors: &mut SensorTable,
    selector: &Selector,
    context: &Context,
) -> Result<Result<(Raw, DeviceUnit), String>, Error> {
    let sensor = match selector {
        Selector::Object(oid) => {
            let answer = agent.get(std::array::from_ref(oid), context)?;
            return Ok(answer
                .and_then(|[value]| objects::number(&value))
                .map(|raw| (raw, DeviceUnit::Unstated)));
        }
        Selector::SensorAt(index) => sensors::read(agent, *index, context)?,
        Selector::SensorNamed(name) => sensors.read_named(agent, name, context)?,
    };
    Ok(sensor.and_then(|sensor| Ok((sensor.value?, sensor.unit))))
}

inquisitor_sdk::export!(Snmp);
