//! Finds the first place at which two values differ.

use inquisitor_values::text::shorten;
use serde::Serialize;
use serde_json::Value;

/// The maximum number of characters that are shown of a value.
const MAX_SHOWN: usize = 200;

/// Describes the first difference between two values, in a clause such as `at /series/0/values/3 the bundle
/// has 4.5, and the replay gives 9.1`. Returns `None` if the values are equal.
pub(super) fn first_difference(
    recorded: &impl Serialize,
    found: &impl Serialize,
    by: &str,
) -> Option<String> {
    let (recorded, found) = (serde_json::to_value(recorded).ok()?, serde_json::to_value(found).ok()?);
    let (mut place, mut sides) = (String::new(), (Some(&recorded), Some(&found)));
    if sides.0 == sides.1 {
        return None;
    }
    loop {
        let inner = match sides {
            (Some(Value::Object(one)), Some(Value::Object(other))) => {
                // Compare the verdict first, because it is the most informative field.
                let names = ["verdict"].into_iter().chain(one.keys().chain(other.keys()).map(String::as_str));
                names
                    .map(|name| (name.to_owned(), (one.get(name), other.get(name))))
                    .find(|(_, (a, b))| a != b)
            }
            (Some(Value::Array(one)), Some(Value::Array(other))) => (0..one.len().max(other.len()))
                .find(|at| one.get(*at) != other.get(*at))
                .map(|at| (at.to_string(), (one.get(at), other.get(at)))),
            _ => None,
        };
        let Some((name, inner)) = inner else { break };
        (place, sides) = (format!("{place}/{name}"), inner);
    }
    Some(format!("at {place} the bundle has {}, and {by} gives {}", shown(sides.0), shown(sides.1)))
}

fn shown(value: Option<&Value>) -> String {
    let text = value.map_or_else(|| "nothing".to_owned(), Value::to_string);
    shorten(&text, MAX_SHOWN)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_place_and_both_values_are_named() {
        let told = |found: Value| {
            first_difference(&json!({"a": [1, {"b": 2.5}], "verdict": "VERIFIED"}), &found, "it")
        };
        assert_eq!(told(json!({"a": [1, {"b": 2.5}], "verdict": "VERIFIED"})), None);
        let changed = told(json!({"a": [1, {"b": 2.25}], "verdict": "VERIFIED"}));
        assert_eq!(changed.unwrap(), "at /a/1/b the bundle has 2.5, and it gives 2.25");
        let shorter = told(json!({"a": [1], "verdict": "VERIFIED"}));
        assert_eq!(shorter.unwrap(), r#"at /a/1 the bundle has {"b":2.5}, and it gives nothing"#);
        assert!(told(json!({"a": [], "verdict": "FALSIFIED"})).unwrap().starts_with("at /verdict "));
    }
}
