//! Parses InfluxDB's line protocol, without I/O.
//!
//! The parser never fails. A point with a syntax error is returned with that fault, and ends at the end of
//! its line. Only the columns that are read are kept, so a long line takes no more memory than a short one.

use std::borrow::Cow;
use std::collections::BTreeMap;

use inquisitor_columns::notes::Notes;
use inquisitor_model::cause::{Excerpt, PointProblem};

use crate::file::limits::MAX_COLUMNS;
use crate::file::members::Members;
use crate::file::record::decoded;

/// The name of the column for the measurement, which is the name at the start of a point.
pub(in crate::file) const MEASUREMENT: &str = "measurement";
/// The bytes that a backslash escapes in a name or in the value of a tag. Before any other byte, a backslash stands for itself.
const ESCAPED_IN_NAMES: &[u8] = b", =\\";
/// The bytes that a backslash escapes in a quoted string.
const ESCAPED_IN_STRINGS: &[u8] = b"\"\\";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A tag, or the measurement.
    Tag,
    /// A field with a number.
    Number,
    /// Any other field.
    Field,
}

/// One point, as far as it could be parsed.
#[derive(Debug, Default)]
pub(super) struct Point<'a> {
    /// The raw text of the point. It spans several lines if a quoted string contains line breaks.
    pub(super) text: &'a [u8],
    /// The measurement, tags and fields that may be columns. A field with a syntactically invalid value is
    /// stored as empty.
    pub(super) members: BTreeMap<Cow<'a, str>, (Kind, Cow<'a, str>)>,
    /// The ids and statuses of a message that are no columns.
    pub(super) notes: Notes,
    /// Whether the parser reached the `=` of any field, even of a field that is not kept.
    pub(super) has_field: bool,
    pub(super) time: Option<i64>,
    /// The point's syntax error, if any.
    pub(super) fault: Option<PointProblem>,
    /// The rest of the point, from the position where parsing failed.
    pub(super) unparsed: Option<&'a [u8]>,
}

impl<'a> Point<'a> {
    /// Parses the point at the start of `text`.
    pub(super) fn parse(text: &'a [u8], columns: &Members) -> Self {
        let mut parser =
            Parser { scanner: Scanner { text, at: 0 }, columns, understood: 0, point: Self::default() };
        let parsed = parser.parse();
        let Parser { mut scanner, understood, mut point, .. } = parser;
        if let Err(fault) = parsed {
            // An unclosed quote may have moved the scanner past later points, so move it back.
            scanner.at = understood;
            point.unparsed = Some(scanner.take_while(|byte| *byte != b'\n'));
            point.fault.get_or_insert(fault);
        }
        point.text = &text[..scanner.at];
        point
    }
}

/// Whether a line is a syntactically valid point.
pub(in crate::file) fn is_point(line: &[u8]) -> bool {
    Point::parse(line, &Members::default()).fault.is_none()
}

struct Parser<'a, 'm> {
    scanner: Scanner<'a>,
    columns: &'m Members,
    /// The byte offset up to which the point has been parsed successfully.
    understood: usize,
    point: Point<'a>,
}

impl<'a> Parser<'a, '_> {
    fn parse(&mut self) -> Result<(), PointProblem> {
        self.series()?;
        self.scanner.take_while(is_blank);
        self.field()?;
        while self.scanner.eat(b',') {
            self.understood = self.scanner.at;
            self.field()?;
        }
        self.understood = self.scanner.at;
        let time = self.scanner.take_while(|byte| *byte != b'\n').trim_ascii();
        if !time.is_empty() {
            self.point.time = Some(number(time).ok_or(PointProblem::WrongTime)?);
        }
        Ok(())
    }

    /// Stores a measurement, tag or field if it may be a column. Returns whether it replaced an earlier value
    /// with the same name.
    fn keep(&mut self, name: Cow<'a, str>, kind: Kind, value: Cow<'a, str>) -> bool {
        let has_room = self.columns.is_open && self.point.members.len() < MAX_COLUMNS;
        // A name such as `unit_id` is wanted as a possible unit, and is an id too.
        if self.columns.notes_units && !has_room && self.columns.position(&name).is_none() {
            self.point.notes.add(&name, || value.to_string());
        }
        if has_room || self.columns.is_wanted(&name) {
            return self.point.members.insert(name, (kind, value)).is_some();
        }
        false
    }

    /// Parses the measurement and the tags.
    fn series(&mut self) -> Result<(), PointProblem> {
        let measurement = self.scanner.name(b", ");
        if measurement.is_empty() {
            return Err(PointProblem::NoMeasurement);
        }
        self.keep(MEASUREMENT.into(), Kind::Tag, measurement);
        while self.scanner.eat(b',') {
            let name = self.scanner.name(b", =");
            let value = if self.scanner.eat(b'=') { self.scanner.name(b", ") } else { Cow::Borrowed("") };
            if name.is_empty() || value.is_empty() {
                return Err(PointProblem::BrokenTag);
            }
            let may_replace = name == MEASUREMENT;
            if self.keep(name, Kind::Tag, value) && !may_replace {
                return Err(PointProblem::RepeatedTag);
            }
        }
        Ok(())
    }

    fn field(&mut self) -> Result<(), PointProblem> {
        let name = self.scanner.name(b", =");
        if name.is_empty() || !self.scanner.eat(b'=') {
            return Err(PointProblem::BrokenField);
        }
        self.point.has_field = true;
        self.understood = self.scanner.at;
        let value = self.value(&name);
        let (kind, text) = value.clone().unwrap_or((Kind::Field, Cow::Borrowed("")));
        self.keep(name, kind, text);
        value.map(drop)
    }

    fn value(&mut self, name: &str) -> Result<(Kind, Cow<'a, str>), PointProblem> {
        if self.scanner.eat(b'"') {
            let text = self.scanner.string().ok_or(PointProblem::UnclosedQuote)?;
            return Ok((Kind::Field, unescaped(text, ESCAPED_IN_STRINGS)));
        }
        let text = self.scanner.take_while(|byte| !ends_value(*byte));
        if text.contains(&b'=') {
            return Err(PointProblem::NoComma);
        }
        Ok(scalar(text).unwrap_or_else(|| {
            self.point.fault.get_or_insert_with(|| PointProblem::WrongValue { field: Excerpt::of(name) });
            (Kind::Field, Cow::Borrowed(""))
        }))
    }
}

/// A position in a text.
struct Scanner<'a> {
    text: &'a [u8],
    at: usize,
}

impl<'a> Scanner<'a> {
    fn peek(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    /// Consumes the next byte if it equals `byte`, and returns whether it did.
    fn eat(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        self.at += usize::from(is_next);
        is_next
    }

    fn take_while(&mut self, belongs: impl Fn(&u8) -> bool) -> &'a [u8] {
        let start = self.at;
        while self.text.get(self.at).is_some_and(&belongs) {
            self.at += 1;
        }
        &self.text[start..self.at]
    }

    /// Consumes and returns the bytes before the first unescaped byte for which `is_end` is true.
    fn take_until(&mut self, is_end: impl Fn(u8) -> bool, escaped: &[u8]) -> &'a [u8] {
        let start = self.at;
        while let Some(byte) = self.peek().filter(|byte| !is_end(*byte)) {
            let is_escape =
                byte == b'\\' && self.text.get(self.at + 1).is_some_and(|next| escaped.contains(next));
            self.at += 1 + usize::from(is_escape);
        }
        &self.text[start..self.at]
    }

    /// Consumes a name, up to a byte in `ends` or the end of the line.
    fn name(&mut self, ends: &[u8]) -> Cow<'a, str> {
        let name = self.take_until(|byte| byte == b'\n' || ends.contains(&byte), ESCAPED_IN_NAMES);
        unescaped(name, ESCAPED_IN_NAMES)
    }

    /// Reads the content of a string whose opening quote has been read. Returns `None` if the next quote is
    /// not at the end of a value. Such a quote most likely opens a string in a later point.
    fn string(&mut self) -> Option<&'a [u8]> {
        let content = self.take_until(|byte| byte == b'"', ESCAPED_IN_STRINGS);
        (self.eat(b'"') && self.peek().is_none_or(ends_value)).then_some(content)
    }
}

fn is_blank(byte: &u8) -> bool {
    matches!(byte, b' ' | b'\t')
}

fn ends_value(byte: u8) -> bool {
    matches!(byte, b',' | b' ' | b'\r' | b'\n')
}

/// Parses the unquoted value of a field.
fn scalar(text: &[u8]) -> Option<(Kind, Cow<'_, str>)> {
    let digits = match text {
        b"t" | b"T" | b"true" | b"True" | b"TRUE" => return Some((Kind::Field, "true".into())),
        b"f" | b"F" | b"false" | b"False" | b"FALSE" => return Some((Kind::Field, "false".into())),
        [digits @ .., b'i'] => number::<i64>(digits).map(|_| digits),
        [digits @ .., b'u'] => number::<u64>(digits).map(|_| digits),
        _ => number::<f64>(text).filter(|number| number.is_finite()).map(|_| text),
    };
    Some((Kind::Number, decoded(digits?)))
}

fn number<T: std::str::FromStr>(text: &[u8]) -> Option<T> {
    std::str::from_utf8(text).ok()?.parse().ok()
}

fn unescaped<'a>(text: &'a [u8], escaped: &[u8]) -> Cow<'a, str> {
    if !text.contains(&b'\\') {
        return decoded(text);
    }
    let mut plain = Vec::with_capacity(text.len());
    let mut bytes = text.iter().copied().peekable();
    while let Some(byte) = bytes.next() {
        plain.push(bytes.next_if(|next| byte == b'\\' && escaped.contains(next)).unwrap_or(byte));
    }
    Cow::Owned(decoded(&plain).into_owned())
}

/// Returns every piece of unparsed text that may be a name. A backslash may be an escape or a mistake, so
/// both interpretations are included.
pub(super) fn possible_names(text: &[u8]) -> impl Iterator<Item = Cow<'_, str>> {
    let mut scanner = Scanner { text, at: 0 };
    let with_escapes = std::iter::from_fn(move || {
        scanner.peek()?;
        let name = scanner.name(b", =\"");
        scanner.at += 1;
        Some(name)
    });
    with_escapes.chain(text.split(|byte| b",;| =\":\\\t\r".contains(byte)).map(decoded))
}

/// Returns the names of string fields in unparsed text. These are the names that are followed by `="`.
pub(super) fn names_of_strings(text: &[u8]) -> impl Iterator<Item = Cow<'_, str>> {
    let before_quotes = text.split(|byte| *byte == b'"').filter_map(|part| part.strip_suffix(b"="));
    before_quotes.filter_map(|part| part.rsplit(|byte| b", ".contains(byte)).next()).map(decoded)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn parse(text: &[u8]) -> Point<'_> {
        Point::parse(text, &Members::new(None, None))
    }

    #[test]
    fn values_are_read_as_influxdb_reads_them() {
        for (text, value) in [
            ("1.", "1."),
            ("-.5", "-.5"),
            ("1.e+78", "1.e+78"),
            ("-3i", "-3"),
            ("18446744073709551615u", "18446744073709551615"),
            ("T", "true"),
            ("False", "false"),
            ("\"\"", ""),
            ("\"a\r\n# b, c=d\"", "a\r\n# b, c=d"),
            (r#""\"C:\d\\""#, "\"C:\\d\\"),
        ] {
            for end in ["", "\n", "\r\n", " 5", "  5 \r\n", ",w=1\r\n\r\n# v=\"\n"] {
                let line = format!("m v={text}{end}");
                let point = parse(line.as_bytes());
                assert_eq!((point.fault, &*point.members["v"].1), (None, value), "{line}");
            }
        }
        for text in
            ["", ".", "-", "1..2", "1.5i", "-1u", "9223372036854775808i", "NaN", "inf", "1e999", "yes"]
        {
            let line = format!("m v={text} 5");
            let point = parse(line.as_bytes());
            assert!(point.fault.is_some() && point.time == Some(5), "{point:?}");
        }
    }

    #[test]
    fn names_may_have_escapes_and_bytes_that_are_no_utf8() {
        let point = parse(b"m\\,1,a\\ b=K\xfchl\\=\\x v=1");
        let members: Vec<_> = point.members.iter().map(|(name, (_, text))| (&**name, &**text)).collect();
        assert_eq!(members, [("a b", "Kühl=\\x"), ("measurement", "m,1"), ("v", "1")]);
    }

    proptest! {
        #[test]
        fn no_line_without_a_quote_takes_the_next_point_along(line in r"[mv1=,\\ #\r\x00]{0,12}") {
            let text = format!("{line}\nlast v=7");
            prop_assert_eq!(parse(text.as_bytes()).text, line.as_bytes());
        }
    }
}
