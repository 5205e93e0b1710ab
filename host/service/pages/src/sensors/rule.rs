//! Says in one sentence what raises a sensor's alarm, and when.

use inquisitor_decision::freshness::max_age;
use inquisitor_model::format::{elapsed_in_full, with_unit};
use inquisitor_server::problem::Result;
use serde_json::Value;

use super::json::text;
use crate::form::Form;
use crate::setup::Sensor;

/// The fields that the sentence depends on. While the user types, `live.js` asks for the form with `if.NAME` for each.
const FIELDS: [&str; 9] = ["unit", "preset", "min", "max", "door", "reach", "silence", "bad", "good"];

/// The sentence for a form whose answers are not complete.
const GENERAL: &str = "An alarm is raised at once beyond a limit, except during a delay that you enter, and after the silence that you enter.";

/// Returns the sentence for the sensor that `make` would make of the form's answers.
pub(super) fn of_form(form: &Form, make: impl FnOnce(&Form) -> Result<Sensor>) -> Option<String> {
    let mut answers = form.clone();
    for name in FIELDS {
        if let Some(typed) = form.all(&format!("if.{name}")).next() {
            answers.set(name, typed);
        }
    }
    match make(&answers) {
        Ok(sensor) => of(&sensor),
        Err(_) => Some(GENERAL.to_owned()),
    }
}

/// Returns `None` if the requirement has settings that the forms cannot express.
pub(super) fn of(sensor: &Sensor) -> Option<String> {
    let asked = &sensor.requirement;
    let door = &asked["allow"][0];
    let delay = length(&door["per_excursion"]);
    let is_plain =
        door.is_null() || (delay.is_some() && door["up_to"].is_null() != door["down_to"].is_null());
    if !is_plain || !asked["allow"][1].is_null() || !asked["alarm"]["delay"].is_null() {
        return None;
    }
    let excursions = match (sensor.contact(), delay) {
        (Some(words), None) => format!("as soon as the contact says “{}”", words.one),
        (Some(words), Some(delay)) => format!("when the contact has said “{}” for {delay}", words.one),
        (None, delay) => excursions(asked, &delay.unwrap_or_default())?,
    };
    let interval = inquisitor_manifest::duration(&text(&sensor.instrument["probeInterval"]))?;
    let silence = max_age(inquisitor_manifest::duration(&text(&asked["max_gap"]))?, interval);
    Some(format!(
        "An alarm is raised {excursions}, and after {} without a reading.",
        elapsed_in_full(silence)
    ))
}

fn excursions(asked: &Value, delay: &str) -> Option<String> {
    let shown = |limit: &Value| with_unit(&text(limit), &text(&asked["unit"]));
    let mut at_once = Vec::new();
    let mut delayed = String::new();
    for (side, limit, reach) in [("below", "min", "down_to"), ("above", "max", "up_to")] {
        let Some(limit) = asked.get(limit) else { continue };
        let reach = asked["allow"][0].get(reach);
        at_once.push(format!("{side} {}", shown(reach.unwrap_or(limit))));
        if reach.is_some() {
            delayed = format!(", after {delay} {side} {}", shown(limit));
        }
    }
    if at_once.is_empty() { None } else { Some(format!("at once {}{delayed}", at_once.join(" or "))) }
}

fn length(value: &Value) -> Option<String> {
    inquisitor_manifest::duration(&text(value)).map(elapsed_in_full)
}
