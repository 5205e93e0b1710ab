//! The section of the sensor forms that selects which value of a message is the reading, and what that value
//! means.

pub(super) mod timing;

use std::collections::BTreeSet;

use inquisitor_app::samples::{ProbeIds, StoredReadings, Unread, ids_among, leaf};
use inquisitor_app::saved::Sample;
use inquisitor_journal::saved::Saved;
use inquisitor_manifest::secret::escape;
use inquisitor_model::contact::ContactWords;
use inquisitor_server::problem::{HttpError, Result};
use inquisitor_substrate::message::RECEIVED;
use serde_json::{Value, json};

use super::json::set;
use super::offer::Offered;
use super::unit::{typed_unit, unit_field};
use super::{contact, unread};
use crate::form::{Field, Form, Kind};
use crate::setup::Sensor;

/// The name of a checkbox, and of the parameter that it sets.
const ON_CHANGE: &str = "on_change";

/// The cell of a sample that the user picked as the sensor's value.
#[derive(Clone)]
pub(super) struct Picked {
    pub(super) sample: Saved<Sample>,
    pub(super) cell: String,
    /// The ids of the probe that has measured it.
    pub(super) ids: ProbeIds,
}

/// The name of the form field that chooses one of a probe's ids.
fn id_field(position: usize) -> String {
    match position {
        0 => "device".to_owned(),
        1 => "probe".to_owned(),
        _ => format!("probe.{position}"),
    }
}

/// Makes an instrument read only the rows of one probe. `reading` has the instrument's parameters for its value.
pub(super) fn select(reading: &mut Value, ids: &ProbeIds) {
    for (field, id) in &ids.0 {
        reading["where"][field] = escape(id).into();
    }
}

impl Picked {
    /// Returns the cell of each sample that has it.
    pub(super) fn all(samples: &[Saved<Sample>], cell: &str) -> Vec<Self> {
        let samples = Vec::from_iter(samples.iter().filter(|one| one.value.is_value(cell)));
        let ids = ids_among(&Vec::from_iter(samples.iter().map(|one| &one.value)), cell);
        samples
            .into_iter()
            .zip(ids)
            .map(|(sample, ids)| Self { sample: sample.clone(), cell: cell.to_owned(), ids })
            .collect()
    }

    /// Returns the cell that the form's address names.
    pub(super) fn named(samples: &[Saved<Sample>], form: &Form) -> Option<Self> {
        Self::all(samples, form.raw("cell")).into_iter().find(|one| one.sample.name == form.get("sample"))
    }

    /// Like [`Self::all`], but with one sample for each probe.
    pub(super) fn probes(samples: &[Saved<Sample>], cell: &str) -> Vec<Self> {
        let mut seen = BTreeSet::new();
        let mut probes = Self::all(samples, cell);
        probes.retain(|one| seen.insert((one.sample.value.topic.clone(), one.ids.clone())));
        probes
    }

    /// Returns the ids of the probe, or else its topic.
    pub(super) fn name(&self) -> String {
        let ids = self.ids.name();
        if ids.is_empty() { self.sample.value.topic.clone().unwrap_or_default() } else { ids }
    }

    /// Returns the suggested words, if the value is watched as a contact. For 0 and 1, the user must ask for that.
    pub(super) fn contact(&self, form: &Form) -> Option<ContactWords<'static>> {
        let sample = &self.sample.value;
        if sample.is_number(&self.cell) && form.filled("contact").is_none() {
            None
        } else {
            sample.contact(&self.cell)
        }
    }

    /// Whether the value may be a temperature.
    pub(super) fn fits_presets(&self) -> bool {
        match self.sample.value.measured.get(&self.cell) {
            Some((unit, _)) if unit != "1" => inquisitor_model::units::is_comparable(unit, "Cel"),
            _ => match self.sample.value.unit(&self.cell) {
                "" => !self.sample.value.meaning(&self.cell).contains("batt"),
                unit => unit != "%",
            },
        }
    }

    /// Returns the probe with the ids that the user has chosen in the form for `example`. If the user has kept the
    /// suggestions, each probe keeps its own ids, because the devices of a gateway may differ.
    pub(super) fn with_chosen_ids(&self, example: &Self, form: &Form) -> Self {
        let chosen = Vec::from_iter(
            (0..=example.ids.0.len())
                .map(|position| form.raw(&id_field(position)))
                .filter(|field| !field.is_empty()),
        );
        if chosen == example.ids.fields() {
            return self.clone();
        }
        let id =
            |field: &str| (field.to_owned(), self.sample.value.text(field).unwrap_or_default().to_owned());
        Self { ids: ProbeIds(chosen.into_iter().map(id).collect()), ..self.clone() }
    }

    /// Returns a field for each id, and one for a further id.
    fn id_fields(&self, form: &mut Form) -> Vec<Field> {
        let mut choices = vec![(String::new(), "Anything".to_owned())];
        for (name, text) in self.sample.value.cells.iter().filter(|(name, _)| *name != self.cell) {
            choices.push((name.clone(), format!("{name} = {text}")));
        }
        for (name, _) in self.ids.0.iter().filter(|(_, text)| text.is_empty()) {
            choices.push((name.clone(), format!("No {name}")));
        }
        let mut fields = Vec::new();
        for position in (0..=self.ids.0.len()).take(choices.len() - 1) {
            let name = id_field(position);
            form.suggest(&name, self.ids.0.get(position).map_or("", |(field, _)| field));
            let field = match position {
                0 => Field::new(
                    &name,
                    "Its messages have",
                    "The field that tells this device from others that send here",
                ),
                _ => Field::new(&name, "And they have", "A field that tells the probes of one device apart"),
            };
            fields.push(field.choice(choices.clone()));
        }
        fields
    }

    /// Returns the offer to read every entry of a list, if the message has one for the picked value.
    fn stored_readings(&self, sensor: &Sensor) -> Option<Unread> {
        let stored = self.sample.value.stored_readings(&self.cell)?;
        if sensor.instrument["type"] == "table" { Some(Unread::List(stored)) } else { None }
    }

    fn offered(&self) -> Option<Offered<'_>> {
        let sample = &self.sample.value;
        let unit = sample.measured.get(&self.cell).map(|(unit, _)| unit.as_str());
        Some(Offered { entry: sample.entry.as_ref()?, unit })
    }

    /// Returns the fields whose answers apply to all `probes`, of which this one is an example.
    pub(super) fn fields(&self, probes: &[&Self], sensor: &Sensor, form: &mut Form) -> Vec<Field> {
        if let Some(offered) = self.offered() {
            form.suggest("name", &self.cell);
            return offered.fields();
        }
        let sample = &self.sample.value;
        let cell = &self.cell;
        let is_table = sensor.instrument["type"] == "table";
        if sensor.reading().is_none() {
            return Vec::new();
        }
        form.suggest("unit", sample.unit(cell));
        let stored = self.stored_readings(sensor);
        // Somebody who picks an entry of the list would lose the other entries.
        if let Some(offer @ Unread::List(StoredReadings { list, .. })) = &stored
            && cell.starts_with(&format!("{list}."))
        {
            form.suggest(unread::FIELD, unread::answer(offer));
        }
        let mut fields = Vec::new();
        match self.contact(form) {
            Some(words) => contact::suggest(words, form),
            None => fields.push(unit_field()),
        }
        // A polled document needs ids only to find an entry of a list.
        if is_table || !sample.position.is_empty() {
            fields.extend(self.id_fields(form));
        }
        fields.extend(timing::time_field(self, probes, sensor, form));
        fields.extend(stored.as_ref().map(unread::field));
        if is_table && self.contact(form).is_none() {
            // A 0 or a 1 without a unit is a state, which jumps.
            if !form.is_sent && sample.contact(cell).is_some() && sample.unit(cell).is_empty() {
                form.suggest(ON_CHANGE, "on");
            }
            let hint = "Each value then counts until the next. Otherwise the course between two values is a straight line";
            fields.push(Field::new(ON_CHANGE, "It sends when its value changes", hint).of(Kind::Checkbox));
        }
        fields
    }

    /// Configures the sensor to read the picked value.
    pub(super) fn apply(&self, sensor: &mut Sensor, form: &Form) -> Result<()> {
        if let Some(offered) = self.offered() {
            return offered.apply(sensor, form);
        }
        let sample = &self.sample.value;
        let cell = &self.cell;
        let plugin = sensor.instrument["type"].clone();
        if let Some(topic) = &sample.topic {
            sensor.instrument["source"]["parameters"]["topics"] = json!([escape(topic)]);
        }
        let Some(reading) = sensor.reading_mut() else {
            let (unit, has_uncertainty) = sample.measured.get(cell).cloned().unwrap_or_default();
            sensor.requirement = json!({ "quantity": cell, "unit": unit });
            super::limits::set_rule(sensor, has_uncertainty);
            return Ok(());
        };
        let is_contact = self.contact(form).is_some();
        let unit = if is_contact { contact::unit(form)? } else { typed_unit(form)? };
        let meaning = if is_contact { contact::quantity(form) } else { sample.meaning(cell) };
        let quantity = match inquisitor_check::quantity_of(&unit) {
            _ if is_contact => &meaning,
            Some(known) => known,
            None if sample.unit(cell) == "%" || leaf(form.get("unit")) == "rh" => "humidity",
            None if meaning.starts_with(char::is_alphabetic) => &meaning,
            None => "value",
        };
        (reading["quantity"], reading["unit"]) = (quantity.into(), unit.as_str().into());
        set(reading, "value", (plugin != "modbus").then(|| escape(cell)));
        set(reading, "time", form.filled("time").or((plugin == "table").then_some(RECEIVED)).map(escape));
        if self.ids.0.is_empty() && plugin == "json" && !sample.position.is_empty() {
            return Err(HttpError::bad_request(
                "`device` must name the field that tells the entries of the list apart",
            ));
        }
        select(reading, &self.ids);
        if plugin == "table" {
            // Otherwise the plugin refuses different values with one time, and none of them raises an alarm.
            reading["repeats"] = true.into();
            if form.filled(ON_CHANGE).is_some() {
                reading[ON_CHANGE] = true.into();
            }
        }
        sensor.requirement = json!({ "quantity": quantity, "unit": unit });
        if is_contact {
            sensor.requirement["max"] = Sensor::CONTACT_LIMIT.into();
        }
        super::limits::set_rule(sensor, false);
        unread::apply(self.stored_readings(sensor).as_ref(), sensor, form)
    }
}
