//! The table that shows each column of a file with its role, unit and range.

use inquisitor_model::format;
use inquisitor_model::reading::is_overload;
use inquisitor_report::{Times, printable};
use inquisitor_substrate::batch::{ColumnInfo, ColumnType};
use inquisitor_substrate::description::Description;
use inquisitor_substrate::hints::StatedUnit;
use inquisitor_substrate::layout::ColumnUse;
use inquisitor_substrate::roles::Role;
use inquisitor_values::Timestamp;

use super::draft::{Draft, DraftColumn};
use crate::asked::{Asked, converted};
use crate::columns::{caption, is_numeric};
use crate::options::Options;
use crate::question::Question;
use crate::survey::Survey;

/// One line of the table. Its texts are safe to print in a terminal.
#[derive(Debug, Clone, PartialEq)]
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
    pub(super) info: ColumnInfo,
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

/// Reads files of one kind to their ends. Returns their table, and their first and last time.
pub(super) fn of(
    drafts: &[Draft<'_>],
    asked: &[Asked<'_>],
    options: &Options,
) -> Result<(Vec<ShownColumn>, Option<String>), Question> {
    let first = &drafts[0];
    let description = &first.export.description;
    let mut totals = Vec::from_iter(first.columns.iter().map(|_| Survey::default()));
    for draft in drafts {
        for (position, survey) in surveys(draft, options)? {
            let Some(total) = totals.get_mut(position) else { continue };
            let own_unit = draft.columns[position].info.unit.as_deref();
            let shown_unit = first.columns[position].info.unit.as_deref();
            total.cover(&survey, |value| converted(value, own_unit, shown_unit));
        }
    }
    let columns = first.export.columns(options);
    let mut table = Vec::new();
    for (column, total) in first.columns.iter().zip(&totals) {
        let name = &column.info.name;
        let code = column.entry.unit.clone().or(column.info.unit.clone());
        let stated =
            description.hints.stated_units.get(name).filter(|_| column.info.kind != ColumnType::Timestamp);
        let mut shown_range = total.range.map(range).unwrap_or_default();
        if column.is_unknown && total.range.is_some_and(|own| is_beyond(own, &asked[0])) {
            shown_range += ", beyond the limits";
        }
        table.push(ShownColumn {
            name: printable(caption(description, name)).into_owned(),
            role: role(column, columns.role(column.info)),
            unit: code.as_deref().map(format::unit).unwrap_or_default(),
            unit_remark: unit_remark(code.as_deref(), stated),
            range: shown_range,
            info: column.info.clone(),
            stated: stated.cloned(),
        });
    }
    let period = totals.iter().find_map(|total| total.period);
    Ok((table, period.map(|period| period_in_words(description, period))))
}

/// Returns the position and the survey of the time column, and of each column that has a range.
fn surveys(draft: &Draft<'_>, options: &Options) -> Result<Vec<(usize, Survey)>, Question> {
    let export = draft.export;
    let mut positions = Vec::new();
    for (position, DraftColumn { info, entry, .. }) in draft.columns.iter().enumerate() {
        // Rows with several units have no common range.
        let has_own_units =
            export.description.hints.stated_units.get(&info.name) == Some(&StatedUnit::InEachRow);
        if entry.role == ColumnUse::Time || (is_numeric(info) && !(has_own_units && info.unit.is_none())) {
            positions.push(position);
        }
    }
    let surveyed = Vec::from_iter(positions.iter().map(|position| draft.columns[*position].info));
    let surveys = export.columns(options).survey(&surveyed).map_err(|question| export.question(question))?;
    Ok(positions.into_iter().zip(surveys).collect())
}

fn is_beyond((least, greatest): (f64, f64), asked: &Asked<'_>) -> bool {
    asked.min.is_some_and(|min| least < min) || asked.max.is_some_and(|max| greatest > max)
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
