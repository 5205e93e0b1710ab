//! Lists the values that an agent offers: those of profiles, then the table of sensors, and then all other objects.

mod others;
mod profiles;
mod survey;

use inquisitor_sdk::{Context, Error, Listing, Observation, Offer, Profile};

use crate::agent::Agent;
use crate::oid::{self, Pattern, below};
use crate::parameters::{Parameters, Version};
use crate::sensors::{self, SensorTable};
use profiles::Column;
use survey::Survey;

#[cfg(test)]
pub(crate) use profiles::SHIPPED;

/// `entPhysicalDescr`. Some switches describe their sensors, but give them no name or all the same one.
const DESCRIPTION: [u32; 12] = [1, 3, 6, 1, 2, 1, 47, 1, 1, 1, 1, 2];

/// `text` is a subtree or a text to search for.
pub(crate) fn offers(
    parameters: &Parameters,
    text: &str,
    own_profile: Option<&Profile>,
    context: &Context,
) -> Result<Observation, Error> {
    if own_profile.is_some_and(|profile| profile.read_gaps) {
        return Err(Error::invalid("/profile/read_gaps", "applies only to Modbus; leave it out"));
    }
    let own_columns = own_profile.map(Column::all).transpose()?;
    let mut agent = Agent::open(parameters, context)?;
    let needs_version_1 = parameters.version()?.is_none() && agent.find_version(context)? == Version::V1;

    let mut listing = Listing::new(context);
    if needs_version_1 {
        listing.needs_parameter("version", 1);
    }
    let mut subtree = Vec::new();
    match oid::parse(text) {
        // A text such as `2.5` is a value to search for.
        Some(oid) if oid.len() > 2 || oid == [1, 3] => subtree = oid,
        _ => listing = listing.search(text),
    }
    let mut survey = Survey::new(agent, listing, subtree, context);
    let maker = others::maker(&mut survey)?;
    if let Some(columns) = own_columns {
        profiles::add_own(&mut survey, &columns)?;
    }

    // From here on, a part of the agent that fails only cuts the list.
    let columns = profiles::shipped()?;
    survey.attempt(|survey| profiles::find(survey, columns));
    survey.attempt(|survey| profiles::add_found(survey, columns));
    survey.attempt(add_sensors);
    survey.attempt(|survey| others::walk(survey, maker.as_deref(), !text.is_empty()));
    // A small agent may know the next object only of one that it has, so that only the walk finds its tables.
    survey.attempt(|survey| profiles::add_found(survey, columns));
    others::add(&mut survey);
    survey.finish()
}

fn add_sensors(survey: &mut Survey<'_>) -> Result<(), Error> {
    if !survey.overlaps(&sensors::value_cell(&[])) {
        return Ok(());
    }
    let mut rows = survey.rows(&Pattern::column(&sensors::type_cell(&[])))?;
    if rows.is_empty() {
        return Ok(());
    }
    survey.load(&Pattern::column(&sensors::name_cell(&[])))?;
    let table = SensorTable::of(&survey.objects);
    // A large switch has more sensors than a list has room for.
    rows.sort_by_key(|row| !sensors::is_climate(&survey.objects, row));
    for row in rows {
        let [index] = row[..] else { continue };
        if !survey.wants(&sensors::value_cell(&row)) || survey.listing.is_full() {
            continue;
        }
        let description = below(&DESCRIPTION, &row);
        let mut cells = sensors::cells(&row);
        cells.push(description.clone());
        survey.get(&cells)?;
        let Ok(sensor) = sensors::sensor(&survey.objects, &row) else { continue };
        let name = sensors::name(&survey.objects, &row);
        let mut label = match survey.objects.at(&description).text() {
            Some(description) if !description.is_empty() => format!("Sensor {index}, {description}"),
            _ if !name.is_empty() => format!("{name} ({index})"),
            _ => format!("Sensor {index}"),
        };
        let mut selector = serde_json::Value::from(index);
        // A name outlasts a restart of the agent, which an index may not.
        if !name.is_empty() && table.row_of(&name).is_ok() {
            selector = name.as_str().into();
            label = name;
        }
        let offer = Offer::new(label, ("sensor", selector), sensor.value, sensor.unit);
        survey.listing.add(if sensor.is_humidity { offer.quantity("humidity") } else { offer });
        survey.cover(sensors::value_cell(&row), cells);
    }
    Ok(())
}
