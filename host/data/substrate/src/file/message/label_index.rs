//! Finds the readers whose conditions a row may meet, without asking each of thousands.

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use super::conditions::{Comparison, Conditions};

/// The values of some columns, each as [`Comparison::key`] returns it.
type Labels = Vec<String>;

/// A column by which a reader selects its rows.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LabelColumn {
    name: String,
    comparison: Comparison,
}

/// The readers that select by the same columns, under the labels that they want. Readers that get all rows have no columns.
pub struct LabelIndex<T>(BTreeMap<Vec<LabelColumn>, HashMap<Labels, Vec<T>>>);

impl<T> Default for LabelIndex<T> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<T> LabelIndex<T> {
    /// Adds a reader.
    pub fn add(&mut self, conditions: &Conditions, reader: T) {
        let (columns, labels) = place_of(conditions);
        self.0.entry(columns).or_default().entry(labels).or_default().push(reader);
    }

    /// Removes a reader that was added with these conditions.
    pub fn remove(&mut self, conditions: &Conditions, reader: &T)
    where
        T: PartialEq,
    {
        let (columns, labels) = place_of(conditions);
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
    pub fn are_all_open(&self) -> bool {
        self.0.keys().all(Vec::is_empty)
    }

    /// Calls `found` with each group of readers that may select a row. `label` returns the row's text in a column, or `None`
    /// if that may be any text.
    pub fn find<'a, 'r>(
        &'a self,
        label: impl Fn(&str) -> Option<Cow<'r, str>>,
        mut found: impl FnMut(&'a [T]),
    ) {
        let key = |column: &LabelColumn| Some(column.comparison.key(&label(&column.name)?).into_owned());
        for (columns, by_labels) in &self.0 {
            match columns.iter().map(key).collect::<Option<Labels>>() {
                Some(labels) => by_labels.get(&labels).into_iter().for_each(|readers| found(readers)),
                None => by_labels.values().for_each(|readers| found(readers)),
            }
        }
    }
}

fn place_of(conditions: &Conditions) -> (Vec<LabelColumn>, Labels) {
    let mut columns = Vec::new();
    let mut labels = Labels::new();
    for (name, wanted) in &conditions.0 {
        columns.push(LabelColumn { name: name.clone(), comparison: wanted.comparison });
        labels.push(wanted.comparison.key(&wanted.text).into_owned());
    }
    (columns, labels)
}
