//! Rows that are pushed, as JSON lines. The manifest declares their columns, because these must be known before the
//! first row comes.
//!
//! | name | meaning |
//! |---|---|
//! | `types` | the columns, each with its type as for a file; needed |
//! | `units` | for a column: UCUM code of its values |
//!
//! Members of a row that are not columns are skipped. Missing members are absent values.

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use serde_json::{Value, json};

use crate::file;
use crate::parameters::Reader;

/// The name of the rows in messages.
pub(crate) const NAME: &str = "pushed.jsonl";

pub(crate) fn check(parameters: &Parameters) -> Vec<ParameterProblem> {
    let mut reader = Reader::new(parameters, "/parameters", &["types", "units"]);
    need_columns(parameters, &mut reader);
    if !reader.problems.is_empty() {
        return reader.problems;
    }
    file::check(NAME, &of_file(parameters), file::Origin::Live).err().unwrap_or_default()
}

/// The columns must be known before the first row comes.
pub(crate) fn need_columns(parameters: &Parameters, reader: &mut Reader<'_>) {
    let types = parameters.get("types").and_then(Value::as_object);
    if types.is_none_or(serde_json::Map::is_empty) {
        reader.problem("types", "names the columns with their types, as { time: timestamp, level: number }");
    }
}

/// The parameters for reading these rows from a file.
pub(crate) fn of_file(parameters: &Parameters) -> Parameters {
    let mut parameters = parameters.clone();
    let types = parameters.get("types").and_then(Value::as_object);
    let columns: Vec<&String> = types.map(|types| types.keys().collect()).unwrap_or_default();
    let columns = json!(columns);
    parameters.insert("columns".to_owned(), columns);
    parameters
}
