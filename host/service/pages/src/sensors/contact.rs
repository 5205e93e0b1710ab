//! The section of the sensor forms for a contact, which has two states in place of limits.

use inquisitor_model::contact::ContactWords;
use inquisitor_report::sensor_form;
use inquisitor_server::problem::{HttpError, Result};

use crate::form::{Field, Form, Group};
use crate::setup::Sensor;

/// The maximum length of a word, which becomes a part of the unit.
const MAX_WORD: usize = 24;

pub(super) fn group() -> Group {
    Group::open(
        "Contact",
        [
            Field::new("bad", "Alarm while it sends", "Such as open, true or ON").required(true),
            Field::new("good", "All is well while it sends", "Only this word ends the alarm").required(true),
            Field::new("door", "Delay of the alarm", "Such as 2 min. Empty: the alarm is immediate"),
            Field::new(
                "silence",
                sensor_form::SILENCE,
                "A contact that sends only changes may be silent for days",
            )
            .required(true),
        ],
    )
}

pub(super) fn suggest(words: ContactWords<'_>, form: &mut Form) {
    form.suggest("good", words.zero);
    form.suggest("bad", words.one);
}

/// Returns the unit that names the words of the form.
pub(super) fn unit(form: &Form) -> Result<String> {
    for name in ["bad", "good"] {
        let word = form.get(name);
        if !(1..=MAX_WORD).contains(&word.len())
            || !word.chars().all(|one| one.is_ascii_alphanumeric() || "_-".contains(one))
        {
            return Err(HttpError::bad_request(format!(
                "`{name}` must be one word of up to {MAX_WORD} English letters or digits, as the contact sends it"
            )));
        }
    }
    if form.get("bad").eq_ignore_ascii_case(form.get("good")) {
        return Err(HttpError::bad_request("`bad` and `good` must differ"));
    }
    Ok(ContactWords { zero: form.get("good"), one: form.get("bad") }.unit())
}

/// A finding has one unit for each quantity, so contacts with other words need another quantity.
pub(super) fn quantity(form: &Form) -> String {
    let words = format!("{}_{}", form.get("good"), form.get("bad")).to_lowercase().replace('-', "_");
    if words == "closed_open" { "contact".to_owned() } else { format!("contact_{words}") }
}

/// Gives a contact the words of the form. Returns the form with the limits that stand for those words.
pub(super) fn apply(sensor: &mut Sensor, form: &Form) -> Result<Form> {
    let mut limits = form.clone();
    let max = Sensor::CONTACT_LIMIT.to_string();
    let reach = if form.filled("door").is_some() { "1" } else { "" };
    for (name, fixed) in [("min", ""), ("max", &max), ("accuracy", "")] {
        if form.filled(name).is_some_and(|typed| typed != fixed) {
            return Err(HttpError::bad_request(format!("a contact has no `{name}`")));
        }
        limits.set(name, fixed);
    }
    limits.set("reach", reach);
    let unit = unit(form)?;
    if sensor.requirement["unit"] == unit {
        return Ok(limits);
    }
    let quantity = quantity(form);
    if let Some(reading) = sensor.reading_mut() {
        reading["unit"] = unit.as_str().into();
        reading["quantity"] = quantity.as_str().into();
    }
    sensor.requirement["unit"] = unit.into();
    sensor.requirement["quantity"] = quantity.into();
    Ok(limits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn contacts_with_other_words_have_another_quantity() {
        for (zero, one, expected) in [("closed", "OPEN", "contact"), ("dry", "wet", "contact_dry_wet")] {
            let mut form = Form::default();
            suggest(ContactWords { zero, one }, &mut form);
            assert_eq!(quantity(&form), expected);
        }
    }
}
