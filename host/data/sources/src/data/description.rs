//! Turns the parser's description of a file into the form that a step records.

use inquisitor_columns::quantity_in;
use inquisitor_model::files::{ColumnRead, ColumnRole, FileRead, Label, Logger, Role, Zone};
use inquisitor_model::units;
use inquisitor_substrate::description::{self, Description, ZoneOrigin};
use inquisitor_substrate::roles;
use inquisitor_values::Timestamp;

/// The maximum number of characters that are recorded of a column name or a label.
const MAX_TEXT: usize = 100;
/// The maximum number of columns that are recorded for one file.
const MAX_COLUMNS: usize = 64;

/// Builds the record of how a file was read. `unit` is the unit of the readings, if they all have the same
/// unit. `most` limits the number of entries in each of the record's lists, such as its columns.
pub fn file_read(path: &str, description: Description, unit: Option<&str>, most: usize) -> FileRead {
    // If several columns were read, only the instrument knows which column the readings came from, so the
    // unit is not attributed to a column.
    let unit = unit.filter(|_| description.columns_read.len() == 1);
    let roles = roles(&description).take(most.min(MAX_COLUMNS)).collect();
    let description::Logger { model, serial, calibrated, due } = description.logger;
    let column = |column: description::ColumnRead| ColumnRead {
        is_unit_given: description.given_units.contains(&column.name),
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
        period: description
            .period
            .map(|(first, last)| (Timestamp::from_nanos(first), Timestamp::from_nanos(last))),
        zone: match description.zone {
            description::Zone::NoTimes => Zone::NoTimes,
            description::Zone::AsWritten => Zone::AsWritten,
            description::Zone::InEachTime => Zone::OwnOffset,
            description::Zone::Named { name, origin: ZoneOrigin::Parameter } => Zone::Given(name),
            description::Zone::Named { name, .. } => Zone::Stated(name),
        },
        skipped_lines: description.skipped.total(),
        assumptions: description.assumptions,
        roles,
        logger: Logger { model, serial, calibrated, due },
        labels: labels.into_iter().take(most.min(description::MAX_LABELS)).map(label).collect(),
    }
}

/// Returns the role that each column had for the instrument that read the file. A time column that was made
/// by joining other columns is not listed separately.
fn roles(description: &Description) -> impl Iterator<Item = ColumnRole> {
    let unit = |name: &str| description.parameters.get("units").and_then(|units| units.get(name)?.as_str());
    let is_read = |name: &str| description.columns_read.iter().any(|read| read.name == name);
    let is_alike = move |name: &str| {
        description.columns_read.iter().any(|read| match read.unit.as_deref().zip(unit(name)) {
            Some((read, own)) => units::is_comparable(read, own),
            None => quantity_in(name).is_some() && quantity_in(name) == quantity_in(&read.name),
        })
    };
    let joined = usize::from(description.parameters.contains_key("join"));
    description.roles.iter().take(description.roles.len().saturating_sub(joined)).map(move |(name, role)| {
        let role = match role {
            roles::Role::Extreme(main) if is_read(name) && is_read(main) => Role::Extreme,
            _ if is_read(name) => Role::Reading,
            roles::Role::Time => Role::Time,
            roles::Role::Extreme(main) if is_alike(main) || is_read(main) => Role::NotChosen,
            roles::Role::Measurement if is_alike(name) => Role::NotChosen,
            roles::Role::Measurement | roles::Role::Extreme(_) | roles::Role::Other => Role::OtherQuantity,
            roles::Role::Label => Role::Label,
            roles::Role::Limit => Role::Limit,
            roles::Role::Unknown => Role::Unknown,
        };
        ColumnRole { name: shortened(name), role }
    })
}

fn shortened(text: &str) -> String {
    text.chars().take(MAX_TEXT).collect()
}
