//! Lists the differences between two plans, for the ledger entry of a takeover and for `inquisitor verify`.

use std::collections::BTreeSet;

use inquisitor_values::TimeSpan;
use inquisitor_values::text::cut;
use serde_json::{Value, json};

use crate::plan::Plan;
use crate::spec::Monitoring;

/// The maximum number of lines in the list, and the maximum length of a line in bytes.
const MAX_LINES: usize = 40;
const MAX_LINE: usize = 200;

/// Returns a line for each difference, such as `requirements.storage.max: 8 → 7`.
///
/// A line shows the old and new values only for the numbers and instruments of requirements, for accuracies,
/// for the period and for plugin versions. The values of other fields are left out, because they may hold a
/// password and nothing can be removed from the ledger.
pub fn changes(before: &Plan, after: &Plan) -> Vec<String> {
    let mut lines = Vec::new();
    compare(&mut Vec::new(), &outline(before, after), &outline(after, before), &mut lines);
    if lines.len() > MAX_LINES {
        let more = lines.drain(MAX_LINES - 1..).count();
        lines.push(format!("and {more} more"));
    }
    lines.iter().map(|line| cut(line, MAX_LINE)).collect()
}

/// Returns the plan as JSON for comparison. Requirements are keyed by id, and fields that change with every
/// edit of the text are cleared.
fn outline(plan: &Plan, other: &Plan) -> Value {
    let mut outline = json!(plan);
    outline["manifest_digest"] = Value::Null;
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
    if let Some(Monitoring { remind, receivers, calendar }) = &plan.monitoring {
        outline["alarms"] = json!({ "remind": remind, "notify": receivers });
        outline["period"] = json!(calendar.as_ref().map(|calendar| calendar.length));
        outline["time_zone"] = json!(calendar.as_ref().map(|calendar| &calendar.time_zone));
    }
    outline["requirements"] =
        plan.requirements.iter().map(|asked| (asked.id.clone(), json!(asked))).collect();
    for id in plan.instruments.keys() {
        outline["instruments"][id]["script_line"] = Value::Null;
    }
    outline
}

fn compare<'v>(path: &mut Vec<&'v str>, before: &'v Value, after: &'v Value, lines: &mut Vec<String>) {
    let change = match (before, after) {
        _ if before == after => return,
        (Value::Object(old), Value::Object(new)) => {
            for key in old.keys().chain(new.keys()).collect::<BTreeSet<_>>() {
                path.push(key);
                compare(path, &before[key], &after[key], lines);
                path.pop();
            }
            return;
        }
        _ => match (quoted(path, before), quoted(path, after)) {
            (Some(before), Some(after)) => format!("{before} → {after}"),
            _ if before.is_null() => "added".to_owned(),
            _ if after.is_null() => "removed".to_owned(),
            _ => "changed".to_owned(),
        },
    };
    lines.push(format!("{}: {change}", path.join(".")));
}

fn quoted(path: &[&str], value: &Value) -> Option<String> {
    match path {
        ["requirements", .., "max_gap" | "max_loss" | "delay"] | ["instruments", _, "probe_interval"] => {
            value.as_u64().map(TimeSpan::from_nanos).map(crate::units::show_duration)
        }
        ["requirements", _, "instruments"] => {
            Some(value.to_string().replace('"', "")).filter(|_| value.is_array())
        }
        ["requirements", .., "min" | "max" | "hysteresis" | "agree_within" | "risk"]
        | ["instruments", .., "accuracy"] => value.as_f64().map(|number| number.to_string()),
        ["instruments", _, "plugin" | "version"] | ["period" | "time_zone"] => {
            value.as_str().map(str::to_owned)
        }
        _ => None,
    }
}
