//! Why a cell or a row could not be read, and where it is.

use inquisitor_values::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::excerpt::Excerpt;

/// A row that could not be read, in whole or in part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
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
    /// The row's reading, if the fault is in its time or its label.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reading: Option<Excerpt>,
    /// What is wrong.
    pub fault: RowFault,
}

/// How a message reached the host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Channel {
    /// A client pushed it.
    Push,
    /// A broker passed it on.
    Broker {
        /// Where it was published.
        topic: Excerpt,
    },
}

/// Where a row is in a text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Place {
    /// The line at which it begins, from 1.
    pub line: u64,
    /// Its position in a JSON list, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub item: Option<u64>,
}

/// What is wrong with a row.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum RowFault {
    /// The text of a cell is no value of its column.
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
    /// The row is shorter than the others, so its numbers may stand in the wrong columns.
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
        /// Whether commas in numbers are the reason.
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
        /// The most levels that are read.
        max_levels: u32,
    },
    /// The row begins like a JSON object, and is none.
    BrokenJson {
        /// The row.
        text: Excerpt,
    },
    /// Something else than an object stands among JSON rows.
    NoObject {
        /// What stands there.
        text: Excerpt,
    },
    /// A point of line protocol is wrong.
    Point {
        /// The point.
        text: Excerpt,
        /// What is wrong with it.
        problem: PointProblem,
    },
    /// A message that is only a value is not UTF-8.
    NoText {
        /// The message.
        text: Excerpt,
    },
    /// A message is only a value, and no declared column takes it.
    NoColumn {
        /// The message.
        text: Excerpt,
    },
    /// The first line of a message names no declared column.
    NoHeader {
        /// That line.
        text: Excerpt,
    },
    /// A message has several rows of the same thing without times.
    RepeatedWithoutTime {
        /// The name of the column for the time.
        time_column: String,
    },
    /// The declared columns of the row are too large to store.
    TooLarge {
        /// The most bytes of a row.
        max_bytes: usize,
    },
    /// The start from which all times count is not a moment.
    Start {
        /// What is wrong with the start.
        problem: CellProblem,
    },
    /// The reader refused the message, or the rest of it.
    Refused {
        /// The reader's error.
        message: String,
    },
}

/// Whether a comma is the decimal mark in a file whose delimiter is the comma.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum DecimalComma {
    /// Nothing suggests it.
    No,
    /// The row has fields that look like the halves of a number.
    Maybe,
    /// The file's other rows show it.
    Yes,
}

/// Why the text of a cell is no value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum CellProblem {
    /// It is not a number.
    NoNumber,
    /// The column's quantity cannot have this value.
    Impossible,
    /// It is not true or false.
    NoBoolean,
    /// It is not an integer of 64 bits.
    NoInteger,
    /// It has a decimal comma, and the file has decimal points.
    HasComma,
    /// It has a decimal point, and the file has decimal commas.
    HasPoint,
    /// Its unit cannot be converted to that of the column.
    OtherUnit {
        /// The unit of the cell.
        unit: Excerpt,
        /// The unit of other rows.
        usual: Excerpt,
    },
    /// The column has no unit of its own, and the cell is of another quantity than the first.
    SecondQuantity {
        /// The unit of the cell.
        unit: Excerpt,
        /// The unit of other rows.
        usual: Excerpt,
    },
    /// It has a unit, and the first rows have none.
    UnexpectedUnit,
    /// It is not a time.
    NoTime,
    /// It is a time before 1678 or after 2261.
    TimeOutOfRange,
    /// It does not fit the pattern for times.
    OtherPattern {
        /// The value of `timestamp_format`.
        pattern: String,
    },
    /// It is a time without an offset, and nothing states a zone.
    NoOffset,
    /// The clocks skipped this time when they were put forward.
    SkippedTime {
        /// The zone of the clocks.
        zone: String,
    },
    /// The clocks showed this time twice when they were put back.
    RepeatedTime {
        /// The zone of the clocks.
        zone: String,
    },
    /// It is a number, and nothing says what it counts.
    CountedTime,
    /// It may be a time in a form that is not known.
    UnknownTimeForm,
    /// It is a time of day without a date.
    NoDate,
    /// Its date is not a day of the calendar.
    NoDay {
        /// The value of `date_order`, unless the date shows its own order.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        order: Option<String>,
    },
    /// Nothing tells the order of its day, month and year.
    NoDateOrder,
}

/// What is wrong with a point of line protocol.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum PointProblem {
    /// It has no measurement.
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
    /// The value of a field is no number, boolean or string.
    WrongValue {
        /// The name of the field.
        field: Excerpt,
    },
    /// Its fields are followed by something that is no time.
    WrongTime,
    /// Its time is beyond the year 2262.
    TooLate {
        /// The time as it was sent.
        count: i64,
    },
    /// Its time is in 1970, so it probably counts a larger unit than the sender stated.
    TooEarly {
        /// In nanoseconds since the Unix epoch.
        time: Timestamp,
    },
}

impl UnreadableRow {
    /// A row of which only the fault is known.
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
