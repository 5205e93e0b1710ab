//! Decides which steps get each pushed row, so that an instrument reads only the rows that its `where` may select.
//!
//! The instrument still applies its `where`. A route may therefore have too many rows, but never too few.

use std::collections::{BTreeMap, HashMap};

use inquisitor_attempts::Route;
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_substrate::batch::ColumnType;
use inquisitor_substrate::lost::Marker;
use inquisitor_substrate::message::Decoder;
use inquisitor_substrate::message::conditions::{Comparison, Conditions};
use serde_json::Value;

/// The values of some columns, each as [`Comparison::key`] returns it.
type Labels = Vec<String>;

/// A column by which a step selects its rows.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LabelColumn {
    name: String,
    comparison: Comparison,
}

/// The steps of one plan that read pushed rows.
pub struct Router {
    /// The steps that select by the same columns, under the labels that they want. Steps that get all rows have no
    /// columns.
    selections: BTreeMap<Vec<LabelColumn>, HashMap<Labels, Vec<u32>>>,
}

impl Router {
    /// Returns the router of a plan, or `None` if all of its steps get all rows.
    pub fn of(plan: &Plan) -> Option<Self> {
        let source = plan.pushed_source()?;
        let decoder = Decoder::new(source.parameters()).ok()?;
        let mut selections: BTreeMap<_, HashMap<_, Vec<u32>>> = BTreeMap::new();
        for (position, step) in (0..).zip(&plan.steps) {
            if plan.probe_interval(step).is_some()
                && matches!(plan.source_of_step(step), Some(Substrate::Push { .. }))
            {
                let (columns, labels): (Vec<LabelColumn>, Labels) =
                    conditions(plan, step, &decoder).into_iter().unzip();
                selections.entry(columns).or_default().entry(labels).or_default().push(position);
            }
        }
        if selections.keys().all(Vec::is_empty) { None } else { Some(Self { selections }) }
    }

    /// Returns the routes for the JSON lines of a push.
    pub fn routes(&self, lines: &str) -> Vec<Route> {
        let mut lines_of_steps: BTreeMap<&[u32], Vec<u32>> = BTreeMap::new();
        for (number, line) in (0..).zip(lines.lines()) {
            let row: Value = serde_json::from_str(line).unwrap_or_default();
            let marker = Marker::of_row(&row);
            for (columns, steps_by_labels) in &self.selections {
                let mut add = |steps| lines_of_steps.entry(steps).or_default().push(number);
                match labels(&row, marker.as_ref(), columns) {
                    Some(labels) => steps_by_labels.get(&labels).into_iter().for_each(|steps| add(steps)),
                    None => steps_by_labels.values().for_each(|steps| add(steps)),
                }
            }
        }
        lines_of_steps.into_iter().map(|(steps, lines)| Route { steps: steps.to_vec(), lines }).collect()
    }
}

/// Returns the conditions of a step that the router can check, by column.
fn conditions(plan: &Plan, step: &PlannedStep, decoder: &Decoder) -> BTreeMap<LabelColumn, String> {
    let instrument = step.action.instrument().and_then(|id| plan.instruments.get(id));
    let Some(instrument) = instrument.filter(|_| plan.only_reads_pushed_rows(step)) else {
        return BTreeMap::new();
    };
    let mut conditions = BTreeMap::new();
    for (name, wanted) in Conditions::of(&instrument.parameters).0 {
        let comparison = match decoder.column_type(&name) {
            Some(ColumnType::Text) => wanted.comparison,
            Some(ColumnType::Integer) => Comparison::AsNumber,
            _ => continue,
        };
        conditions.insert(LabelColumn { name, comparison }, comparison.key(&wanted.text).into_owned());
    }
    conditions
}

/// Returns the labels of a row, or `None` if the row was lost and may have had any.
fn labels(row: &Value, marker: Option<&Marker>, columns: &[LabelColumn]) -> Option<Labels> {
    let label = |LabelColumn { name, comparison }: &LabelColumn| {
        let text = match (marker, &row[name]) {
            (Some(marker), _) => marker.labels.get(name)?.clone(),
            (None, Value::String(text)) => text.clone(),
            (None, Value::Null) => String::new(),
            (None, other) => other.to_string(),
        };
        Some(comparison.key(&text).into_owned())
    };
    columns.iter().map(label).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Returns the lines that an instrument with this `where` gets.
    fn routed(conditions: &Value, lines: &str) -> Option<Vec<u32>> {
        let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
        let types = json!({ "sensor": "text", "port": "integer", "t": "number" });
        for instrument in plan.instruments.values_mut() {
            instrument.only_reads_pushed_rows = true;
            instrument.source = Some(Substrate::Push {
                parameters: [("types".to_owned(), types.clone())].into_iter().collect(),
            });
            instrument.parameters.insert("where".to_owned(), conditions.clone());
        }
        Some(Router::of(&plan)?.routes(lines).into_iter().flat_map(|route| route.lines).collect())
    }

    #[test]
    fn a_row_goes_to_the_instruments_that_may_select_it() {
        let lines = "{\"sensor\":\"a\",\"port\":1}\n{\"sensor\":\"07\",\"port\":2}\n{\"sensor\":\"a\",\"port\":2}\n{\"t\":4}\n";
        assert_eq!(routed(&json!({ "sensor": "a" }), lines), Some(vec![0, 2]));
        assert_eq!(routed(&json!({ "sensor": 7 }), lines), Some(vec![1]));
        assert_eq!(routed(&json!({ "sensor": "7" }), lines), Some(vec![]));
        assert_eq!(routed(&json!({ "sensor": "" }), lines), Some(vec![3]));
        assert_eq!(routed(&json!({ "sensor": "a", "port": "2", "t": 4 }), lines), Some(vec![2]));
        assert_eq!(routed(&json!({ "sensor": "${secret:id}" }), lines), None);
    }

    #[test]
    fn a_lost_row_goes_to_all_instruments_unless_its_label_is_known() {
        let types = json!({ "types": { "sensor": "text", "t": "number" } });
        let decoder = Decoder::new(&serde_json::from_value(types).unwrap()).unwrap();
        let gets = |body: &str| {
            let message = inquisitor_substrate::message::Message::new(body.as_bytes(), 0);
            routed(&json!({ "sensor": "a" }), &decoder.decode(&message).unwrap().lines).unwrap().len()
        };
        assert_eq!(gets(r#"{"sensor":"b","t":"warm"}"#), 0);
        assert_eq!(gets(r#"{"sensor":"a","t":"warm"}"#), 2);
        assert_eq!(gets(r#"{"t":4,"sen"#), 1);
    }
}
