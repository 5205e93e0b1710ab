//! Lists the values that an agent offers.

use inquisitor_sdk::{Context, DeviceUnit, Error, Listing, Observation, Offer};
use rasn::types::ObjectIdentifier;

use crate::agent::Agent;
use crate::objects;
use crate::sensors::{self, SensorTable};

/// The subtree in which each maker has its own objects.
const ENTERPRISES: [u32; 6] = [1, 3, 6, 1, 4, 1];

/// Lists the numbers in a subtree. Without a subtree, lists the table of sensors and then the maker's own numbers.
pub(crate) fn offers(agent: &mut Agent, subtree: &str, context: &Context) -> Result<Observation, Error> {
    let mut listing = Listing::new(context);
    if subtree.is_empty() {
        add_sensors(&mut listing, agent, context)?;
        add_numbers(&mut listing, agent, &objects::below(&ENTERPRISES, &[]), context)?;
    } else {
        add_numbers(&mut listing, agent, &objects::identifier(subtree, "/list")?, context)?;
    }
    listing.finish()
}

fn add_sensors(listing: &mut Listing<'_>, agent: &mut Agent, context: &Context) -> Result<(), Error> {
    let table = SensorTable::load(agent, context)?;
    for (&index, name) in &table.names {
        if listing.is_full() {
            break;
        }
        let Ok(sensor) = sensors::read(agent, index, context)? else { continue };
        // A name outlasts a restart of the agent, which an index may not.
        let offer = if name.is_empty() {
            Offer::new(format!("Sensor {index}"), ("sensor", index), sensor.value, sensor.unit)
        } else if table.index_of(name).is_ok() {
            Offer::new(name, ("sensor", name.as_str()), sensor.value, sensor.unit)
        } else {
            Offer::new(format!("{name} ({index})"), ("sensor", index), sensor.value, sensor.unit)
        };
        listing.add(if sensor.is_humidity { offer.quantity("humidity") } else { offer });
    }
    Ok(())
}

fn add_numbers(
    listing: &mut Listing<'_>,
    agent: &mut Agent,
    subtree: &ObjectIdentifier,
    context: &Context,
) -> Result<(), Error> {
    agent.walk(subtree, context, |oid, value| {
        if listing.is_full() {
            return false;
        }
        if let Ok(raw) = objects::number(value) {
            let oid = objects::dotted(oid);
            listing.add(Offer::new(&oid, ("oid", oid.as_str()), Ok(raw), DeviceUnit::Unstated));
        }
        true
    })
}
