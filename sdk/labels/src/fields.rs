//! Finds the columns and the fields that hold the ids and the statuses of one column of values.

use std::borrow::Cow;

use inquisitor_columns::labels::{IdField, Role, StatusField};
use inquisitor_columns::notes::{self, Notes};
use inquisitor_columns::sensors::Label;
use inquisitor_sdk::{ColumnInfo, ColumnType, Value};

use crate::reader::Reader;
use crate::runs::Runs;

/// The column with the topic of a broker's message.
const TOPIC: &str = "topic";

/// Where the labels of one column of values are.
pub(crate) struct Fields<'a> {
    value: &'a str,
    ids: Vec<Id<'a>>,
    statuses: Vec<Status>,
    /// The ids that the conditions select. They decide whether a gateway matters, like the ids in a row.
    selected: Vec<Label<'a>>,
}

struct Id<'a> {
    name: &'a str,
    /// The position in the names of the labels.
    column: usize,
    field: IdField,
}

struct Status {
    /// The position in the names of the labels.
    column: usize,
    field: StatusField,
    /// The latest text that reported no fault. It usually stays while the other labels change.
    healthy: String,
}

impl<'a> Fields<'a> {
    /// Finds the labels of the column `value` in `columns`, and adds their names to `names`.
    pub(crate) fn find(
        value: &'a str,
        reader: &Reader<'a>,
        columns: &'a [ColumnInfo],
        names: &mut Vec<&'a str>,
    ) -> Self {
        let selected = reader.conditions.iter().filter_map(|(name, wanted)| {
            Some(Label { name, field: IdField::of(name, value)?, text: label_of(wanted)?.into() })
        });
        let mut fields = Self { value, ids: Vec::new(), statuses: Vec::new(), selected: selected.collect() };
        let has_notes = columns.iter().any(|column| column.name == notes::COLUMN);
        for column in columns.iter().filter(|column| column.name != notes::COLUMN) {
            let name = column.name.as_str();
            if reader.channel == Some(name) {
                fields.ids.push(Id { name, column: position_in(names, name), field: IdField::NAMED });
            } else if !reader.is_free(name) {
                continue;
            } else if let Some(field) =
                StatusField::of(name, value).filter(|field| may_report(column, *field))
            {
                fields.statuses.push(Status {
                    column: position_in(names, name),
                    field,
                    healthy: String::new(),
                });
            } else if (column.kind == ColumnType::Text || is_whole(column))
                && let Some(field) = fields.id_field(reader, name, has_notes && name == TOPIC)
            {
                fields.ids.push(Id { name, column: position_in(names, name), field });
            }
        }
        fields
    }

    fn id_field(&self, reader: &Reader<'_>, name: &str, is_of_message: bool) -> Option<IdField> {
        if reader.channel.is_some() || !reader.is_record {
            return None;
        }
        let field = IdField::of(name, self.value)?;
        // With a condition, the user has said what the sensor is. Its device may then be replaced.
        Some(if is_of_message && reader.conditions.is_empty() { field.in_message() } else { field })
    }

    /// Returns whether a row may have an id in a column.
    pub(crate) fn has_ids(&self) -> bool {
        !self.ids.is_empty()
    }

    /// Returns the ids of a row.
    pub(crate) fn ids<'r>(
        &'r self,
        reader: &Reader<'_>,
        runs: &'r Runs<'_>,
        row: usize,
        notes: &'r Notes,
    ) -> Vec<Label<'r>> {
        let mut labels = Vec::new();
        for &Id { name, column, field } in &self.ids {
            labels.extend(runs.label(column, row).map(|text| Label { name, field, text }));
        }
        for (name, text) in notes.fields.iter().filter(|(name, _)| reader.is_free(name)) {
            labels.extend(self.id_field(reader, name, true).map(|field| Label {
                name,
                field,
                text: text.into(),
            }));
        }
        if labels.iter().any(|label| matches!(label.field.role, Role::Gateway | Role::Host)) {
            labels.extend(
                self.selected.iter().map(|label| Label { text: Cow::Borrowed(&label.text), ..*label }),
            );
        }
        labels
    }

    /// Returns the status of a row, if it reports a fault.
    pub(crate) fn fault(
        &mut self,
        reader: &Reader<'_>,
        runs: &Runs<'_>,
        row: usize,
        notes: &Notes,
    ) -> Option<String> {
        for status in &mut self.statuses {
            let Some(text) = runs.label(status.column, row).filter(|text| *text != status.healthy) else {
                continue;
            };
            if status.field.reports_fault(&text) {
                return Some(text.into_owned());
            }
            status.healthy = text.into_owned();
        }
        notes.fault(self.value, |name| reader.is_free(name)).map(str::to_owned)
    }
}

fn is_whole(column: &ColumnInfo) -> bool {
    column.kind == ColumnType::Integer && column.unit.is_none()
}

fn may_report(column: &ColumnInfo, field: StatusField) -> bool {
    matches!(column.kind, ColumnType::Text | ColumnType::Boolean)
        || (is_whole(column) && field.is_column_of_codes())
}

/// Returns the position of `name`, which is added if it is new.
pub(crate) fn position_in<'a>(names: &mut Vec<&'a str>, name: &'a str) -> usize {
    names.iter().position(|known| *known == name).unwrap_or_else(|| {
        names.push(name);
        names.len() - 1
    })
}

/// Returns a value as a label, unless it is empty.
fn label_of(value: &Value) -> Option<String> {
    match value {
        Value::Text(text) if !text.trim().is_empty() => Some(text.trim().to_owned()),
        Value::Integer(number) => Some(number.to_string()),
        Value::Number(number) => Some(number.to_string()),
        Value::Boolean(is_set) => Some(is_set.to_string()),
        _ => None,
    }
}
