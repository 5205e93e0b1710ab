//! Inputs: values that differ from run to run, such as the serial number of the unit under test.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::declare::{Declared, TextRule, scalar_as_text};

/// The maximum number of inputs in a manifest.
pub const MAX_INPUTS: usize = 16;
/// The maximum length of an input's value, in bytes.
pub const MAX_INPUT_BYTES: usize = 200;

/// A value that is given when the inquiry starts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Declared)]
pub struct Input {
    /// The type of the value.
    #[field(name = "type", placeholder = InputKind::String)]
    #[serde(rename = "type")]
    pub kind: InputKind,
    /// The value if none is given. An input without a default must be given.
    #[field(value = scalar_as_text())]
    pub default: Option<String>,
    /// A regular expression that the whole value must match, such as `SN[0-9]+`.
    #[field(value = TextRule::Name)]
    pub pattern: Option<String>,
    /// The text that a form shows beside the field.
    #[field(value = TextRule::Name)]
    pub description: Option<String>,
}

/// The type of an input's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "input type")]
#[serde(rename_all = "snake_case")]
pub enum InputKind {
    /// A text on one line.
    String,
    /// A finite number.
    Number,
    /// A whole number.
    Integer,
    /// `true` or `false`.
    Boolean,
}

/// The value that an input has in one inquiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InputValue {
    /// The name of the input.
    pub name: String,
    /// A string, a number or a boolean.
    pub value: Value,
}

impl InputValue {
    /// Returns the value as a user would type it.
    pub fn text(&self) -> String {
        match &self.value {
            Value::String(text) => text.clone(),
            // JSON would write a small number with an exponent, which not every device understands.
            Value::Number(number) if number.is_f64() => number.as_f64().unwrap_or_default().to_string(),
            other => other.to_string(),
        }
    }

    /// Creates the value for a finite number. A whole number becomes an integer, so that it also fits a
    /// parameter that takes only integers.
    pub(crate) fn of_number(name: &str, number: f64) -> Self {
        let value = match number.to_string().parse::<i64>() {
            Ok(integer) => Value::from(integer),
            Err(_) => Value::from(number),
        };
        Self { name: name.to_owned(), value }
    }
}
