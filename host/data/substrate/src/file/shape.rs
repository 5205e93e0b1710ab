//! Describes what the rows of a table look like, in order to recognize lines that are not rows.

use super::fields::Fields;
use super::record::Record;
use super::time::written::{DateOrder, Written};
use super::value::{Value, number};

/// The apparent type of a field, judged without knowing the file's options.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Look {
    Empty,
    /// A placeholder such as `---`, or an out-of-range mark such as `Hi`.
    Missing,
    Number,
    /// A date, a time of day, or both.
    Time,
    Text,
}

impl Look {
    pub(super) fn of(text: &[u8]) -> Self {
        // Treat a compact date such as `20260302` as a number here. Only the name of its column can show that
        // it is a date.
        if Written::scan(text).is_some() && number(text).is_none() {
            return Self::Time;
        }
        match Value::of(text, if text.contains(&b',') { b',' } else { b'.' }) {
            Value::Empty => Self::Empty,
            Value::Placeholder | Value::Overload(_) => Self::Missing,
            Value::Number(..) => Self::Number,
            Value::Other if has_both_marks(text) => Self::Number,
            Value::Other => Self::Text,
        }
    }
}

/// Returns whether a text is a number such as `1,305.5` or `1.305,5`.
fn has_both_marks(text: &[u8]) -> bool {
    (*b".,").into_iter().any(|mark| text.contains(&mark) && Value::with_thousands(text, mark).is_some())
}

/// The most common [`Look`] of each column.
#[derive(Debug, Clone, Default)]
pub(super) struct Shape {
    pub(super) looks: Vec<Look>,
    /// The index of the first time column.
    pub(super) time: Option<usize>,
    /// The index of the first numeric column.
    number: Option<usize>,
}

/// Words that begin a summary row, such as a row of totals.
#[rustfmt::skip]
const SUMMARIES: &[&str] = &[
    "total", "totals", "sum", "summe", "gesamt", "min", "minimum", "max", "maximum", "mean", "average", "avg", "mittelwert",
    "median", "stddev", "stdev", "mkt",
];

impl Shape {
    pub(super) fn new(looks: Vec<Look>) -> Self {
        let first = |wanted| looks.iter().position(|look| *look == wanted);
        Self { time: first(Look::Time), number: first(Look::Number), looks }
    }

    /// Returns the indexes of the numeric columns.
    pub(super) fn numeric(&self) -> impl Iterator<Item = usize> {
        (0..self.looks.len()).filter(|column| self.looks[*column] == Look::Number)
    }

    /// A fast check for an ordinary data row. Nearly every data row passes it, and no header or trailer does.
    #[inline(always)]
    pub(super) fn is_plain_row(&self, fields: Fields<'_>) -> bool {
        let begins_with_letter = fields.get(0).first().is_some_and(u8::is_ascii_alphabetic);
        match (self.time, self.number) {
            (Some(time), _) => {
                matches!(fields.get(time).trim_ascii(), [b'0'..=b'9', .., b'0'..=b'9' | b'Z' | b'M'])
                    && !(begins_with_letter && self.looks[0] == Look::Number)
            }
            (None, Some(number)) => {
                let number = fields.get(number).trim_ascii();
                matches!(number, [.., b'0'..=b'9'])
                    && matches!(number, [b'0'..=b'9' | b'-', ..])
                    && !(begins_with_letter && is_summary(fields.get(0)))
            }
            (None, None) => false,
        }
    }

    /// Returns whether a record has no value, and begins with a day that no calendar has. A logger whose clock is not
    /// set stamps its messages so.
    pub(super) fn is_undated_message(&self, record: &Record) -> bool {
        let first_word = record.trimmed(0).split(|byte| *byte == b' ').next().unwrap_or_default();
        let date =
            Written::scan(first_word).and_then(|written| written.date).filter(|_| self.time == Some(0));
        date.is_some_and(|date| DateOrder::ALL.into_iter().all(|order| date.days(Some(order)).is_none()))
            && self.numeric().all(|column| Look::of(record.trimmed(column)) != Look::Number)
    }

    /// Returns whether a record is a remark, a summary or similar, with nothing in it that looks like a
    /// reading. `is_apart` is true if the record follows a blank line or another remark.
    pub(super) fn is_remark(&self, record: &Record, is_apart: bool) -> bool {
        let Some(first) = (0..record.len()).map(|field| record.trimmed(field)).find(|text| !text.is_empty())
        else {
            return true;
        };
        let is_value = |column| {
            let text = record.trimmed(column);
            Look::of(text) == Look::Number || matches!(Value::of(text, b'.'), Value::Overload(_))
        };
        let has_value = self.numeric().any(is_value);
        // If the data rows also begin with text, a remark can be recognized only by its first word, such as
        // `Total`, or by its lack of the other fields.
        let rows_have_names = self.looks.first() == Some(&Look::Text);
        let is_alone = record.len() == 1 && self.looks.len() > 1;
        match self.time.map(|time| Look::of(record.trimmed(time))) {
            Some(Look::Time) => self.looks[0] == Look::Number && is_summary(record.trimmed(0)),
            Some(Look::Number) => self.looks[0] != Look::Text && is_label(first),
            Some(_) if begins_with_date(first) || is_torn(first) => false,
            Some(_) if rows_have_names => is_summary(first) || (!has_value && (is_alone || is_apart)),
            Some(_) => !has_value || is_label(first),
            None if self.number.is_none() => false,
            None if is_summary(first) => true,
            None if rows_have_names => !has_value && is_alone,
            None => is_label(first) && (is_apart || (record.filled() == 1 && self.looks.len() > 1)),
        }
    }
}

fn is_summary(text: &[u8]) -> bool {
    let mut words = text.trim_ascii().split(|byte| matches!(byte, b' ' | b':' | b'.'));
    words
        .next()
        .is_some_and(|word| SUMMARIES.iter().any(|summary| word.eq_ignore_ascii_case(summary.as_bytes())))
}

/// Returns whether a text consists of words. An error text that a logger writes in place of a value or a
/// time, such as `Err`, does not count.
fn is_label(text: &[u8]) -> bool {
    let letters = text.iter().filter(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii()).count();
    let lower = text.to_ascii_lowercase();
    let is_error = [&b"err"[..], b"invalid"].iter().any(|word| lower.starts_with(word))
        || matches!(text, [b'#', b'A'..=b'Z', .., b'!' | b'?']);
    let has_key = text
        .iter()
        .position(|byte| matches!(byte, b':' | b'='))
        .is_some_and(|colon| colon > 0 && !text[..colon].iter().any(u8::is_ascii_digit));
    (has_key || letters > text.iter().filter(|byte| byte.is_ascii_digit()).count())
        && !is_error
        && Look::of(text) == Look::Text
}

/// Returns true for the start of a truncated row, and for the zero bytes that a power cut leaves in a file.
fn is_torn(text: &[u8]) -> bool {
    text.contains(&0) || (text[0].is_ascii_digit() && !is_label(text))
}

/// Returns whether a text begins with a date. That is the case for a row with a broken time or with a
/// different delimiter.
fn begins_with_date(text: &[u8]) -> bool {
    ("2.3.26".len()..="2026-03-02".len())
        .any(|length| text.get(..length).is_some_and(|start| Look::of(start) == Look::Time))
}
