//! Lists the values of a profile. A Modbus device cannot say by itself what its registers mean.

use std::collections::BTreeMap;
use std::slice;

use inquisitor_sdk::{Context, Error, Listing, Observation, Profile};

use crate::parameters::{Kind, Parameters, Register};
use crate::place::Place;
use crate::protocol::Device;
use crate::reader::Reader;
use crate::rows::{self, Row};
use crate::snapshot;

pub(crate) fn offers(
    parameters: &Parameters,
    profile: &Profile,
    search: &str,
    context: &Context,
) -> Result<Observation, Error> {
    let mut listing = Listing::new(context).search(search);
    let mut reader = Reader::new(Device::connect(parameters, context)?, parameters, context);
    recognise(parameters, profile, &mut reader)?;
    // Only now is it known that the device is one whose gaps are harmless.
    if profile.read_gaps {
        reader.reads_gaps = true;
        listing.needs_parameter("read_gaps", true);
    }
    for (index, offered) in profile.values.iter().enumerate() {
        if listing.is_full() {
            break;
        }
        let register: Register = offered.parse_entry(index)?;
        let further = Vec::from_iter(offered.addresses());
        let rows = rows::find(
            &register,
            &further,
            parameters.max_registers,
            &format!("/profile/values/{index}/entry"),
        )?;
        let snapshot = snapshot::take(&Vec::from_iter(&rows), &mut reader)?;
        for (number, row) in (1..).zip(&rows) {
            let at = |address: &str| snapshot.neighbour(row, address);
            if offered.when.check(at).is_err() {
                continue;
            }
            let mut entry = offered.entry(at);
            // Without an id, only its place tells a probe from the others.
            if !entry.contains_key("where") {
                entry.remove("rows");
                entry.insert("at".to_owned(), row.value.at.into());
            }
            let reading = snapshot.reading(&register.value, slice::from_ref(row));
            let reading = reading.map_err(|error| format!("has no reading: {}", error.message()));
            listing.add_reading(offered.name(&number.to_string(), at), entry, reading);
        }
    }
    listing.finish()
}

/// Fails unless the device is the model that the profile describes.
fn recognise(parameters: &Parameters, profile: &Profile, reader: &mut Reader<'_>) -> Result<(), Error> {
    let mut rows = BTreeMap::new();
    for address in profile.when.addresses() {
        let value = Place::default()
            .neighbour(address, Kind::Uint16, parameters.max_registers)
            .map_err(|problem| Error::invalid("/profile/when", problem))?;
        rows.insert(address, Row { value, neighbours: BTreeMap::new() });
    }
    let snapshot = snapshot::take(&Vec::from_iter(rows.values()), reader)?;
    let fits = profile.when.check(|address| snapshot.held(rows[address].value));
    fits.map_err(|why| {
        Error::failed(format!("the profile `{}` does not fit the device: {why}", profile.name))
    })
}
