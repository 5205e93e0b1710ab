//! Tables that are not text: workbooks, attachments of PDF files, Parquet files and SQLite databases. Before
//! they can be read here, the crate `inquisitor-sources` converts their rows to text. A sheet or an
//! attachment is written after a first line that holds a [`SheetChoice`]. The other formats become JSON
//! lines. `docs/reference/files.md` describes the parameters.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _, Seek as _};
use std::sync::Arc;

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::explanation::Explanation;
use inquisitor_os::file::Positioned as _;
use inquisitor_values::{Parameter, Setting};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::batch::Source;
use crate::error::OpenError;
use crate::file::{self, Opened};
use crate::parameters::{ExplainedProblem, Reader, only, shown};

const MAX_VALUES: usize = 100;

/// The file format of a table that is not text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    /// Apache Parquet.
    Parquet,
    /// A file that is attached to a PDF.
    Pdf,
    /// A SQLite database.
    Sqlite,
    /// A workbook of a spreadsheet: xlsx, xlsb, xls or ods.
    Workbook,
}

/// Which sheets of a workbook, or which attachments of a PDF, were chosen. Both kinds of file are converted
/// to text before they are read. The first line of that text is this struct, as JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SheetChoice {
    /// The sheets that are equally good candidates. If there is only one, its rows follow this line, one row
    /// per line.
    pub chosen: Vec<String>,
    /// The other sheets that may hold numbers.
    pub left_out: Vec<String>,
}

impl SheetChoice {
    /// Reads the choice from the first line of a file. Also returns the byte offset at which the second line
    /// begins.
    fn read(mut file: &File) -> Option<(Self, u64)> {
        file.rewind().ok()?;
        let mut line = String::new();
        BufReader::new(file.take(file::MAX_LINE_BYTES as u64)).read_line(&mut line).ok()?;
        Some((serde_json::from_str(&line).ok()?, line.len() as u64))
    }
}

/// The format of a non-text table, and which part of the table to read.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Table {
    /// The file format.
    pub format: Format,
    /// A statement in SQL; `None` means all rows of the only table.
    pub query: Option<String>,
    /// Values of the query's parameters, in order.
    pub values: Vec<Value>,
    /// The columns that are wanted; `None` means all.
    pub columns: Option<Vec<String>>,
    /// The sheet of a workbook to read. If it is `None`, the sheet with the readings is detected.
    pub sheet: Option<String>,
}

impl Table {
    /// Returns the settings for reading the file at `path` as a non-text table, or `None` if the file is
    /// text.
    ///
    /// # Errors
    /// Returns every problem in the parameters.
    pub fn of(path: &str, parameters: &Parameters) -> Result<Option<Self>, Vec<ExplainedProblem>> {
        format(path, parameters).map(|format| Self::new(format, path, parameters)).transpose()
    }

    /// Like [`Self::of`], for an open file. The file's first bytes decide whether it is a workbook or text,
    /// regardless of its name or `format`. This is needed because loggers write text into `.xls` files, and
    /// people rename workbooks.
    ///
    /// # Errors
    /// All problems of the parameters.
    pub fn of_content(
        path: &str,
        parameters: &Parameters,
        file: &File,
    ) -> Result<Option<Self>, Vec<ExplainedProblem>> {
        let mut magic = [0; 4];
        let format = match (file.read_exact_at(&mut magic, 0).map(|()| &magic), format(path, parameters)) {
            (Ok(b"PK\x03\x04" | b"\xd0\xcf\x11\xe0"), _) => Some(Format::Workbook),
            (Ok(b"%PDF"), _) => Some(Format::Pdf),
            (_, format) => format.filter(|format| *format != Format::Workbook),
        };
        format.map(|format| Self::new(format, path, parameters)).transpose()
    }

    fn new(format: Format, path: &str, parameters: &Parameters) -> Result<Self, Vec<ExplainedProblem>> {
        let own = only(parameters, &["query", "values", "sheet"]);
        let known: &[&str] = match format {
            Format::Sqlite => &["query", "values"],
            Format::Workbook | Format::Pdf => &["sheet"],
            Format::Parquet => &[],
        };
        let mut reader = Reader::new(&own, "/parameters", known);
        let query = reader.text("query").map(str::to_owned);
        let sheet = reader.text("sheet").map(str::to_owned);
        let values = values(&mut reader);
        for name in ["delimiter", "encoding"]
            .into_iter()
            .filter(|name| format == Format::Workbook && parameters.contains_key(*name))
        {
            reader.problem(name, "is for text, and this is a workbook");
        }
        if !reader.problems.is_empty() {
            return Err(reader.problems);
        }
        file::check_explained(path, &format.of_rows(parameters), file::Origin::Finished)?;
        let columns =
            parameters.get("columns").and_then(|columns| serde_json::from_value(columns.clone()).ok());
        Ok(Self { format, query, values, columns, sheet })
    }
}

/// Opens, as a source, the text that a table was converted to. The source's description shows the parameters
/// of the original table, and not those of the converted text.
pub(crate) fn read(
    mut opened: Opened<'_>,
    format: Format,
    parameters: &Parameters,
) -> Result<Arc<dyn Source>, OpenError> {
    let mut own = only(parameters, &["format", "query", "values"]);
    let mut assumption = None;
    if matches!(format, Format::Workbook | Format::Pdf) {
        let what = if format == Format::Pdf { "attachment" } else { "sheet" };
        let path = opened.path.to_owned();
        let Some((SheetChoice { chosen, left_out }, start)) = SheetChoice::read(&opened.file) else {
            return Err(OpenError::Unavailable {
                path,
                message: "the rows of the workbook were lost".to_owned(),
            });
        };
        let list = |sheets: &[String]| sheets.iter().map(|sheet| shown(sheet)).collect::<Vec<_>>().join(", ");
        let [sheet] = chosen.as_slice() else {
            let question = format!("several {what}s hold readings: {}; name one with ", list(&chosen));
            return Err(OpenError::Ambiguous {
                path,
                choices: chosen.into_iter().map(|name| Setting::Sheet { name }).collect(),
                message: Explanation::from(question).then(Parameter::Sheet),
                first_lines: Vec::new(),
            });
        };
        if !left_out.is_empty() {
            assumption =
                Some(format!("The {what} {} is read, and not {}.", shown(sheet), list(&left_out)).into());
        }
        own.insert("sheet".to_owned(), sheet.as_str().into());
        (opened.start, opened.is_sheet) = (start, format == Format::Workbook);
    }
    file::read(opened, &format.of_rows(parameters), |description| {
        description.parameters.retain(|name, _| name != "format" && name != "delimiter");
        description.parameters.extend(own);
        description.assumptions.extend(assumption);
    })
}

/// Returns an error message if a SQLite database is being written to. In that case, its latest changes are in
/// a separate `-wal` or `-journal` file. `open` opens a file by its path.
pub fn unfinished(path: &str, open: impl Fn(&str) -> Option<File>) -> Option<String> {
    let mut logs = ["-wal", "-journal"].iter().filter_map(|end| open(&format!("{path}{end}")));
    logs.any(|log| log.metadata().is_ok_and(|log| log.len() > 0)).then(|| {
        format!(
            "{path} is being written: what came last lies in a log beside it. `PRAGMA wal_checkpoint(TRUNCATE)` brings it in; \
             `VACUUM INTO 'copy.db'` makes a copy that can be read at any time"
        )
    })
}

/// Reads the `values` parameter, which must be a list of scalar values.
pub fn values(reader: &mut Reader<'_>) -> Vec<Value> {
    match reader.value("values") {
        None => Vec::new(),
        Some(Value::Array(values)) if values.len() <= MAX_VALUES => {
            for (position, _) in
                values.iter().enumerate().filter(|(_, value)| value.is_array() || value.is_object())
            {
                reader.problem_at("values", position, "must be a number, text, true, false or null");
            }
            values.clone()
        }
        Some(_) => {
            reader.problem("values", format!("must be a list of at most {MAX_VALUES} values"));
            Vec::new()
        }
    }
}

/// Returns the table format of the file at `path`, or `None` if the file is text.
fn format(path: &str, parameters: &Parameters) -> Option<Format> {
    let ending = || path.rsplit_once('.').map(|(_, ending)| ending.to_ascii_lowercase()).unwrap_or_default();
    let format = parameters.get("format").and_then(Value::as_str).map_or_else(ending, str::to_owned);
    match format.as_str() {
        "parquet" => Some(Format::Parquet),
        "sqlite" | "sqlite3" | "db" => Some(Format::Sqlite),
        "xlsx" | "xlsm" | "xlsb" | "ods" => Some(Format::Workbook),
        // For other extensions, including `.xls`, the content decides.
        _ => parameters.contains_key("sheet").then_some(Format::Workbook),
    }
}

impl Format {
    /// Returns the parameters for reading the text that a table in this format is converted to.
    pub(crate) fn of_rows(self, parameters: &Parameters) -> Parameters {
        let fixed: &[(&str, &str)] = match self {
            Self::Parquet | Self::Sqlite => return of_rows(parameters),
            Self::Workbook => &[("format", "csv"), ("delimiter", "comma")],
            Self::Pdf => &[],
        };
        let mut parameters = parameters.clone();
        parameters.remove("sheet");
        parameters.extend(fixed.iter().map(|(name, value)| ((*name).to_owned(), (*value).into())));
        parameters
    }
}

/// Returns the parameters for reading a query's rows after they have been written to a file as JSON lines.
pub fn of_rows(parameters: &Parameters) -> Parameters {
    let mut parameters = parameters.clone();
    for name in ["query", "values"] {
        parameters.remove(name);
    }
    parameters.insert("format".to_owned(), Value::from("jsonl"));
    parameters
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn of(path: &str, parameters: &Value) -> Result<Option<Table>, Vec<ExplainedProblem>> {
        Table::of(path, parameters.as_object().unwrap())
    }

    #[test]
    fn a_table_is_known_by_its_ending_or_format() {
        let format = |path, parameters| of(path, &parameters).unwrap().map(|table| table.format);
        assert_eq!(format("a/levels.PARQUET", json!({})), Some(Format::Parquet));
        assert_eq!(format("levels.db", json!({ "query": "SELECT 1" })), Some(Format::Sqlite));
        assert_eq!(format("levels", json!({ "format": "sqlite" })), Some(Format::Sqlite));
        assert_eq!(format("levels.csv", json!({})), None);
        assert_eq!(format("levels.db", json!({ "format": "csv" })), None);
    }

    #[test]
    fn wrong_parameters_are_told() {
        let pointer = |path, parameters| of(path, &parameters).unwrap_err()[0].pointer.clone();
        assert_eq!(pointer("a.parquet", json!({ "query": "SELECT 1" })), "/parameters/query");
        assert_eq!(pointer("a.db", json!({ "query": 1 })), "/parameters/query");
        assert_eq!(pointer("a.db", json!({ "values": [1, []] })), "/parameters/values/1");
        assert_eq!(pointer("a.db", json!({ "delimiter": ";" })), "/parameters/delimiter");
    }
}
