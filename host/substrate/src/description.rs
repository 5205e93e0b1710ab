//! How a file was read and what it held, for people to check before they trust a verdict.

use inquisitor_findings::explanation::Explanation;
use inquisitor_manifest::spec::Parameters;
use serde::Serialize;

use crate::roles::Role;

/// A snapshot of what is known about a source. The counts are zero until a reader has reached the end.
#[derive(Debug, Clone, PartialEq, Default, Serialize)]
pub struct Description {
    /// The given and the detected options. As a manifest's `parameters` they read the file in the same way.
    pub parameters: Parameters,
    /// How the time zone of the times was determined.
    pub zone: Zone,
    /// The column with the time of each row.
    pub time_column: Option<String>,
    /// The name and the role of each column.
    pub roles: Vec<(String, Role)>,
    /// The columns for which the header has something like a unit that is not understood, each with that text.
    pub strange_units: Vec<(String, String)>,
    /// The columns whose unit only the parameter `units` states.
    pub given_units: Vec<String>,
    /// What the file says about its logger.
    pub logger: Logger,
    /// Short sentences about the assumptions that were made where the file was ambiguous.
    pub assumptions: Vec<Explanation>,
    /// The header and the first rows as the file has them, without control characters. Long lines are cut.
    pub first_lines: Vec<String>,
    /// Rows of data, selected or not.
    pub rows: u64,
    /// Lines that are not rows.
    pub skipped: Skipped,
    /// The numeric columns that the last finished reader selected.
    pub columns_read: Vec<ColumnRead>,
    /// The earliest and the latest time of that reader's rows that have a value, in nanoseconds since the Unix epoch.
    pub period: Option<(i64, i64)>,
    /// The distinct values in each column that a reader filtered on. At most [`MAX_LABELS`] values are listed
    /// for a column, in addition to the selected ones.
    pub labels: Vec<Label>,
}

/// What a file says about the logger that wrote it. Each text is as the file has it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Logger {
    /// Its model.
    pub model: Option<String>,
    /// Its serial number.
    pub serial: Option<String>,
    /// The date of its calibration.
    pub calibrated: Option<String>,
    /// The date on which its next calibration is due.
    pub due: Option<String>,
}

/// The maximum number of labels that a description lists for one column.
pub const MAX_LABELS: usize = 256;
/// The maximum number of lines with a placeholder that a description lists for one column.
pub const MAX_PLACEHOLDER_LINES: usize = 5;

/// How the time zone of a source's times was determined.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Zone {
    /// The rows have no times.
    #[default]
    NoTimes,
    /// Nothing states a zone, so the times are read as UTC.
    AsWritten,
    /// Each time has its own offset, or counts from a moment that has one.
    InEachTime,
    /// One zone or offset applies to all times.
    Named {
        /// The zone as `time_zone` takes it: `Europe/Berlin`, `+02:00` or `UTC`.
        name: String,
        /// Where it was found.
        origin: ZoneOrigin,
    },
}

/// Where a zone was found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ZoneOrigin {
    /// In the parameter `time_zone`.
    Parameter,
    /// In the name of the time column, or in a row of units.
    Header,
    /// In the lines above the header.
    Preamble,
}

/// Counts of the lines that are not rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Skipped {
    /// Lines above the header.
    pub preamble: u64,
    /// Rows of units and the like below the header.
    pub units: u64,
    /// Lines in the table that are empty, hold only delimiters, or are comments.
    pub blank: u64,
    /// Lines that repeat the header, a row of units or the preamble.
    pub repeated_header: u64,
    /// Lines after the table.
    pub trailer: u64,
}

impl Skipped {
    /// All skipped lines.
    pub fn total(&self) -> u64 {
        self.preamble + self.units + self.blank + self.repeated_header + self.trailer
    }
}

/// What a numeric column held in the selected rows. Each row is in exactly one of the four counts.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct ColumnRead {
    /// The column's name.
    pub name: String,
    /// The UCUM code of the values. If the file's unit column has units of different kinds, this is the unit
    /// of the selected rows.
    pub unit: Option<String>,
    /// Cells with an ordinary number.
    pub values: u64,
    /// Empty cells.
    pub empty: u64,
    /// Cells such as `---` or `NaN`, and those that could not be read.
    pub placeholders: u64,
    /// Cells such as `Hi` or `>70`.
    pub overloads: u64,
    /// The first lines with a placeholder, at most [`MAX_PLACEHOLDER_LINES`].
    pub placeholder_lines: Vec<u64>,
}

/// A value in a column that a reader filtered on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Label {
    /// The column's name.
    pub column: String,
    /// The value as it is spelled, without surrounding space. Empty for rows that have none.
    pub label: String,
    /// Rows with this value, among those that met the reader's earlier conditions.
    pub rows: u64,
    /// Whether some reader of this source selected the value.
    pub is_selected: bool,
}
