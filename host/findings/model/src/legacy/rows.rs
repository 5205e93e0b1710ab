//! The stored sentences of rows that could not be read.

use std::str::Chars;

use crate::cause::Excerpt;
use crate::cause::{CellProblem, Channel, DecimalComma, Place, PointProblem, RowFault, UnreadableRow};

/// If the stored sentence about a cell ends with this text, earlier releases suggest adding the cell's text
/// to `null_values`.
const NULL_VALUES: &str = "; if it stands for a missing reading, add it to `null_values`";
const PUSHED: &str = "pushed rows: ";
const NOT_JUDGED: &str = " is not judged, because ";

pub(super) fn sentence(row: &UnreadableRow) -> String {
    let mut text = String::new();
    if let Some(file) = &row.file {
        text += &format!("`{file}`: ");
    }
    match &row.channel {
        Some(Channel::Push) => text += PUSHED,
        Some(Channel::Broker { topic }) => text += &format!("topic {topic}: "),
        None => {}
    }
    match row.place {
        Some(Place { line, item: Some(item) }) => text += &format!("line {line}, item {item}: "),
        Some(Place { line, item: None }) => text += &format!("line {line}: "),
        None => {}
    }
    if let Some(reading) = &row.reading {
        text += &format!("{reading}{NOT_JUDGED}");
    }
    text + &of_fault(&row.fault)
}

fn of_fault(fault: &RowFault) -> String {
    match fault {
        RowFault::Cell { column, text, problem } => {
            format!("column {column} holds {text}, which {}", of_cell(problem))
        }
        RowFault::RepeatedField { column } => format!("column {column} occurs twice"),
        RowFault::NestedValue { column } => {
            format!("column {column} is nested; name a value in it by its path, with dots")
        }
        RowFault::WrongEscape { column } => format!("column {column} holds a text with a wrong escape"),
        RowFault::TooFewFields { text, fields, usual } => {
            format!("{text} has {fields} fields, and other rows have {usual}")
        }
        RowFault::WrongFieldCount { text, fields, columns, decimal_comma } => {
            let hint = match decimal_comma {
                DecimalComma::Yes => {
                    "; the comma is both the delimiter and the decimal mark, so export the file with another delimiter"
                }
                DecimalComma::Maybe => {
                    "; if the comma is the decimal mark too, export the file with another delimiter"
                }
                DecimalComma::No => "",
            };
            format!("{text} has {fields} fields for {columns} columns{hint}")
        }
        RowFault::UnclosedQuote { text } => format!("a quote is opened and not closed in {text}"),
        RowFault::UnclosedList => "the list is not closed, so rows may be missing".to_owned(),
        RowFault::TooDeep { text, max_levels } => {
            format!("{text} is nested more than {max_levels} levels deep")
        }
        RowFault::BrokenJson { text } => format!("{text} is broken JSON"),
        RowFault::NoObject { text } => format!("{text} is not a JSON object"),
        RowFault::Point { text, problem } => format!("{text} cannot be read: {}", of_point(problem)),
        RowFault::NoText { text } => format!("{text} is not text"),
        RowFault::NoColumn { text } => format!(
            "{text} names no column; if it is a reading, read the column `value`; if not, add it to `null_values`"
        ),
        RowFault::NoHeader { text } => {
            format!(
                "{text} is no header with a declared column; if the rows have no header, name the `columns`"
            )
        }
        RowFault::RepeatedWithoutTime { time_column } => format!(
            "several rows of the same thing have no time, so nobody knows which came when; give each its `{time_column}`, \
             or send them one by one"
        ),
        RowFault::TooLarge { max_bytes } => format!("its declared columns have more than {max_bytes} bytes"),
        RowFault::Start { problem } => format!("the start is a time which {}", of_cell(problem)),
        RowFault::Refused { message } => message.clone(),
    }
}

fn of_cell(problem: &CellProblem) -> String {
    const FIXED_CLOCK: &str =
        "If the logger's clock does not change, give its offset, as `time_zone: \"+01:00\"`";
    match problem {
        CellProblem::NoNumber => format!("is not a number{NULL_VALUES}"),
        CellProblem::Impossible => format!("is not a possible value{NULL_VALUES}"),
        CellProblem::NoBoolean => "is not true or false".to_owned(),
        CellProblem::NoBase64 => "is not base64".to_owned(),
        CellProblem::NoInteger => {
            "is not an integer of 64 bits; declare the column in `types` as `number`".to_owned()
        }
        CellProblem::HasComma => {
            "has a comma; if that is the decimal mark of all numbers, write `decimal: comma`".to_owned()
        }
        CellProblem::HasPoint => {
            "has a point; if that is the decimal mark of all numbers, write `decimal: point`".to_owned()
        }
        CellProblem::OtherUnit { unit, usual } => format!("is in {unit}, and other rows are in {usual}"),
        CellProblem::SecondQuantity { unit, usual } => {
            format!("is in {unit}, and other rows are in {usual}; select one quantity's rows with `where`")
        }
        CellProblem::UnexpectedUnit => {
            "has a unit, unlike the first rows; give the column's unit in `units`".to_owned()
        }
        CellProblem::NoTime => "is not a time".to_owned(),
        CellProblem::TimeOutOfRange => "is not a time of the years 1678 to 2261".to_owned(),
        CellProblem::OtherPattern { pattern } => format!("does not fit the `timestamp_format` {pattern:?}"),
        CellProblem::NoOffset => {
            "has no offset; write the zone of the clock, as `time_zone: Europe/Berlin`".to_owned()
        }
        CellProblem::SkippedTime { zone } => {
            format!("the clocks of {zone} skipped when they were put forward. {FIXED_CLOCK}")
        }
        CellProblem::RepeatedTime { zone } => format!(
            "the clocks of {zone} showed twice when they were put back, and the rows before it do not tell which is \
             meant. {FIXED_CLOCK}"
        ),
        CellProblem::CountedTime => {
            "is a number; say what it counts, as `timestamp_format: epoch_s`".to_owned()
        }
        CellProblem::UnknownTimeForm => {
            "is not a time in a known form; `timestamp_format` takes a pattern, as `%d.%m.%Y %H:%M`"
                .to_owned()
        }
        CellProblem::NoDate => "has no date".to_owned(),
        CellProblem::NoDay { order: None } => "is not a day of the calendar".to_owned(),
        CellProblem::NoDay { order: Some(order) } => {
            format!("is not a day of the calendar with `date_order: {order}`")
        }
        CellProblem::NoDateOrder => "needs `date_order: dmy`, `mdy` or `ymd`".to_owned(),
    }
}

fn of_point(problem: &PointProblem) -> String {
    match problem {
        PointProblem::NoMeasurement => "it has no measurement".to_owned(),
        PointProblem::BrokenTag => "a tag is not written as `name=value`".to_owned(),
        PointProblem::RepeatedTag => "a tag occurs twice".to_owned(),
        PointProblem::BrokenField => "a field is missing, or is not written as `name=value`".to_owned(),
        PointProblem::NoComma => "two fields have no comma between them".to_owned(),
        PointProblem::UnclosedQuote => "a quote is not closed".to_owned(),
        PointProblem::InsideString => {
            "a quote is not closed, and its string includes later points".to_owned()
        }
        PointProblem::WrongValue { field } => format!("the field {field} is no number, boolean or string"),
        PointProblem::WrongTime => "its fields are followed by something that is no time".to_owned(),
        PointProblem::TooLate { count } => {
            format!("the time {count} is beyond the year 2262; is `precision` right?")
        }
        PointProblem::TooEarly { time } => format!(
            "it is of {}; if its time counts seconds, add `precision=s` to the address, for milliseconds `precision=ms`",
            time.to_jiff()
        ),
    }
}

/// Parses a sentence that suggests adding a cell's text to `null_values`, and returns the row that it
/// describes. Returns `None` for any other sentence.
pub(super) fn parse_placeholder(why: &str) -> Option<UnreadableRow> {
    let mut rest = why.strip_suffix(NULL_VALUES)?;
    let mut file = None;
    if take(&mut rest, "`") {
        file = Some(take_until(&mut rest, "`: ")?.to_owned());
    }
    let mut channel = None;
    if take(&mut rest, PUSHED) {
        channel = Some(Channel::Push);
    } else if take(&mut rest, "topic ") {
        channel = Some(Channel::Broker { topic: take_excerpt(&mut rest, ": ")? });
    }
    let mut place = None;
    if take(&mut rest, "line ") {
        let numbers = take_until(&mut rest, ": ")?;
        place = Some(match numbers.split_once(", item ") {
            Some((line, item)) => Place { line: line.parse().ok()?, item: Some(item.parse().ok()?) },
            None => Place { line: numbers.parse().ok()?, item: None },
        });
    }
    let mut reading = None;
    if rest.starts_with('"') {
        reading = Some(take_excerpt(&mut rest, NOT_JUDGED)?);
    }
    rest = rest.strip_prefix("column ")?;
    let column = take_excerpt(&mut rest, " holds ")?;
    let text = take_excerpt(&mut rest, ", which ")?;
    let problem = match rest {
        "is not a number" => CellProblem::NoNumber,
        "is not a possible value" => CellProblem::Impossible,
        _ => return None,
    };
    Some(UnreadableRow { file, channel, place, reading, fault: RowFault::Cell { column, text, problem } })
}

/// Removes the prefix `start` from `rest`, and returns whether the prefix was there.
fn take(rest: &mut &str, start: &str) -> bool {
    let Some(after) = rest.strip_prefix(start) else { return false };
    *rest = after;
    true
}

/// Removes the text up to and including `end`, and returns the text before `end`.
fn take_until<'a>(rest: &mut &'a str, end: &str) -> Option<&'a str> {
    let (before, after) = rest.split_once(end)?;
    *rest = after;
    Some(before)
}

/// Removes a quoted text and the following `end` from the start of `rest`, and returns the text without its
/// quotes.
fn take_excerpt(rest: &mut &str, end: &str) -> Option<Excerpt> {
    let mut letters = rest.strip_prefix('"')?.chars();
    let mut text = String::new();
    loop {
        match letters.next()? {
            '"' => break,
            '\\' => text.push(unescape(&mut letters)?),
            letter => text.push(letter),
        }
    }
    *rest = letters.as_str();
    let is_cut = take(rest, "…");
    *rest = rest.strip_prefix(end)?;
    Some(Excerpt { text, is_cut })
}

/// Decodes the escape sequence after a backslash in a string that was quoted in Rust's debug format.
fn unescape(letters: &mut Chars<'_>) -> Option<char> {
    match letters.next()? {
        '0' => Some('\0'),
        'n' => Some('\n'),
        'r' => Some('\r'),
        't' => Some('\t'),
        'u' => {
            let (digits, rest) = letters.as_str().strip_prefix('{')?.split_once('}')?;
            *letters = rest.chars();
            char::from_u32(u32::from_str_radix(digits, 16).ok()?)
        }
        letter => Some(letter),
    }
}
