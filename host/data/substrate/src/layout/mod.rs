//! Layouts: small texts that say how one kind of file is read. `docs/reference/layouts.md` describes them.
//!
//! A layout is recognized by the file's header. It adds parameters of the reader, and gives each column a role.

mod set;

use inquisitor_manifest::spec::Parameters;
use serde::{Deserialize, Serialize, Serializer};
use wildmatch::WildMatch;

pub use self::set::Layouts;
use crate::parameters::shown;

/// The parameters that a layout may set. The others describe one file, such as its `date`, or are needed before the
/// header can be read, such as its `encoding`.
#[rustfmt::skip]
pub const PARAMETERS: [&str; 14] = [
    "delimiter", "decimal", "thousands", "comment", "has_header", "skip_rows", "unit_rows", "columns", "join",
    "timestamp_format", "date_order", "time_zone", "null_values", "blocks",
];

/// The quantities of columns. Limits in any other unit are for a `value`.
#[rustfmt::skip]
pub const QUANTITIES: [&str; 9] =
    ["temperature", "humidity", "pressure", "mass", "voltage", "concentration", "battery", "signal_strength", "value"];

/// The name that stands for no layout in the options of a check.
pub const NONE: &str = "none";
const MAX_NAME: usize = 64;

/// How one kind of file is read.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FileLayout {
    /// The name by which reports, options and manifests refer to the layout.
    pub name: String,
    /// The instrument or program that writes such files.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// A pattern for the line that names the columns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
    /// For files without a header, what each column holds, such as `time, number, text`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows: Option<String>,
    /// A pattern for the names of the files that `check` recognizes. Rows alone say little about a file's logger.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file_name: Option<String>,
    /// Patterns for further lines that such a file has near its start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub contains: Vec<String>,
    /// Parameters of the reader.
    #[serde(default, skip_serializing_if = "Parameters::is_empty")]
    pub parameters: Parameters,
    /// Whether the user still chooses among several readings that fit the limits. A maker's layout knows what each column
    /// is, but not which sensor matters.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ask_which: bool,
    /// The columns. A column gets the first entry that matches its name.
    #[serde(default, serialize_with = "one_line_each")]
    pub columns: Vec<LayoutColumn>,
}

fn one_line_each<S: Serializer>(columns: &[LayoutColumn], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(columns.iter().map(serde_saphyr::FlowMap))
}

/// What a layout says about a column.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct LayoutColumn {
    /// The column's name, or a pattern.
    pub name: String,
    /// What the column is used for.
    pub role: ColumnUse,
    /// The quantity of the limits against which a reading is judged, or for which an ignored column is left out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quantity: Option<String>,
    /// The unit of the numbers, unless the file states another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// What such files state in the place of `unit`, although it is wrong or not understood.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub instead_of: Option<String>,
}

/// What a column is used for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ColumnUse {
    /// The column has the time of each row.
    Time,
    /// The column has readings.
    Reading,
    /// The column is left out, whatever it holds.
    Ignored,
    /// The column has none of the layout's readings. It may have labels, or readings of a further quantity.
    Other,
}

/// The layout by which a file was read.
#[derive(Debug, Clone, PartialEq)]
pub struct Applied {
    /// The layout.
    pub layout: FileLayout,
    /// The parameters that read this file in the same way without the layout, apart from its units.
    pub parameters: Parameters,
    /// The columns whose unit the layout has given or confirmed.
    pub units: Vec<String>,
}

/// What a layout can recognize a file by.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Signature {
    /// The line that names the columns.
    Header(String),
    /// What each column holds, as in [`FileLayout::rows`].
    Rows(String),
}

impl FileLayout {
    /// Returns the YAML of the layout, with one line for each column.
    pub fn to_yaml(&self) -> String {
        // All keys of a layout are texts, so writing it cannot fail.
        serde_saphyr::to_string(self).unwrap_or_default()
    }

    /// Returns whether both layouts recognize the same files.
    pub fn is_of_kind(&self, other: &Self) -> bool {
        let has_same_rows = self.rows == other.rows
            && (self.rows.is_none() || self.parameters.get("delimiter") == other.parameters.get("delimiter"));
        has_same_rows
            && self.header == other.header
            && self.file_name == other.file_name
            && self.contains == other.contains
    }

    /// Returns what the layout says about the column with this name.
    pub fn column(&self, name: &str) -> Option<&LayoutColumn> {
        // A name such as `Temp *C` is also a pattern, which must not take the entry of another column.
        let exact = self.columns.iter().find(|column| column.name == name);
        exact.or_else(|| self.columns.iter().find(|column| WildMatch::new(&column.name).matches(name)))
    }
}

/// Checks the name of a layout, which is also the name of its file and a part of a URL.
///
/// # Errors
/// Returns the rule for names.
pub fn check_name(name: &str) -> Result<(), String> {
    let is_allowed = |letter: char| letter.is_ascii_lowercase() || letter.is_ascii_digit() || letter == '-';
    if (1..=MAX_NAME).contains(&name.len())
        && name.chars().all(is_allowed)
        && !name.starts_with('-')
        && name != NONE
    {
        return Ok(());
    }
    Err(format!(
        "{} cannot be the name of a layout; write 1 to {MAX_NAME} lower-case letters, digits and hyphens, other than `{NONE}`",
        shown(name)
    ))
}
