//! The phrases that describe data that were not read.

use inquisitor_model::cause::{Cause, MAX_WHY};
use inquisitor_model::format::{counted_as, elapsed};
use inquisitor_model::loss::{Loss, LostData, Part};
use inquisitor_values::text::escape;

use super::reader::Reader;

/// What was lost and when, such as `the messages of 3 s from 2 Mar 2026 08:00 UTC`.
pub(crate) fn data(lost: &LostData, reader: Reader<'_>) -> String {
    let length = elapsed(lost.length());
    let from = reader.time(lost.from);
    let until = reader.time(lost.until);
    match lost.what {
        Part::Message if lost.longest.is_none() || lost.count.is_some() => {
            format!("{} {}", rows(lost.count.unwrap_or(1)), when(lost, reader))
        }
        _ if lost.longest.is_some() => format!("data of up to {length} at a time between {from} and {until}"),
        Part::Page if lost.is_open() => format!("the rest of an answer at {until}"),
        Part::Page => format!("some rows of the {length} from {from}"),
        Part::Window | Part::Message => format!("the messages of {length} from {from}"),
        Part::Stop => format!("the readings of {length} from {from}"),
        Part::Round => format!("the rows of {length} from {from}"),
    }
}

/// The number of unreadable rows, with the time of the first if the rows have times.
pub(super) fn unreadable_rows(count: u64, first: Option<&LostData>, reader: Reader<'_>) -> String {
    match first {
        None => rows(count),
        Some(first) if count == 1 => format!("{} {}", rows(count), when(first, reader)),
        Some(first) => format!("{}, the first {}", rows(count), when(first, reader)),
    }
}

/// Why the data were lost.
pub(super) fn cause(loss: &Loss, reader: Reader<'_>) -> String {
    match &loss.cause {
        // This legacy cause has its times and advice embedded in the text, so the text must be rewritten for
        // the reader. All other causes keep them in fields.
        Cause::Sentence { text } => reader.stored_sentence(&escape(text, MAX_WHY)),
        cause => crate::losses::cause(cause, reader.audience),
    }
}

fn rows(count: u64) -> String {
    match count {
        1 => "a row or message".to_owned(),
        _ => counted_as(count, "row or message", "rows or messages"),
    }
}

fn when(lost: &LostData, reader: Reader<'_>) -> String {
    if lost.from == lost.until {
        format!("at {}", reader.time(lost.from))
    } else if lost.is_open() {
        format!("before {}", reader.time(lost.until))
    } else {
        format!("between {} and {}", reader.time(lost.from), reader.time(lost.until))
    }
}
