//! Selects the parts of a finding that verification compares. Numbers and structured details are compared,
//! but human-readable sentences are not.

use serde_json::Value;

/// The fields of a finding that explain its figures to people. Any release may word them differently.
const WORDING: [&str; 14] = [
    "advice",
    "conclusion",
    "method",
    "no_interval",
    "notes",
    "reason",
    "reasons",
    "refused",
    "remarks",
    "rule",
    "source",
    "summary",
    "tau_squared_by",
    "why",
];

/// The fields within a detail that may hold free text, such as the message of a failed step.
const FREE_TEXT: [&str; 4] = ["message", "reason", "text", "why"];

/// The name of the field that holds the structured cause of a data loss. The comparison ignores this field,
/// because the same step record may yield a loss with or without it. This happens because a cluster member
/// that runs an earlier release keeps only the sentence that describes the cause.
const CAUSE_OF_LOSS: &str = "why_detail";

/// Removes the human-readable sentences from a finding.
pub(super) fn figures(finding: Value) -> Value {
    map_fields(finding, &|name, field| {
        if WORDING.contains(&name) || name == CAUSE_OF_LOSS {
            None
        } else if is_detail(name) {
            Some(without_free_text(field))
        } else {
            Some(figures(field))
        }
    })
}

/// Whether the finding was computed by a release that writes structured details. Every finding has a reason,
/// so such a release always writes `reasons_details`.
pub(super) fn has_details(finding: &Value) -> bool {
    finding.get("reasons_details").is_some()
}

/// Removes the structured details from a finding, to match the output of an earlier release.
pub(super) fn without_details(finding: Value) -> Value {
    map_fields(finding, &|name, field| if is_detail(name) { None } else { Some(without_details(field)) })
}

fn without_free_text(detail: Value) -> Value {
    map_fields(detail, &|name, field| {
        if (FREE_TEXT.contains(&name) && field.is_string()) || name == CAUSE_OF_LOSS {
            None
        } else {
            Some(without_free_text(field))
        }
    })
}

fn is_detail(name: &str) -> bool {
    name.ends_with("_detail") || name.ends_with("_details")
}

/// Applies `map` to each field of an object, or of the objects in an array. The result replaces the field's
/// value, and `None` removes the field.
fn map_fields(json: Value, map: &dyn Fn(&str, Value) -> Option<Value>) -> Value {
    match json {
        Value::Array(items) => items.into_iter().map(|item| map_fields(item, map)).collect(),
        Value::Object(fields) => fields
            .into_iter()
            .filter_map(|(name, field)| map(&name, field).map(|field| (name, field)))
            .collect(),
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn finding(sentence: &str, axiom: u32) -> Value {
        json!({
            "verdict": "MEASURED",
            "reasons": [sentence, sentence],
            "reasons_details": [
                { "code": "step_failed", "step": "observe", "message": sentence },
                { "code": "excluded", "rule": { "code": "frozen", "axiom": axiom } },
            ],
            "losses": [{ "from": 1, "why": sentence, "why_detail": { "code": sentence } }],
        })
    }

    #[test]
    fn details_are_compared_and_sentences_are_not() {
        assert_eq!(figures(finding("one wording", 1)), figures(finding("another", 1)));
        assert_ne!(figures(finding("one wording", 1)), figures(finding("one wording", 2)));
    }

    #[test]
    fn a_finding_of_an_earlier_release_is_compared_without_details() {
        let earlier =
            json!({ "verdict": "MEASURED", "reasons": ["old"], "losses": [{ "from": 1, "why": "old" }] });
        assert!(!has_details(&earlier) && has_details(&figures(finding("new", 1))));
        assert_eq!(without_details(figures(finding("new", 1))), figures(earlier));
    }
}
