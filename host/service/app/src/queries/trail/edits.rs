//! Words the differences between two revisions of a watch.

use std::collections::BTreeMap;

use inquisitor_access::error::Result;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::{Difference, Shown, differences};
use inquisitor_model::format::{plain, with_unit};
use inquisitor_values::InquiryId;

use super::Event;
use crate::queries::plan::from_plan;
use crate::queries::search::natural_order;
use crate::state::App;

/// Returns an event like `edit` for each change, with all the sensors that it was made to. Without `before`, the watch
/// has just begun. Returns `None` if retention has removed one of the two plans.
pub(super) async fn of(
    app: &App,
    edit: &Event,
    before: Option<&InquiryId>,
    after: &InquiryId,
) -> Result<Option<Vec<Event>>> {
    let is_first = before.is_none();
    let old = match before {
        Some(before) => from_plan(app, before, |plan| plan).await?,
        None => from_plan(app, after, without_sensors).await?,
    };
    let Some(old) = old else { return Ok(None) };
    let edit = edit.clone();
    from_plan(app, after, move |new| {
        let is_sensor = |id: &str| old.instruments.contains_key(id) || new.instruments.contains_key(id);
        let mut changes: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for Difference { path, before, after } in differences(&old, &new) {
            let path = Vec::from_iter(path.iter().map(String::as_str));
            let (sensors, field) = match path[..] {
                // A sensor of the forms comes and goes together with its requirement.
                ["requirements", id] if is_sensor(id) => continue,
                ["instruments", id, ref field @ ..] => (vec![id.to_owned()], field),
                ["requirements", id, ref field @ ..] => {
                    let asked = new.requirements.iter().chain(&old.requirements).find(|asked| asked.id == id);
                    (
                        asked.map(|asked| asked.instruments.clone()).unwrap_or_default(),
                        if field.is_empty() { &path[..] } else { field },
                    )
                }
                _ if is_first => continue,
                _ => (Vec::new(), &path[..]),
            };
            let verb = match (&before, &after) {
                (Shown::Absent, _) => "Added",
                (_, Shown::Absent) => "Removed",
                _ => "Changed",
            };
            let what = if field.is_empty() && after == Shown::Absent {
                "Retired the sensor".to_owned()
            } else {
                format!("{verb} {}", noun(field))
            };
            let after = match &sensors[..] {
                [id] if field.is_empty() => limits(&new, id),
                _ => text(after),
            };
            let change = (what, text(before), after, sensors.is_empty());
            changes.entry(change).or_default().extend(sensors);
        }
        let mut events = Vec::new();
        for ((what, before, after, _), mut sensors) in changes {
            sensors.sort_by_cached_key(|id| natural_order(id));
            let sensors = sensors.into_iter().map(|id| (id, String::new())).collect();
            events.push(Event { what, sensors, before, after, ..edit.clone() });
        }
        events
    })
    .await
}

/// Returns the plan that a new watch is compared with, so that its sensors count as added.
fn without_sensors(mut plan: Plan) -> Plan {
    plan.requirements.retain(|asked| !plan.instruments.contains_key(asked.id.as_str()));
    plan.instruments.clear();
    plan
}

/// Words the limits of the requirement that is named after a sensor, if there is one.
fn limits(plan: &Plan, sensor: &str) -> String {
    let Some(asked) = plan.requirements.iter().find(|asked| asked.id == sensor) else { return String::new() };
    let range = match (asked.min.map(plain), asked.max.map(plain)) {
        (Some(min), Some(max)) => format!("{min} to {max}"),
        (Some(min), None) => format!("at least {min}"),
        (None, Some(max)) => format!("at most {max}"),
        (None, None) => return String::new(),
    };
    with_unit(&range, asked.unit.as_deref().unwrap_or("1"))
}

fn text(shown: Shown) -> String {
    match shown {
        Shown::Text(text) => text,
        Shown::Absent | Shown::Hidden => String::new(),
    }
}

fn noun(field: &[&str]) -> String {
    let known = match field {
        [] => "the sensor",
        ["min"] => "the lowest value",
        ["max"] => "the highest value",
        ["max_gap"] => "the longest silence",
        ["max_loss"] => "the longest loss of messages",
        ["allow"] => "the permitted excursions",
        ["calibrations"] => "the calibration",
        ["parameters", "where", ..] => "the device",
        ["name"] => "the name",
        ["probe_interval"] => "the interval",
        ["decision", ..] => "the decision rule",
        [.., "accuracy"] => "the accuracy",
        ["alarms", "notify"] => "who is told",
        _ => return format!("the setting {}", field.join(".")),
    };
    known.to_owned()
}
