//! A new build may change the default of a parameter, and a moved watch normally gets the new default. But if the watch's line
//! is too slow with it, the watch has relied on the earlier one. The move then writes that value into the manifest.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_access::error::{AppError, Result};
use inquisitor_journal::{AttemptStore as _, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Parameters;
use inquisitor_manifest::{Code, Diagnostics, Edition, Parsed, Spelling, parse_stored};
use inquisitor_policy::Origin;
use inquisitor_values::InstrumentId;
use serde_json::{Value, json};

use super::recompile::{Change, Components, load, recompile};
use crate::state::{App, off_thread};

/// The earlier default of a parameter, for the instruments of one line that do not set it.
struct EarlierDefault {
    name: String,
    value: Value,
    instruments: Vec<InstrumentId>,
}

/// Returns the manifest and the plan with which the watch moves to the `wanted` components.
///
/// # Errors
/// Also if the watch needs an earlier default, and the host cannot write it into the manifest.
pub(super) async fn recompile_keeping_pace(
    app: &App,
    before: &Inquiry,
    wanted: &Components,
) -> Result<(String, Plan)> {
    let mut text = String::from_utf8_lossy(&app.conductor.blob(&before.manifest).await?).into_owned();
    let (mut plan, mut warnings) = recompile(app, before, Change::of_components(wanted)).await?;
    if slow_lines(&warnings).is_empty() {
        return Ok((text, plan));
    }
    for default in earlier_defaults(app, &before.plan, &plan).await? {
        let bytes = text.clone().into_bytes();
        let parsed = off_thread(move || parse_stored("manifest", &bytes, Edition::First)).await?;
        let edited = default.written_into(&parsed);
        let change = Change { text: Some(edited.clone()), ..Change::of_components(wanted) };
        let compiled = recompile(app, before, change).await;
        let Ok((new_plan, new_warnings)) = compiled else { return Err(default.refusal()) };
        // The warnings state each slow line's time, so they stay the same if the parameter does not matter.
        if slow_lines(&new_warnings) == slow_lines(&warnings) {
            continue;
        }
        // A file or a controller would put its own text back.
        let is_kept_elsewhere =
            matches!(before.origin, Origin::Declared { .. }) || parsed.spelling() == Spelling::Kubernetes;
        if is_kept_elsewhere || !default.is_only_change(&plan, &new_plan) {
            return Err(default.refusal());
        }
        text = edited;
        plan = new_plan;
        warnings = new_warnings;
    }
    Ok((text, plan))
}

fn slow_lines(warnings: &Diagnostics) -> Vec<&str> {
    let slow = warnings.iter().filter(|warning| warning.code == Code::LineTooSlow);
    slow.map(|warning| warning.message.as_str()).collect()
}

async fn earlier_defaults(app: &App, before: &Plan, after: &Plan) -> Result<Vec<EarlierDefault>> {
    let mut by_line: BTreeMap<(String, String), EarlierDefault> = BTreeMap::new();
    for (id, new) in &after.instruments {
        let (Some(old), Some(device)) = (before.instruments.get(id), &new.named_device) else { continue };
        let old_plugin = load(app, &old.digest).await?;
        let new_plugin = load(app, &new.digest).await?;
        let old_schema = &old_plugin.description().parameters_schema;
        for (name, value) in changed_defaults(old_schema, &new_plugin.description().parameters_schema) {
            if !new.parameters.contains_key(&name) {
                let key = (device.address.clone(), name.clone());
                let default =
                    by_line.entry(key).or_insert(EarlierDefault { name, value, instruments: Vec::new() });
                default.instruments.push(id.clone());
            }
        }
    }
    Ok(by_line.into_values().collect())
}

/// Returns the old default of each parameter that has another one in the new schema.
fn changed_defaults(old_schema: &Parameters, new_schema: &Parameters) -> Parameters {
    let mut changed = Parameters::new();
    let old_properties = old_schema.get("properties").and_then(Value::as_object);
    for (name, property) in old_properties.into_iter().flatten() {
        let new_default = new_schema.get("properties").and_then(|properties| properties[name].get("default"));
        if let (Some(old_default), Some(new_default)) = (property.get("default"), new_default)
            && old_default != new_default
        {
            changed.insert(name.clone(), old_default.clone());
        }
    }
    changed
}

impl EarlierDefault {
    /// Returns the manifest's text with this value as the first parameter of each instrument. Comments stay.
    fn written_into(&self, parsed: &Parsed) -> String {
        let Self { name, value, instruments } = self;
        let locations = instruments.iter().filter_map(|id| parsed.start_of_parameters(id));
        let starts: BTreeSet<_> = locations.map(|location| (location.span.start, location.column)).collect();
        let mut text = parsed.text().to_owned();
        // The last insertion comes first, so that the other offsets stay valid.
        for (start, column) in starts.into_iter().rev() {
            match text.get(start..) {
                Some(rest) if rest.starts_with('{') => {
                    text.insert_str(start + 1, &format!(" {}: {value},", json!(name)));
                }
                Some(_) => {
                    let indent = " ".repeat(column.saturating_sub(1));
                    text.insert_str(start, &format!("{name}: {value}\n{indent}"));
                }
                None => {}
            }
        }
        text
    }

    /// An alias can give the value to further instruments, and a manifest without an `id` gets another one from its new text.
    fn is_only_change(&self, before: &Plan, after: &Plan) -> bool {
        let mut expected = before.instruments.clone();
        for (id, instrument) in expected.iter_mut() {
            if self.instruments.contains(id) {
                instrument.parameters.insert(self.name.clone(), self.value.clone());
            }
        }
        let expected = expected.values().map(|instrument| &instrument.parameters);
        before.manifest_id == after.manifest_id
            && expected.eq(after.instruments.values().map(|instrument| &instrument.parameters))
    }

    fn refusal(&self) -> AppError {
        let Self { name, value, instruments } = self;
        let ids = Vec::from_iter(instruments.iter().map(|id| format!("`{id}`"))).join(", ");
        AppError::conflict(format!(
            "its line is too slow without `{name}: {value}`, which was the default; write that or a longer `probeInterval` for {ids}"
        ))
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_manifest::parse;

    use super::*;

    #[test]
    fn a_value_is_written_in_the_style_of_each_instruments_parameters() {
        let text = "# The boiler room
instruments:
  - { id: flow, type: meter, parameters: { address: bus } }
  - { id: other, type: meter, parameters: { address: bus } }
  - id: block
    type: meter
    parameters:
      address: bus # the cellar
";
        let instruments = ["flow", "block"].map(InstrumentId::new).to_vec();
        let default = EarlierDefault { name: "fast".to_owned(), value: json!(true), instruments };
        let expected = text
            .replacen("{ address", r#"{ "fast": true, address"#, 1)
            .replace("      address", "      fast: true\n      address");
        assert_eq!(default.written_into(&parse("manifest", text)), expected);
    }

    #[test]
    fn a_default_has_changed_only_if_both_builds_have_the_parameter() {
        let schema = |properties: Value| Parameters::from_iter([("properties".to_owned(), properties)]);
        let old = schema(
            json!({ "fast": { "default": true }, "unit": { "default": 1 }, "gone": { "default": 2 } }),
        );
        let new = schema(
            json!({ "fast": { "default": false }, "unit": { "default": 1 }, "added": { "default": 3 } }),
        );
        assert_eq!(json!(changed_defaults(&old, &new)), json!({ "fast": true }));
    }
}
