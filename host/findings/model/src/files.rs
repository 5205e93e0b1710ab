//! Describes how the files of an inquiry were read, so that users can check this against their files. The
//! description is only informative: no finding depends on it.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use crate::explanation::Explanation;
use crate::explanation::legacy::{deserialize_assumptions, serialize_assumptions};

/// How one step read one file.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FileRead {
    /// Path as written in the manifest.
    pub path: String,
    /// The SHA-256 of the file as stored, in lower-case hex. The host records it only if all of these hold:
    /// the file is the host's own, the inquiry runs once and writes a report, and the file does not change
    /// while the step reads it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sha256: Option<String>,
    /// The numeric columns that the instrument read.
    pub columns: Vec<ColumnRead>,
    /// The number of data rows in the file, including those that the instrument did not select.
    pub rows: u64,
    /// First and last time of the selected rows, in nanoseconds since the Unix epoch.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub period: Option<(Timestamp, Timestamp)>,
    /// The time zone of the file's timestamps.
    pub zone: Zone,
    /// Lines that hold no data: the preamble, rows of units, blank lines, repeated headers and the trailer.
    pub skipped_lines: u64,
    /// The assumptions that the file reader made.
    #[serde(flatten, serialize_with = "serialize_assumptions", deserialize_with = "deserialize_assumptions")]
    pub assumptions: Vec<Explanation>,
    /// The values found in the columns that the instrument used to select its rows.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub labels: Vec<Label>,
    /// The role of each column of the file for this step, in the file's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub roles: Vec<ColumnRole>,
    /// The details that the file gives about the logger that wrote it.
    #[serde(default, skip_serializing_if = "Logger::is_unknown")]
    pub logger: Logger,
}

/// The information in a file about the logger that wrote it. Each text is copied from the file unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Logger {
    /// Its model.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// Its serial number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    /// The date of its calibration.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub calibrated: Option<String>,
    /// The date on which its next calibration is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub due: Option<String>,
}

impl Logger {
    fn is_unknown(&self) -> bool {
        *self == Self::default()
    }
}

/// A column with its role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColumnRole {
    /// The column's name.
    pub name: String,
    /// Its role.
    pub role: Role,
}

/// How a step used a column. If two steps give a column different roles, the variant that is declared first
/// takes precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// The time of each row, or a part of it.
    Time,
    /// Values that the instrument read.
    Reading,
    /// The minimum, maximum or mean of each logging interval. The instrument also read this column.
    Extreme,
    /// Values of the quantity that the instrument measures, in a column that the instrument did not read.
    NotChosen,
    /// Texts, flags and row numbers.
    Label,
    /// A limit or a set point.
    Limit,
    /// Values of another quantity.
    OtherQuantity,
    /// Numbers whose meaning could not be determined.
    Unknown,
}

/// Counts of the cells in one numeric column. Only the rows that the instrument selected are counted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ColumnRead {
    /// Its name.
    pub name: String,
    /// UCUM code of its unit, if the source states one.
    pub unit: Option<String>,
    /// The unit that the instrument assigned to its readings, if it differs from `unit`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taken_as: Option<String>,
    /// Whether `unit` comes from the manifest because the file states no unit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_unit_given: bool,
    /// The number of cells with a value.
    pub values: u64,
    /// The number of empty cells, such as those in rows that log an event.
    pub empty: u64,
    /// The number of cells with a placeholder such as `---`. These cells count as missing readings.
    pub missing: u64,
    /// The line numbers of the first few placeholders.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub missing_lines: Vec<u64>,
    /// The number of cells that mark a value beyond the instrument's range, such as `Hi`.
    pub overloads: u64,
}

/// The time zone of the times in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Zone {
    /// The file has no times.
    NoTimes,
    /// Neither the file nor the manifest states a zone. The times are taken as written, and shown as UTC.
    AsWritten,
    /// Each timestamp includes its own offset, or is counted from a known epoch.
    OwnOffset,
    /// The zone or offset that the file states.
    Stated(String),
    /// The zone or offset that the manifest gives.
    Given(String),
}

/// One value in a label column (a column by which rows are selected), with the number of rows that have this
/// value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Label {
    /// Name of the column.
    pub column: String,
    /// The label.
    pub label: String,
    /// The number of rows that have this label.
    pub rows: u64,
    /// Whether the instrument selected the rows with this label.
    pub is_selected: bool,
}
