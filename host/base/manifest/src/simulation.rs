//! The keyword with which a plugin says that it makes readings up if it has no data source. `docs/reference/contract.md`
//! describes it.

use serde::Deserialize;
use serde_json::{Map, Value};

use crate::diagnostic::{list, quote};

const KEYWORD: &str = "x-inquisitor-simulates";

/// The parameters of which any one asks for the simulation.
#[derive(Debug, Deserialize)]
pub(crate) struct Simulation(Vec<String>);

impl Simulation {
    /// Reads the keyword of a schema, or returns why it cannot be used.
    pub(crate) fn from_schema(schema: &Value) -> Result<Option<Self>, String> {
        let Some(keyword) = schema.get(KEYWORD) else { return Ok(None) };
        match Self::deserialize(keyword) {
            Ok(simulation) if !simulation.0.is_empty() => Ok(Some(simulation)),
            _ => Err(format!("`{KEYWORD}` must list the names of parameters")),
        }
    }

    pub(crate) fn is_asked_for(&self, given: &Map<String, Value>) -> bool {
        self.0.iter().any(|name| given.get(name).is_some_and(|value| !value.is_null()))
    }

    pub(crate) fn parameters_in_words(&self) -> String {
        let quoted: Vec<String> = self.0.iter().map(|name| quote(name)).collect();
        list(quoted.iter().map(String::as_str))
    }
}
