//! Tells from a message's labels whether an instrument may select it, before the instrument has run.

use std::collections::BTreeMap;

use inquisitor_manifest::spec::Parameters;
use serde_json::Value as Json;

/// The conditions of an instrument's `where` that can be checked without running it. Maps each column to the
/// [`comparable`] spelling of the wanted label.
#[derive(Debug, Clone, Default)]
pub struct Conditions(pub BTreeMap<String, String>);

impl Conditions {
    /// Reads the parameter `where`.
    pub fn of(parameters: &Parameters) -> Self {
        let mut conditions = BTreeMap::new();
        for (column, wanted) in parameters.get("where").and_then(Json::as_object).into_iter().flatten() {
            // The value of a secret is not known here.
            if wanted.is_number() || wanted.as_str().is_some_and(|text| !text.contains("${")) {
                conditions.insert(column.clone(), comparable_value(wanted));
            }
        }
        Self(conditions)
    }

    /// Returns whether no label of a row contradicts a condition. `label` returns the row's text in a column.
    pub fn may_hold<'a>(&self, label: impl Fn(&str) -> Option<&'a str>) -> bool {
        self.0.iter().all(|(column, wanted)| label(column).is_none_or(|text| comparable(text) == *wanted))
    }
}

/// Like [`comparable`], for a label that may be a number in JSON.
pub fn comparable_value(value: &Json) -> String {
    match value {
        Json::String(text) => comparable(text),
        other => comparable(&other.to_string()),
    }
}

/// Returns one spelling for all texts that `where` takes as equal, such as `7`, `07` and `7.0`.
pub fn comparable(text: &str) -> String {
    let text = text.trim();
    // Adding zero turns −0 into 0.
    text.parse::<f64>().map_or_else(|_| text.to_owned(), |number| format!("{:e}", number + 0.0))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_another_label_rules_a_row_out() {
        let parameters = json!({ "where": { "id": 7, "site": "${SITE}" } });
        let conditions = Conditions::of(&serde_json::from_value(parameters).unwrap());
        for id in [Some("7"), Some(" 07"), Some("7.0"), None] {
            assert!(conditions.may_hold(|column| if column == "id" { id } else { Some("north") }), "{id:?}");
        }
        assert!(!conditions.may_hold(|_| Some("8")));
    }
}
