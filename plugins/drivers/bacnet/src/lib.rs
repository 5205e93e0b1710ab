//! `bacnet`: reads the present values of objects of a BACnet/IP device, or of a device behind a BACnet router.
//!
//! `link` sends requests, `tags` and `properties` parse the answers, and `device` reads properties. `objects` and `units`
//! decide what an object's properties mean, `point` makes a reading of them, and `list` finds what a device offers.

#![deny(unsafe_code)]

mod device;
mod link;
mod list;
mod objects;
mod parameters;
mod point;
mod properties;
mod tags;
#[cfg(test)]
mod tests;
mod units;

use inquisitor_sdk::{ANY_QUANTITY, About, Channel, Context, Error, Instrument, ListStep, Observation, Poll};

use device::Device;
use link::Link;
use parameters::Parameters;
use point::Point;

struct Bacnet {
    points: Vec<Point>,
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
        let points = parameters.points()?;
        let channels =
            Channel::all(points.iter().map(|point| (point.value.meaning().quantity.as_str(), point.name())));
        Ok(Self { points, channels, device: Device::new(link, parameters.device()?) })
    }

    fn observe(&mut self, step: ListStep, context: &Context) -> Result<Observation, Error> {
        if step.list.is_none() && self.points.is_empty() {
            return Err(ListStep::no_values());
        }
        self.device.check_identity(context)?;
        if let Some(part) = step.list {
            return list::offers(&mut self.device, &part, context);
        }
        let mut poll = Poll::new(context);
        for (point, channel) in self.points.iter().zip(&self.channels) {
            let properties = self.device.read_all(&point.addresses(), context)?;
            let reading = point
                .reading(&properties)
                .map(|reading| reading.at(context.now()))
                .map_err(|problem| Error::failed(format!("{} {problem}", point.name())));
            poll.add(channel, reading)?;
        }
        poll.finish()
    }
}

inquisitor_sdk::export!(Bacnet);
