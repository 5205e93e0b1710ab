//! Describes the cause of a data loss in words.

use inquisitor_model::cause::{Cause, MAX_WHY, MessageProblem};
use inquisitor_model::explanation::{self, Explanation, Piece};
use inquisitor_model::legacy;
use inquisitor_values::text::escape;

use super::words::Words;
use super::{paging, rows};
use crate::audience::Audience;

impl Audience {
    /// Formats an error or an assumption that the file parser reported, with the advice phrased for this
    /// audience.
    pub fn explain(self, explanation: &Explanation) -> String {
        let mut text = String::new();
        for piece in explanation.pieces() {
            match piece {
                Piece::Text(words) => text += words,
                Piece::ForManifest(words) if self == Self::Manifest => text += words,
                Piece::ForManifest(_) => {}
                Piece::Setting(setting) => text += &self.setting(setting),
                Piece::Parameter(parameter) => text += &self.parameter(*parameter),
                Piece::Cause(cause) => text += &words(cause, self).sentence(),
            }
        }
        text
    }

    /// Rephrases the advice in `stored` for this audience. `stored` is a sentence that an earlier version
    /// saved as plain text, without structured fields.
    pub fn words(self, stored: &str) -> String {
        self.explain(&explanation::legacy::parse(stored))
    }
}

/// Explains why data were lost and what the audience can do about it. The text is short and has no control
/// characters.
pub fn cause(cause: &Cause, audience: Audience) -> String {
    let words = words(cause, audience);
    // Omit the advice for users of the sensor forms, because no field of those forms can prevent a loss.
    let text = if audience == Audience::SensorForm { words.fact } else { words.sentence() };
    shown(&text)
}

/// Like [`cause`], without any advice.
pub(crate) fn fact(cause: &Cause) -> String {
    let fact = words(cause, Audience::Manifest).fact;
    match cause {
        // These causes hold a ready-made sentence, so any advice has to be cut from its text.
        Cause::Failed { .. } | Cause::Reported { .. } | Cause::Sentence { .. } => {
            shown(legacy::losses::without_advice(&fact))
        }
        _ => shown(&fact),
    }
}

/// Escapes a text, and cuts it if it is too long.
fn shown(text: &str) -> String {
    escape(text, MAX_WHY)
}

fn words(cause: &Cause, audience: Audience) -> Words {
    match cause {
        Cause::UnreadableRow(row) => rows::row(row, audience),
        Cause::UnreadableMessage { topic, problem } => {
            message(problem).after(&format!("a message of `{topic}` cannot be read: "))
        }
        Cause::MissingPages { problem } => paging::problem(problem),
        Cause::Failed { message } => Words::fact(message),
        // A plugin receives the file parser's errors as text and may report one again. That text has advice
        // for manifest authors, so rephrase it for this audience.
        Cause::Reported { message: text } | Cause::Sentence { text } => Words::fact(audience.words(text)),
        Cause::DriverChanged => Words::fact("the host stopped, or the cluster's leader changed"),
        Cause::StoppedWhileListening => Words::fact("a host stopped while it listened"),
        Cause::WatchStopped => Words::fact("the watch was not running"),
        Cause::SiteStoreFull => Words::fact("the site's store was full before its link returned"),
        Cause::SiteHasDeleted => Words::fact("the site had deleted them when this host asked for them again"),
        Cause::SiteClockUnknown => {
            Words::fact("the site's clock was not set, so its readings may be later than they are dated")
        }
        Cause::Damaged => Words::fact("the stored readings are damaged or missing"),
        Cause::InstrumentFailed => Words::fact("the instrument failed on them"),
        Cause::SettingFailed { step } => Words::advised(
            format!("the step {step} failed to set a device"),
            "mend the cause, and submit the manifest again with `--replace`",
        ),
        Cause::NoRoom => Words::advised(
            "this host has no room for all messages between two rounds",
            "shorten `probeInterval`, or name fewer topics",
        ),
        Cause::InputOverflow { device } => {
            Words::advised(format!("{device} sent more than the host keeps"), "shorten `probeInterval`")
        }
        Cause::InputUnread { device } => Words::advised(
            format!("the plugin did not read all that {device} sent"),
            "use a version that reads the device with the SDK's `Listener`",
        ),
        Cause::NotConnected => Words::fact("the instrument failed or was not connected"),
        Cause::QueueFull => Words::advised(
            "the broker's queue may have overflowed while nobody listened",
            "if it is larger, set `max_queued_messages`",
        ),
        Cause::Burst { max_queued } => Words::advised(
            format!(
                "more than {max_queued} messages came in one burst, so the broker's queue may have overflowed"
            ),
            "if the queue is larger, set `max_queued_messages`",
        ),
        Cause::KeptByBroker { expiry: None } => Words::fact("the broker keeps the messages"),
        Cause::KeptByBroker { expiry: Some(expiry) } => {
            Words::fact(format!("the broker keeps the messages for {} s", expiry.as_secs()))
        }
        Cause::Expired { expiry } => Words::fact(format!(
            "nobody listened for longer than the {} s after which messages expire at the broker",
            expiry.as_secs()
        )),
    }
}

fn message(problem: &MessageProblem) -> Words {
    match problem {
        MessageProblem::TooLarge { max_bytes } => {
            Words::fact(format!("it is larger than {}", size(*max_bytes)))
        }
        MessageProblem::RowsTooLarge { max_bytes } => Words::advised(
            format!("unpacked and as JSON lines, the rows may have {max_bytes} bytes"),
            "send fewer at once",
        ),
        MessageProblem::ValuesTooLarge { max_bytes } => {
            Words::fact(format!("its values take more than {}", size(*max_bytes)))
        }
        MessageProblem::BrokenGzip { message } => Words::fact(format!("the body is no gzip: {message}")),
        MessageProblem::NoText => Words::fact("it is no text"),
        MessageProblem::BrokenJson { text, message } => {
            Words::fact(format!("`{text}` is broken JSON: {message}"))
        }
    }
}

fn size(bytes: usize) -> String {
    if bytes >= 1 << 20 { format!("{} MiB", bytes >> 20) } else { format!("{} KiB", bytes >> 10) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_sentence_gets_options_in_place_of_parameters() {
        for (sentence, expected) in [
            ("The first is \"a; b\"; if it is missing, add it to `null_values`.", "The first is \"a; b\"."),
            ("it has no offset; write `time_zone: \"+01:00\"`", "it has no offset; write --time-zone +01:00"),
            ("it is torn; `timestamp_format` takes a pattern, as `%d`", "it is torn"),
            ("write `decimal: comma`", "write --read decimal=comma"),
            ("write `types: { \"Log time\": text }`", "write --ignore-column 'Log time'"),
            ("write `null_values: [-127]`", "write --null-value -127"),
            (
                "write `falsification: { axioms: [{ quantity: temperature, frozen: 1h }] }`",
                "write --stuck 1h",
            ),
            ("there is no file `a.csv`, only a `", "there is no file `a.csv`, only a `"),
        ] {
            assert_eq!(Audience::Flags.words(sentence), expected);
            assert_eq!(Audience::Manifest.words(sentence), sentence);
        }
        assert_eq!(Audience::Form.words("write `max_gap: 2h`."), "write “Longest gap” 2h.");
        assert_eq!(Audience::Form.option("min"), "“Lowest value”");
    }
}
