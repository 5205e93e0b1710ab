//! The manifest format as a JSON Schema (2020-12), for editors and for programs that write manifests.
//!
//! The schema is generated from the same description that the parser uses, so both agree on fields, keywords
//! and ranges. The parser makes further checks that a schema cannot express, such as that names are unique
//! and that references resolve.

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use crate::document::Layout;
use crate::shape::{Field, Forms, MAX_NAME, Object, Shape, Tagged, TextRule};
use crate::units::{DURATION_PATTERN, SIZE_PATTERN};

const DESCRIPTION: &str =
    "Which instruments to ask, over which data, in which order, and how their readings become a finding.";

/// Returns the JSON Schema of a manifest, for both the plain form and the Kubernetes resource form.
pub fn schema() -> Value {
    let mut writer = Writer { definitions: BTreeMap::new(), is_for_openapi: false };
    let wrapped = writer.shape(Layout::Wrapped.shape());
    let bare = writer.shape(Layout::Bare.shape());
    let resource = writer.shape(Layout::Kubernetes.shape());
    let definitions: Map<String, Value> = writer.definitions.into_iter().collect();
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Inquiry manifest",
        "description": DESCRIPTION,
        "type": "object",
        // `apiVersion` selects the form, so that an editor reports only the mistakes that apply to that form.
        "if": { "required": ["apiVersion"] },
        "then": resource,
        "else": { "if": { "required": ["manifest"] }, "then": wrapped, "else": bare },
        "$defs": definitions,
    })
}

/// Returns the definitions of [`schema`] as components of an OpenAPI document. `Manifest` is a whole manifest, and the others
/// have names such as `ManifestRetryPolicy`.
pub fn openapi_schemas() -> BTreeMap<String, Value> {
    let mut writer = Writer { definitions: BTreeMap::new(), is_for_openapi: true };
    // Generators of clients do not understand `if`.
    let forms =
        [Layout::Bare, Layout::Wrapped, Layout::Kubernetes].map(|layout| writer.shape(layout.shape()));
    writer.definitions.insert("Manifest".to_owned(), json!({ "description": DESCRIPTION, "anyOf": forms }));
    writer.definitions
}

fn component_name(definition: &str) -> String {
    let mut name = "Manifest".to_owned();
    for word in definition.replace("manifest", "body").split('-') {
        let mut letters = word.chars();
        name.extend(letters.next().map(|first| first.to_ascii_uppercase()));
        name.extend(letters);
    }
    name
}

struct Writer {
    definitions: BTreeMap<String, Value>,
    is_for_openapi: bool,
}

impl Writer {
    /// Writes an object's definition, and returns a reference to it.
    fn reference(&mut self, object: &Object) -> Value {
        let (place, name) = if self.is_for_openapi {
            ("components/schemas", component_name(object.name))
        } else {
            ("$defs", object.name.to_owned())
        };
        let definition = self.object(object);
        let earlier = self.definitions.insert(name.clone(), definition);
        debug_assert!(
            earlier.is_none_or(|earlier| earlier == self.definitions[&name]),
            "two different objects are declared with the name `{name}`"
        );
        json!({ "$ref": format!("#/{place}/{name}") })
    }

    fn object(&mut self, object: &Object) -> Value {
        let mut properties = Map::new();
        for field in &object.fields {
            properties.insert(field.key.name().to_owned(), self.field(field));
        }
        let required: Vec<&str> =
            object.fields.iter().filter(|field| field.is_required).map(|field| field.key.name()).collect();
        let rest = object.rest.as_ref().map_or(Value::Bool(false), |rest| self.shape(rest));
        let mut definition = json!({
            "description": object.about,
            "type": "object",
            "properties": properties,
            "additionalProperties": rest,
        });
        if !required.is_empty() {
            definition["required"] = json!(required);
        }
        if !object.one_of.is_empty() {
            definition["anyOf"] =
                object.one_of.iter().map(|key| json!({ "required": [key.name()] })).collect();
        }
        definition
    }

    fn field(&mut self, field: &Field) -> Value {
        let mut schema = self.shape(&field.shape);
        if let Value::Object(fields) = &mut schema {
            fields.insert("description".to_owned(), json!(field.about));
        }
        schema
    }

    fn shape(&mut self, shape: &Shape) -> Value {
        match shape {
            Shape::Text(rule) => text(*rule),
            Shape::Words(words) => json!({ "enum": words.known }),
            Shape::Integer { min, max } => json!({ "type": "integer", "minimum": min, "maximum": max }),
            Shape::Number { min, max, above } => {
                let mut schema = json!({ "type": "number" });
                if min.is_finite() {
                    schema[if *above { "exclusiveMinimum" } else { "minimum" }] = json!(min);
                }
                if max.is_finite() {
                    schema["maximum"] = json!(max);
                }
                schema
            }
            Shape::OrPlaceholder(shape) => json!({
                "anyOf": [self.shape(shape), { "type": "string", "pattern": r"^\{\{.+\}\}$" }],
            }),
            Shape::Boolean => json!({ "type": "boolean" }),
            Shape::Size => json!({
                "anyOf": [{ "type": "string", "pattern": SIZE_PATTERN }, { "type": "integer", "minimum": 1 }],
            }),
            Shape::Duration { min } => json!({
                "anyOf": [
                    { "type": "string", "pattern": DURATION_PATTERN },
                    { "type": "number", "minimum": min.as_nanos_f64() / 1e9 },
                ],
            }),
            Shape::Seconds => json!({
                "anyOf": [{ "type": "string", "pattern": DURATION_PATTERN }, { "type": "integer", "minimum": 1 }],
            }),
            Shape::Parameters => json!({ "type": "object" }),
            Shape::Object(object) => self.reference(object),
            Shape::List { item, min, max } => {
                let mut schema = json!({ "type": "array", "items": self.shape(item), "maxItems": max });
                if *min > 0 {
                    schema["minItems"] = json!(min);
                }
                schema
            }
            Shape::OneOrMany { item, max } => json!({
                "anyOf": [
                    self.shape(item),
                    { "type": "array", "items": self.shape(item), "minItems": 1, "maxItems": max },
                ],
            }),
            Shape::Map { value, max } => json!({
                "type": "object", "additionalProperties": self.shape(value), "maxProperties": max,
            }),
            Shape::TextOr(rule, object, _) => {
                json!({ "anyOf": [text(*rule), self.reference(object)] })
            }
            Shape::Shorthand { short, long } => json!({
                "if": { "type": "object" }, "then": self.shape(long), "else": self.shape(short),
            }),
            Shape::Tagged(tagged) => self.tagged(tagged),
            Shape::Forms(forms) => self.forms(forms),
        }
    }

    fn tagged(&mut self, tagged: &Tagged) -> Value {
        let kinds: Vec<Value> = tagged.known.iter().map(|(_, object)| self.reference(object)).collect();
        json!({ "oneOf": kinds })
    }

    fn forms(&mut self, forms: &Forms) -> Value {
        let forms: Vec<Value> = forms.forms.iter().map(|form| self.reference(&form.object)).collect();
        json!({ "oneOf": forms })
    }
}

fn text(rule: TextRule) -> Value {
    let mut schema = json!({ "type": "string" });
    if let Some(pattern) = rule.pattern() {
        schema["pattern"] = json!(pattern);
    }
    match rule {
        TextRule::Name => {
            schema["minLength"] = json!(1);
            schema["maxLength"] = json!(MAX_NAME);
        }
        TextRule::Time => schema["format"] = json!("date-time"),
        TextRule::Provider => schema = json!({ "const": "internal" }),
        TextRule::Location
        | TextRule::Key
        | TextRule::Url
        | TextRule::Database
        | TextRule::Broker
        | TextRule::Store
        | TextRule::Unit
        | TextRule::Expression => {
            schema["minLength"] = json!(1);
        }
        TextRule::Any
        | TextRule::Identity
        | TextRule::Version
        | TextRule::Date
        | TextRule::Drift
        | TextRule::TimeZone
        | TextRule::Plugin
        | TextRule::AbsolutePath
        | TextRule::PortName
        | TextRule::Device
        | TextRule::Authority => {}
        TextRule::Scalar => {
            schema = json!({ "anyOf": [schema, { "type": "number" }, { "type": "boolean" }] });
        }
        TextRule::CharacterFormat => schema = json!({ "anyOf": [schema, { "type": "number" }] }),
    }
    schema
}
