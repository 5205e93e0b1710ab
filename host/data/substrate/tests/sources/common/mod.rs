//! Helpers that this crate's tests share.
#![allow(dead_code, clippy::unwrap_used)]

mod text;

use std::path::Path;
use std::sync::Arc;

use inquisitor_manifest::spec::Substrate;
use inquisitor_model::legacy::losses::sentence;
use inquisitor_substrate::batch::{ColumnType, Selection, Source};
use inquisitor_substrate::description::Description;
use inquisitor_substrate::{OpenError, open};
use serde_json::Value;

pub(crate) use self::text::*;

pub(crate) fn file(path: &Path, parameters: &Value) -> Substrate {
    Substrate::File {
        path: path.to_str().unwrap().to_owned(),
        parameters: parameters.as_object().unwrap().clone(),
    }
}

/// Writes `text` to a temporary file and opens it as a source. The file exists until the returned folder is
/// dropped.
pub(crate) fn open_text(
    name: &str,
    text: impl AsRef<[u8]>,
    parameters: &Value,
) -> (tempfile::TempDir, Result<Arc<dyn Source>, OpenError>) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join(name), text).unwrap();
    let source = open(&file(Path::new(name), parameters), Some(folder.path()));
    (folder, source)
}

/// One column of a logger's exported file, as an instrument reads it.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Log {
    /// Each row as `time value`, with the time in UTC. An absent time or value is shown as `-`.
    pub(crate) rows: Vec<String>,
    pub(crate) unit: Option<String>,
}

pub(crate) fn log_of(source: &dyn Source, column: &str, selection: Selection) -> Result<Log, String> {
    let time = source.description().unwrap().time_column;
    let columns = source.columns().unwrap();
    let info =
        columns.iter().find(|info| info.name == column).ok_or(format!("no {column} in {columns:?}"))?;
    assert!(matches!(info.kind, ColumnType::Number | ColumnType::Integer), "{columns:?}");
    let selection = Selection { columns: time.into_iter().chain([column.to_owned()]).collect(), ..selection };
    let show = |cell: &String| match cell.strip_prefix('@') {
        Some(time) => jiff::Timestamp::from_nanosecond(time.parse().unwrap()).unwrap().to_string(),
        None => cell.trim_end_matches(".0").to_owned(),
    };
    let rows = rows(source, &selection, 1000).map_err(|error| error.to_string())?;
    let rows = rows.iter().map(|row| row.iter().map(show).collect::<Vec<_>>().join(" ")).collect();
    Ok(Log { rows, unit: info.unit.clone() })
}

/// Reads one column from a file that has no extension. Also checks that reading the file with the detected
/// parameters gives the same result. The error explains why the file was rejected, or why its first
/// unreadable row was lost.
pub(crate) fn export(
    text: impl AsRef<[u8]>,
    column: &str,
    parameters: &Value,
) -> Result<(Log, Description), String> {
    let read = |parameters: &Value| {
        let (_folder, source) = open_text("export", &text, parameters);
        let source = source.map_err(|error| error.to_string())?;
        let log = log_of(&*source, column, Selection::default())?;
        match source.lost(0).into_iter().next() {
            Some(marker) => Err(sentence(&marker.cause)),
            None => Ok((log, source.description().unwrap(), source.columns())),
        }
    };
    let (log, description, columns) = read(parameters)?;
    let (again, described_again, columns_again) = read(&description.parameters.clone().into()).unwrap();
    assert_eq!((&again, columns_again), (&log, columns), "{:?}", description.parameters);
    assert_eq!(described_again.skipped, description.skipped);
    Ok((log, description))
}
