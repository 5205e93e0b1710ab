//! Lists the differences between two plans, for the ledger entry of a takeover and for `inquisitor verify`.

use std::collections::BTreeSet;

use inquisitor_values::text::cut;
use inquisitor_values::{TimeSpan, Timestamp};
use serde::Deserialize as _;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::plan::Plan;
use crate::spec::{Calibration, Monitoring, Route, Substrate};

/// The maximum number of lines in the list, and the maximum length of a line in bytes.
const MAX_LINES: usize = 40;
const MAX_LINE: usize = 200;

/// One difference between two plans.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Difference {
    /// The path of the field, such as `requirements`, `storage`, `max`.
    pub path: Vec<String>,
    /// The value before.
    pub before: Shown,
    /// The value after.
    pub after: Shown,
}

/// What a [`Difference`] shows of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Shown {
    /// The plan does not have the field.
    Absent,
    /// The value as text.
    Text(String),
    /// The value is left out, because it may hold a password, and nothing can be removed from the ledger.
    Hidden,
}

/// Returns all differences. They show the values of limits, times, accuracies, calibrations, names, labels, named receivers,
/// the period and plugin versions.
pub fn differences(before: &Plan, after: &Plan) -> Vec<Difference> {
    let mut found = Vec::new();
    compare(&mut Vec::new(), &outline(before, after), &outline(after, before), &mut found);
    found
}

/// Returns whether the plans differ only in what no finding depends on: names, labels and the marks of counters.
pub fn asks_the_same(before: &Plan, after: &Plan) -> bool {
    differences(before, after).iter().all(|difference| {
        let path = Vec::from_iter(difference.path.iter().map(String::as_str));
        matches!(
            path[..],
            ["name" | "tags" | "labels", ..] | ["instruments", _, "name" | "labels" | "counters", ..]
        )
    })
}

/// Returns a line for each of the first [`differences`], such as `requirements.storage.max: 8 → 7`.
pub fn changes(before: &Plan, after: &Plan) -> Vec<String> {
    let line = |Difference { path, before, after }| {
        let change = match (before, after) {
            (Shown::Text(before), Shown::Text(after)) => format!("{before} → {after}"),
            (Shown::Absent, _) => "added".to_owned(),
            (_, Shown::Absent) => "removed".to_owned(),
            _ if matches!(&path[..], [part, _, field] if part == "instruments" && field == "digest") => {
                "changed to another build of the plugin".to_owned()
            }
            _ => "changed".to_owned(),
        };
        cut(&format!("{}: {change}", path.join(".")), MAX_LINE)
    };
    let mut lines: Vec<String> = differences(before, after).into_iter().map(line).collect();
    if lines.len() > MAX_LINES {
        let more = lines.drain(MAX_LINES - 1..).count();
        lines.push(format!("and {more} more"));
    }
    lines
}

/// Returns the plan as JSON for comparison. Requirements are keyed by id, and fields that change with every
/// edit of the text are cleared.
fn outline(plan: &Plan, other: &Plan) -> Value {
    let mut outline = json!(plan);
    outline["manifest_digest"] = Value::Null;
    outline["edition"] = Value::Null;
    outline["lacking_parameters"] = Value::Null;
    // Leave out the steps of an added or removed instrument. They are not a separate change, and they would
    // shift the positions of the other steps.
    let is_common = |at: &usize| {
        plan.steps
            .get(*at)
            .is_some_and(|step| step.action.instrument().is_none_or(|id| other.instruments.contains_key(id)))
    };
    let names = |all: &[usize]| {
        BTreeSet::from_iter(all.iter().copied().filter(is_common).map(|at| &plan.steps[at].name))
    };
    let step = |at: usize| {
        let step = &plan.steps[at];
        let mut shown = json!(plan.steps[at]);
        (shown["after"], shown["needs"]) = (json!(names(&step.after)), json!(names(&step.needs)));
        shown
    };
    outline["steps"] = (0..plan.steps.len()).filter(is_common).map(step).collect();
    // Move these fields to the paths that they have in the manifest, which differ from those in the plan.
    outline["monitoring"] = Value::Null;
    if let Some(Monitoring { remind, receivers, calendar, .. }) = &plan.monitoring {
        outline["alarms"] = json!({ "remind": remind, "notify": receivers });
        outline["period"] = json!(calendar.as_ref().map(|calendar| calendar.length));
        outline["time_zone"] = json!(plan.time_zone_name());
    }
    outline["requirements"] =
        plan.requirements.iter().map(|asked| (asked.id.clone(), json!(asked))).collect();
    for id in plan.instruments.keys() {
        outline["instruments"][id.as_str()]["script_line"] = Value::Null;
        outline["instruments"][id.as_str()]["only_reads_pushed_rows"] = Value::Null;
        outline["instruments"][id.as_str()]["named_device"] = Value::Null;
        outline["instruments"][id.as_str()]["name"] = plan.name_of(id).into();
        outline["instruments"][id.as_str()]["labels"] =
            json!(plan.instrument_labels.get(id.as_str()).cloned().unwrap_or_default());
        outline["instruments"][id.as_str()]["counters"] = json!(plan.counters.get(id.as_str()));
        // All instruments share the columns of a push, so another sensor's column is no change of this one.
        if let Some(Substrate::Push { parameters }) = other.source_of_id(id)
            && let Some(others) = parameters.get("types")
            && let Some(Value::Object(own)) =
                outline["instruments"][id.as_str()].pointer_mut("/source/parameters/types")
        {
            own.retain(|column, _| others.get(column).is_some());
        }
    }
    outline["labels"] = json!(plan.labels);
    for moved in ["names", "instrument_labels", "counters"] {
        outline[moved] = Value::Null;
    }
    outline
}

fn compare<'v>(path: &mut Vec<&'v str>, before: &'v Value, after: &'v Value, found: &mut Vec<Difference>) {
    if before == after {
        return;
    }
    if let (Value::Object(old), Value::Object(new)) = (before, after) {
        for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
            path.push(key);
            compare(path, &before[key], &after[key], found);
            path.pop();
        }
        return;
    }
    let shown = |value: &Value| match value {
        Value::Null => Shown::Absent,
        value => quoted(path, value).map_or(Shown::Hidden, Shown::Text),
    };
    let before = shown(before);
    let mut after = shown(after);
    // The change lies in a part of the value that is not shown.
    if after == before {
        after = Shown::Hidden;
    }
    found.push(Difference { path: path.iter().map(|key| (*key).to_owned()).collect(), before, after });
}

/// Lists the items of a JSON array in words.
fn listed<T: DeserializeOwned>(value: &Value, words: impl Fn(&T) -> String) -> Option<String> {
    let items = Vec::<T>::deserialize(value).ok()?;
    Some(if items.is_empty() {
        "none".to_owned()
    } else {
        Vec::from_iter(items.iter().map(words)).join("; ")
    })
}

fn calibration(one: &Calibration) -> String {
    let date = |time: Timestamp| time.to_jiff().strftime("%Y-%m-%d").to_string();
    let parts = [
        one.certificate.as_ref().map(|number| format!("certificate {number}")),
        one.serial.as_ref().map(|serial| format!("serial {serial}")),
        one.date.map(|time| format!("of {}", date(time))),
        one.due.map(|time| format!("due {}", date(time))),
        one.offset.map(|offset| format!("offset {offset}")),
    ];
    Vec::from_iter(parts.into_iter().flatten()).join(", ")
}

fn route(one: &Route) -> String {
    let name = one.name().unwrap_or("a receiver in the manifest");
    match one.after {
        Some(after) => format!("{name} after {}", crate::units::show_duration(after)),
        None => name.to_owned(),
    }
}

fn allowance(one: &Value) -> String {
    let fields = one.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null());
    let field = |(name, value): (&String, &Value)| match (name.as_str(), value.as_u64()) {
        ("per_excursion" | "in_total", Some(nanoseconds)) => {
            format!("{name} {}", crate::units::show_duration(TimeSpan::from_nanos(nanoseconds)))
        }
        _ => format!(
            "{name} {}",
            value.as_f64().map_or_else(|| value.to_string(), |number| number.to_string())
        ),
    };
    Vec::from_iter(fields.map(field)).join(", ").replace('_', " ")
}

fn quoted(path: &[&str], value: &Value) -> Option<String> {
    match path {
        ["requirements", .., "max_gap" | "max_loss" | "delay"] | ["instruments", _, "probe_interval"] => {
            value.as_u64().map(TimeSpan::from_nanos).map(crate::units::show_duration)
        }
        ["requirements", _, "instruments"] => value.is_array().then(|| value.to_string().replace('"', "")),
        ["requirements", .., "min" | "max" | "hysteresis" | "agree_within" | "risk"]
        | ["instruments", .., "accuracy"] => value.as_f64().map(|number| number.to_string()),
        ["instruments", _, "calibrations"] => listed(value, calibration).filter(|words| !words.is_empty()),
        ["requirements", _, "allow"] => listed(value, allowance),
        ["alarms", "notify"] => listed(value, route),
        ["instruments", _, "plugin" | "version" | "name"]
        | ["instruments", _, "parameters", "where", _]
        | ["instruments", _, "labels", _]
        | ["labels", _]
        | ["period" | "time_zone"] => value.as_str().map(str::to_owned),
        _ => None,
    }
}
