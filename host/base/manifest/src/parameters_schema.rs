//! A plugin's JSON Schema together with its validator. The validator is cached, because building it costs
//! more than using it.

use std::fmt;
use std::ops::Deref;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;

use crate::column_parameters::ColumnParameters;
use crate::named_device;
use crate::schema_guard::{Guarded, guard};
use crate::simulation::Simulation;

/// `docs/reference/contract.md` describes this keyword.
const ONLY_READS_ROWS: &str = "x-inquisitor-only-reads-rows";

/// The size limit of the validator cache, as the total number of JSON values in the cached schemas. A value
/// that `$ref` points to counts once for each reference. A typical plugin's schemas have a few hundred
/// values. Once the cache is full, further validators are rebuilt for each manifest, so that uploading many
/// large plugins cannot use up memory.
const MAX_KEPT: usize = 200_000;

/// The current total number of values in the schemas whose validators are cached.
static KEPT: AtomicUsize = AtomicUsize::new(0);

/// A JSON Schema of parameters. Clones share the cached validator.
#[derive(Clone)]
pub struct ParametersSchema(Arc<Inner>);

struct Inner {
    schema: Value,
    columns: Result<Option<ColumnParameters>, String>,
    simulation: Result<Option<Simulation>, String>,
    validator: OnceLock<Kept>,
}

/// A cached validator. Its size counts towards [`MAX_KEPT`] until it is dropped.
struct Kept(Arc<Guarded>);

impl Kept {
    /// Reserves room in the cache for the validator. Returns `None` if the cache would exceed `limit`.
    fn new(guarded: &Arc<Guarded>, limit: usize) -> Option<Self> {
        let nodes = guarded.nodes.get();
        let fits = |kept: usize| kept.checked_add(nodes).filter(|sum| *sum <= limit);
        KEPT.try_update(Ordering::Relaxed, Ordering::Relaxed, fits).ok()?;
        Some(Self(guarded.clone()))
    }
}

impl Drop for Kept {
    fn drop(&mut self) {
        KEPT.fetch_sub(self.0.nodes.get(), Ordering::Relaxed);
    }
}

impl ParametersSchema {
    /// The validator, or why the schema cannot be used.
    pub(crate) fn validator(&self) -> Result<Arc<Guarded>, String> {
        if let Some(mistake) = self.mistake_in_keywords() {
            return Err(mistake);
        }
        self.validator_within(MAX_KEPT)
    }

    /// Describes the first mistake in the keywords that say how the plugin reads rows, simulates and takes turns.
    pub fn mistake_in_keywords(&self) -> Option<String> {
        if self.0.schema.get(ONLY_READS_ROWS).is_some_and(|value| !value.is_boolean()) {
            return Some(format!("`{ONLY_READS_ROWS}` must be true or false"));
        }
        let mistake = self.0.columns.as_ref().err().or(self.0.simulation.as_ref().err());
        mistake.cloned().or_else(|| named_device::mistake_in(&self.0.schema))
    }

    /// Returns the parameters that name columns, if the plugin declares them. [`Self::validator`] reports a mistake
    /// in that declaration.
    pub(crate) fn column_parameters(&self) -> Option<&ColumnParameters> {
        self.0.columns.as_ref().ok()?.as_ref()
    }

    /// Returns what asks for a simulation, if the plugin declares that it simulates without a data source.
    pub(crate) fn simulation(&self) -> Option<&Simulation> {
        self.0.simulation.as_ref().ok()?.as_ref()
    }

    /// Returns whether the plugin declares that it does nothing but turn rows into readings.
    pub(crate) fn only_reads_rows(&self) -> bool {
        self.0.schema[ONLY_READS_ROWS] == true
    }

    /// Returns whether the schema lists the plugin's parameters, and has none of this name at any depth.
    pub(crate) fn lacks(&self, name: &str) -> bool {
        fn lists(schema: &Value, name: &str) -> bool {
            match schema {
                Value::Object(keywords) => {
                    schema["properties"].get(name).is_some()
                        || keywords.values().any(|inner| lists(inner, name))
                }
                Value::Array(schemas) => schemas.iter().any(|inner| lists(inner, name)),
                _ => false,
            }
        }
        let schema = &self.0.schema;
        (schema["properties"].is_object() || schema["additionalProperties"] == false) && !lists(schema, name)
    }

    fn validator_within(&self, limit: usize) -> Result<Arc<Guarded>, String> {
        if let Some(kept) = self.0.validator.get() {
            return Ok(kept.0.clone());
        }
        let guarded = Arc::new(guard(&self.0.schema)?);
        if let Some(kept) = Kept::new(&guarded, limit) {
            // If another thread was faster, its validator is kept instead of this one.
            let _ = self.0.validator.set(kept);
        }
        Ok(guarded)
    }
}

impl From<Value> for ParametersSchema {
    fn from(schema: Value) -> Self {
        let columns = ColumnParameters::from_schema(&schema);
        let simulation = Simulation::from_schema(&schema);
        Self(Arc::new(Inner { schema, columns, simulation, validator: OnceLock::new() }))
    }
}

impl Deref for ParametersSchema {
    type Target = Value;

    fn deref(&self) -> &Value {
        &self.0.schema
    }
}

impl PartialEq for ParametersSchema {
    fn eq(&self, other: &Self) -> bool {
        self.0.schema == other.0.schema
    }
}

impl fmt::Debug for ParametersSchema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.schema.fmt(f)
    }
}

impl Serialize for ParametersSchema {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.schema.serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ParametersSchema {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Value::deserialize(deserializer).map(Self::from)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_validator_is_made_once_and_shared_by_clones() {
        let schema = ParametersSchema::from(json!({ "type": "object" }));
        let clone = schema.clone();
        let made = schema.validator().unwrap();
        assert!(Arc::ptr_eq(&made, &clone.validator().unwrap()));
        assert!(made.validator.is_valid(&json!({})) && !made.validator.is_valid(&json!([])));
        let same = ParametersSchema::from(json!({ "type": "object" }));
        assert_eq!(same, schema);
        assert!(!Arc::ptr_eq(&made, &same.validator().unwrap()));
    }

    #[test]
    fn what_is_beyond_the_bound_is_used_and_not_kept() {
        let schema = ParametersSchema::from(json!({ "type": "object" }));
        let made = schema.validator_within(0).unwrap();
        assert!(made.validator.is_valid(&json!({})));
        assert!(schema.0.validator.get().is_none());
        schema.validator().unwrap();
        assert!(schema.0.validator.get().is_some());
    }

    #[test]
    fn a_schema_that_cannot_be_used_says_why_each_time() {
        let schema = ParametersSchema::from(json!({ "$ref": "#" }));
        for _ in 0..2 {
            assert!(schema.validator().is_err_and(|why| why.contains("leads back")));
        }
    }

    #[test]
    fn it_is_written_and_read_as_the_schema() {
        let schema = ParametersSchema::from(json!({ "type": "object" }));
        let text = serde_json::to_string(&schema).unwrap();
        assert_eq!(text, r#"{"type":"object"}"#);
        assert_eq!(serde_json::from_str::<ParametersSchema>(&text).unwrap(), schema);
    }
}
