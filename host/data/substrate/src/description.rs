//! Describes how a file was read and what it contained, so that users can check this before they trust a
//! verdict.

use inquisitor_manifest::spec::Parameters;
use inquisitor_model::explanation::Explanation;
use serde::Serialize;

use crate::guess::Guess;
use crate::hints::Hints;
use crate::layout::Applied;
use crate::roles::Role;

/// A snapshot of what is known about a source. The counts are zero until a reader has reached the end.
#[derive(Debug, Clone, PartialEq, Default, Serialize)]
pub struct Description {
    /// The options that were given or detected. Copying them into a manifest's `parameters` makes the host
    /// read the file in the same way.
    pub parameters: Parameters,
    /// How the time zone of the times was determined.
    pub zone: Zone,
    /// The column with the time of each row.
    pub time_column: Option<String>,
    /// The name and the role of each column.
    pub roles: Vec<(String, Role)>,
    /// For a header of two lines, the name of each column with the text of both lines.
    #[serde(skip)]
    pub captions: Vec<(String, String)>,
    /// The columns whose header has a unit-like text that is not a known unit. Each entry is the column's
    /// name and that text.
    pub strange_units: Vec<(String, String)>,
    /// The columns whose unit comes only from the `units` parameter.
    pub given_units: Vec<String>,
    /// The details that the file gives about the logger that wrote it.
    pub logger: Logger,
    /// Short sentences about the assumptions that were made where the file was ambiguous.
    pub assumptions: Vec<Explanation>,
    /// The assumptions that have plausible alternatives.
    #[serde(skip)]
    pub guesses: Vec<Guess>,
    /// What the file says beyond what the reader has applied.
    #[serde(skip)]
    pub hints: Hints,
    /// The layout by which the file is read, if one has recognized it.
    #[serde(skip)]
    pub layout: Option<Applied>,
    /// The header and the first rows as written in the file, without control characters. Long lines are
    /// truncated.
    pub first_lines: Vec<String>,
    /// The number of data rows, whether selected or not.
    pub rows: u64,
    /// Lines that are not rows.
    pub skipped: Skipped,
    /// Statistics for each numeric column that was selected by the most recent reader to reach the end.
    pub columns_read: Vec<ColumnRead>,
    /// The earliest and the latest time of a row with a value, as seen by the most recent reader to reach the
    /// end. Both are in nanoseconds since the Unix epoch.
    pub period: Option<(i64, i64)>,
    /// The distinct values in each column that a reader filtered on. At most [`MAX_LABELS`] values are listed
    /// for a column, in addition to the selected ones.
    pub labels: Vec<Label>,
}

/// Details that a file gives about the logger that wrote it. Each text is kept as written in the file.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Logger {
    /// The logger's model.
    pub model: Option<String>,
    /// The logger's serial number.
    pub serial: Option<String>,
    /// The date of the logger's calibration.
    pub calibrated: Option<String>,
    /// The date on which the logger's next calibration is due.
    pub due: Option<String>,
}

/// The maximum number of distinct values ([`Label`]s) that a description lists for one column.
pub const MAX_LABELS: usize = 256;
/// The maximum number of line numbers in [`ColumnRead::placeholder_lines`].
pub const MAX_PLACEHOLDER_LINES: usize = 5;

/// How the time zone of a source's times was determined.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Zone {
    /// The rows have no times.
    #[default]
    NoTimes,
    /// Neither the file nor the parameters give a time zone, so the times are read as UTC.
    AsWritten,
    /// Each time has its own UTC offset, or is relative to a start time that has an offset.
    InEachTime,
    /// One zone or offset applies to all times.
    Named {
        /// The zone in the form that the `time_zone` parameter accepts, such as `Europe/Berlin`, `+02:00` or
        /// `UTC`.
        name: String,
        /// Where the zone was found.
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
    /// In letters such as `EST` after each time.
    Cells,
}

/// Counts of the lines that are not rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Skipped {
    /// Lines above the header.
    pub preamble: u64,
    /// Rows below the header that hold units or similar information.
    pub units: u64,
    /// Lines in the table that are empty, hold only delimiters, or are comments.
    pub blank: u64,
    /// Lines that repeat the header, a row of units or the preamble.
    pub repeated_header: u64,
    /// Lines after the table.
    pub trailer: u64,
}

impl Skipped {
    /// Returns the total number of skipped lines.
    pub fn total(&self) -> u64 {
        self.preamble + self.units + self.blank + self.repeated_header + self.trailer
    }
}

/// Statistics of one numeric column over the selected rows. Each row adds to exactly one of `values`,
/// `empty`, `placeholders` and `overloads`.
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
    /// Placeholder cells such as `---` or `NaN`, and cells that could not be parsed.
    pub placeholders: u64,
    /// Cells that mark an out-of-range value, such as `Hi` or `>70`.
    pub overloads: u64,
    /// The line numbers of the first placeholders, at most [`MAX_PLACEHOLDER_LINES`].
    pub placeholder_lines: Vec<u64>,
}

/// A value in a column that a reader filtered on.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Label {
    /// The column's name.
    pub column: String,
    /// The value as written in the file, without surrounding whitespace. Empty for rows that have no value.
    pub label: String,
    /// The number of rows with this value, among the rows that passed the reader's earlier filters.
    pub rows: u64,
    /// Whether some reader of this source selected the value.
    pub is_selected: bool,
}
