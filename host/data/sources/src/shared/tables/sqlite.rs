//! Reads a SQLite database: the rows of a query, or of the only table. The whole database is loaded into
//! memory, so SQLite never opens a file by name.

use std::io::{Read as _, Write};

use inquisitor_substrate::table::Table;
use rusqlite::limits::Limit;
use rusqlite::types::ValueRef;
use rusqlite::{Connection, MAIN_DB, params_from_iter};
use serde_json::Value;

use crate::shared::subprocess::input::{self, From};
use crate::shared::subprocess::{Rows, number};

/// The maximum size in bytes of a value and of a row. It equals the longest line that the file reader
/// accepts.
const MAX_LENGTH: i32 = 1 << 20;
/// The size of a SQLite database header, in bytes.
const HEAD: usize = 100;
/// The positions of the format version bytes in the header. Their value is 2 with a write-ahead log, and 1
/// without. See "The SQLite Database File Format", 1.3.3.
const FORMAT_VERSIONS: std::ops::Range<usize> = 18..20;

pub(crate) fn write(table: &Table, rows: &mut Rows<impl Write>) -> Result<(), String> {
    let mut head = [0; HEAD];
    if From(0).read_exact(&mut head).is_err() || !head.starts_with(b"SQLite format 3\0") {
        return Err("this is no SQLite database".to_owned());
    }
    // Mark the database as having no write-ahead log, which an in-memory database cannot have. The code that
    // opened the file has checked that its log is empty.
    head[FORMAT_VERSIONS].fill(1);
    let length = usize::try_from(input::length()).map_err(|error| error.to_string())?;
    let content = head.chain(From(HEAD as u64));
    let mut database = Connection::open_in_memory().map_err(told)?;
    database.deserialize_read_exact(MAIN_DB, content, length, true).map_err(told)?;
    database.set_limit(Limit::SQLITE_LIMIT_LENGTH, MAX_LENGTH).map_err(told)?;
    database.set_limit(Limit::SQLITE_LIMIT_ATTACHED, 0).map_err(told)?;
    database.execute_batch("PRAGMA trusted_schema = OFF; PRAGMA temp_store = MEMORY").map_err(told)?;

    let query = match &table.query {
        Some(query) => query.clone(),
        None => format!("SELECT * FROM {}", only_table(&database)?),
    };
    let mut statement = database.prepare(&query).map_err(told)?;
    let names: Vec<String> = statement.column_names().map(str::to_owned).collect();
    let values = table.values.iter().map(bound).collect::<Result<Vec<_>, _>>()?;
    let mut found = statement.query(params_from_iter(values)).map_err(told)?;
    while let Some(row) = found.next().map_err(told)? {
        rows.write(names.iter().enumerate().map(|(position, name)| {
            let value = row.get_ref(position).map_err(told)?;
            Ok((name.as_str(), cell(value).map_err(|why| format!("column `{name}`: {why}"))?))
        }))?;
    }
    Ok(())
}

/// The name of the only table, quoted.
fn only_table(database: &Connection) -> Result<String, String> {
    let all = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite\\_%' ESCAPE '\\' ORDER BY name";
    let mut statement = database.prepare(all).map_err(told)?;
    let names = statement.query_map([], |row| row.get::<_, String>(0)).map_err(told)?;
    let names = names.collect::<Result<Vec<_>, _>>().map_err(told)?;
    match names.as_slice() {
        [only] => Ok(format!("\"{}\"", only.replace('"', "\"\""))),
        [] => Err("the database has no table".to_owned()),
        names => Err(format!(
            "the database has the tables {}; say what is wanted, as `query: SELECT * FROM {}`",
            names.join(", "),
            names[0]
        )),
    }
}

fn bound(value: &Value) -> Result<rusqlite::types::Value, String> {
    use rusqlite::types::Value as Sql;
    Ok(match value {
        Value::Null => Sql::Null,
        Value::Bool(flag) => Sql::Integer((*flag).into()),
        Value::Number(number) => match number.as_i64() {
            Some(integer) => Sql::Integer(integer),
            None => Sql::Real(number.as_f64().ok_or_else(|| format!("{number} is too large"))?),
        },
        Value::String(text) => Sql::Text(text.clone()),
        Value::Array(_) | Value::Object(_) => return Err(format!("{value} is no plain value")),
    })
}

fn cell(value: ValueRef<'_>) -> Result<Value, String> {
    match value {
        ValueRef::Null => Ok(Value::Null),
        ValueRef::Integer(integer) => Ok(integer.into()),
        ValueRef::Real(real) => Ok(number(real)),
        ValueRef::Text(text) => {
            std::str::from_utf8(text).map(Value::from).map_err(|_| "the text is not UTF-8".to_owned())
        }
        ValueRef::Blob(_) => Err("holds bytes; `hex(...)` in the query makes text of them".to_owned()),
    }
}

#[allow(clippy::needless_pass_by_value, reason = "errors are mapped with it")]
fn told(error: rusqlite::Error) -> String {
    error.to_string()
}
