//! Reads rows from JSON: a sequence of objects as in JSON Lines, or a list of objects. Each value becomes a
//! text field, as in delimited files.

mod entries;
mod pattern;
mod split;

use std::borrow::Cow;
use std::fmt;
use std::sync::Arc;

use inquisitor_columns::labels::{may_group_ids, may_label_values};
use inquisitor_model::cause::{Excerpt, RowFault};
use inquisitor_model::legacy;
use serde::Deserialize;
use serde::de::{Deserializer as _, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use self::entries::{Entries, Entry};
use self::pattern::Pattern;
use self::split::{End, MAX_DEPTH, end_of_damage, end_of_object};
use super::members::Members;
use super::record::{Fault, FieldFault, Record, StoredLoss, decoded};
use super::window::Window;
use crate::batch::SourceError;
use crate::lost::{self, Marker};

/// The maximum nesting depth, and the maximum length in bytes, of a path that names a column.
const MAX_PATH_LEVELS: usize = 16;
const MAX_PATH_BYTES: usize = 1024;
/// The number of kinds of rows that can be skipped. Each row may be compared with all of them.
const MAX_PATTERNS: usize = 8;

/// Returns whether `text` begins with a JSON object or a list of objects. `text` may continue beyond its
/// first line.
pub(super) fn begins(text: &[u8]) -> bool {
    let mut signs = text.iter().filter(|byte| !byte.is_ascii_whitespace());
    matches!((signs.next(), signs.next()), (Some(b'{'), Some(b'"' | b'}')) | (Some(b'['), Some(b'{' | b']')))
}

pub(super) struct JsonRows {
    window: Window,
    pub(super) members: Arc<Members>,
    /// The number of items read so far from the current JSON list, or `None` if the reader is not inside a
    /// list.
    items: Option<u64>,
    /// Whether the file is still being written, so that its last row may be incomplete.
    is_growing: bool,
    entries: Entries,
    /// The length of the latest row, if that was a whole object without a fault.
    latest_length: Option<usize>,
    /// The rows that [`Self::skip_alike`] skips.
    patterns: Vec<Pattern>,
}

impl JsonRows {
    pub(super) fn new(window: Window, members: Arc<Members>, is_growing: bool) -> Self {
        Self {
            window,
            members,
            items: None,
            is_growing,
            entries: Entries::default(),
            latest_length: None,
            patterns: Vec::new(),
        }
    }

    /// Reads the next row into `record`. Returns false at the end of the input.
    pub(super) fn read(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        self.latest_length = None;
        if self.entries.read(record, &mut self.members) {
            return Ok(true);
        }
        let is_there = self.skip_to_row()?;
        record.reset(self.members.names.len(), self.window.line);
        if !is_there {
            let is_torn = self.items.take().is_some() && !self.is_growing;
            record.lose(RowFault::UnclosedList);
            return Ok(is_torn);
        }
        self.items = self.items.map(|items| items + 1);
        record.item = self.items;
        let text = self.window.rest();
        let end = if text.starts_with(b"{") { end_of_object(text) } else { End::Broken };
        let mut entries = Vec::new();
        let fault: fn(Excerpt) -> RowFault = match end {
            End::After(length) if read_object(&text[..length], &mut self.members, record, &mut entries) => {
                self.window.consume(length);
                if entries.is_empty() && record.fault.is_none() {
                    self.latest_length = Some(length);
                }
                let is_own_row = self.entries.begin(entries, record, &self.members);
                if !is_own_row {
                    self.entries.read(record, &mut self.members);
                }
                return Ok(true);
            }
            End::Open if self.is_growing => return self.window.check_end().map(|()| false),
            End::TooDeep => |text| RowFault::TooDeep { text, max_levels: MAX_DEPTH },
            _ if text.starts_with(b"{") => |text| RowFault::BrokenJson { text },
            _ => |text| RowFault::NoObject { text },
        };
        let length = end_of_damage(text, self.window.column, self.items.is_some());
        let damage = text[..length.unwrap_or(text.len())].trim_ascii_end();
        if length.is_none() {
            self.window.check_end()?;
        }
        if length.is_none() || damage.ends_with(b"]") {
            self.items = None;
        }
        record.lose(fault(Excerpt::of(&decoded(damage))));
        self.window.consume(damage.len().max(1));
        Ok(true)
    }

    /// Skips the following rows while they have the same [`Pattern`] as the latest row, or as that of an earlier call.
    pub(super) fn skip_alike(&mut self) -> Result<(), SourceError> {
        let Some(length) = self.latest_length.take() else { return Ok(()) };
        let latest = self.window.consumed(length);
        if self.patterns.len() < MAX_PATTERNS && self.known_length(latest).is_none() {
            self.patterns.push(Pattern::of(latest));
        }
        while self.skip_to_row()?
            && let Some(length) = self.known_length(self.window.rest())
        {
            self.window.consume(length);
        }
        Ok(())
    }

    fn known_length(&self, text: &[u8]) -> Option<usize> {
        self.patterns.iter().find_map(|pattern| pattern.length_at_start(text))
    }

    /// Skips the separators between rows. Returns false at the end.
    fn skip_to_row(&mut self) -> Result<bool, SourceError> {
        // Skip separators. 0x1e is the record separator that precedes each row in RFC 7464.
        while self.window.skip(|byte| byte.is_ascii_whitespace() || matches!(byte, b',' | 0x1e))? {
            self.items = match (self.window.rest()[0], self.items) {
                (b'[', None) => Some(0),
                (b']', Some(_)) => None,
                _ => return Ok(true),
            };
            self.window.consume(1);
        }
        Ok(false)
    }
}

/// Parses a JSON object into `record`. Returns `false` if the text is not JSON.
fn read_object(
    text: &[u8],
    members: &mut Arc<Members>,
    record: &mut Record,
    entries: &mut Vec<Entry>,
) -> bool {
    let mut read = |text: &[u8]| {
        record.empty();
        entries.clear();
        Walk { members: &mut *members, record: &mut *record, path: String::new(), entries: &mut *entries }
            .inside(&decoded(text), 0)
    };
    read(text) || read(&inquisitor_loose_json::strict(text))
}

/// The state for traversing the nested values of one row.
struct Walk<'a> {
    members: &'a mut Arc<Members>,
    record: &'a mut Record,
    /// The path of the current value.
    path: String,
    /// The entries of the lists that a column names with `*`.
    entries: &'a mut Vec<Entry>,
}

impl Walk<'_> {
    /// Reads the values in an object or a list. Returns `false` if the text is not JSON.
    fn inside(&mut self, json: &str, level: usize) -> bool {
        let parent = self.path.len();
        let visitor = EachValue(|name: &str, value: &str| {
            self.path.extend((level > 0).then_some('.'));
            self.path.push_str(name);
            self.value(value, level);
            self.path.truncate(parent);
        });
        serde_json::Deserializer::from_str(json).deserialize_any(visitor).is_ok()
    }

    fn value(&mut self, json: &str, level: usize) {
        if json.starts_with(['{', '[']) {
            if let Some(field) = self.members.position(&self.path) {
                self.record.put_unreadable(field, FieldFault::Nested);
            }
            self.note_entries(json);
            if self.path == lost::MEMBER {
                self.marker(json);
            } else if level < MAX_PATH_LEVELS
                && self.path.len() < MAX_PATH_BYTES
                && self.members.is_parent(&self.path)
            {
                self.inside(json, level + 1);
            } else if self.members.notes_units
                && may_hold_notes(&self.path, json)
                && let Ok(object) = serde_json::from_str(json)
            {
                self.record.notes.add_json(&self.path, &object);
            }
            return;
        }
        if json.starts_with('"') {
            // The degree sign may be escaped.
            self.members
                .note_unit(self.record, &self.path, || serde_json::from_str(json).unwrap_or_default());
        }
        let Some(field) = self.members.find(&self.path, level > 0, self.record) else {
            if self.members.notes_units {
                self.record.has_other_numbers |= json.trim_matches('"').parse().is_ok_and(f64::is_finite);
                self.record.notes.add(&self.path, || match json {
                    "null" => String::new(),
                    _ => serde_json::from_str(json).unwrap_or_else(|_| json.to_owned()),
                });
            }
            return;
        };
        match json {
            "null" => self.record.put(field, b""),
            _ if !json.starts_with('"') => self.members.put_number(self.record, field, json),
            _ => match serde_json::from_str(json) {
                Ok(Text(text)) => self.record.put(field, text.as_bytes()),
                Err(_) => self.record.put_unreadable(field, FieldFault::WrongEscape),
            },
        }
    }

    fn note_entries(&mut self, list: &str) {
        let Some(path) = self.members.path_of_entries(&self.path) else { return };
        // Some devices write a list as an object whose keys are numbers.
        let visitor = EachValue(|position: &str, json: &str| {
            if position.bytes().all(|byte| byte.is_ascii_digit()) {
                self.entries.push(Entry { path: path.clone(), json: json.to_owned() });
            }
        });
        // The text was parsed as a part of its object, so it is valid.
        let _ = serde_json::Deserializer::from_str(list).deserialize_any(visitor);
    }

    /// Parses a stored loss marker, and turns the record into a faulty one that represents the lost rows.
    fn marker(&mut self, json: &str) {
        let Ok(Marker { from, until, cause, labels, has_all_labels, columns, values, .. }) =
            serde_json::from_str(json)
        else {
            return;
        };
        for (name, label) in labels {
            if let Some(field) = self.members.position(&name) {
                self.record.set(field, label.as_bytes());
            }
        }
        // `why` is used only if a client included the marker in its message. The marker then counts as an
        // unreadable row of that message.
        let why = RowFault::Refused { message: legacy::losses::sentence(&cause) };
        let stored = Some(StoredLoss { cause, span: (from, until), values });
        self.record.fault =
            Some(Box::new(Fault { why, columns, has_all_labels, stored, fields: Vec::new() }));
    }
}

/// Returns whether a list may name faults, or an object may group ids.
fn may_hold_notes(path: &str, json: &str) -> bool {
    if json.starts_with('[') { may_label_values(path) } else { may_group_ids(path) }
}

/// A JSON string, borrowed if it has no escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// A visitor that calls a function with the name and the text of each value in an object or a list. The name
/// of a list item is its index.
struct EachValue<F>(F);

impl<'de, F: FnMut(&str, &str)> Visitor<'de> for EachValue<F> {
    type Value = ();

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object or a list")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<(), A::Error> {
        while let Some((Text(name), value)) = map.next_entry::<Text<'de>, &RawValue>()? {
            self.0(&name, value.get());
        }
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<(), A::Error> {
        let mut index = 0_usize;
        while let Some(value) = list.next_element::<&RawValue>()? {
            self.0(&index.to_string(), value.get());
            index += 1;
        }
        Ok(())
    }
}
