//! What the parameters of an instrument say about the columns.

use inquisitor_sdk::{Selection, Value};

/// What an instrument reads of the rows.
#[derive(Default)]
pub struct Reader<'a> {
    /// Each column of values, with its quantity. Further columns of a quantity are of the same sensor as the first.
    pub values: Vec<(&'a str, &'a str)>,
    /// The column of times.
    pub time: Option<&'a str>,
    /// The column of uncertainties.
    pub uncertainty: Option<&'a str>,
    /// The value that each of these columns must have.
    pub conditions: Vec<(&'a str, Value)>,
    /// The JSON Pointer of the parameter that sets `conditions`.
    pub conditions_at: &'a str,
    /// The column that the user has named as the id of the sensors.
    pub channel: Option<&'a str>,
    /// The columns and fields that the user has called mere labels.
    pub ignored: &'a [String],
    /// Whether the rows form a record over time, and are no separate items.
    pub is_record: bool,
}

impl Reader<'_> {
    /// Returns whether the instrument's parameters say nothing about a column or a field.
    pub(crate) fn is_free(&self, name: &str) -> bool {
        !self.values.iter().any(|(column, _)| *column == name)
            && self.uncertainty != Some(name)
            && !self.conditions.iter().any(|(column, _)| *column == name)
            && !self.ignored.iter().any(|ignored| ignored.eq_ignore_ascii_case(name))
    }

    pub(crate) fn selection(&self, labels: &[&str]) -> Selection {
        let values = self.values.iter().map(|(column, _)| *column);
        let mut names = Vec::new();
        for name in values.chain(self.time).chain(self.uncertainty).chain(labels.iter().copied()) {
            if !names.contains(&name) {
                names.push(name);
            }
        }
        let mut selection = Selection::columns(names);
        // A column that the user has named must be there, and must be readable.
        for label in labels.iter().filter(|label| self.channel != Some(label)) {
            selection = selection.label(*label);
        }
        for (column, wanted) in &self.conditions {
            selection = selection.where_equal(*column, wanted.clone());
        }
        selection
    }
}
