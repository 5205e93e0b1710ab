//! Decides which steps get each pushed row, so that an instrument reads only the rows that its `where` may select.

use std::collections::BTreeMap;

use inquisitor_attempts::Route;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Substrate;
use inquisitor_substrate::message::Decoder;
use inquisitor_substrate::message::conditions::Conditions;

use crate::shared::selections::Selections;

/// The positions of the steps of one plan that read pushed rows.
pub struct Router(Selections<u32>);

impl Router {
    /// Returns the router of a plan, or `None` if all of its steps get all rows.
    pub fn of(plan: &Plan) -> Option<Self> {
        let decoder = Decoder::new(plan.pushed_source()?.parameters()).ok()?;
        let mut steps = Selections::default();
        for (position, step) in (0..).zip(&plan.steps) {
            if plan.probe_interval(step).is_some()
                && matches!(plan.source_of_step(step), Some(Substrate::Push { .. }))
            {
                let conditions = match step.action.instrument().and_then(|id| plan.instruments.get(id)) {
                    Some(instrument) if plan.only_reads_pushed_rows(step) => {
                        Conditions::of(&instrument.parameters)
                    }
                    _ => Conditions::default(),
                };
                steps.add(&conditions, &decoder, position);
            }
        }
        if steps.are_all_open() { None } else { Some(Self(steps)) }
    }

    /// Returns the routes for the JSON lines of a push.
    pub fn routes(&self, lines: &str) -> Vec<Route> {
        let mut lines_of_steps: BTreeMap<&[u32], Vec<u32>> = BTreeMap::new();
        for (number, line) in (0..).zip(lines.lines()) {
            self.0.find(line, |steps| lines_of_steps.entry(steps).or_default().push(number));
        }
        lines_of_steps.into_iter().map(|(steps, lines)| Route { steps: steps.to_vec(), lines }).collect()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Returns the lines that an instrument with this `where` gets.
    fn routed(conditions: &Value, lines: &str) -> Option<Vec<u32>> {
        let mut plan = inquisitor_testing::plan(", probeInterval: 1s", "");
        let types = json!({ "sensor": "text", "port": "integer", "t": "number" });
        for instrument in plan.instruments.values_mut() {
            instrument.only_reads_rows = true;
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
