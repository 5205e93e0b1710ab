//! `bacnet`: reads the present values of objects of a BACnet/IP device, or of a device behind a BACnet router.
//!
//! `link` sends requests, `device` reads properties, `objects` decides what an object's properties mean, `units` has the
//! engineering units, and `list` finds what a device offers.

#![deny(unsafe_code)]

mod device;
mod link;
mod list;
mod objects;
mod parameters;
mod units;

use bacnet_types::primitives::ObjectIdentifier;
use inquisitor_sdk::{
    ANY_QUANTITY, About, Channel, Context, Error, Instrument, ListStep, Meaning, Observation, Poll,
};

use device::Device;
use link::Link;
use parameters::Parameters;

struct Bacnet {
    values: Vec<(ObjectIdentifier, Meaning)>,
    /// The channel of each value.
    channels: Vec<Channel>,
    device: Device,
}

impl Instrument for Bacnet {
    type Parameters = Parameters;
    type Step = ListStep;

    fn about() -> About {
        About::new("bacnet").quantity(ANY_QUANTITY, "1", "What the device's objects hold")
    }

    fn open(parameters: Parameters, context: &Context) -> Result<Self, Error> {
        let link = Link::new(parameters.address.clone(), parameters.route()?, parameters.timeout()?, context);
        let values = parameters.values()?;
        let channels = Channel::all(
            values.iter().map(|(object, meaning)| (meaning.quantity.as_str(), objects::name(*object))),
        );
        Ok(Self { values, channels, device: Device::new(link, parameters.device()?) })
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if step.list.is_none() && self.values.is_empty() {
            return Err(ListStep::no_values());
        }
        self.device.check_identity(context)?;
        if let Some(part) = step.list {
            return list::offers(&mut self.device, &part, context);
        }
        let mut poll = Poll::new(context);
        for ((object, meaning), channel) in self.values.iter().zip(&self.channels) {
            let state = objects::read(&mut self.device, *object, context)?;
            let reading = state
                .value
                .and_then(|raw| meaning.reading(raw, &state.unit))
                .map(|reading| reading.at(context.now()))
                .map_err(|problem| Error::failed(format!("{} {problem}", objects::name(*object))));
            poll.add(channel, reading)?;
        }
        poll.finish()
    }
}

inquisitor_sdk::export!(Bacnet);
