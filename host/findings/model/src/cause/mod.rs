//! The causes of lost data. The `report` crate turns a cause into text for users.

mod excerpt;
mod paging;
mod row;

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

pub use crate::cause::excerpt::Excerpt;
pub use crate::cause::paging::{MAX_SIMILAR, PagingProblem};
pub use crate::cause::row::{
    CellProblem, Channel, DecimalComma, Place, PointProblem, RowFault, UnreadableRow,
};

/// The length limit in bytes for a cause's sentence, and for each text in a cause.
pub const MAX_WHY: usize = 300;

/// Why data were lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Cause {
    /// A cell or a row could not be read.
    UnreadableRow(Box<UnreadableRow>),
    /// A message from a broker could not be read at all.
    UnreadableMessage {
        /// The topic on which the message was published.
        topic: String,
        /// Why the message could not be read.
        problem: MessageProblem,
    },
    /// Pages of an API's answer may be missing.
    MissingPages {
        /// The evidence that pages may be missing.
        problem: PagingProblem,
    },
    /// A connection, a server or a step failed.
    Failed {
        /// The message of the failure.
        message: String,
    },
    /// The instrument itself reported the loss.
    Reported {
        /// The instrument's description of the loss.
        message: String,
    },
    /// No host was listening between rounds, because the host stopped or the cluster's leader changed.
    DriverChanged,
    /// The watch had ended, and was submitted again later.
    WatchStopped,
    /// The host had stored the readings, but their file is damaged or missing.
    Damaged,
    /// A site's store was full before the site could forward the readings.
    SiteStoreFull,
    /// A centre was restored from a backup, and its site had already deleted the later readings.
    SiteHasDeleted,
    /// A site's clock was not set between two power cuts, so only the order and the bounds of its readings are known.
    SiteClockUnknown,
    /// A host stopped during a listening window, while it was collecting messages.
    StoppedWhileListening,
    /// The messages of a listening window arrived, but the instrument failed while processing them.
    InstrumentFailed,
    /// A step of a watch failed to set a device, so the readings after it may be those of another state.
    SettingFailed {
        /// The name of that step.
        step: String,
    },
    /// The host did not have enough memory for all the messages that arrived between two rounds.
    NoRoom,
    /// A device sent more than the host keeps for its plugin.
    InputOverflow {
        /// The device's address, or the name of its serial port.
        device: String,
    },
    /// A device sent something between two rounds, and its plugin did not read that.
    InputUnread {
        /// The name of the serial port.
        device: String,
    },
    /// A device sends by itself, and its instrument failed or had to be opened again.
    NotConnected,
    /// The broker delivered as many stored messages as its queue can hold, so it may have dropped further
    /// messages.
    QueueFull,
    /// More messages came at once than the broker's queue holds.
    Burst {
        /// The size of the queue.
        max_queued: u64,
    },
    /// The host stopped listening cleanly, and the broker keeps the messages for the next listener. Nothing
    /// is lost yet.
    KeptByBroker {
        /// The time in nanoseconds after which messages expire at the broker. Absent if they do not expire.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expiry: Option<TimeSpan>,
    },
    /// No host was listening for so long that messages could expire at the broker.
    Expired {
        /// The time in nanoseconds after which messages expire at the broker.
        expiry: TimeSpan,
    },
    /// The cause was stored by another version of the host, and this version can read only its sentence.
    Sentence {
        /// The stored sentence that describes the cause.
        text: String,
    },
}

/// Why a message could not be read at all.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum MessageProblem {
    /// The message is larger than the host accepts.
    TooLarge {
        /// The maximum size of a message in bytes.
        max_bytes: usize,
    },
    /// The message is too large after it is unpacked or converted.
    RowsTooLarge {
        /// The maximum size of a message's rows in bytes.
        max_bytes: usize,
    },
    /// The values that an instrument selects from the message are too large.
    ValuesTooLarge {
        /// The maximum size of the selected values in bytes.
        max_bytes: usize,
    },
    /// The message starts like gzip data but cannot be unpacked.
    BrokenGzip {
        /// The decoder's error.
        message: String,
    },
    /// The message is not valid UTF-8.
    NoText,
    /// The message starts like JSON but cannot be parsed.
    BrokenJson {
        /// The beginning of the message.
        text: String,
        /// The parser's error.
        message: String,
    },
}

/// Why a round of a step was not run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum SkipReason {
    /// The inquiry was stopped before the step could run. This does not count as a failure of the instrument.
    InquiryStopped,
    /// The step is the cleanup of a watch that goes on after an edit.
    WatchEdited,
    /// Any other reason. No logic depends on the text.
    Other(String),
}

impl From<UnreadableRow> for Cause {
    fn from(row: UnreadableRow) -> Self {
        Self::UnreadableRow(Box::new(row))
    }
}

impl From<RowFault> for Cause {
    fn from(fault: RowFault) -> Self {
        UnreadableRow::new(fault).into()
    }
}

impl From<PagingProblem> for Cause {
    fn from(problem: PagingProblem) -> Self {
        Self::MissingPages { problem }
    }
}

impl Cause {
    /// Returns mutable references to all texts in the cause, so that they can be redacted or shortened. The
    /// texts may come from a server, a file or a plugin, and so may hold secrets.
    pub fn texts(&mut self) -> Vec<&mut String> {
        match self {
            Self::UnreadableRow(row) => row.texts(),
            Self::UnreadableMessage { topic, problem } => match problem {
                MessageProblem::BrokenGzip { message } => vec![topic, message],
                MessageProblem::BrokenJson { text, message } => vec![topic, text, message],
                MessageProblem::TooLarge { .. }
                | MessageProblem::RowsTooLarge { .. }
                | MessageProblem::ValuesTooLarge { .. }
                | MessageProblem::NoText => vec![topic],
            },
            Self::MissingPages { problem } => problem.texts(),
            Self::Failed { message } | Self::Reported { message } => vec![message],
            Self::Sentence { text } => vec![text],
            Self::SettingFailed { step } => vec![step],
            Self::InputOverflow { device } | Self::InputUnread { device } => {
                vec![device]
            }
            Self::DriverChanged
            | Self::WatchStopped
            | Self::Damaged
            | Self::SiteStoreFull
            | Self::SiteHasDeleted
            | Self::SiteClockUnknown
            | Self::StoppedWhileListening
            | Self::InstrumentFailed
            | Self::NoRoom
            | Self::NotConnected
            | Self::QueueFull
            | Self::Burst { .. }
            | Self::KeptByBroker { .. }
            | Self::Expired { .. } => Vec::new(),
        }
    }

    /// Truncates each text to [`MAX_WHY`] bytes. Redact secrets before calling this, because redaction may
    /// not recognize a truncated secret.
    pub fn shorten(&mut self) {
        if let Self::MissingPages { problem: PagingProblem::NoNext { similar, .. } } = self {
            similar.truncate(MAX_SIMILAR);
        }
        for text in self.texts() {
            inquisitor_values::text::truncate(text, MAX_WHY);
        }
    }

    /// Whether the cause is a cell whose text may be a logger's code for a missing reading.
    pub fn may_be_placeholder(&self) -> bool {
        self.cell_without_number().is_some()
    }

    fn cell_without_number(&self) -> Option<&Excerpt> {
        let Self::UnreadableRow(row) = self else { return None };
        match &row.fault {
            RowFault::Cell { text, problem: CellProblem::NoNumber | CellProblem::Impossible, .. } => {
                Some(text)
            }
            _ => None,
        }
    }

    /// Returns the text of an unreadable cell, if the text may mean a missing reading and can be written in a
    /// manifest.
    pub(crate) fn placeholder(&self) -> Option<&str> {
        let text = self.cell_without_number()?;
        // Control characters indicate damaged data. A manifest would interpret `${` as a reference to a
        // secret.
        if text.is_cut || text.text.contains(char::is_control) || text.text.contains("${") {
            return None;
        }
        Some(&text.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cell(text: &str, problem: CellProblem) -> Cause {
        RowFault::Cell { column: Excerpt::of("t"), text: Excerpt::of(text), problem }.into()
    }

    #[test]
    fn a_placeholder_is_proposed_only_if_its_whole_text_is_known() {
        assert_eq!(cell("E \"4\"", CellProblem::NoNumber).placeholder(), Some("E \"4\""));
        assert_eq!(cell("E04", CellProblem::NoTime).placeholder(), None);
        for text in ["long".repeat(20).as_str(), "${A}", "\0\0"] {
            assert_eq!(cell(text, CellProblem::NoNumber).placeholder(), None, "{text}");
        }
    }

    #[test]
    fn long_texts_are_cut_between_characters() {
        let problem = MessageProblem::BrokenGzip { message: "ä".repeat(MAX_WHY) };
        let mut cause = Cause::UnreadableMessage { topic: format!("a{}", "ä".repeat(MAX_WHY)), problem };
        cause.shorten();
        for text in cause.texts() {
            assert!(text.len() <= MAX_WHY + '…'.len_utf8() && text.ends_with('…'), "{text}");
        }
    }
}
