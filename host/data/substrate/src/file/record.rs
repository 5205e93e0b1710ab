//! A record that holds its fields as text, and the code that splits a line into fields.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use inquisitor_columns::notes::Notes;
use inquisitor_model::cause::{Cause, Excerpt, Place, RowFault};
use inquisitor_model::loss::PossibleValues;
use serde::{Deserialize, Serialize};

use super::fields::{Fields, Span, split_first_line};

/// What separates the fields of a line.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Delimiter {
    /// A single character. Fields may be quoted as in RFC 4180.
    Byte(u8),
    /// Any run of spaces and tabs, without quotes.
    Whitespace,
}

impl Delimiter {
    pub(super) const COMMA: Self = Self::Byte(b',');
    const NAMES: [(&'static str, Self); 6] = [
        ("comma", Self::COMMA),
        ("tab", Self::Byte(b'\t')),
        ("semicolon", Self::Byte(b';')),
        ("pipe", Self::Byte(b'|')),
        ("space", Self::Byte(b' ')),
        ("whitespace", Self::Whitespace),
    ];

    pub(super) fn from_name(text: &str) -> Option<Self> {
        match text.as_bytes() {
            [byte] if !matches!(byte, b'"' | b'\n' | b'\r' | 0) => Some(Self::Byte(*byte)),
            _ => Self::NAMES.iter().find(|(name, _)| *name == text).map(|(_, delimiter)| *delimiter),
        }
    }

    pub(super) fn name(self) -> String {
        match (Self::NAMES.iter().find(|(_, delimiter)| *delimiter == self), self) {
            (None, Self::Byte(byte)) => char::from(byte).to_string(),
            (named, _) => named.map(|(name, _)| (*name).to_owned()).unwrap_or_default(),
        }
    }
}

/// The reason that a field has no usable value. It applies only to formats with named values, such as JSON
/// and line protocol.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FieldFault {
    Repeated,
    Nested,
    WrongEscape,
}

impl FieldFault {
    /// The prefix of a field that holds a fault. The fault's number follows. The prefix is not valid UTF-8,
    /// so no text can begin with it.
    const MARK: [u8; 2] = [0xff, 0];
    const ALL: [Self; 3] = [Self::Repeated, Self::Nested, Self::WrongEscape];

    fn to_bytes(self) -> [u8; 3] {
        [Self::MARK[0], Self::MARK[1], self as u8]
    }

    pub(super) fn in_column(self, name: &str) -> RowFault {
        let column = Excerpt::of(name);
        match self {
            Self::Repeated => RowFault::RepeatedField { column },
            Self::Nested => RowFault::NestedValue { column },
            Self::WrongEscape => RowFault::WrongEscape { column },
        }
    }
}

/// Decodes text as UTF-8. An invalid byte is read as Latin-1, which is what most devices that do not use
/// UTF-8 send.
pub(super) fn decoded(text: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = std::str::from_utf8(text) {
        return Cow::Borrowed(text);
    }
    let mut decoded = String::with_capacity(text.len());
    for chunk in text.utf8_chunks() {
        decoded.push_str(chunk.valid());
        decoded.extend(chunk.invalid().iter().copied().map(char::from));
    }
    Cow::Owned(decoded)
}

/// What a stored [`Marker`](crate::lost::Marker) says about its rows, beside their labels and columns.
#[derive(Debug, Clone)]
pub(super) struct StoredLoss {
    /// The cause, with the original location.
    pub(super) cause: Cause,
    pub(super) span: (i64, i64),
    pub(super) values: BTreeMap<String, PossibleValues>,
}

/// The reason that a record has no values. The fields of such a record hold only its time and its labels, as
/// far as they are known.
#[derive(Debug, Clone)]
pub(super) struct Fault {
    pub(super) why: RowFault,
    /// The columns whose values are lost. `None` means that any column may be affected.
    pub(super) columns: Option<BTreeSet<String>>,
    /// Whether all labels are known, so that an empty text column was also empty in the original row.
    pub(super) has_all_labels: bool,
    /// Set if the record is a stored loss marker.
    pub(super) stored: Option<StoredLoss>,
    /// The fields as they were split, which may be in the wrong columns.
    pub(super) fields: Vec<Vec<u8>>,
}

impl Fault {
    pub(super) fn loses(&self, column: &str) -> bool {
        self.columns.as_ref().is_none_or(|lost| lost.contains(column))
    }
}

/// One record of a file, with its fields as text. Reading a field beyond the last one gives an empty text.
///
/// It is serialized without a fault, and without what only messages need.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub(super) struct Record {
    bytes: Vec<u8>,
    /// Where each field begins and ends in `bytes`.
    fields: Vec<Span>,
    /// The line of the file at which the record begins, from 1.
    pub(super) line: u64,
    /// The position of the record in its JSON list, from 1.
    pub(super) item: Option<u64>,
    /// The position among all rows, from 1.
    pub(super) number: u64,
    /// For each field, whether the row gave it a value. Used only in formats with named values, such as JSON
    /// and line protocol.
    named: Option<Vec<bool>>,
    #[serde(skip)]
    pub(super) fault: Option<Box<Fault>>,
    /// The path and the text of each field of a message that may hold a unit, even if it is no column.
    pub(super) units: Vec<(String, String)>,
    /// Whether a message in JSON has a number that is no column.
    #[serde(skip)]
    pub(super) has_other_numbers: bool,
    /// The ids and statuses of a message that are no columns.
    #[serde(skip)]
    pub(super) notes: Notes,
}

impl Record {
    #[inline]
    pub(super) fn clear(&mut self) {
        self.bytes.clear();
        self.fields.clear();
        self.fault = None;
    }

    /// Starts a new row with `fields` empty fields, for a format with named values such as JSON.
    pub(super) fn reset(&mut self, fields: usize, line: u64) {
        (self.line, self.item) = (line, None);
        self.named.get_or_insert_default();
        self.resize(fields);
        self.empty();
    }

    /// Clears the value of every field, and keeps the number of fields.
    pub(super) fn empty(&mut self) {
        let fields = self.len();
        self.clear();
        self.units.clear();
        self.notes.fields.clear();
        self.has_other_numbers = false;
        self.named.iter_mut().for_each(Vec::clear);
        self.resize(fields);
    }

    /// Marks the record as lost. It keeps its position, and its fields move into the fault.
    pub(super) fn lose(&mut self, why: RowFault) {
        let fields = (0..self.len()).map(|field| self.trimmed(field).to_vec()).collect();
        self.empty();
        self.fault =
            Some(Box::new(Fault { why, columns: None, has_all_labels: false, stored: None, fields }));
    }

    /// Returns the record's position in the file, for a message to the user.
    pub(super) fn place(&self) -> Place {
        Place { line: self.line, item: self.item }
    }

    /// Whether the row has this field, even if it is empty.
    pub(super) fn is_named(&self, field: usize) -> bool {
        self.named.as_ref().is_none_or(|named| named.get(field) != Some(&false))
    }

    /// Sets a field to a value from the row. If the row has already given the field a different value, the
    /// field becomes unreadable.
    pub(super) fn put(&mut self, field: usize, text: &[u8]) {
        let was_named = self.named.as_mut().is_some_and(|named| std::mem::replace(&mut named[field], true));
        match was_named && self.get(field) != text {
            true => self.set(field, &FieldFault::Repeated.to_bytes()),
            false => self.set(field, text),
        }
    }

    /// Makes a field as if the row did not have it.
    pub(super) fn forget(&mut self, field: usize) {
        if let Some(is_named) = self.named.as_mut().and_then(|named| named.get_mut(field)) {
            *is_named = false;
            self.set(field, b"");
        }
    }

    /// Stores a fault in a field instead of a value.
    pub(super) fn put_unreadable(&mut self, field: usize, fault: FieldFault) {
        self.put(field, &fault.to_bytes());
    }

    /// Returns the fault that [`Self::put_unreadable`] stored in a field, if any.
    #[inline]
    pub(super) fn why_unreadable(&self, field: usize) -> Option<FieldFault> {
        let rest = self.get(field).strip_prefix(&FieldFault::MARK)?;
        let known = rest.first().and_then(|number| FieldFault::ALL.get(usize::from(*number)));
        // A damaged file may contain the `MARK` prefix by chance, so the number may be unknown.
        Some(known.copied().unwrap_or(FieldFault::WrongEscape))
    }

    /// Joins the fields with the delimiter, to show the approximate original line in an error message.
    pub(super) fn written(&self, delimiter: Delimiter) -> Excerpt {
        let between = match delimiter {
            Delimiter::Byte(byte) => byte,
            Delimiter::Whitespace => b' ',
        };
        let fields: Vec<&[u8]> = (0..self.len()).map(|field| self.get(field)).collect();
        Excerpt::of(&decoded(&fields.join(&between)))
    }

    pub(super) fn len(&self) -> usize {
        self.fields.len()
    }

    /// Returns the number of fields, not counting empty fields at the end.
    pub(super) fn filled(&self) -> usize {
        (0..self.len()).rfind(|field| !self.trimmed(*field).is_empty()).map_or(0, |last| last + 1)
    }

    /// Bytes of memory that the fields take.
    pub(super) fn size(&self) -> usize {
        let notes: usize = self.notes.fields.iter().map(|(name, text)| name.len() + text.len()).sum();
        self.bytes.len() + size_of_val(self.fields.as_slice()) + notes
    }

    #[inline]
    pub(super) fn get(&self, field: usize) -> &[u8] {
        self.fields().get(field)
    }

    #[inline]
    pub(super) fn fields(&self) -> Fields<'_> {
        Fields { text: &self.bytes, spans: &self.fields }
    }

    #[inline]
    pub(super) fn trimmed(&self, field: usize) -> &[u8] {
        self.get(field).trim_ascii()
    }

    /// Returns a field as text without surrounding whitespace, for use in names and messages.
    pub(super) fn text(&self, field: usize) -> Cow<'_, str> {
        String::from_utf8_lossy(self.trimmed(field))
    }

    /// Whether two records have the same fields, ignoring surrounding whitespace and empty fields at the end.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        (0..self.len().max(other.len())).all(|field| self.trimmed(field) == other.trimmed(field))
    }

    /// Gives each word to the field of `header` that is nearest above it. Both records must be split at whitespace.
    pub(super) fn aligned_with(&self, header: &Self) -> Self {
        let mut aligned = Self { fields: vec![(0, 0); header.len()], ..self.clone() };
        for &(start, end) in &self.fields {
            let distance = |column: &usize| {
                let (from, to) = header.fields[*column];
                (from.saturating_sub(end) + start.saturating_sub(to), (from + to).abs_diff(start + end))
            };
            let Some(column) = (0..header.len()).min_by_key(distance) else { break };
            let (first, last) = aligned.fields[column];
            aligned.fields[column] = (if first == last { start } else { first }, end);
        }
        aligned
    }

    /// Returns the names in a comment such as `# Time (s) Signal`, which must be split at whitespace.
    pub(super) fn names_in_comment(&self) -> Option<Self> {
        if !matches!(self.get(0), b"#" | b"%" | b"//") {
            return None;
        }
        let mut names = Self { fields: Vec::new(), ..self.clone() };
        for field in 1..self.len() {
            match (self.get(field), names.fields.last_mut()) {
                ([b'(' | b'[', ..], Some((_, end))) => *end = self.fields[field].1,
                _ => names.fields.push(self.fields[field]),
            }
        }
        Some(names)
    }

    /// Pads or truncates the record to exactly `fields` fields.
    pub(super) fn resize(&mut self, fields: usize) {
        self.fields.resize(fields, (0, 0));
        self.named.iter_mut().for_each(|named| named.resize(fields, false));
    }

    /// Replaces the text of an existing field.
    pub(super) fn set(&mut self, field: usize, text: &[u8]) {
        self.fields[field] = (self.bytes.len(), self.bytes.len() + text.len());
        self.bytes.extend_from_slice(text);
    }

    /// Appends a field that joins the fields in `parts` with spaces. The new field is empty if any of those
    /// fields is empty.
    pub(super) fn push_joined(&mut self, parts: &[usize]) {
        let start = self.bytes.len();
        if parts.iter().all(|part| !self.trimmed(*part).is_empty()) {
            for part in parts {
                let (from, to) = self.fields[*part];
                self.bytes.extend_from_within(from..to);
                self.bytes.push(b' ');
            }
            self.bytes.pop();
        }
        self.fields.push((start, self.bytes.len()));
    }

    /// Merges `field` and the next field into one, with a comma between them.
    pub(super) fn merge_with_next(&mut self, field: usize) {
        let merged = [self.get(field), b",", self.get(field + 1)].concat();
        self.set(field, &merged);
        self.fields.remove(field + 1);
    }

    /// Splits a line into the fields of this record. Returns whether a quote is still open, in which case the
    /// caller must continue with [`Self::split_more`].
    pub(super) fn split(&mut self, line: &[u8], delimiter: Delimiter) -> bool {
        self.clear();
        match delimiter {
            Delimiter::Byte(byte) if memchr::memchr(b'"', line).is_some() => {
                return self.split_quoted(line, byte, None);
            }
            Delimiter::Byte(byte) => self.split_plain(line, |other| other == byte),
            Delimiter::Whitespace => {
                self.split_plain(line, |byte| byte.is_ascii_whitespace());
                self.fields.retain(|(start, end)| start < end);
            }
        }
        false
    }

    /// Splits the first line of `text` into this record, which must be empty. It returns what
    /// [`split_first_line`] returns.
    #[inline]
    pub(super) fn split_first_line(&mut self, text: &[u8], delimiter: u8) -> Option<usize> {
        let length = split_first_line(text, delimiter, &mut self.fields)?;
        let (_, end) = *self.fields.last()?;
        self.bytes.extend_from_slice(&text[..end]);
        Some(length)
    }

    /// Continues an open quote with the next line. Returns whether a quote is still open.
    pub(super) fn split_more(&mut self, line: &[u8], delimiter: Delimiter) -> bool {
        let (Delimiter::Byte(byte), Some((start, _))) = (delimiter, self.fields.pop()) else { return false };
        self.bytes.push(b'\n');
        self.split_quoted(line, byte, Some(start))
    }

    #[inline]
    fn split_plain(&mut self, line: &[u8], is_delimiter: impl Fn(u8) -> bool) {
        self.bytes.extend_from_slice(line);
        let mut start = 0;
        for (position, byte) in line.iter().enumerate() {
            if is_delimiter(*byte) {
                self.fields.push((start, position));
                start = position + 1;
            }
        }
        self.fields.push((start, line.len()));
    }

    /// Splits a line that may have quoted fields. If an earlier line left a quoted field open, `open` is the
    /// start of that field.
    fn split_quoted(&mut self, mut rest: &[u8], delimiter: u8, mut open: Option<usize>) -> bool {
        loop {
            let start = open.unwrap_or(self.bytes.len());
            let spaces = rest.iter().take_while(|byte| **byte == b' ' && delimiter != b' ').count();
            let mut is_quoted = open.take().is_some();
            if !is_quoted && rest.get(spaces) == Some(&b'"') {
                (is_quoted, rest) = (true, &rest[spaces + 1..]);
            }
            while is_quoted {
                let Some(quote) = memchr::memchr(b'"', rest) else {
                    self.bytes.extend_from_slice(rest);
                    self.fields.push((start, self.bytes.len()));
                    return true;
                };
                // Inside a quoted field, `""` is an escaped quote.
                is_quoted = rest.get(quote + 1) == Some(&b'"');
                self.bytes.extend_from_slice(&rest[..quote + usize::from(is_quoted)]);
                rest = &rest[quote + 1 + usize::from(is_quoted)..];
            }
            let end = rest.iter().position(|byte| *byte == delimiter);
            self.bytes.extend_from_slice(&rest[..end.unwrap_or(rest.len())]);
            self.fields.push((start, self.bytes.len()));
            match end {
                Some(end) => rest = &rest[end + 1..],
                None => return false,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_record_is_split_as_the_csv_crate_splits_it(text in "[a,\"\n]{1,24}") {
            let mut reader = csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(text.as_bytes());
            let mut lines = text.split('\n').skip_while(|line| line.is_empty());
            let Some(first) = lines.next() else { return Ok(()) };
            let mut record = Record::default();
            let mut is_open = record.split(first.as_bytes(), Delimiter::COMMA);
            while is_open && let Some(line) = lines.next() {
                is_open = record.split_more(line.as_bytes(), Delimiter::COMMA);
            }
            let expected = reader.byte_records().next().unwrap().unwrap();
            let fields: Vec<&[u8]> = (0..record.len()).map(|field| record.get(field)).collect();
            prop_assert_eq!(fields, expected.iter().collect::<Vec<_>>());
        }
    }

    #[test]
    fn one_pass_splits_every_short_line_like_two_passes() {
        const BYTES: &[u8] = b",-# \"\r\xac";
        for number in 0..BYTES.len().pow(5) {
            let mut line = b"2025-".to_vec();
            line.extend((0..5).map(|place| BYTES[number / BYTES.len().pow(place) % BYTES.len()]));
            let mut quick = Record::default();
            let mut plain = Record::default();
            let length = quick.split_first_line(&[&line[..], b"\r\nnext,line\n"].concat(), b',');
            assert_eq!(length, (!line.contains(&b'"') && !line.contains(&b'\r')).then_some(12));
            length.map(|_| plain.split(&line, Delimiter::COMMA));
            assert_eq!((quick.bytes, quick.fields), (plain.bytes, plain.fields));
        }
    }
}
