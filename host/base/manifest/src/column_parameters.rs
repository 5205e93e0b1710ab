//! The keyword with which a plugin says which of its parameters name columns. `docs/reference/contract.md`
//! describes it.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::diagnostic::quote;

const KEYWORD: &str = "x-inquisitor-columns";

/// Each of them is looked up for each instrument, and a manifest may have thousands of instruments.
const MAX_PARAMETERS: usize = 32;

/// The type of a column. If instruments need different types for one column, the variant that is declared
/// later in this enum wins. `Text` has the lowest priority, because a `where` filter can compare values of
/// any type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ColumnType {
    Text,
    Boolean,
    Number,
    Timestamp,
}

/// A column that an instrument reads.
pub(crate) struct Column<'a> {
    pub(crate) name: &'a str,
    pub(crate) kind: ColumnType,
}

/// The value of the keyword.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `parameters`")]
pub(crate) struct ColumnParameters {
    parameters: BTreeMap<String, ColumnParameter>,
    /// An instrument reads no rows if one of these parameters has the given value.
    #[serde(default)]
    unless: Map<String, Value>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "an object with `type`")]
struct ColumnParameter {
    #[serde(rename = "type")]
    kind: ColumnType,
    /// The column that is read if the parameter is not set.
    default: Option<String>,
    /// Whether that column has the name of the plugin's first quantity.
    #[serde(default)]
    default_is_quantity: bool,
    /// Another parameter, without which the column is not read.
    with: Option<String>,
}

impl ColumnParameters {
    /// Reads the keyword of a schema, or returns why it cannot be used.
    pub(crate) fn from_schema(schema: &Value) -> Result<Option<Self>, String> {
        let Some(keyword) = schema.get(KEYWORD) else { return Ok(None) };
        let declared = Self::deserialize(keyword).map_err(|error| format!("in `{KEYWORD}`: {error}"))?;
        if declared.parameters.len() + declared.unless.len() > MAX_PARAMETERS {
            return Err(format!("`{KEYWORD}` lists more than {MAX_PARAMETERS} parameters"));
        }
        if let Some(known) = schema["properties"].as_object() {
            let others = declared.parameters.values().filter_map(|parameter| parameter.with.as_ref());
            let mut names = declared.parameters.keys().chain(declared.unless.keys()).chain(others);
            if let Some(unknown) = names.find(|name| !known.contains_key(*name)) {
                return Err(format!("`{KEYWORD}` names {}, which is none of the parameters", quote(unknown)));
            }
        }
        Ok(Some(declared))
    }

    /// Returns the columns that an instrument with the parameters `given` reads. If its source declares columns
    /// (`has_types`), no default applies, because the plugin then chooses among the declared ones.
    pub(crate) fn columns<'a>(
        &'a self,
        given: &'a Map<String, Value>,
        quantity: Option<&'a str>,
        has_types: bool,
    ) -> Vec<Column<'a>> {
        if self.unless.iter().any(|(name, value)| given.get(name) == Some(value)) {
            return Vec::new();
        }
        let mut columns = Vec::new();
        let mut defaults = Vec::new();
        for (name, parameter) in &self.parameters {
            if parameter.with.as_ref().is_some_and(|other| given.get(other).is_none_or(Value::is_null)) {
                continue;
            }
            match given.get(name) {
                None | Some(Value::Null) => defaults.extend(parameter.default_column(quantity)),
                Some(value) => columns.extend(parameter.named_columns(value)),
            }
        }
        // Skip names that refer to a secret, because the secret's value is not known yet.
        columns.retain(|column| !column.name.contains("${"));
        // A source with nothing but a time would accept rows and keep none of their values.
        let has_values = columns.iter().chain(&defaults).any(|column| column.kind != ColumnType::Timestamp);
        if has_values && !has_types {
            columns.extend(defaults);
        }
        columns
    }
}

impl ColumnParameter {
    fn default_column<'a>(&'a self, quantity: Option<&'a str>) -> Option<Column<'a>> {
        let name = if self.default_is_quantity { quantity? } else { self.default.as_deref()? };
        Some(Column { name, kind: self.kind })
    }

    fn named_columns<'a>(&self, value: &'a Value) -> Vec<Column<'a>> {
        let kind = self.kind;
        match value {
            Value::String(name) => vec![Column { name, kind }],
            Value::Array(names) => {
                names.iter().filter_map(Value::as_str).map(|name| Column { name, kind }).collect()
            }
            Value::Object(conditions) => {
                let mut columns = Vec::new();
                for (name, wanted) in conditions {
                    let kind = if wanted.is_boolean() { ColumnType::Boolean } else { kind };
                    columns.push(Column { name, kind });
                }
                columns
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
        }
    }
}
