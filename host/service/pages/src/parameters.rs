//! Lists the parameters of a plugin for display, based on their JSON Schema.

use inquisitor_values::text::cut;
use serde_json::{Map, Value};

/// The maximum number of listed parameters. `MAX_CHOICES` is the maximum number of alternatives for one
/// parameter.
const MAX_PARAMETERS: usize = 100;
const MAX_CHOICES: usize = 12;
/// The maximum depth to which references and alternatives are followed. A limit is needed because a schema
/// may refer to itself.
const MAX_DEPTH: usize = 4;
/// The maximum length in bytes of each text.
const MAX_TEXT: usize = 600;

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Parameter {
    pub(super) name: String,
    /// The types or values that the parameter accepts. The list is empty if the parameter accepts anything.
    pub(super) alternatives: Vec<Alternative>,
    pub(super) is_required: bool,
    /// Whether the schema marks the parameter as a password.
    pub(super) is_secret: bool,
    pub(super) default: Option<String>,
    pub(super) description: String,
}

/// One kind of value that a parameter accepts.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Alternative {
    /// Any value of this JSON Schema type, such as `number`.
    Type(String),
    /// Exactly this value.
    Value(Value),
}

impl Alternative {
    pub(super) fn is_type(&self, name: &str) -> bool {
        matches!(self, Self::Type(own) if own == name)
    }
}

impl Parameter {
    /// Describes the accepted values, for example as `number or "auto"`.
    pub(super) fn accepts(&self) -> String {
        if self.alternatives.is_empty() {
            return "any".to_owned();
        }
        let words = self.alternatives.iter().map(|alternative| match alternative {
            Alternative::Type(name) => name.clone(),
            Alternative::Value(value) => value.to_string(),
        });
        cut(&words.collect::<Vec<_>>().join(" or "), MAX_TEXT)
    }

    /// Whether the parameter accepts any string and nothing else.
    pub(super) fn is_text(&self) -> bool {
        matches!(self.alternatives.as_slice(), [only] if only.is_type("string"))
    }

    /// Returns all values that the parameter accepts, if there are few enough to list.
    pub(super) fn choices(&self) -> Option<Vec<Value>> {
        let mut values = Vec::new();
        for alternative in &self.alternatives {
            match alternative {
                Alternative::Value(value) if value.to_string().len() <= MAX_TEXT => {
                    values.push(value.clone());
                }
                boolean if boolean.is_type("boolean") => {
                    values.extend([Value::Bool(true), Value::Bool(false)]);
                }
                _ => return None,
            }
        }
        if values.is_empty() { None } else { Some(values) }
    }
}

/// Lists the parameters of a schema, with the required ones first.
pub(super) fn of(schema: &Map<String, Value>) -> Vec<Parameter> {
    let required = schema.get("required").and_then(Value::as_array);
    let properties = schema.get("properties").and_then(Value::as_object).into_iter().flatten();
    let parameter = |(name, property): (&String, &Value)| {
        let description = [Some(property), referred(schema, property)]
            .into_iter()
            .flatten()
            .find_map(|one| one["description"].as_str());
        let mut alternatives = Vec::new();
        collect(schema, property, MAX_DEPTH, &mut alternatives);
        Parameter {
            name: cut(name, MAX_TEXT),
            alternatives,
            is_required: required.is_some_and(|required| required.iter().any(|one| one == name)),
            is_secret: inquisitor_manifest::secret::is_marked(property),
            default: property
                .get("default")
                .filter(|value| !value.is_null())
                .map(|value| cut(&value.to_string(), MAX_TEXT)),
            description: cut(description.unwrap_or_default(), MAX_TEXT),
        }
    };
    let mut parameters: Vec<Parameter> = properties.take(MAX_PARAMETERS).map(parameter).collect();
    parameters.sort_by_key(|parameter| !parameter.is_required);
    parameters
}

fn referred<'s>(schema: &'s Map<String, Value>, property: &Value) -> Option<&'s Value> {
    let (group, name) = property["$ref"].as_str()?.strip_prefix("#/")?.split_once('/')?;
    schema.get(group)?.get(name)
}

/// Adds the types and values that a property accepts.
fn collect(schema: &Map<String, Value>, property: &Value, depth: usize, accepts: &mut Vec<Alternative>) {
    let list = |name: &str| property[name].as_array().into_iter().flatten().take(MAX_CHOICES);
    let mut own: Vec<Alternative> =
        property.get("const").into_iter().chain(list("enum")).cloned().map(Alternative::Value).collect();
    if own.is_empty() {
        let types = list("type").chain([&property["type"]]).filter_map(Value::as_str);
        own.extend(types.map(|name| Alternative::Type(name.to_owned())));
    }
    own.retain(|one| {
        !one.is_type("null") && *one != Alternative::Value(Value::Null) && !accepts.contains(one)
    });
    accepts.append(&mut own);
    for inner in list("anyOf").chain(list("oneOf")).chain(referred(schema, property)) {
        if depth > 0 && accepts.len() < MAX_CHOICES {
            collect(schema, inner, depth - 1, accepts);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn references_and_alternatives_are_followed_and_a_circle_ends() {
        let schema = json!({
            "required": ["mode"],
            "properties": {
                "gain": { "type": ["number", "null"], "default": 1.5 },
                "loop": { "$ref": "#/$defs/Loop" },
                "mode": { "$ref": "#/$defs/Mode" },
            },
            "$defs": {
                "Mode": { "description": "How to read.", "oneOf": [{ "const": "fast", "type": "string" }, { "type": "integer" }] },
                "Loop": { "$ref": "#/$defs/Loop" },
            },
        });
        let row = |one: Parameter| {
            format!(
                "{} | {} | {} | {:?} | {}",
                one.name,
                one.accepts(),
                one.is_required,
                one.default,
                one.description
            )
        };
        let rows: Vec<String> = of(schema.as_object().unwrap()).into_iter().map(row).collect();
        let expected = [
            r#"mode | "fast" or integer | true | None | How to read."#,
            r#"gain | number | false | Some("1.5") | "#,
            "loop | any | false | None | ",
        ];
        assert_eq!(rows, expected);
    }
}
