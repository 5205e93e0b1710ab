//! Finds the readers whose `where` may select a row, without asking each of them.
//!
//! An instrument still applies its `where`. A reader may therefore get too many rows, but never too few.

use std::collections::{BTreeMap, HashMap};

use inquisitor_substrate::batch::ColumnType;
use inquisitor_substrate::lost::Marker;
use inquisitor_substrate::message::Decoder;
use inquisitor_substrate::message::conditions::{Comparison, Conditions};
use serde_json::Value;

/// The values of some columns, each as [`Comparison::key`] returns it.
type Labels = Vec<String>;

/// A column by which a reader selects its rows.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LabelColumn {
    name: String,
    comparison: Comparison,
}

/// The readers that select by the same columns, under the labels that they want. Readers that get all rows have no columns.
pub(crate) struct Selections<T>(BTreeMap<Vec<LabelColumn>, HashMap<Labels, Vec<T>>>);

impl<T> Default for Selections<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T: PartialEq> Selections<T> {
    /// Adds a reader of the rows that `decoder` makes.
    pub(crate) fn add(&mut self, conditions: &Conditions, decoder: &Decoder, reader: T) {
        let (columns, labels) = checkable(conditions, decoder);
        self.0.entry(columns).or_default().entry(labels).or_default().push(reader);
    }

    pub(crate) fn remove(&mut self, conditions: &Conditions, decoder: &Decoder, reader: &T) {
        let (columns, labels) = checkable(conditions, decoder);
        if let Some(by_labels) = self.0.get_mut(&columns)
            && let Some(readers) = by_labels.get_mut(&labels)
        {
            readers.retain(|other| other != reader);
            if readers.is_empty() {
                by_labels.remove(&labels);
            }
        }
    }

    /// Returns whether every reader gets every row.
    pub(crate) fn are_all_open(&self) -> bool {
        self.0.keys().all(Vec::is_empty)
    }

    /// Calls `found` with each group of readers that may select a row, which is a line of JSON.
    pub(crate) fn find<'a>(&'a self, line: &str, mut found: impl FnMut(&'a [T])) {
        let row: Value = serde_json::from_str(line).unwrap_or_default();
        let marker = Marker::of_row(&row);
        for (columns, by_labels) in &self.0 {
            match labels(&row, marker.as_ref(), columns) {
                Some(labels) => by_labels.get(&labels).into_iter().for_each(|readers| found(readers)),
                None => by_labels.values().for_each(|readers| found(readers)),
            }
        }
    }
}

/// Returns the columns and the labels of those conditions that can be checked here.
fn checkable(conditions: &Conditions, decoder: &Decoder) -> (Vec<LabelColumn>, Labels) {
    let mut columns = Vec::new();
    let mut labels = Labels::new();
    for (name, wanted) in &conditions.0 {
        let comparison = match decoder.column_type(name) {
            Some(ColumnType::Text) => wanted.comparison,
            Some(ColumnType::Integer) => Comparison::AsNumber,
            _ => continue,
        };
        columns.push(LabelColumn { name: name.clone(), comparison });
        labels.push(comparison.key(&wanted.text).into_owned());
    }
    (columns, labels)
}

/// Returns the labels of a row, or `None` if the row was lost and may have had any.
fn labels(row: &Value, marker: Option<&Marker>, columns: &[LabelColumn]) -> Option<Labels> {
    let label = |LabelColumn { name, comparison }: &LabelColumn| {
        let text = match (marker, &row[name]) {
            (Some(marker), _) => marker.labels.get(name)?.clone(),
            (None, Value::String(text)) => text.clone(),
            (None, Value::Null) => String::new(),
            (None, other) => other.to_string(),
        };
        Some(comparison.key(&text).into_owned())
    };
    columns.iter().map(label).collect()
}
