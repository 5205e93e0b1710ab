//! Lists the values of a document, each with its pointer.

use inquisitor_sdk::{Context, DeviceUnit, Error, Listing, Observation, Offer, Raw};
use serde_json::Value as Json;

/// A text is shown up to this many characters.
const MAX_SHOWN: usize = 60;

pub(crate) fn offers(document: &Json, search: &str, context: &Context) -> Result<Observation, Error> {
    let mut listing = Listing::new(context).search(search);
    add(&mut listing, document, "");
    listing.finish()
}

fn add(listing: &mut Listing<'_>, part: &Json, pointer: &str) {
    let value = match part {
        Json::Array(items) => {
            return items
                .iter()
                .enumerate()
                .for_each(|(at, item)| add(listing, item, &format!("{pointer}/{at}")));
        }
        Json::Object(members) => {
            for (name, member) in members {
                add(listing, member, &format!("{pointer}/{}", name.replace('~', "~0").replace('/', "~1")));
            }
            return;
        }
        Json::Null => Err("holds no value".to_owned()),
        Json::Bool(is_on) => Ok(Raw::Boolean(*is_on)),
        Json::Number(number) => Ok(Raw::Double(number.as_f64().unwrap_or(f64::NAN))),
        Json::String(text) => {
            text.trim().parse().map(Raw::Double).map_err(|_| format!("`{text:.MAX_SHOWN$}`"))
        }
    };
    listing.add(Offer::new(pointer, ("value", pointer), value, DeviceUnit::Unstated));
}
