//! The fields of the sensor forms for the labels of a sensor and of its watch.

use inquisitor_server::problem::{HttpError, Result};
use inquisitor_values::Labels;
use serde_json::{Value, json};

use super::json::{set, text};
use crate::form::{Field, Form, Group};
use crate::setup::{Document, Sensor};

const OF_SENSOR: &str = "labels";
const OF_WATCH: &str = "watch_labels";

pub(super) fn group() -> Group {
    let fields = [
        Field::new(
            OF_SENSOR,
            "Labels of the sensor",
            "Such as room=kitchen, floor=2. They narrow the lists, and are on the metrics",
        ),
        Field::new(OF_WATCH, "Labels of its watch", "All sensors of the watch have these"),
    ];
    Group::folded("Labels", fields)
}

/// Pre-fills the form with the present labels.
pub(super) fn suggest(sensor: Option<&Sensor>, document: &Document, form: &mut Form) {
    if let Some(sensor) = sensor {
        form.suggest(OF_SENSOR, written(&sensor.instrument["labels"]).to_string());
    }
    form.suggest(OF_WATCH, written(document.labels()).to_string());
}

/// Changes only the labels whose field the form has.
pub(super) fn apply(sensor: &mut Sensor, document: &mut Document, form: &Form) -> Result<()> {
    if let Some(labels) = typed(form, OF_SENSOR)? {
        write(&mut sensor.instrument, &labels);
    }
    if let Some(labels) = typed(form, OF_WATCH)? {
        write(document.fields_mut(), &labels);
    }
    Ok(())
}

/// Adds the labels in the field for a sensor to those that it has.
pub(super) fn add(sensor: &mut Sensor, form: &Form) -> Result<()> {
    let all = typed(form, OF_SENSOR)?.unwrap_or_default().inheriting(&written(&sensor.instrument["labels"]));
    write(&mut sensor.instrument, &all);
    Ok(())
}

fn written(labels: &Value) -> Labels {
    Labels(
        labels.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), text(value))).collect(),
    )
}

fn write(owner: &mut Value, labels: &Labels) {
    if written(&owner["labels"]) != *labels {
        set(owner, "labels", if labels.is_empty() { None } else { Some(json!(labels)) });
    }
}

fn typed(form: &Form, field: &str) -> Result<Option<Labels>> {
    if form.names().all(|name| name != field) {
        return Ok(None);
    }
    let mut labels = Labels::default();
    for pair in form.get(field).split(',').map(str::trim).filter(|pair| !pair.is_empty()) {
        let wrong = |why: &str| HttpError::bad_request(format!("in `{field}`, “{pair}” {why}"));
        let (name, value) = pair.split_once('=').ok_or_else(|| wrong("needs the form name=value"))?;
        Labels::check(name.trim(), value.trim()).map_err(|error| wrong(&error.to_string()))?;
        if labels.0.insert(name.trim().to_owned(), value.trim().to_owned()).is_some() {
            return Err(wrong("repeats a name"));
        }
    }
    Ok(Some(labels))
}
