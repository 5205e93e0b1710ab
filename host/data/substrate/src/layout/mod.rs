//! Layouts: small texts that say how one kind of file is read. `docs/reference/layouts.md` describes them.
//!
//! A layout is recognized by the file's header. It adds parameters of the reader, and gives each column a role.

mod set;

use inquisitor_manifest::spec::Parameters;
use serde::{Deserialize, Serialize, Serializer};
use wildmatch::WildMatch;

pub use self::set::Layouts;
use crate::file::{self, MAX_COLUMNS, Origin};
use crate::parameters::{one_of, shown};
use crate::units::ucum_of;

/// The parameters that a layout may set. The others describe one file, such as its `date`, or are needed before the
/// header can be read, such as its `encoding`.
#[rustfmt::skip]
pub const PARAMETERS: [&str; 14] = [
    "delimiter", "decimal", "thousands", "comment", "has_header", "skip_rows", "unit_rows", "columns", "join",
    "timestamp_format", "date_order", "time_zone", "null_values", "blocks",
];

/// The name that stands for no layout in the options of a check.
pub const NONE: &str = "none";
const MAX_NAME: usize = 64;
/// The maximum number of patterns in `contains`. Each is compared with the first lines of every file.
const MAX_PATTERNS: usize = 8;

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
    /// The quantity of a reading. The column is judged only against limits of this quantity.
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
    /// Parses and checks the YAML of a layout.
    ///
    /// # Errors
    /// Returns the first mistake.
    pub fn parse(text: &str) -> Result<Self, String> {
        let layout: Self = serde_saphyr::from_str(text).map_err(|error| error.to_string())?;
        layout.check()?;
        Ok(layout)
    }

    /// Returns the YAML of the layout, with one line for each column.
    pub fn to_yaml(&self) -> String {
        // All keys of a layout are texts, so writing it cannot fail.
        serde_saphyr::to_string(self).unwrap_or_default()
    }

    /// Checks what the types do not.
    ///
    /// # Errors
    /// Returns the first mistake.
    pub fn check(&self) -> Result<(), String> {
        check_name(&self.name)?;
        match (&self.header, &self.rows) {
            (Some(_), Some(_)) => return Err("a layout has either `header` or `rows`".to_owned()),
            (None, None) if self.contains.is_empty() => {
                return Err(
                    "a layout needs `header`, `rows` or `contains`, by which it is recognized".to_owned()
                );
            }
            _ => {}
        }
        if self.contains.len() > MAX_PATTERNS || self.columns.len() > MAX_COLUMNS {
            return Err(format!(
                "a layout has at most {MAX_PATTERNS} patterns in `contains`, and {MAX_COLUMNS} columns"
            ));
        }
        if let Some(other) = self.parameters.keys().find(|name| !PARAMETERS.contains(&name.as_str())) {
            return Err(format!(
                "a layout cannot set the parameter {}; it can set {}",
                shown(other),
                one_of(&PARAMETERS)
            ));
        }
        file::check("file", &self.parameters, Origin::Finished)
            .map_err(|problems| inquisitor_manifest::ParameterProblem::list(&problems))?;
        for LayoutColumn { name, unit, .. } in &self.columns {
            if let Some(unit) = unit.as_deref().filter(|unit| ucum_of(unit).is_none()) {
                return Err(format!(
                    "the unit {} of {} is not understood; write °C, °F, %RH, or a UCUM code such as kPa",
                    shown(unit),
                    shown(name)
                ));
            }
        }
        // A layout becomes a part of a plan, where this would refer to a secret.
        if serde_json::json!(self).to_string().contains("${") {
            return Err("a layout cannot contain `${`; in a pattern, write `?{`".to_owned());
        }
        Ok(())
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
