//! The section of the sensor forms that selects which value of a message is the reading, and what that value
//! means.

use inquisitor_app::samples::{StoredReadings, Unread, leaf};
use inquisitor_app::saved::Sample;
use inquisitor_journal::saved::Saved;
use inquisitor_manifest::secret::escape;
use inquisitor_manifest::spec::time_zone_named;
use inquisitor_server::problem::Result;
use inquisitor_substrate::message::RECEIVED;
use jiff::tz::TimeZone;
use serde_json::json;

use super::json::set;
use super::offer::Offered;
use super::unit::{typed_unit, unit_field};
use super::unread;
use crate::form::{Field, Form};
use crate::setup::Sensor;

/// The cell of a sample that the user picked as the sensor's value.
#[derive(Clone)]
pub(super) struct Picked {
    pub(super) sample: Saved<Sample>,
    pub(super) cell: String,
}

impl Picked {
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

    pub(super) fn fields(&self, sensor: &Sensor, time_zone: &str, form: &mut Form) -> Vec<Field> {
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
        let name_of =
            |found: Option<&(String, String)>| found.map(|(name, _)| name.clone()).unwrap_or_default();
        form.suggest("unit", sample.unit(cell));
        form.suggest("device", name_of(sample.device(cell)));
        form.suggest(
            "time",
            name_of(sample.time(cell, self.sample.at, &time_zone_named(time_zone).unwrap_or(TimeZone::UTC))),
        );
        let choice = |field: Field, none: &str, cells: Vec<&(String, String)>| {
            let others = Vec::from_iter(
                cells
                    .into_iter()
                    .filter(|(name, _)| name != cell)
                    .map(|(name, text)| (name.clone(), format!("{name} = {text}"))),
            );
            (!others.is_empty())
                .then(|| field.choice([(String::new(), none.to_owned())].into_iter().chain(others)))
        };
        let device = Field::new(
            "device",
            "Its messages have",
            "The field that tells this sensor from others that send here",
        );
        let time = Field::new(
            "time",
            "Time of a reading",
            "With a field, readings that arrive late keep their time",
        );
        let stored = self.stored_readings(sensor);
        // Somebody who picks an entry of the list would lose the other entries.
        if let Some(offer @ Unread::List(StoredReadings { list, .. })) = &stored
            && cell.starts_with(&format!("{list}."))
        {
            form.suggest(unread::FIELD, unread::answer(offer));
        }
        let fields = [
            Some(unit_field()),
            choice(device, "Anything", sample.cells.iter().filter(|_| is_table).collect()),
            choice(time, "When it arrives", sample.times(is_table).collect()),
            stored.as_ref().map(unread::field),
        ];
        fields.into_iter().flatten().collect()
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
        let unit = typed_unit(form)?;
        let meaning = sample.meaning(cell);
        let quantity = match inquisitor_check::quantity_of(&unit) {
            Some(known) => known,
            None if sample.unit(cell) == "%" || leaf(form.get("unit")) == "rh" => "humidity",
            None if meaning.starts_with(char::is_alphabetic) => &meaning,
            None => "value",
        };
        (reading["quantity"], reading["unit"]) = (quantity.into(), unit.as_str().into());
        set(reading, "value", (plugin != "modbus").then(|| escape(cell)));
        set(reading, "time", form.filled("time").or((plugin == "table").then_some(RECEIVED)).map(escape));
        set(
            reading,
            "where",
            form.filled("device").and_then(|name| Some(json!({ name: escape(sample.text(name)?) }))),
        );
        sensor.requirement = json!({ "quantity": quantity, "unit": unit });
        super::limits::set_rule(sensor, false);
        unread::apply(self.stored_readings(sensor).as_ref(), sensor, form)
    }
}
