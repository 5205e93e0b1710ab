//! Writes and parses the stored sentence that describes the cause of a loss.
//!
//! A record or a marker stores a cause in two fields: `why` holds a sentence, and `why_detail` holds the
//! typed cause. Earlier releases read and write only `why`.

use std::fmt;

use inquisitor_values::text::push_escaped;
use inquisitor_values::{Failure, TimeSpan};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::rows;
use crate::cause::Excerpt;
use crate::cause::PagingProblem;
use crate::cause::{Cause, MAX_WHY, MessageProblem, SkipReason};
use crate::detail::or_default;

/// The start of the sentence for messages that the broker keeps. When an earlier release takes over an
/// inquiry, it parses the broker's expiry time from the text after this prefix.
const KEPT: &str = "the broker keeps the messages";
/// The stored reason for a step that was skipped because its inquiry was stopped. Earlier releases check for
/// exactly this text, so that they do not archive the skipped round as failed.
const INQUIRY_STOPPED: &str = "the inquiry was stopped before it ended";
/// The stored reason for a cleanup that was skipped because an edit replaced its inquiry.
const WATCH_EDITED: &str = "the watch was edited, and goes on";
/// The prefix of the error message of a failed source.
pub const SOURCE_FAILED: &str = "substrate: ";

const ALL_AT_ONCE: &str = "request all rows at once";
const ONE_PAGE: &str = "write `next: false` to read only the first page";

/// The JSON form of a cause.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredCause {
    /// The cause, such as `mqtt://broker closed the connection`.
    why: String,
    /// The cause as a code with fields. It is missing if an earlier version recorded the loss.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "or_default")]
    why_detail: Option<Cause>,
}

/// Writes a cause as `why` and `why_detail`, for `#[serde(flatten, with)]`.
///
/// # Errors
/// Returns the serializer's errors.
pub fn serialize<S: Serializer>(cause: &Cause, serializer: S) -> Result<S::Ok, S::Error> {
    let why_detail = match cause {
        Cause::Sentence { .. } => None,
        _ => Some(cause.clone()),
    };
    StoredCause { why: stored_sentence(cause), why_detail }.serialize(serializer)
}

/// Reads a cause from `why_detail`, or else from `why`.
///
/// # Errors
/// If there is no `why`.
pub fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Cause, D::Error> {
    let StoredCause { why, why_detail } = StoredCause::deserialize(deserializer)?;
    Ok(why_detail.unwrap_or_else(|| parse(why)))
}

/// Returns the sentence for a cause in its stored form: shortened, and without control characters.
pub fn stored_sentence(cause: &Cause) -> String {
    let mut stored = String::new();
    for character in sentence(cause).trim_end_matches(['\n', '\r']).chars() {
        let start = stored.len();
        push_escaped(&mut stored, character);
        // Earlier releases cut at this very byte, even inside a word, and stored records must keep their digests.
        if stored.len() > MAX_WHY {
            stored.truncate(start);
            stored.push('…');
            break;
        }
    }
    stored
}

/// Returns whether two causes are equal or have the same stored sentence, which is how earlier releases
/// compare them. This matters because either cause may have been stored as only a sentence.
pub(crate) fn is_same(one: &Cause, other: &Cause) -> bool {
    one == other || stored_sentence(one) == stored_sentence(other)
}

/// Returns the sentence that describes a cause, without shortening it.
pub fn sentence(cause: &Cause) -> String {
    match cause {
        Cause::UnreadableRow(row) => rows::sentence(row),
        Cause::UnreadableMessage { topic, problem } => {
            format!("a message of `{topic}` cannot be read: {}", of_message(problem))
        }
        Cause::MissingPages { problem } => of_pages(problem),
        Cause::Failed { message } | Cause::Reported { message } => message.clone(),
        Cause::DriverChanged => "the host stopped, or the cluster's leader changed".to_owned(),
        Cause::StoppedWhileListening => "a host stopped while it listened".to_owned(),
        Cause::WatchStopped => "the watch was not running".to_owned(),
        Cause::Damaged => "the stored readings are damaged or missing".to_owned(),
        Cause::SiteStoreFull => "the site's store was full".to_owned(),
        Cause::SiteHasDeleted => "the site had deleted them".to_owned(),
        Cause::SiteClockUnknown => "the site's clock was not set".to_owned(),
        Cause::InstrumentFailed => "the instrument failed on them".to_owned(),
        Cause::SettingFailed { step } => format!("the step {step} failed to set a device"),
        Cause::InputOverflow { device } => format!("{device} sent more than the host keeps"),
        Cause::InputUnread { device } => format!("the plugin did not read all that {device} sent"),
        Cause::NotConnected => "the instrument failed or was not connected".to_owned(),
        Cause::NoRoom => {
            "this host has no room for all messages between two rounds; shorten `probeInterval`, or name \
                          fewer topics"
                .to_owned()
        }
        Cause::QueueFull => {
            "the broker's queue may have overflowed while nobody listened; if it is larger, set \
                             `max_queued_messages`"
                .to_owned()
        }
        Cause::Burst { max_queued } => format!(
            "more than {max_queued} messages came in one burst, so the broker's queue may have overflowed; if the queue is \
             larger, set `max_queued_messages`"
        ),
        Cause::KeptByBroker { expiry: None } => KEPT.to_owned(),
        Cause::KeptByBroker { expiry: Some(expiry) } => format!("{KEPT} for {} s", expiry.as_secs()),
        Cause::Expired { expiry } => format!(
            "nobody listened for longer than the {} s after which messages expire at the broker",
            expiry.as_secs()
        ),
        Cause::Sentence { text } => text.clone(),
    }
}

fn of_message(problem: &MessageProblem) -> String {
    match problem {
        MessageProblem::TooLarge { max_bytes } if *max_bytes >= 1 << 20 => {
            format!("it is larger than {} MiB", max_bytes >> 20)
        }
        MessageProblem::TooLarge { max_bytes } => format!("it is larger than {} KiB", max_bytes >> 10),
        MessageProblem::RowsTooLarge { max_bytes } => {
            format!("unpacked and as JSON lines, the rows may have {max_bytes} bytes; send fewer at once")
        }
        MessageProblem::ValuesTooLarge { max_bytes } => {
            format!("its values take more than {} MiB", max_bytes >> 20)
        }
        MessageProblem::BrokenGzip { message } => format!("the body is no gzip: {message}"),
        MessageProblem::NoText => "it is no text".to_owned(),
        MessageProblem::BrokenJson { text, message } => format!("`{text}` is broken JSON: {message}"),
    }
}

fn of_pages(problem: &PagingProblem) -> String {
    let fact = match problem {
        PagingProblem::TooFewRows { sign, announced, read } => {
            format!("{} announces {announced} rows, and the host read {read}", named(sign))
        }
        PagingProblem::TooFewPages { sign, announced, read } => {
            format!("{} announces {announced} pages, and the host read {read}", named(sign))
        }
        PagingProblem::Unreachable { sign } => {
            format!("{} announces another page, which the host cannot request", named(sign))
        }
        PagingProblem::NextIsNoAddress => "the member that `next` names is no address".to_owned(),
        PagingProblem::TokenIgnored { header } => format!(
            "the header `{header}` announces another page, and the server ignores the host's request for it"
        ),
        PagingProblem::Loop => "the answer leads back to a page that the host has read".to_owned(),
        PagingProblem::EmptyPages { count } => {
            format!("the answer announces another page after {count} empty ones")
        }
        PagingProblem::Partial { message } => format!("the answer may be partial, and {message}"),
        PagingProblem::NotFollowed { sign, is_address, next } => {
            return not_followed(sign, *is_address, next.as_deref());
        }
        PagingProblem::NoNext { next, similar } => {
            let similar = match similar.as_slice() {
                [] => String::new(),
                _ => format!(" (similar members: `{}`)", similar.join("`, `")),
            };
            return format!(
                "the answer has nothing at `{next}`, which `next` names{similar}; correct `next`, or {ONE_PAGE}"
            );
        }
        PagingProblem::WrongAddress { address, message } => {
            return format!("the next page `{address}`: {message}");
        }
        PagingProblem::OtherScheme { address, scheme } => {
            return format!("the next page `{address}` is not reached over {scheme}, as this one");
        }
        PagingProblem::TooManyPages { max_pages } => {
            return format!("there are more than {max_pages} pages; request fewer rows, or larger pages");
        }
        PagingProblem::CannotJoin => {
            return format!(
                "there is a next page, but the host can join only pages of text, and none in UTF-16; request JSON or CSV, \
                 or {ONE_PAGE}"
            );
        }
        PagingProblem::DamagedJson { page, message } => {
            return format!("{page}: the JSON is damaged, so rows or pages may be missing: {message}");
        }
    };
    format!("{fact}; {ALL_AT_ONCE}, or {ONE_PAGE}")
}

fn not_followed(sign: &str, is_address: bool, next: Option<&str>) -> String {
    let fact = match next {
        None => format!("the answer announces another page at `{sign}`"),
        Some(next) => format!("the answer has nothing at `{next}`, which `next` names, but it has `{sign}`"),
    };
    let is_plain = sign.chars().all(|letter| letter.is_ascii_alphanumeric() || "/_-.@~".contains(letter));
    let advice = if !is_address {
        format!("the host can follow only the address of a page, so {ALL_AT_ONCE}")
    } else if is_plain {
        format!("write `next: {sign}` to follow it")
    } else {
        format!("write `next: {}` to follow it", Excerpt::of(sign))
    };
    format!("{fact}; {advice}, or {ONE_PAGE}")
}

fn named(sign: &str) -> String {
    if sign.starts_with('/') { format!("the member `{sign}`") } else { format!("the header `{sign}`") }
}

/// Parses a stored sentence into a cause. Only causes that affect the program's behavior are recognized. Any
/// other text becomes `Cause::Sentence`.
fn parse(why: String) -> Cause {
    let cause = parse_kept(&why).or_else(|| rows::parse_placeholder(&why).map(Cause::from));
    match cause {
        // The loss may be stored again, so accept the parsed cause only if it produces the same sentence.
        Some(cause) if sentence(&cause) == why => cause,
        _ => Cause::Sentence { text: why },
    }
}

fn parse_kept(why: &str) -> Option<Cause> {
    let expiry = match why.strip_prefix(KEPT)? {
        "" => None,
        rest => Some(TimeSpan::from_secs(rest.strip_prefix(" for ")?.strip_suffix(" s")?.parse().ok()?)),
    };
    Some(Cause::KeptByBroker { expiry })
}

/// Converts a source's failure into the cause of a loss. Removes the prefix [`SOURCE_FAILED`] from the
/// failure's message.
pub fn of_failure(failure: &Failure) -> Cause {
    let message = match failure {
        Failure::Unavailable { message, .. } | Failure::Failed { message } => {
            message.trim_start_matches(SOURCE_FAILED).to_owned()
        }
        other => other.to_string(),
    };
    Cause::Failed { message }
}

/// Returns the first part of a stored sentence, which states the fact, without the advice after the
/// semicolon.
pub fn without_advice(sentence: &str) -> &str {
    sentence.split_once("; ").map_or(sentence, |(fact, _)| fact)
}

impl From<String> for SkipReason {
    fn from(stored: String) -> Self {
        match stored.as_str() {
            INQUIRY_STOPPED => Self::InquiryStopped,
            WATCH_EDITED => Self::WatchEdited,
            _ => Self::Other(stored),
        }
    }
}

impl From<SkipReason> for String {
    fn from(reason: SkipReason) -> Self {
        reason.to_string()
    }
}

impl fmt::Display for SkipReason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::InquiryStopped => formatter.write_str(INQUIRY_STOPPED),
            Self::WatchEdited => formatter.write_str(WATCH_EDITED),
            Self::Other(reason) => formatter.write_str(reason),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::cause::{CellProblem, RowFault};

    fn read(json: &Value) -> Cause {
        deserialize(json).unwrap()
    }

    fn write(cause: &Cause) -> Value {
        serialize(cause, serde_json::value::Serializer).unwrap()
    }

    #[test]
    fn the_mark_of_a_handover_is_read_and_written_as_released_programs_do() {
        for (why, expiry) in [
            ("the broker keeps the messages", None),
            ("the broker keeps the messages for 60 s", Some(TimeSpan::MINUTE)),
        ] {
            assert_eq!(read(&json!({ "why": why })), Cause::KeptByBroker { expiry });
            assert_eq!(write(&Cause::KeptByBroker { expiry })["why"], why);
        }
    }

    #[test]
    fn a_cell_that_may_be_a_placeholder_is_recognized() {
        const HINT: &str = "; if it stands for a missing reading, add it to `null_values`";
        for place in [
            "line 6: ",
            "`a: b.csv`: line 6, item 2: ",
            "pushed rows: line 1: ",
            r#"topic "a/\u{200b}b"…: "#,
            r#"line 6: "4.5" is not judged, because "#,
        ] {
            let why = format!(r#"{place}column "t" holds "E \"4\"", which is not a number{HINT}"#);
            let cause = read(&json!({ "why": why }));
            let Cause::UnreadableRow(row) = &cause else { panic!("{cause:?}") };
            let expected = RowFault::Cell {
                column: Excerpt::of("t"),
                text: Excerpt::of("E \"4\""),
                problem: CellProblem::NoNumber,
            };
            assert_eq!(row.fault, expected);
            assert_eq!(write(&cause)["why"], why);
        }
    }

    #[test]
    fn any_other_sentence_is_stored_again_as_it_was() {
        let cut = format!("{}…", "a".repeat(MAX_WHY));
        for why in ["mqtt://broker closed the connection", "the broker keeps the messages for +1 s", &cut, ""]
        {
            let stored = json!({ "why": why });
            assert_eq!(read(&stored), Cause::Sentence { text: why.to_owned() });
            assert_eq!(write(&read(&stored)), stored);
        }
    }

    #[test]
    fn the_fields_count_and_an_unknown_code_leaves_the_sentence() {
        let known =
            json!({ "why": "any words", "why_detail": { "code": "burst", "max_queued": 9, "new": 1 } });
        assert_eq!(read(&known), Cause::Burst { max_queued: 9 });
        for detail in
            [json!({ "code": "new" }), json!({ "code": "missing_pages", "problem": { "code": "new" } })]
        {
            let unknown = json!({ "why": "any words", "why_detail": detail });
            assert_eq!(read(&unknown), Cause::Sentence { text: "any words".to_owned() });
        }
    }

    #[test]
    fn a_stored_sentence_is_short_and_has_no_control_characters() {
        let cause = Cause::Failed { message: format!("\u{1b}{}", "a".repeat(MAX_WHY)) };
        let why = stored_sentence(&cause);
        assert!(why.starts_with("\\u{1b}a") && why.ends_with('…') && why.len() == MAX_WHY + '…'.len_utf8());
        assert!(is_same(&cause, &Cause::Sentence { text: why }));
    }

    #[test]
    fn a_stop_is_told_from_other_reasons_to_skip_a_round() {
        let stored = json!("the inquiry was stopped before it ended");
        assert_eq!(SkipReason::deserialize(&stored).unwrap(), SkipReason::InquiryStopped);
        assert_eq!(json!(SkipReason::InquiryStopped), stored);
        assert_eq!(
            SkipReason::deserialize(json!("no need")).unwrap(),
            SkipReason::Other("no need".to_owned())
        );
    }
}
