//! Finds the readers whose `where` may select a row, without asking each of them.
//!
//! An instrument still applies its `where`. A reader may therefore get too many rows, but never too few.

use std::borrow::Cow;

use inquisitor_substrate::batch::ColumnType;
use inquisitor_substrate::lost::Marker;
use inquisitor_substrate::message::Decoder;
use inquisitor_substrate::message::conditions::{Comparison, Conditions, WantedLabel};
use inquisitor_substrate::message::label_index::LabelIndex;
use serde_json::Value;

/// The readers of decoded messages.
pub(crate) struct Selections<T>(LabelIndex<T>);

impl<T> Default for Selections<T> {
    fn default() -> Self {
        Self(LabelIndex::default())
    }
}

impl<T: PartialEq> Selections<T> {
    /// Adds a reader of the rows that `decoder` makes.
    pub(crate) fn add(&mut self, conditions: &Conditions, decoder: &Decoder, reader: T) {
        self.0.add(&checkable(conditions, decoder), reader);
    }

    pub(crate) fn remove(&mut self, conditions: &Conditions, decoder: &Decoder, reader: &T) {
        self.0.remove(&checkable(conditions, decoder), reader);
    }

    /// Returns whether every reader gets every row.
    pub(crate) fn are_all_open(&self) -> bool {
        self.0.are_all_open()
    }

    /// Calls `found` with each group of readers that may select a row, which is a line of JSON.
    pub(crate) fn find<'a>(&'a self, line: &str, found: impl FnMut(&'a [T])) {
        let row: Value = serde_json::from_str(line).unwrap_or_default();
        let marker = Marker::of_row(&row);
        self.0.find(|column| label(&row, marker.as_ref(), column), found);
    }
}

/// Returns those conditions that can be checked here.
fn checkable(conditions: &Conditions, decoder: &Decoder) -> Conditions {
    let mut checkable = Conditions::default();
    for (name, wanted) in &conditions.0 {
        let comparison = match decoder.column_type(name) {
            Some(ColumnType::Text) => wanted.comparison,
            Some(ColumnType::Integer) => Comparison::AsNumber,
            _ => continue,
        };
        checkable.0.insert(name.clone(), WantedLabel { text: wanted.text.clone(), comparison });
    }
    checkable
}

/// Returns a label of a row, or `None` if the row was lost and may have had any.
fn label<'r>(row: &'r Value, marker: Option<&'r Marker>, column: &str) -> Option<Cow<'r, str>> {
    Some(match (marker, &row[column]) {
        (Some(marker), _) => marker.labels.get(column)?.as_str().into(),
        (None, Value::String(text)) => text.as_str().into(),
        (None, Value::Null) => "".into(),
        (None, other) => other.to_string().into(),
    })
}
