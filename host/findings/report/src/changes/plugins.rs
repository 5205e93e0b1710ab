//! Distinguishes the plugins that shipped in a release from all other plugins. For other plugins, a report
//! can show only their parameters as evidence of what they do.

use std::collections::BTreeSet;

use inquisitor_manifest::plan::{Action, Plan, PlannedInstrument};
use inquisitor_manifest::secret::is_sensitive;
use inquisitor_model::format::counted;
use inquisitor_model::reading::Observed;
use serde_json::Value;

use super::runs::runs;
use super::values::declares;

const RELEASED: &str = include_str!("../../../../../plugins/released.txt");
/// The parameters with which built-in plugins change values, each with the value that has no effect. The list
/// is needed because early versions of those plugins do not declare such changes in their readings.
const CHANGING: [(&str, f64); 5] =
    [("gain", 1.0), ("scale", 1.0), ("offset", 0.0), ("noise", 0.0), ("precision", 0.0)];

/// Returns the first release that included the component with this SHA-256 digest.
pub fn release_of(digest: &str) -> Option<&'static str> {
    RELEASED.lines().skip(1).find(|line| is_about(line, digest))?.rsplit(' ').next()
}

/// Returns the position of a component among the builds of all releases up to this one. A later build has a higher position.
pub fn release_order(digest: &str) -> Option<usize> {
    RELEASED.lines().skip(1).position(|line| is_about(line, digest))
}

fn is_about(line: &str, digest: &str) -> bool {
    line.strip_prefix(digest).is_some_and(|rest| rest.starts_with(' '))
}

/// Describes a plugin by its name, its origin and its digest.
pub fn plugin_in_words(
    PlannedInstrument { plugin, version, digest, signer, .. }: &PlannedInstrument,
) -> String {
    let origin = release_of(digest)
        .map_or("the signer's own code".to_owned(), |release| format!("built into release {release}"));
    let signed = signer.as_ref().map(|signer| format!(", signed by {signer}")).unwrap_or_default();
    format!("{plugin} {version}, {origin}, SHA-256 {digest}{signed}")
}

/// Describes parameters, such as `gain 2, where {room "a"}`. Returns `None` if there are none.
pub fn parameters_in_words<'a>(given: impl IntoIterator<Item = (&'a String, &'a Value)>) -> Option<String> {
    let each = given.into_iter().map(|(name, value)| match value {
        Value::String(text) if name == "script" => {
            format!("a script of {}", counted(text.lines().count(), "line"))
        }
        Value::String(_) if is_sensitive(name) => format!("{name} (not shown)"),
        _ => format!("{name} {}", in_words(value)),
    });
    each.reduce(|a, b| format!("{a}, {b}"))
}

fn in_words(value: &Value) -> String {
    match value {
        Value::Object(fields) => format!("{{{}}}", parameters_in_words(fields).unwrap_or_default()),
        Value::Array(items) => format!("[{}]", Vec::from_iter(items.iter().map(in_words)).join(", ")),
        _ => value.to_string(),
    }
}

pub(super) fn undeclared(plan: &Plan, observed: &[Observed]) -> Vec<(String, String)> {
    let declaring: BTreeSet<&str> =
        runs(observed).filter(declares).map(|run| run.series.instrument.as_str()).collect();
    let lines = plan.steps.iter().filter_map(|step| {
        let Action::Observe { instrument: id, parameters, counts: true } = &step.action else { return None };
        let planned = plan.instruments.get(id)?;
        let given = planned.parameters.iter().chain(parameters);
        let text = if release_of(&planned.digest).is_none() {
            format!(
                "the values come from the signer's own plugin {}, which was given {}",
                planned.plugin,
                parameters_in_words(given).as_deref().unwrap_or("no parameters")
            )
        } else {
            let registers = given
                .clone()
                .filter_map(|(_, list)| list.as_array())
                .flatten()
                .filter_map(Value::as_object)
                .flatten();
            let changing = given.chain(registers).filter(|(name, value)| {
                CHANGING.iter().any(|(known, none)| known == name && value.as_f64() != Some(*none))
            });
            format!(
                "the values were changed by {}",
                parameters_in_words(changing).filter(|_| !declaring.contains(id.as_str()))?
            )
        };
        Some((id.to_string(), text))
    });
    lines.collect()
}
