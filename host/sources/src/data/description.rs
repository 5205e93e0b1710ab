//! Turns the parser's description of a file into the form that a step records.

use inquisitor_findings::files::{ColumnRead, FileRead, Label, Zone};
use inquisitor_substrate::description::{self, Description, ZoneOrigin};

/// Characters of a column name or a label that are recorded.
const MAX_TEXT: usize = 100;
/// Columns of one file that are recorded.
const MAX_COLUMNS: usize = 64;

/// `unit` is that of all readings, if they have the same one.
pub(super) fn file_read(path: &str, description: Description, unit: Option<&str>, most: usize) -> FileRead {
    // With several columns, only the instrument knows which one gave the readings.
    let unit = unit.filter(|_| description.columns_read.len() == 1);
    let column = |column: description::ColumnRead| ColumnRead {
        name: shortened(&column.name),
        taken_as: unit.filter(|unit| column.unit.as_deref() != Some(unit)).map(shortened),
        unit: column.unit,
        values: column.values,
        empty: column.empty,
        missing: column.placeholders,
        missing_lines: column.placeholder_lines,
        overloads: column.overloads,
    };
    let label = |label: description::Label| Label {
        column: shortened(&label.column),
        label: shortened(&label.label),
        rows: label.rows,
        is_selected: label.is_selected,
    };
    let mut labels = description.labels;
    labels.sort_by_key(|label| !label.is_selected);
    FileRead {
        path: path.to_owned(),
        sha256: None,
        columns: description.columns_read.into_iter().take(most.min(MAX_COLUMNS)).map(column).collect(),
        rows: description.rows,
        period: description.period,
        zone: match description.zone {
            description::Zone::NoTimes => Zone::NoTimes,
            description::Zone::AsWritten => Zone::AsWritten,
            description::Zone::InEachTime => Zone::OwnOffset,
            description::Zone::Named { name, origin: ZoneOrigin::Parameter } => Zone::Given(name),
            description::Zone::Named { name, .. } => Zone::Stated(name),
        },
        skipped_lines: description.skipped.total(),
        assumptions: description.assumptions,
        labels: labels.into_iter().take(most.min(description::MAX_LABELS)).map(label).collect(),
    }
}

fn shortened(text: &str) -> String {
    text.chars().take(MAX_TEXT).collect()
}
