//! Bounds the cost of a plugin's JSON Schema. The schema comes from the plugin's author, and could be crafted
//! to hang or crash the host.
//!
//! A reference counts towards the limits each time it is used, and references must not form a cycle.
//! Compiling and validating therefore cannot recurse endlessly or grow exponentially. Regular expressions are
//! limited in number and size, and run in linear time. External references are never fetched.

use std::io;
use std::num::NonZeroUsize;

use jsonschema::{Draft, PatternOptions, Validator};
use regex_automata::nfa::thompson::NFA;
use serde_json::Value;

/// The maximum size of a schema in bytes. The largest generated schemas of real parameters have a few tens of
/// thousands of bytes.
const MAX_SCHEMA_BYTES: usize = 256 << 10;
/// The maximum nesting depth of a schema, with references expanded.
const MAX_SCHEMA_DEPTH: usize = 64;
/// The maximum number of values in a schema. The target of a reference counts each time it is used.
const MAX_SCHEMA_NODES: usize = 20_000;
/// The maximum number of `unevaluatedProperties` and `unevaluatedItems` keywords in a schema. Each may
/// evaluate its neighbouring keywords once more, so each level of nesting doubles the cost.
const MAX_UNEVALUATED: usize = 8;
/// The limits on regular expressions: their number in a schema, and the size of each one before and after it
/// is compiled. Compiling is the expensive part.
const MAX_PATTERNS: usize = 256;
const MAX_PATTERN_BYTES: usize = 1024;
const MAX_COMPILED_PATTERN_BYTES: usize = 256 << 10;

const DIALECT: &str = "https://json-schema.org/draft/2020-12/schema";

/// A schema that is safe to use.
pub(crate) struct Guarded {
    pub(crate) validator: Validator,
    /// The number of JSON values in the schema. This is roughly the cost of validating one parameter value.
    pub(crate) nodes: NonZeroUsize,
    /// The total number of automaton states of all regular expressions in the schema. This is an upper bound
    /// on the cost of matching one byte of text.
    pub(crate) pattern_states: usize,
}

/// Compiles a schema, or returns the reason why it is refused.
pub(crate) fn guard(schema: &Value) -> Result<Guarded, String> {
    let mut counter = Counter(0);
    if serde_json::to_writer(&mut counter, schema).is_err() {
        return Err(format!("it is larger than {MAX_SCHEMA_BYTES} bytes"));
    }
    let mut walk = Walk {
        root: schema,
        nodes: 0,
        unevaluated: 0,
        patterns: 0,
        pattern_states: 0,
        following: Vec::new(),
    };
    walk.visit(schema, 0)?;
    let validator = jsonschema::options()
        .with_draft(Draft::Draft202012)
        .offline()
        .should_validate_formats(false)
        .with_pattern_options(
            PatternOptions::regex()
                .size_limit(MAX_COMPILED_PATTERN_BYTES)
                .dfa_size_limit(MAX_COMPILED_PATTERN_BYTES),
        )
        .build(schema)
        .map_err(|error| {
            let at = error.instance_path().as_str();
            let at = if at.is_empty() { String::new() } else { format!(" (at {at})") };
            format!("{}{at}", error.masked_with("the value"))
        })?;
    let nodes = NonZeroUsize::new(walk.nodes).unwrap_or(NonZeroUsize::MIN);
    Ok(Guarded { validator, nodes, pattern_states: walk.pattern_states })
}

/// A writer that counts bytes, and fails once the count exceeds `MAX_SCHEMA_BYTES`.
struct Counter(usize);

impl io::Write for Counter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0 += bytes.len();
        if self.0 > MAX_SCHEMA_BYTES { Err(io::ErrorKind::FileTooLarge.into()) } else { Ok(bytes.len()) }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Visits a schema as deeply and as often as a validator might. It does not distinguish keywords from
/// property names, so it may overcount but never undercounts.
struct Walk<'a> {
    root: &'a Value,
    nodes: usize,
    unevaluated: usize,
    patterns: usize,
    pattern_states: usize,
    /// The stack of references that the walk is currently following.
    following: Vec<&'a str>,
}

impl<'a> Walk<'a> {
    fn visit(&mut self, value: &'a Value, depth: usize) -> Result<(), String> {
        self.nodes += 1;
        if self.nodes > MAX_SCHEMA_NODES {
            return Err(format!("with its references it has more than {MAX_SCHEMA_NODES} values"));
        }
        if depth > MAX_SCHEMA_DEPTH {
            return Err(format!("with its references it is more than {MAX_SCHEMA_DEPTH} levels deep"));
        }
        match value {
            Value::Array(items) => items.iter().try_for_each(|item| self.visit(item, depth + 1)),
            Value::Object(fields) => {
                for (key, value) in fields {
                    self.keyword(key, value, depth)?;
                    self.visit(value, depth + 1)?;
                }
                Ok(())
            }
            Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Ok(()),
        }
    }

    fn keyword(&mut self, key: &str, value: &'a Value, depth: usize) -> Result<(), String> {
        match (key, value) {
            ("$ref", Value::String(reference)) => self.follow(reference, depth)?,
            ("$dynamicRef" | "$recursiveRef", Value::String(_)) => {
                return Err(format!("it uses {key}, which the host does not follow; use $ref"));
            }
            ("$schema", Value::String(dialect)) if dialect.trim_end_matches('#') != DIALECT => {
                return Err(format!("its $schema is not JSON Schema 2020-12 ({DIALECT})"));
            }
            ("$id", Value::String(_)) if depth > 0 => {
                return Err(
                    "a part of it has an $id of its own, which changes what its references mean".to_owned()
                );
            }
            (
                "$anchor" | "$dynamicAnchor" | "$recursiveAnchor" | "$vocabulary",
                Value::String(_) | Value::Bool(_),
            ) => {
                return Err(format!("it uses {key}, which the host does not follow; refer to `#/$defs/…`"));
            }
            ("unevaluatedProperties" | "unevaluatedItems", _) => {
                self.unevaluated += 1;
                if self.unevaluated > MAX_UNEVALUATED {
                    return Err(format!(
                        "it uses unevaluatedProperties and unevaluatedItems more than {MAX_UNEVALUATED} times"
                    ));
                }
            }
            ("pattern", Value::String(pattern)) => self.pattern(pattern)?,
            ("patternProperties", Value::Object(patterns)) => {
                patterns.keys().try_for_each(|key| self.pattern(key))?;
            }
            _ => {}
        }
        Ok(())
    }

    fn pattern(&mut self, pattern: &str) -> Result<(), String> {
        self.patterns += 1;
        if self.patterns > MAX_PATTERNS {
            return Err(format!("it has more than {MAX_PATTERNS} patterns"));
        }
        if pattern.len() > MAX_PATTERN_BYTES {
            return Err(format!("it has a pattern of more than {MAX_PATTERN_BYTES} bytes"));
        }
        let limits = NFA::config().nfa_size_limit(Some(MAX_COMPILED_PATTERN_BYTES));
        // A pattern that does not compile is refused, with the reason, when the whole schema is compiled.
        if let Ok(compiled) = NFA::compiler().configure(limits).build(pattern) {
            self.pattern_states += compiled.states().len();
        }
        Ok(())
    }

    fn follow(&mut self, reference: &'a str, depth: usize) -> Result<(), String> {
        let said = crate::diagnostic::quote(reference);
        let pointer = match reference.strip_prefix('#') {
            Some(pointer) if (pointer.is_empty() || pointer.starts_with('/')) && !pointer.contains('%') => {
                pointer
            }
            _ => {
                return Err(format!(
                    "it refers to {said}; only references into itself, as `#/$defs/…`, are followed"
                ));
            }
        };
        if self.following.contains(&reference) {
            return Err(format!("its reference {said} leads back to itself"));
        }
        let Some(target) = self.root.pointer(pointer) else {
            return Err(format!("it refers to {said}, which it does not have"));
        };
        self.following.push(reference);
        self.visit(target, depth + 1)?;
        self.following.pop();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn refused(schema: &Value, why: &str) {
        match guard(schema) {
            Ok(_) => panic!("accepted: {schema}"),
            Err(reason) => assert!(reason.contains(why), "{reason}"),
        }
    }

    #[test]
    fn ordinary_schemas_pass() {
        let schema = json!({
            "$schema": DIALECT, "$id": "https://example.com/a", "type": "object",
            "properties": { "a": { "$ref": "#/$defs/a" }, "b": { "$ref": "#/$defs/a" } },
            "$defs": { "a": { "type": "string", "pattern": "^[a-z]+$" } }
        });
        let guarded = guard(&schema).map_err(|reason| panic!("{reason}")).unwrap();
        assert!(guarded.validator.is_valid(&json!({ "a": "x" })));
        assert!(!guarded.validator.is_valid(&json!({ "a": "1" })));
        assert!(guard(&json!(true)).is_ok());
    }

    #[test]
    fn hostile_schemas_are_refused_with_a_reason() {
        refused(&json!({ "$ref": "#" }), "leads back");
        refused(
            &json!({ "allOf": [{ "$ref": "#/$defs/a" }], "$defs": { "a": { "$ref": "#/$defs/b" }, "b": { "$ref": "#/$defs/a" } } }),
            "leads back",
        );
        refused(&json!({ "$ref": "https://example.com/s.json" }), "only references into itself");
        refused(&json!({ "$ref": "#/%24defs/a", "$defs": { "a": true } }), "only references into itself");
        refused(&json!({ "$ref": "#/$defs/b" }), "does not have");
        refused(&json!({ "$dynamicRef": "#a" }), "$dynamicRef");
        refused(&json!({ "properties": { "a": { "$id": "x" } } }), "$id");
        refused(&json!({ "$schema": "http://json-schema.org/draft-04/schema#" }), "2020-12");
        refused(&json!({ "type": "number?" }), "");
        refused(&json!({ "pattern": "(" }), "");
        refused(&json!({ "pattern": "(a{1000}){1000}" }), "");
        refused(&json!({ "pattern": "x".repeat(2000) }), "pattern");
        refused(&json!({ "description": "x".repeat(300 << 10) }), "bytes");
        // Each level refers twice to the level below, which adds up to 2^15 visits.
        let mut levels = serde_json::Map::new();
        for level in 0..15 {
            let below = json!({ "$ref": format!("#/$defs/l{}", level + 1) });
            levels.insert(format!("l{level}"), json!({ "allOf": [below.clone(), below] }));
        }
        levels.insert("l15".into(), json!(true));
        refused(&json!({ "$ref": "#/$defs/l0", "$defs": levels }), "values");
        let mut deep = json!(true);
        for _ in 0..100 {
            deep = json!({ "not": deep });
        }
        refused(&deep, "deep");
        let many: Vec<Value> = (0..20).map(|_| json!({ "unevaluatedProperties": false })).collect();
        refused(&json!({ "anyOf": many }), "unevaluated");
    }
}
