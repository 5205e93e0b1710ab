//! Why a cell or a row could not be read, and where it is.

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

use super::excerpt::Excerpt;

/// A row that could not be read, in whole or in part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnreadableRow {
    /// The name of the file, if the source has several.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// How the row was sent, if it came in a message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub channel: Option<Channel>,
    /// Where the row is in its file or message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub place: Option<Place>,
    /// The reading in the row. Present if the fault is in the row's time or label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading: Option<Excerpt>,
    /// What is wrong.
    pub fault: RowFault,
}

/// How a message reached the host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Channel {
    /// A client pushed the message to the host.
    Push,
    /// A broker delivered the message.
    Broker {
        /// The topic on which the message was published.
        topic: Excerpt,
    },
}

/// Where a row is in a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    /// The line on which the row begins, counted from 1.
    pub line: u64,
    /// The row's position in a JSON list, counted from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
}

/// What is wrong with a row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum RowFault {
    /// The text of a cell is not a valid value for its column.
    Cell {
        /// The name of the column.
        column: Excerpt,
        /// The text of the cell.
        text: Excerpt,
        /// What is wrong with the text.
        problem: CellProblem,
    },
    /// The row has two different values for a column.
    RepeatedField {
        /// The name of the column.
        column: Excerpt,
    },
    /// The row has an object or a list in place of a value.
    NestedValue {
        /// The name of the column.
        column: Excerpt,
    },
    /// A JSON string has a wrong escape.
    WrongEscape {
        /// The name of the column.
        column: Excerpt,
    },
    /// The row has fewer fields than the other rows, so its numbers may be in the wrong columns.
    TooFewFields {
        /// The row.
        text: Excerpt,
        /// The number of its fields.
        fields: usize,
        /// The number of fields in other rows.
        usual: usize,
    },
    /// The fields of the row do not fit the columns.
    WrongFieldCount {
        /// The row.
        text: Excerpt,
        /// The number of its fields.
        fields: usize,
        /// The number of columns.
        columns: usize,
        /// Whether decimal commas explain the wrong number of fields.
        decimal_comma: DecimalComma,
    },
    /// A quote is opened and not closed.
    UnclosedQuote {
        /// The row.
        text: Excerpt,
    },
    /// The text ends inside of a JSON list.
    UnclosedList,
    /// A JSON object has too many levels.
    TooDeep {
        /// The object.
        text: Excerpt,
        /// The maximum nesting depth that the host reads.
        max_levels: u32,
    },
    /// The row starts like a JSON object but is not a valid object.
    BrokenJson {
        /// The row.
        text: Excerpt,
    },
    /// Something other than an object appears among JSON rows.
    NoObject {
        /// The text that appears in place of an object.
        text: Excerpt,
    },
    /// A point in line protocol is invalid.
    Point {
        /// The point.
        text: Excerpt,
        /// What is wrong with the point.
        problem: PointProblem,
    },
    /// A message that consists of a single value is not valid UTF-8.
    NoText {
        /// The message.
        text: Excerpt,
    },
    /// A message consists of a single value, and no declared column can hold that value.
    NoColumn {
        /// The message.
        text: Excerpt,
    },
    /// The first line of a message names no declared column.
    NoHeader {
        /// The first line of the message.
        text: Excerpt,
    },
    /// A message has several rows that describe the same thing, and the rows have no timestamps to tell them
    /// apart.
    RepeatedWithoutTime {
        /// The name of the column for the time.
        time_column: String,
    },
    /// The declared columns of the row are too large to store.
    TooLarge {
        /// The maximum size of a row in bytes.
        max_bytes: usize,
    },
    /// The times are relative to a start time, and the start time is invalid.
    Start {
        /// What is wrong with the start.
        problem: CellProblem,
    },
    /// The decoder rejected the whole message, or the remaining part of it.
    Refused {
        /// The decoder's error.
        message: String,
    },
}

/// Whether a comma-separated file also uses the comma as its decimal mark.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DecimalComma {
    /// Nothing suggests a decimal comma.
    No,
    /// The row has fields that look like the two parts of a number that was split at its decimal comma.
    Maybe,
    /// The file's other rows show that the comma is the decimal mark.
    Yes,
}

/// Why the text of a cell is not a valid value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum CellProblem {
    /// The text is not a number.
    NoNumber,
    /// The column's quantity cannot have this value.
    Impossible,
    /// The text is not true or false.
    NoBoolean,
    /// The text in a column of bytes is not base64. Such columns exist since data format 11.
    NoBase64,
    /// The text is not a 64-bit integer.
    NoInteger,
    /// The cell has a decimal comma, but the file uses decimal points.
    HasComma,
    /// The cell has a decimal point, but the file uses decimal commas.
    HasPoint,
    /// The cell's unit cannot be converted to the column's unit.
    OtherUnit {
        /// The unit of the cell.
        unit: Excerpt,
        /// The unit of the column's other cells.
        usual: Excerpt,
    },
    /// The column has no unit of its own, and this cell's unit measures a different quantity than the first
    /// cell's unit.
    SecondQuantity {
        /// The unit of the cell.
        unit: Excerpt,
        /// The unit of the column's other cells.
        usual: Excerpt,
    },
    /// The cell has a unit, but the first rows have none.
    UnexpectedUnit,
    /// The text is not a time.
    NoTime,
    /// The time is before 1678 or after 2261.
    TimeOutOfRange,
    /// The text does not match the pattern in `timestamp_format`.
    OtherPattern {
        /// The value of `timestamp_format`.
        pattern: String,
    },
    /// The time has no UTC offset, and no time zone is specified.
    NoOffset,
    /// This local time does not exist, because the clocks were put forward, as at the start of daylight
    /// saving time.
    SkippedTime {
        /// The time zone.
        zone: String,
    },
    /// This local time is ambiguous, because the clocks were put back, as at the end of daylight saving time.
    RepeatedTime {
        /// The time zone.
        zone: String,
    },
    /// The time is a plain number, and nothing specifies its unit or epoch.
    CountedTime,
    /// The text may be a time in an unknown format.
    UnknownTimeForm,
    /// The text is a time of day without a date.
    NoDate,
    /// The date does not exist in the calendar.
    NoDay {
        /// The value of `date_order`. Absent if the order is evident from the date itself.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        order: Option<String>,
    },
    /// The order of day, month and year in the date cannot be determined.
    NoDateOrder,
}

/// What is wrong with a point in InfluxDB line protocol.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum PointProblem {
    /// The point has no measurement name.
    NoMeasurement,
    /// A tag lacks its name or its value.
    BrokenTag,
    /// A tag occurs twice.
    RepeatedTag,
    /// A field is missing, or lacks its name or its value.
    BrokenField,
    /// Two fields have no comma between them.
    NoComma,
    /// A quote is not closed.
    UnclosedQuote,
    /// The point lies inside of a string that an earlier point did not close.
    InsideString,
    /// The value of a field is not a number, a boolean or a string.
    WrongValue {
        /// The name of the field.
        field: Excerpt,
    },
    /// The text after the point's fields is not a time.
    WrongTime,
    /// The point's time is after the year 2262.
    TooLate {
        /// The time as it was sent.
        count: i64,
    },
    /// The point's time is in 1970, so the timestamp is probably in a larger unit than the sender stated.
    TooEarly {
        /// The point's time in nanoseconds since the Unix epoch.
        time: Timestamp,
    },
}

impl UnreadableRow {
    /// Creates an unreadable row with only its fault, and no location.
    pub fn new(fault: RowFault) -> Self {
        Self { file: None, channel: None, place: None, reading: None, fault }
    }

    pub(super) fn texts(&mut self) -> Vec<&mut String> {
        let Self { file, channel, place: _, reading, fault } = self;
        let mut texts = fault.texts();
        texts.extend(file);
        if let Some(Channel::Broker { topic }) = channel {
            texts.push(&mut topic.text);
        }
        if let Some(reading) = reading {
            texts.push(&mut reading.text);
        }
        texts
    }
}

impl RowFault {
    fn texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::Cell { column, text, problem } => {
                let mut texts = problem.texts();
                texts.extend([&mut column.text, &mut text.text]);
                texts
            }
            Self::Point { text, problem: PointProblem::WrongValue { field } } => {
                vec![&mut text.text, &mut field.text]
            }
            Self::RepeatedField { column } | Self::NestedValue { column } | Self::WrongEscape { column } => {
                vec![&mut column.text]
            }
            Self::TooFewFields { text, .. }
            | Self::WrongFieldCount { text, .. }
            | Self::UnclosedQuote { text }
            | Self::TooDeep { text, .. }
            | Self::BrokenJson { text }
            | Self::NoObject { text }
            | Self::Point { text, .. }
            | Self::NoText { text }
            | Self::NoColumn { text }
            | Self::NoHeader { text } => vec![&mut text.text],
            Self::RepeatedWithoutTime { time_column } => vec![time_column],
            Self::Refused { message } => vec![message],
            Self::Start { problem } => problem.texts(),
            Self::UnclosedList | Self::TooLarge { .. } => Vec::new(),
        }
    }
}

impl CellProblem {
    fn texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::OtherUnit { unit, usual } | Self::SecondQuantity { unit, usual } => {
                vec![&mut unit.text, &mut usual.text]
            }
            Self::OtherPattern { pattern } => vec![pattern],
            Self::SkippedTime { zone } | Self::RepeatedTime { zone } => vec![zone],
            Self::NoDay { order } => order.iter_mut().collect(),
            Self::NoNumber
            | Self::Impossible
            | Self::NoBoolean
            | Self::NoBase64
            | Self::NoInteger
            | Self::HasComma
            | Self::HasPoint
            | Self::UnexpectedUnit
            | Self::NoTime
            | Self::TimeOutOfRange
            | Self::NoOffset
            | Self::CountedTime
            | Self::UnknownTimeForm
            | Self::NoDate
            | Self::NoDateOrder => Vec::new(),
        }
    }
}
