//! What the host notes about a row of a message, beside its declared columns.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::labels::{IdField, StatusField, is_healthy_entry, may_group_ids, may_label_values};

/// The column of text that holds the [`Notes`] of each row as JSON. A row without notes lacks it.
pub const COLUMN: &str = "inquisitor:notes";

/// The attribute of a reading that holds [`Kept::not_before`].
pub const NOT_BEFORE: &str = "inquisitor:not-before";
/// The attribute of a reading whose sensor has reported a fault with it.
pub const FAULTY: &str = "inquisitor:faulty";

/// These limits keep the notes small beside the rows, because each entry of a list repeats those of its message.
const MAX_FIELDS: usize = 8;
const MAX_TEXT_BYTES: usize = 128;

/// The notes of one row.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Notes {
    /// The undeclared fields that may identify the sensor or that report a fault, by their dotted paths.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub fields: BTreeMap<String, String>,
    /// Set if a broker has kept the message during an outage.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kept: Option<Kept>,
}

/// The time during which a broker may have kept a message, in nanoseconds since the Unix epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// The start of the outage.
    pub from: i64,
    /// The arrival of the message.
    pub until: i64,
}

impl Notes {
    /// Reads a cell of [`COLUMN`]. Any other text has no notes.
    pub fn read(cell: &str) -> Self {
        serde_json::from_str(cell).unwrap_or_default()
    }

    /// Returns the cell of [`COLUMN`], or `None` if there is nothing to note.
    pub fn to_cell(&self) -> Option<String> {
        if self.fields.is_empty() && self.kept.is_none() {
            return None;
        }
        serde_json::to_string(self).ok()
    }

    /// Notes an undeclared field, if it may identify the sensor or if it reports a fault.
    pub fn add(&mut self, name: &str, text: impl FnOnce() -> String) {
        if !may_label_values(name) {
            return;
        }
        let text = text();
        let text = text.trim();
        if text.is_empty() || text.len() > MAX_TEXT_BYTES {
            return;
        }
        // A fault is noted even if many ids came before it.
        let has_room = if StatusField::of(name, name).is_some_and(|status| status.reports_fault(text)) {
            self.fields.len() < 2 * MAX_FIELDS
        } else {
            self.fields.len() < MAX_FIELDS
                && !["true", "false"].contains(&text)
                && IdField::of(name, name).is_some()
        };
        if has_room {
            self.fields.insert(name.to_owned(), text.to_owned());
        }
    }

    /// Like [`Self::add`], for a value of JSON. If that is an object that may group ids, its fields are noted.
    pub fn add_json(&mut self, path: &str, value: &serde_json::Value) {
        match value {
            serde_json::Value::String(text) => self.add(path, || text.clone()),
            serde_json::Value::Number(number) => self.add(path, || number.to_string()),
            serde_json::Value::Bool(is_set) => self.add(path, || is_set.to_string()),
            serde_json::Value::Array(entries) if IdField::of(path, path).is_none() => {
                self.add_faults(path, entries);
            }
            // The length of such a path is limited, which bounds the recursion.
            serde_json::Value::Object(members) if may_group_ids(path) => {
                for (name, member) in members {
                    self.add_json(&format!("{path}.{name}"), member);
                }
            }
            _ => {}
        }
    }

    /// Notes one entry of a list under a name such as `errors`, if the list reports a fault.
    fn add_faults(&mut self, path: &str, entries: &[serde_json::Value]) {
        /// So many characters fit into a note even if each is escaped.
        const SHOWN: usize = 20;
        if let Some(first) = entries.iter().find(|entry| !is_healthy_entry(entry)) {
            let text = first.as_str().map_or_else(|| first.to_string(), str::to_owned);
            self.add(path, || serde_json::json!([format!("{text:.SHOWN$}")]).to_string());
        }
    }

    /// Returns the text of a field that reports a fault of the sensor in the field `value`. Only the fields for which
    /// `counts` returns true are looked at.
    pub fn fault(&self, value: &str, counts: impl Fn(&str) -> bool) -> Option<&str> {
        let reports_fault = |(name, text): &(&String, &String)| {
            counts(name) && StatusField::of(name, value).is_some_and(|status| status.reports_fault(text))
        };
        self.fields.iter().find(reports_fault).map(|(_, text)| text.as_str())
    }
}

impl Kept {
    /// Returns how old a reading with this time may be, if it is dated at the arrival of the message.
    pub fn not_before(self, time: i64) -> Option<i64> {
        /// The rows of one message without times are a nanosecond apart.
        const ROWS_OF_A_MESSAGE: u64 = 1_000_000;
        if time >= self.until && time.abs_diff(self.until) < ROWS_OF_A_MESSAGE {
            Some(self.from)
        } else {
            None
        }
    }
}
