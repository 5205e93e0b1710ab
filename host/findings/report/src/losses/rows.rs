//! Describes a row that could not be read.

use inquisitor_model::cause::{
    CellProblem, Channel, DecimalComma, Place, PointProblem, RowFault, UnreadableRow,
};
use inquisitor_values::{Parameter, Setting};

use super::words::Words;
use crate::audience::Audience;

pub(super) fn row(row: &UnreadableRow, audience: Audience) -> Words {
    let mut start = String::new();
    if let Some(file) = &row.file {
        start += &format!("`{file}`: ");
    }
    match &row.channel {
        Some(Channel::Push) => start += "pushed rows: ",
        Some(Channel::Broker { topic }) => start += &format!("topic {topic}: "),
        None => {}
    }
    match row.place {
        Some(Place { line, item: Some(item) }) => start += &format!("line {line}, item {item}: "),
        Some(Place { line, item: None }) => start += &format!("line {line}: "),
        None => {}
    }
    if let Some(reading) = &row.reading {
        start += &format!("{reading} is not judged, because ");
    }
    fault(&row.fault, audience).after(&start)
}

fn fault(fault: &RowFault, audience: Audience) -> Words {
    match fault {
        RowFault::Cell { column, text, problem } => {
            cell(problem, audience).after(&format!("column {column} holds {text}, which "))
        }
        RowFault::RepeatedField { column } => Words::fact(format!("column {column} occurs twice")),
        RowFault::NestedValue { column } => {
            Words::advised(format!("column {column} is nested"), "name a value in it by its path, with dots")
        }
        RowFault::WrongEscape { column } => {
            Words::fact(format!("column {column} holds a text with a wrong escape"))
        }
        RowFault::TooFewFields { text, fields, usual } => {
            Words::fact(format!("{text} has {fields} fields, and other rows have {usual}"))
        }
        RowFault::WrongFieldCount { text, fields, columns, decimal_comma } => {
            let fact = format!("{text} has {fields} fields for {columns} columns");
            match decimal_comma {
                DecimalComma::Yes => Words::advised(
                    fact,
                    "the comma is both the delimiter and the decimal mark, so export the file with another delimiter",
                ),
                DecimalComma::Maybe => Words::advised(
                    fact,
                    "if the comma is the decimal mark too, export the file with another delimiter",
                ),
                DecimalComma::No => Words::fact(fact),
            }
        }
        RowFault::UnclosedQuote { text } => {
            Words::fact(format!("a quote is opened and not closed in {text}"))
        }
        RowFault::UnclosedList => Words::fact("the list is not closed, so rows may be missing"),
        RowFault::TooDeep { text, max_levels } => {
            Words::fact(format!("{text} is nested more than {max_levels} levels deep"))
        }
        RowFault::BrokenJson { text } => Words::fact(format!("{text} is broken JSON")),
        RowFault::NoObject { text } => Words::fact(format!("{text} is not a JSON object")),
        RowFault::Point { text, problem } => point(problem).after(&format!("{text} cannot be read: ")),
        RowFault::NoText { text } => Words::fact(format!("{text} is not text")),
        RowFault::NoColumn { text } => Words::advised(
            format!("{text} names no column"),
            "if it is a reading, read the column `value`; if not, add it to `null_values`",
        ),
        RowFault::NoHeader { text } => Words::advised(
            format!("{text} is no header with a declared column"),
            "if the rows have no header, name the `columns`",
        ),
        RowFault::RepeatedWithoutTime { time_column } => Words::advised(
            "several rows of the same thing have no time, so nobody knows which came when",
            format!("give each its `{time_column}`, or send them one by one"),
        ),
        RowFault::TooLarge { max_bytes } => {
            Words::fact(format!("its declared columns have more than {max_bytes} bytes"))
        }
        RowFault::Start { problem } => cell(problem, audience).after("the start is a time which "),
        RowFault::Refused { message } => Words::fact(message),
    }
}

/// Describes the problem with a cell. The text continues a sentence that ends in "holds `x`, which".
fn cell(problem: &CellProblem, audience: Audience) -> Words {
    const NULL_VALUES: &str = "if it stands for a missing reading, add it to `null_values`";
    // Some advice names a manifest parameter without giving its value. Show such advice only to manifest
    // authors, because other readers cannot follow it.
    let for_manifest = |fact: &str, advice: &str| match audience {
        Audience::Manifest => Words::advised(fact, advice),
        Audience::Flags | Audience::Form | Audience::SensorForm => Words::fact(fact),
    };
    let write = |setting: Setting| audience.setting(&setting);
    let decimal_mark =
        |setting| format!("if that is the decimal mark of all numbers, write {}", write(setting));
    let zone = |zone: &str| write(Setting::TimeZone { zone: Some(zone.to_owned()) });
    let fixed_clock =
        || format!("If the logger's clock does not change, give its offset, as {}", zone("+01:00"));
    let date_order = |order: &str| write(Setting::DateOrder { order: order.to_owned() });
    match problem {
        CellProblem::NoNumber => for_manifest("is not a number", NULL_VALUES),
        CellProblem::Impossible => for_manifest("is not a possible value", NULL_VALUES),
        CellProblem::NoBoolean => Words::fact("is not true or false"),
        CellProblem::NoBase64 => Words::fact("is not base64"),
        CellProblem::NoInteger => {
            for_manifest("is not an integer of 64 bits", "declare the column in `types` as `number`")
        }
        CellProblem::HasComma => Words::advised("has a comma", decimal_mark(Setting::DecimalComma)),
        CellProblem::HasPoint => Words::advised("has a point", decimal_mark(Setting::DecimalPoint)),
        CellProblem::OtherUnit { unit, usual } => {
            Words::fact(format!("is in {unit}, and other rows are in {usual}"))
        }
        CellProblem::SecondQuantity { unit, usual } => for_manifest(
            &format!("is in {unit}, and other rows are in {usual}"),
            "select one quantity's rows with `where`",
        ),
        CellProblem::UnexpectedUnit => Words::advised(
            "has a unit, unlike the first rows",
            format!("give the column's unit in {}", audience.parameter(Parameter::Units)),
        ),
        CellProblem::NoTime => Words::fact("is not a time"),
        CellProblem::TimeOutOfRange => Words::fact("is not a time of the years 1678 to 2261"),
        CellProblem::OtherPattern { pattern } => Words::fact(format!(
            "does not fit the {} {pattern:?}",
            audience.parameter(Parameter::TimestampFormat)
        )),
        CellProblem::NoOffset => Words::advised(
            "has no offset",
            format!("write the zone of the clock, as {}", zone("Europe/Berlin")),
        ),
        CellProblem::SkippedTime { zone } => {
            Words::fact(format!("the clocks of {zone} skipped when they were put forward. {}", fixed_clock()))
        }
        CellProblem::RepeatedTime { zone } => Words::fact(format!(
            "the clocks of {zone} showed twice when they were put back, and the rows before it do not tell which is \
             meant. {}",
            fixed_clock()
        )),
        CellProblem::CountedTime => {
            let seconds = write(Setting::TimestampFormat { format: "epoch_s".to_owned() });
            Words::advised("is a number", format!("say what it counts, as {seconds}"))
        }
        CellProblem::UnknownTimeForm => for_manifest(
            "is not a time in a known form",
            "`timestamp_format` takes a pattern, as `%d.%m.%Y %H:%M`",
        ),
        CellProblem::NoDate => Words::fact("has no date"),
        CellProblem::NoDay { order: None } => Words::fact("is not a day of the calendar"),
        CellProblem::NoDay { order: Some(order) } => {
            Words::fact(format!("is not a day of the calendar with {}", date_order(order)))
        }
        CellProblem::NoDateOrder => Words::fact(format!("needs {}, `mdy` or `ymd`", date_order("dmy"))),
    }
}

fn point(problem: &PointProblem) -> Words {
    match problem {
        PointProblem::NoMeasurement => Words::fact("it has no measurement"),
        PointProblem::BrokenTag => Words::fact("a tag is not written as `name=value`"),
        PointProblem::RepeatedTag => Words::fact("a tag occurs twice"),
        PointProblem::BrokenField => Words::fact("a field is missing, or is not written as `name=value`"),
        PointProblem::NoComma => Words::fact("two fields have no comma between them"),
        PointProblem::UnclosedQuote => Words::fact("a quote is not closed"),
        PointProblem::InsideString => {
            Words::fact("a quote is not closed, and its string includes later points")
        }
        PointProblem::WrongValue { field } => {
            Words::fact(format!("the field {field} is no number, boolean or string"))
        }
        PointProblem::WrongTime => Words::fact("its fields are followed by something that is no time"),
        PointProblem::TooLate { count } => {
            Words::advised(format!("the time {count} is beyond the year 2262"), "is `precision` right?")
        }
        PointProblem::TooEarly { time } => Words::advised(
            format!("it is of {}", time.to_jiff()),
            "if its time counts seconds, add `precision=s` to the address, for milliseconds `precision=ms`",
        ),
    }
}
