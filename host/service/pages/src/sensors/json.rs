//! Conversions between the text of form fields and the values of a manifest.

use serde_json::{Value, json};

/// Sets a field of a JSON object, or removes the field if `value` is `None`.
pub(super) fn set(object: &mut Value, name: &str, value: Option<impl Into<Value>>) {
    match value {
        Some(value) => object[name] = value.into(),
        None => drop(object.as_object_mut().map(|fields| fields.remove(name))),
    }
}

/// Converts a number to JSON. A whole number is written without a decimal point.
pub(super) fn number(value: f64) -> Value {
    value.to_string().parse().unwrap_or(json!(value))
}

pub(super) fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}
