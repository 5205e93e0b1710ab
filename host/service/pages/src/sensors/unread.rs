//! Points out what a sensor's messages have beyond what is read, and offers it in the sensor's forms.

use inquisitor_app::samples::{StoredReadings, Unread};
use inquisitor_manifest::secret::escape;
use inquisitor_server::problem::{HttpError, Result};
use serde_json::json;

use crate::form::{Field, Form};
use crate::setup::Sensor;

/// The name of the form field that takes the offer.
pub(super) const FIELD: &str = "also_read";

/// Returns the notice for the sensor's page.
pub(super) fn notice(unread: &Unread) -> String {
    match unread {
        Unread::Time(time) => format!(
            "The messages say in “{time}” when they were measured, but each reading gets the time of its arrival. \
             A reading that comes late therefore has a wrong time."
        ),
        Unread::List(StoredReadings { list, .. }) => format!(
            "The messages have a list of stored readings in “{list}”, but only one value of each message is read. \
             An excursion among the others raises no alarm."
        ),
    }
}

/// Returns the value of [`FIELD`] that accepts the offer.
pub(super) fn answer(unread: &Unread) -> &str {
    match unread {
        Unread::Time(time) => time,
        Unread::List(stored) => &stored.value,
    }
}

pub(super) fn field(unread: &Unread) -> Field {
    match unread {
        Unread::Time(time) => {
            Field::new(FIELD, "Time of a reading", "With a field, readings that arrive late keep their time")
                .choice([("", "When it arrives"), (answer(unread), time)])
        }
        Unread::List(StoredReadings { list, .. }) => {
            Field::new(FIELD, "Stored readings", "Each entry of the list keeps its own time").choice([
                ("", "Read one value of each message".to_owned()),
                (answer(unread), format!("Read every entry of {list}")),
            ])
        }
    }
}

/// Makes the sensor read the offered fields, if the form accepts the offer.
pub(super) fn apply(offer: Option<&Unread>, sensor: &mut Sensor, form: &Form) -> Result<()> {
    let Some(accepted) = form.filled(FIELD) else { return Ok(()) };
    let Some(offer) = offer.filter(|offer| answer(offer) == accepted) else {
        return Err(HttpError::conflict("the latest message no longer has that field; open the form again"));
    };
    let parameters = &mut sensor.instrument["parameters"];
    match offer {
        Unread::Time(time) => parameters["time"] = json!(escape(time)),
        Unread::List(stored) => {
            parameters["value"] = json!(escape(&stored.value));
            parameters["time"] = json!(escape(&stored.time));
        }
    }
    Ok(())
}
