//! The columns of a format in which each row names its own values, such as JSON. The name of a nested value
//! is its dot-separated path.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use inquisitor_columns::quantity_in;

use super::limits::MAX_COLUMNS;
use super::record::Record;

/// Nested values automatically become columns only while there are fewer columns than this. That leaves room
/// for the values that are not nested.
const MAX_FOUND_NESTED: usize = MAX_COLUMNS / 2;
/// The same limit for names that mention a quantity. An instrument may search for its column by the quantity, and must
/// then see that there are several.
const MAX_FOUND_QUANTITIES: usize = MAX_COLUMNS / 4 * 3;

/// The number of columns of a preview. It suffices for a list of some hundred sensors in one message.
const MAX_PREVIEWED: usize = 4096;

/// The names that the column for a row's time may have.
pub const TIMES: [&str; 2] = ["time", "timestamp"];

/// A quick test of whether a field with this name may hold a unit.
pub(super) fn may_name_unit(name: &str) -> bool {
    let has = |word: &[u8]| name.as_bytes().windows(word.len()).any(|part| part.eq_ignore_ascii_case(word));
    has(b"unit") || has(b"uom")
}

#[derive(Debug, Clone, Default)]
pub(super) struct Members {
    pub(super) names: Vec<String>,
    positions: HashMap<String, usize>,
    /// The paths of the objects and lists that may hold a column.
    parents: HashSet<String>,
    /// Whether each new name becomes a column. This is true while the columns of a file without a
    /// `columns` parameter are detected.
    pub(super) is_open: bool,
    /// Whether the rows are only shown, so that they may have more columns than a table.
    is_preview: bool,
    /// The columns that were found inside of an object or a list.
    pub(super) nested: HashSet<usize>,
    /// The first name for which there was no room among the columns.
    pub(super) left_out: Option<String>,
    /// The indexes of the value columns, which are the columns that are neither times nor labels.
    pub(super) values: HashSet<usize>,
    /// Whether numbers in quotes have a decimal comma.
    has_comma: bool,
    /// Whether [`Record::units`] is filled.
    pub(super) notes_units: bool,
}

impl Members {
    /// Creates the columns. Without `names`, the column names are taken from the rows. `mark` is the
    /// decimal mark of numbers in quotes.
    pub(super) fn new(names: Option<&[String]>, mark: Option<u8>) -> Arc<Self> {
        let mut members = Self { is_open: names.is_none(), has_comma: mark == Some(b','), ..Self::default() };
        names.into_iter().flatten().for_each(|name| members.add(name));
        Arc::new(members)
    }

    pub(super) fn for_preview() -> Arc<Self> {
        Arc::new(Self { is_open: true, is_preview: true, ..Self::default() })
    }

    fn add(&mut self, name: &str) {
        self.parents.extend(name.match_indices('.').map(|(dot, _)| name[..dot].to_owned()));
        self.positions.insert(name.to_owned(), self.names.len());
        self.names.push(name.to_owned());
    }

    pub(super) fn position(&self, name: &str) -> Option<usize> {
        self.positions.get(name).copied()
    }

    /// Like [`Self::position`], but may add an unknown name as a new column, both to `self` and to `record`.
    pub(super) fn find(
        self: &mut Arc<Self>,
        name: &str,
        is_nested: bool,
        record: &mut Record,
    ) -> Option<usize> {
        let known = self.position(name);
        if known.is_some() || !self.is_open {
            return known;
        }
        if !self.has_room_for(name, is_nested) {
            if self.left_out.is_none() {
                Arc::make_mut(self).left_out = Some(name.to_owned());
            }
            return None;
        }
        let next = self.names.len();
        let members = Arc::make_mut(self);
        members.add(name);
        members.nested.extend(is_nested.then_some(next));
        record.resize(next + 1);
        Some(next)
    }

    fn has_room_for(&self, name: &str, is_nested: bool) -> bool {
        let count = self.names.len();
        if self.is_preview {
            count < MAX_PREVIEWED
        } else if is_nested {
            count < MAX_FOUND_NESTED || (count < MAX_FOUND_QUANTITIES && quantity_in(name).is_some())
        } else {
            count < MAX_COLUMNS
        }
    }

    /// Returns whether a value with this name is a column, or may be the unit of one.
    pub(super) fn is_wanted(&self, name: &str) -> bool {
        self.position(name).is_some() || (self.notes_units && may_name_unit(name))
    }

    /// Notes a text of the row if its name suggests that it is a unit.
    pub(super) fn note_unit(&self, record: &mut Record, name: &str, text: impl FnOnce() -> String) {
        if self.notes_units && may_name_unit(name) {
            record.units.push((name.to_owned(), text()));
        }
    }

    /// Whether the object or list at this path may hold a column.
    pub(super) fn is_parent(&self, path: &str) -> bool {
        self.is_open || self.parents.contains(path)
    }

    /// Returns the path that stands for each entry of a list, if a column lies under that path.
    pub(super) fn path_of_entries(&self, list: &str) -> Option<String> {
        if !self.parents.contains(list) {
            return None;
        }
        Some(format!("{list}.*")).filter(|path| self.parents.contains(path))
    }

    /// Stores a number in a field of `record`. `number` has a decimal point, which is replaced by a comma if
    /// `has_comma` is set.
    pub(super) fn put_number(&self, record: &mut Record, field: usize, number: &str) {
        // These formats have only one number type, so `2.0` counts as an integer.
        let number = number.strip_suffix(".0").unwrap_or(number);
        match self.has_comma {
            true => record.put(field, number.replace('.', ",").as_bytes()),
            false => record.put(field, number.as_bytes()),
        }
    }
}
