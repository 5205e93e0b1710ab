//! Lists the objects of a device that have a present value.

use bacnet_types::enums::PropertyIdentifier as Id;
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use inquisitor_sdk::{Context, Error, Listing, Observation, Offer};

use crate::device::Device;
use crate::objects;
use crate::properties::{Address, Property};

/// Lists the objects that have the text `search`.
pub(crate) fn offers(device: &mut Device, search: &str, context: &Context) -> Result<Observation, Error> {
    let mut listing = Listing::new(context).search(search);
    let own = device.identify(context)?;
    // Entry 0 is the list's length. The whole list might need segments, so it is only the second choice.
    let mut whole = Vec::new();
    let count = match device.read(own, Id::OBJECT_LIST, Some(0), context)? {
        Ok(PropertyValue::Unsigned(count)) => u32::try_from(count)?,
        _ => {
            whole = whole_list(device, own, context)?;
            u32::try_from(whole.len())?
        }
    };
    let mut has_gaps = false;
    for index in 0..count {
        if listing.is_full() {
            break;
        }
        let entry = match whole.get(index as usize) {
            Some(entry) => Ok(entry.clone()),
            None => device.read(own, Id::OBJECT_LIST, Some(index + 1), context)?,
        };
        let Ok(PropertyValue::ObjectIdentifier(object)) = entry else {
            has_gaps = true;
            continue;
        };
        if objects::has_value(object) && is_worth_reading(device, object, search, context)? {
            listing.add(offer(device, object, context)?);
        }
    }
    if has_gaps {
        listing.cut();
    }
    listing.finish()
}

fn whole_list(
    device: &mut Device,
    own: ObjectIdentifier,
    context: &Context,
) -> Result<Vec<PropertyValue>, Error> {
    match device.read(own, Id::OBJECT_LIST, None, context)? {
        Ok(PropertyValue::List(entries)) => Ok(entries),
        Ok(entry) => Ok(vec![entry]),
        Err(refusal) => Err(Error::failed(format!("the list of objects {}", objects::unread(refusal)))),
    }
}

/// If each property takes a request, a search has no time for the values of all objects. It then looks only at their
/// names and identifiers.
fn is_worth_reading(
    device: &mut Device,
    object: ObjectIdentifier,
    search: &str,
    context: &Context,
) -> Result<bool, Error> {
    let search = search.trim().to_lowercase();
    if device.reads_several() || objects::name(object).contains(&search) {
        return Ok(true);
    }
    let name = device.read(object, Id::OBJECT_NAME, None, context)?;
    Ok(name_of(object, &name).to_lowercase().contains(&search))
}

fn offer(device: &mut Device, object: ObjectIdentifier, context: &Context) -> Result<Offer, Error> {
    let mut addresses = objects::addresses(object);
    addresses.push(Address { object, property: Id::OBJECT_NAME });
    let properties = device.read_all(&addresses, context)?;
    let name = name_of(object, properties.first(object, Id::OBJECT_NAME));
    let state = objects::state(object, &properties);
    let offer = Offer::new(name, ("object", objects::name(object)), state.value, state.unit);
    Ok(if state.is_humidity { offer.quantity("humidity") } else { offer })
}

fn name_of(object: ObjectIdentifier, name: &Property) -> String {
    match name {
        Ok(PropertyValue::CharacterString(name)) if !name.is_empty() => name.clone(),
        _ => objects::name(object),
    }
}
