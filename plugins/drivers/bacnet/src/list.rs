//! Lists the objects of a device that have a present value.

use bacnet_types::enums::PropertyIdentifier;
use bacnet_types::primitives::{ObjectIdentifier, PropertyValue};
use inquisitor_sdk::{Context, Error, Listing, Observation, Offer};

use crate::device::Device;
use crate::objects;

/// Lists the objects whose name or identifier contains `part`.
pub(crate) fn offers(device: &mut Device, part: &str, context: &Context) -> Result<Observation, Error> {
    let part = part.to_lowercase();
    let mut listing = Listing::new(context);
    let own = device.identify(context)?;
    let PropertyValue::Unsigned(count) = entry(device, own, 0, context)? else {
        return Err(Error::failed("the device's list of objects has no length"));
    };
    for index in 1..=u32::try_from(count)? {
        if listing.is_full() {
            break;
        }
        let PropertyValue::ObjectIdentifier(object) = entry(device, own, index, context)? else { continue };
        if !objects::has_value(object) {
            continue;
        }
        let identifier = objects::name(object);
        let name = match device.read(object, PropertyIdentifier::OBJECT_NAME, None, context)? {
            Ok(PropertyValue::CharacterString(name)) if !name.is_empty() => name,
            _ => identifier.clone(),
        };
        if name.to_lowercase().contains(&part) || identifier.contains(&part) {
            let state = objects::read(device, object, context)?;
            let offer = Offer::new(name, ("object", identifier), state.value, state.unit);
            listing.add(if state.is_humidity { offer.quantity("humidity") } else { offer });
        }
    }
    listing.finish()
}

/// One entry of the device's list of objects. Entry 0 is the list's length. The whole list might need segments.
fn entry(
    device: &mut Device,
    own: ObjectIdentifier,
    index: u32,
    context: &Context,
) -> Result<PropertyValue, Error> {
    device.read(own, PropertyIdentifier::OBJECT_LIST, Some(index), context)?.map_err(|refusal| {
        Error::failed(format!("the list of objects could not be read: {}", objects::reason(refusal)))
    })
}
