//! JSON lines: one object a line, its members the columns. Values become fields of text, as in delimited files.

use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;

use serde::Deserialize;
use serde::de::{Deserializer, Error as _, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::content::Input;
use super::limits::{MAX_COLUMNS, SAMPLE_ROWS};
use super::lines::{Lines, malformed};
use super::record::Record;
use crate::batch::SourceError;
use crate::description::Skipped;
use crate::parameters::shown;

/// The field of a list or an object, which is an error only in a column that is read. No text is like it: it is not UTF-8.
pub(super) const NESTED: &[u8] = b"\xff\0nested";

/// What becomes of a member that is not a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Unknown {
    /// It becomes one, while the first rows are read to find the columns.
    Added,
    /// The manifest names the columns.
    Skipped,
    Refused,
}

/// A JSON string, borrowed if it has no escapes.
#[derive(Deserialize)]
struct Text<'a>(#[serde(borrow)] Cow<'a, str>);

/// The members of an object in the order in which they are written.
struct Object<'a>(Vec<(Text<'a>, &'a RawValue)>);

impl<'de> Deserialize<'de> for Object<'de> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor)
    }
}

struct ObjectVisitor;

impl<'de> Visitor<'de> for ObjectVisitor {
    type Value = Object<'de>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members: Vec<(Text<'de>, &RawValue)> = Vec::new();
        while let Some((name, value)) = map.next_entry::<Text<'de>, _>()? {
            if members.len() == MAX_COLUMNS {
                return Err(A::Error::custom(format_args!("more than {MAX_COLUMNS} members")));
            }
            if members.iter().any(|(other, _)| other.0 == name.0) {
                return Err(A::Error::custom(format_args!("the member {} occurs twice", shown(&name.0))));
            }
            members.push((name, value));
        }
        Ok(Object(members))
    }
}

/// Whether a line is a JSON object.
pub(super) fn is_object(line: &[u8]) -> bool {
    serde_json::from_slice::<Object<'_>>(&inquisitor_loose_json::strict(line)).is_ok()
}

pub(super) struct JsonLines {
    lines: Lines,
    pub(super) names: Vec<String>,
    positions: HashMap<String, usize>,
    pub(super) unknown: Unknown,
    pub(super) skipped: Skipped,
}

impl JsonLines {
    pub(super) fn new(
        input: Input,
        skip_rows: u64,
        names: Vec<String>,
        unknown: Unknown,
    ) -> Result<Self, SourceError> {
        let lines = Lines::after(input, skip_rows)?;
        let skipped = Skipped { preamble: lines.number(), ..Skipped::default() };
        Ok(Self { lines, positions: names.iter().cloned().zip(0..).collect(), names, unknown, skipped })
    }

    /// Reads the next row; false at the end.
    pub(super) fn read(&mut self, record: &mut Record) -> Result<bool, SourceError> {
        loop {
            if !self.lines.advance()? {
                return Ok(false);
            }
            if !self.lines.line().trim_ascii().is_empty() {
                break;
            }
            self.skipped.blank += 1;
        }
        let (line, number) = (self.lines.line(), self.lines.number());
        if !line.trim_ascii().starts_with(b"{") {
            return Err(malformed(
                number,
                format_args!(
                    "{} is not a JSON object; each line must hold one",
                    shown(&String::from_utf8_lossy(line))
                ),
            ));
        }
        let strict;
        let object = match serde_json::from_slice(line) {
            Ok(object) => Ok(object),
            Err(_) => {
                strict = inquisitor_loose_json::strict(line);
                serde_json::from_slice(&strict)
            }
        };
        let wrong = |error: serde_json::Error| {
            // serde's own line number is always 1; the file's stands before it.
            let message = error.to_string();
            let what = message.rsplit_once(" at line ").map_or(message.as_str(), |(what, _)| what);
            malformed(number, format_args!("byte {}: {what}", error.column()))
        };
        let Object(members) = object.map_err(wrong)?;
        record.clear();
        record.resize(self.names.len());
        record.line = number;
        for (Text(name), value) in members {
            let position = match (self.positions.get(&*name), self.unknown) {
                (Some(position), _) => *position,
                (None, Unknown::Skipped) => continue,
                (None, Unknown::Added) if self.names.len() < MAX_COLUMNS => {
                    self.positions.insert(name.to_string(), self.names.len());
                    self.names.push(name.into_owned());
                    record.resize(self.names.len());
                    self.names.len() - 1
                }
                (None, Unknown::Added) => {
                    let why = format_args!("more than {MAX_COLUMNS} columns; name those wanted in `columns`");
                    return Err(malformed(number, why));
                }
                (None, Unknown::Refused) => {
                    let name = shown(&name);
                    let why = format!(
                        "the member {name} does not occur in the first {SAMPLE_ROWS} rows; name the columns in `columns`"
                    );
                    return Err(malformed(number, why));
                }
            };
            match value.get().as_bytes() {
                b"null" => {}
                [b'{' | b'[', ..] => record.set(position, NESTED),
                [b'"', ..] => record.set(
                    position,
                    serde_json::from_str::<Text<'_>>(value.get()).map_err(wrong)?.0.as_bytes(),
                ),
                // JSON has one kind of number, so `2.0` is whole.
                [whole @ .., b'.', b'0'] => record.set(position, whole),
                plain => record.set(position, plain),
            }
        }
        Ok(true)
    }
}
