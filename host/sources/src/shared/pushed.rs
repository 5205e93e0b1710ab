//! Columns of rows that arrive while an inquiry runs. The manifest must declare them, because they are needed before the first row.

use inquisitor_manifest::spec::Parameters;
use inquisitor_substrate::parameters::Reader;
use serde_json::{Value, json};

/// Notes a problem if the parameters declare no columns.
pub(crate) fn need_columns(parameters: &Parameters, reader: &mut Reader<'_>) {
    let types = parameters.get("types").and_then(Value::as_object);
    if types.is_none_or(serde_json::Map::is_empty) {
        reader.problem("types", "names the columns with their types, as { time: timestamp, level: number }");
    }
}

/// The parameters for parsing the rows. They select the declared columns.
pub(crate) fn with_columns(parameters: &Parameters) -> Parameters {
    let mut parameters = parameters.clone();
    let types = parameters.get("types").and_then(Value::as_object);
    let columns: Vec<&String> = types.map(|types| types.keys().collect()).unwrap_or_default();
    let columns = json!(columns);
    parameters.insert("columns".to_owned(), columns);
    parameters
}
