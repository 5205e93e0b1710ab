//! The table that shows each column of a file with its role, unit and range.

use inquisitor_model::format;
use inquisitor_model::reading::is_overload;
use inquisitor_report::{Times, printable};
use inquisitor_substrate::batch::ColumnType;
use inquisitor_substrate::description::Description;
use inquisitor_substrate::hints::StatedUnit;
use inquisitor_substrate::layout::ColumnUse;
use inquisitor_substrate::roles::Role;
use inquisitor_values::Timestamp;

use super::draft::{Draft, DraftColumn};
use crate::columns::{caption, is_numeric};
use crate::options::Options;
use crate::question::Question;

/// One line of the table. Its texts are safe to print in a terminal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ShownColumn {
    /// The column's name, with the other line of a header of two lines.
    pub name: String,
    /// What the check does with the column.
    pub role: ShownRole,
    /// The unit in which the numbers are read. Empty if they have none.
    pub unit: String,
    /// What the file states in the place of the unit, if that is something else.
    pub unit_remark: Option<String>,
    /// The least and the greatest number. Empty if the column has none.
    pub range: String,
    /// The UCUM code of `unit`.
    pub(super) code: Option<String>,
    pub(super) stated: Option<StatedUnit>,
}

/// What a check does with a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShownRole {
    /// The column has the time of each row, or a part of it.
    Time,
    /// The column is compared with the limits.
    Judged,
    /// The column is left out, although nothing says what it holds.
    Unknown,
    /// The user or the layout leaves the column out.
    LeftOut,
    /// The column states that it holds another quantity.
    OtherQuantity,
    /// The column has a limit or a set point.
    Limit,
    /// The column has texts, flags or the numbers of the rows.
    Label,
}

impl ShownRole {
    /// Returns the role as the user reads it.
    pub fn in_words(self) -> &'static str {
        match self {
            Self::Time => "time",
            Self::Judged => "judged",
            Self::Unknown => "unknown, left out",
            Self::LeftOut => "left out",
            Self::OtherQuantity => "other quantity",
            Self::Limit => "limit",
            Self::Label => "label",
        }
    }
}

/// Reads the file to its end. Returns its table, and its first and last time.
pub(super) fn of(
    draft: &Draft<'_>,
    options: &Options,
) -> Result<(Vec<ShownColumn>, Option<String>), Question> {
    let export = draft.export;
    let description = &export.description;
    let columns = export.columns(options);
    let is_time = |column: &DraftColumn<'_>| column.entry.role == ColumnUse::Time;
    // Rows with several units have no common range.
    let has_range = |column: &DraftColumn<'_>| {
        let has_own_units =
            description.hints.stated_units.get(&column.info.name) == Some(&StatedUnit::InEachRow);
        is_numeric(column.info) && !(has_own_units && column.info.unit.is_none())
    };
    let surveyed =
        Vec::from_iter(draft.columns.iter().filter(|one| has_range(one) || is_time(one)).map(|one| one.info));
    let surveys = columns.survey(&surveyed)?;
    let mut table = Vec::new();
    for column in &draft.columns {
        let name = &column.info.name;
        let survey = surveyed.iter().position(|info| info.name == *name).map(|at| &surveys[at]);
        let code = column.entry.unit.clone().or(column.info.unit.clone());
        let stated =
            description.hints.stated_units.get(name).filter(|_| column.info.kind != ColumnType::Timestamp);
        table.push(ShownColumn {
            name: printable(caption(description, name)).into_owned(),
            role: role(column, columns.role(column.info)),
            unit: code.as_deref().map(format::unit).unwrap_or_default(),
            unit_remark: unit_remark(code.as_deref(), stated),
            range: survey.and_then(|survey| survey.range).map(range).unwrap_or_default(),
            code,
            stated: stated.cloned(),
        });
    }
    let period = surveys.iter().find_map(|survey| survey.period);
    Ok((table, period.map(|period| period_in_words(description, period))))
}

fn role(column: &DraftColumn<'_>, detected: &Role) -> ShownRole {
    match (column.entry.role, detected) {
        _ if column.is_judged => ShownRole::Judged,
        _ if column.is_unknown => ShownRole::Unknown,
        (ColumnUse::Ignored, _) => ShownRole::LeftOut,
        (ColumnUse::Time, _) | (_, Role::Time) => ShownRole::Time,
        (_, Role::Label) => ShownRole::Label,
        (_, Role::Limit) => ShownRole::Limit,
        _ => ShownRole::OtherQuantity,
    }
}

fn unit_remark(code: Option<&str>, stated: Option<&StatedUnit>) -> Option<String> {
    let remark = match (code, stated) {
        (None, None) => return None,
        (Some(code), Some(StatedUnit::Known(own))) if code == own => return None,
        (Some(_), None) => "not stated".to_owned(),
        (_, Some(StatedUnit::InEachRow)) => "stated in each row".to_owned(),
        (_, Some(StatedUnit::Known(own))) => format!("the file says {}", format::unit(own)),
        (Some(_), Some(StatedUnit::Unknown(text))) => format!("the file says \"{text}\""),
        (None, Some(StatedUnit::Unknown(text))) => format!("\"{text}\" is not understood"),
    };
    Some(printable(&remark).into_owned())
}

fn range((least, greatest): (f64, f64)) -> String {
    if least < greatest { format!("{} to {}", number(least), number(greatest)) } else { number(least) }
}

/// Six digits are enough to recognize a column, and keep its line short.
fn number(value: f64) -> String {
    if is_overload(value) {
        return "overload".to_owned();
    }
    if value.fract() == 0.0 {
        return format::plain(value);
    }
    format::plain(format!("{value:.5e}").parse().unwrap_or(value))
}

fn period_in_words(description: &Description, (first, last): (i64, i64)) -> String {
    let whole = Description { period: Some((first, last)), ..description.clone() };
    let times = Times::of_file(&inquisitor_sources::file_read("", whole, None, 0));
    times.span(Timestamp::from_nanos(first), Timestamp::from_nanos(last))
}
