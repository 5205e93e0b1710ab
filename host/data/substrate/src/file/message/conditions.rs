//! Tells from a message's labels whether an instrument may select it, before the instrument has run.

use std::borrow::Cow;
use std::collections::BTreeMap;

use inquisitor_manifest::spec::Parameters;
use serde_json::Value as Json;

/// The conditions of an instrument's `where` that can be checked without running it. Maps each column to the
/// wanted label.
#[derive(Debug, Clone, Default)]
pub struct Conditions(pub BTreeMap<String, WantedLabel>);

/// The label that one condition asks for.
#[derive(Debug, Clone)]
pub struct WantedLabel {
    /// The label as the manifest has it.
    pub text: String,
    /// How a row's label is compared with it.
    pub comparison: Comparison,
}

impl WantedLabel {
    /// Whether a row with this label meets the condition.
    pub fn accepts(&self, label: &str) -> bool {
        self.comparison.key(label) == self.comparison.key(&self.text)
    }
}

/// How two labels are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Comparison {
    /// By their spelling, so `1.1` is not `1.10`.
    AsText,
    /// By their value, so `7`, `07` and `7.0` are equal.
    AsNumber,
}

impl Comparison {
    /// Returns one spelling for all labels that count as equal.
    pub fn key(self, label: &str) -> Cow<'_, str> {
        let label = label.trim();
        if self == Self::AsNumber
            && let Ok(number) = label.parse::<f64>()
        {
            // Adding zero turns −0 into 0.
            return format!("{:e}", number + 0.0).into();
        }
        label.into()
    }
}

impl Conditions {
    /// Reads the parameter `where`.
    pub fn of(parameters: &Parameters) -> Self {
        let mut conditions = BTreeMap::new();
        for (column, wanted) in parameters.get("where").and_then(Json::as_object).into_iter().flatten() {
            let wanted = match wanted {
                Json::Number(number) => {
                    WantedLabel { text: number.to_string(), comparison: Comparison::AsNumber }
                }
                // The value of a secret is not known here.
                Json::String(text) if !text.contains("${") => {
                    WantedLabel { text: text.clone(), comparison: Comparison::AsText }
                }
                _ => continue,
            };
            conditions.insert(column.clone(), wanted);
        }
        Self(conditions)
    }

    /// Returns whether no label of a row contradicts a condition. `label` returns the row's text in a column.
    pub fn may_hold<'a>(&self, label: impl Fn(&str) -> Option<&'a str>) -> bool {
        self.0.iter().all(|(column, wanted)| label(column).is_none_or(|text| wanted.accepts(text)))
    }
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
