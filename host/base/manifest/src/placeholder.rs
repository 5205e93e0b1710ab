//! Placeholders such as `{{setpoint}}`, which stand for an input or for a variable of `for_each`.
//!
//! Only declared names are replaced. Any other text in double braces stays as it is, because it may be meant
//! for the device or the plugin.

use std::ops::Range;

use serde_json::Value;

use crate::spec::{InputValue, Parameters};

/// The rule for the names of inputs and variables, as shown in error messages.
pub(crate) const NAME_RULE: &str = "a name begins with a letter, and has only letters, digits and `_`";

/// Returns whether a text can be the name of an input or a variable. Formulas accept the same names.
pub(crate) fn is_name(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
}

/// Returns the byte range and the name of each placeholder in a text.
pub(crate) fn find(text: &str) -> Vec<(Range<usize>, &str)> {
    let mut found = Vec::new();
    let mut searched = 0;
    while let Some(length) = text[searched..].find("}}") {
        let end = searched + length;
        if let Some(start) = text[searched..end].rfind("{{").map(|offset| searched + offset) {
            let name = text[start + 2..end].trim_matches(' ');
            if is_name(name) {
                found.push((start..end + 2, name));
            }
        }
        searched = end + 2;
    }
    found
}

/// Returns the names of the placeholders in a value and in all values inside it.
pub(crate) fn names_in(value: &Value) -> Vec<&str> {
    match value {
        Value::String(text) => find(text).into_iter().map(|(_, name)| name).collect(),
        Value::Array(items) => items.iter().flat_map(names_in).collect(),
        Value::Object(fields) => fields.values().flat_map(names_in).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

/// Replaces the placeholders of `values` in a text.
pub(crate) fn fill_text(text: &str, values: &[InputValue]) -> String {
    let mut filled = String::new();
    let mut copied = 0;
    for (range, name) in find(text) {
        if let Some(value) = values.iter().find(|value| value.name == name) {
            filled += &text[copied..range.start];
            filled += &value.text();
            copied = range.end;
        }
    }
    filled + &text[copied..]
}

/// Replaces the placeholders of `values` in parameters. The parameter with the name `script` is left alone,
/// because a value must never become code.
pub(crate) fn fill(parameters: &mut Parameters, values: &[InputValue], script: Option<&str>) {
    for (name, parameter) in parameters {
        if Some(name.as_str()) != script {
            fill_value(parameter, values);
        }
    }
}

fn fill_value(parameter: &mut Value, values: &[InputValue]) {
    match parameter {
        Value::String(text) => {
            // A string that is only a placeholder takes the value's type, so that a number stays a number.
            let whole = match find(text).as_slice() {
                [(range, name)] if range.len() == text.len() => values.iter().find(|one| one.name == *name),
                _ => None,
            };
            *parameter = match whole {
                Some(one) => one.value.clone(),
                None => Value::String(fill_text(text, values)),
            };
        }
        Value::Array(items) => items.iter_mut().for_each(|item| fill_value(item, values)),
        Value::Object(fields) => fields.values_mut().for_each(|field| fill_value(field, values)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_declared_names_are_replaced_and_never_in_a_script() {
        let values = [InputValue::of_number("volts", 5.0), InputValue::of_number("amps", 1e-7)];
        let written = json!({
            "commands": ["APPL {{volts}},{{ amps }}", "DISP {{other}} {{ {{{volts}}}"],
            "limit": { "value": "{{volts}}" },
            "script": "print('{{volts}}')",
        });
        let mut parameters = written.as_object().unwrap().clone();
        fill(&mut parameters, &values, Some("script"));
        let expected = json!({
            "commands": ["APPL 5,0.0000001", "DISP {{other}} {{ {5}"],
            "limit": { "value": 5 },
            "script": "print('{{volts}}')",
        });
        assert_eq!(Value::Object(parameters), expected);
    }
}
