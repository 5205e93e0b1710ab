//! Describes in sentences what was read from each file. If several instruments read one file, their
//! descriptions are merged.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_model::explanation::Explanation;
use inquisitor_model::files::{ColumnRead, FileRead, Label, Logger, Role, Zone};
use inquisitor_model::format;

use crate::StepOutcome;
use crate::elapsed::has_elapsed_times;
use crate::times::Times;

/// The maximum number of columns, labels or line numbers that a sentence lists. The others are only counted.
const MAX_LISTED: usize = 5;

/// A description of the data that were read from one file.
pub(crate) struct Account<'a> {
    pub(crate) path: &'a str,
    /// The SHA-256 digest of the file. There are several digests if the file changed between steps.
    pub(crate) digests: Vec<&'a str>,
    /// A summary of the file's columns, units, rows, period, time zone and skipped lines.
    pub(crate) summary: String,
    /// Facts about the file's logger and the roles of its columns. See [`about_file`].
    pub(crate) facts: Vec<(&'static str, String)>,
    /// Notes that need the reader's attention: assumptions, missing readings, and rows that no instrument
    /// selected.
    pub(crate) notes: Vec<Explanation>,
    /// Descriptions of how the data that were used differ from the file: rows that no instrument selected,
    /// and units that were overridden.
    pub(crate) changes: Vec<String>,
}

/// Returns one [`Account`] for each file, in the order of the steps.
pub(crate) fn accounts<'a>(steps: &'a [StepOutcome], times: &Times) -> Vec<Account<'a>> {
    let mut files: Vec<Vec<&FileRead>> = Vec::new();
    for read in steps.iter().flat_map(|step| &step.files) {
        match files.iter_mut().find(|reads| reads[0].path == read.path) {
            // Skip duplicates. If two steps observe the same instrument, both read the same rows.
            Some(reads) if reads.contains(&read) => {}
            Some(reads) => reads.push(read),
            None => files.push(vec![read]),
        }
    }
    files.iter().map(|reads| account(reads, times)).collect()
}

fn account<'a>(reads: &[&'a FileRead], times: &Times) -> Account<'a> {
    let first = reads[0];
    let columns = merged_columns(reads);
    let labels = || reads.iter().flat_map(|read| &read.labels);
    let selected: BTreeSet<(&str, &str)> = labels().filter(|one| one.is_selected).map(key).collect();

    let mut parts = Vec::new();
    if !columns.is_empty() {
        parts.push(listed(columns.iter().map(column_in_words)));
    }
    if !selected.is_empty() {
        parts.push(format!("for {}", listed(selected.iter().map(|(_, label)| quoted(label)))));
    }
    parts.push(format::counted(first.rows, "row"));
    let periods = reads.iter().filter_map(|read| read.period);
    let period = periods.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1)));
    parts.extend(period.map(|(from, until)| times.span(from, until)));
    parts.push(match &first.zone {
        Zone::NoTimes => "no times".to_owned(),
        Zone::AsWritten if times.is_as_written() => "no time zone (times taken as written)".to_owned(),
        Zone::AsWritten => "no time zone (times taken as UTC)".to_owned(),
        Zone::OwnOffset if has_elapsed_times(first) => "elapsed times".to_owned(),
        Zone::OwnOffset => "times with their own zone".to_owned(),
        Zone::Stated(zone) => format!("zone {zone} from the file"),
        Zone::Given(zone) => format!("zone {zone}"),
    });
    parts.push(format!("{} skipped", format::counted(first.skipped_lines, "line")));

    let mut notes = first.assumptions.clone();
    notes.extend(columns.iter().flat_map(cells_without_value).map(Explanation::from));
    let overruled = columns.iter().filter(|column| column.unit.is_some() && column.taken_as.is_some());
    let mut changes: Vec<String> = overruled.map(column_in_words).collect();
    let others = unselected_labels(reads);
    if !others.is_empty() {
        let rows = |one: &&Label| {
            format!(
                "{} with {} in {}",
                format::counted(one.rows, "row"),
                quoted(&one.label),
                quoted(&one.column)
            )
        };
        let unselected = format!("no instrument selected {}", listed(others.iter().map(rows)));
        notes.push(unselected.as_str().into());
        changes.push(unselected);
    }
    let digests: BTreeSet<&str> = reads.iter().filter_map(|read| read.sha256.as_deref()).collect();
    Account {
        path: &first.path,
        digests: digests.into_iter().collect(),
        summary: parts.join(", "),
        facts: about_file(reads),
        notes,
        changes,
    }
}

/// Returns the labels whose rows no instrument selected. `reads` are all reads of one file.
pub fn unselected_labels<'a>(reads: &[&'a FileRead]) -> Vec<&'a Label> {
    // An instrument without a row selection reads every row.
    if reads.iter().any(|read| read.labels.is_empty()) {
        return Vec::new();
    }
    let labels = || reads.iter().flat_map(|read| &read.labels);
    let mut seen: BTreeSet<(&str, &str)> = labels().filter(|one| one.is_selected).map(key).collect();
    labels().filter(|one| seen.insert(key(one))).collect()
}

/// Returns labelled descriptions of a file's logger and of the roles of its columns. `reads` has one entry
/// for each instrument that read the file.
pub fn about_file(reads: &[&FileRead]) -> Vec<(&'static str, String)> {
    let Some(first) = reads.first() else { return Vec::new() };
    let facts = [("Logger", logger(&first.logger)), ("Columns", roles(reads))];
    facts.into_iter().filter_map(|(name, text)| Some((name, text?))).collect()
}

fn logger(Logger { model, serial, calibrated, due }: &Logger) -> Option<String> {
    let facts =
        [("", model), ("serial number ", serial), ("calibrated ", calibrated), ("calibration due ", due)];
    let known = facts.into_iter().filter_map(|(name, text)| Some(format!("{name}{}", text.as_ref()?)));
    known.reduce(|a, b| format!("{a}, {b}"))
}

/// Lists all columns grouped by role, such as `time "Time"; extreme "Min", "Max"`.
fn roles(reads: &[&FileRead]) -> Option<String> {
    let mut by_role: BTreeMap<Role, Vec<String>> = BTreeMap::new();
    for (position, column) in reads[0].roles.iter().enumerate() {
        let role = reads.iter().filter_map(|read| Some(read.roles.get(position)?.role)).min();
        by_role.entry(role.unwrap_or(column.role)).or_default().push(quoted(&column.name));
    }
    let each =
        by_role.into_iter().map(|(role, names)| format!("{} {}", role_in_words(role), names.join(", ")));
    each.reduce(|a, b| format!("{a}; {b}"))
}

fn key(label: &Label) -> (&str, &str) {
    (&label.column, &label.label)
}

/// Merges the columns of all `reads`. If a column occurs in several reads, its counts are added up.
fn merged_columns(reads: &[&FileRead]) -> Vec<ColumnRead> {
    let mut merged: Vec<ColumnRead> = Vec::new();
    for column in reads.iter().flat_map(|read| &read.columns) {
        let is_same =
            |known: &&mut ColumnRead| known.name == column.name && known.taken_as == column.taken_as;
        let Some(known) = merged.iter_mut().find(is_same) else {
            merged.push(column.clone());
            continue;
        };
        known.empty += column.empty;
        known.missing += column.missing;
        known.overloads += column.overloads;
        known.missing_lines.extend(&column.missing_lines);
        known.missing_lines.sort_unstable();
    }
    merged
}

fn role_in_words(role: Role) -> &'static str {
    match role {
        Role::Time => "time",
        Role::Reading => "reading",
        Role::Extreme => "extreme",
        Role::NotChosen => "reading that was not chosen",
        Role::Label => "label",
        Role::Limit => "limit",
        Role::OtherQuantity => "other quantity",
        Role::Unknown => "unknown",
    }
}

fn column_in_words(column: &ColumnRead) -> String {
    let name = quoted(&column.name);
    match (column.unit.as_deref().map(format::unit), column.taken_as.as_deref().map(format::unit)) {
        (Some(unit), None) if column.is_unit_given => format!("{name} (no unit stated, taken as {unit})"),
        (Some(unit), None) => format!("{name} in {unit}"),
        (Some(unit), Some(taken)) => format!("{name} (stated in {unit}, taken as {taken})"),
        (None, Some(taken)) => format!("{name} (no unit stated, taken as {taken})"),
        (None, None) => format!("{name} (no unit stated)"),
    }
}

fn cells_without_value(column: &ColumnRead) -> Vec<String> {
    let name = quoted(&column.name);
    let mut notes = Vec::new();
    if column.missing > 0 {
        let shown: Vec<String> = column.missing_lines.iter().take(MAX_LISTED).map(u64::to_string).collect();
        let lines = if column.missing == 1 { "line" } else { "lines" };
        let more = if column.missing > shown.len() as u64 { ", …" } else { "" };
        let missing = format::counted(column.missing, "missing reading");
        notes.push(format!("{name} has {missing} ({lines} {}{more})", shown.join(", ")));
    }
    if column.empty > 0 {
        notes.push(format!("{name} is empty in {}", format::counted(column.empty, "row")));
    }
    if column.overloads > 0 {
        let readings = format::counted(column.overloads, "reading");
        notes.push(format!("{name} has {readings} beyond the instrument's range"));
    }
    notes
}

fn quoted(text: &str) -> String {
    format!("\"{text}\"")
}

fn listed(items: impl ExactSizeIterator<Item = String>) -> String {
    let more = items.len().saturating_sub(MAX_LISTED);
    let named = items.take(MAX_LISTED).collect::<Vec<_>>().join(", ");
    if more == 0 { named } else { format!("{named} and {more} more") }
}
