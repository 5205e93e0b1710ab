//! Why data were lost. `report` words a cause for its reader.

use inquisitor_values::TimeSpan;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::excerpt::Excerpt;
use super::paging::{MAX_SIMILAR, PagingProblem};
use super::row::{CellProblem, RowFault, UnreadableRow};

/// The most bytes that are kept of a cause's sentence, and of each text in a cause.
pub const MAX_WHY: usize = 300;

/// Why data were lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
#[schemars(rename = "LossCause")]
pub enum Cause {
    /// A cell or a row could not be read.
    UnreadableRow(Box<UnreadableRow>),
    /// Nothing of a broker's message could be read.
    UnreadableMessage {
        /// Where it was published.
        topic: String,
        /// What is wrong with it.
        problem: MessageProblem,
    },
    /// Pages of an API's answer may be missing.
    MissingPages {
        /// What shows that.
        problem: PagingProblem,
    },
    /// A connection, a server or a step failed.
    Failed {
        /// The message of the failure.
        message: String,
    },
    /// The instrument itself reported the loss.
    Reported {
        /// The instrument's own words.
        message: String,
    },
    /// Nobody listened between rounds, because the host stopped or the cluster's leader changed.
    DriverChanged,
    /// A host stopped while it listened for a window.
    StoppedWhileListening,
    /// The messages of a window arrived, and the instrument failed on them.
    InstrumentFailed,
    /// The host had no memory for all messages between two rounds.
    NoRoom,
    /// The broker delivered as many kept messages as its queue holds, so it may have dropped others.
    QueueFull,
    /// More messages came at once than the broker's queue holds.
    Burst {
        /// The size of the queue.
        max_queued: u64,
    },
    /// The host stopped listening in an orderly way, and the broker keeps the messages for the next one. Nothing is lost yet.
    KeptByBroker {
        /// The nanoseconds after which messages expire at the broker, if they do.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        expiry: Option<TimeSpan>,
    },
    /// Nobody listened for longer than the broker keeps messages.
    Expired {
        /// The nanoseconds after which messages expire at the broker.
        expiry: TimeSpan,
    },
    /// Another version stored the cause, and only its sentence is understood.
    Sentence {
        /// That sentence.
        text: String,
    },
}

/// Why nothing of a message could be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum MessageProblem {
    /// It is larger than the host accepts.
    TooLarge {
        /// The most bytes of a message.
        max_bytes: usize,
    },
    /// It is too large once it is unpacked or converted.
    RowsTooLarge {
        /// The most bytes of its rows.
        max_bytes: usize,
    },
    /// The values that an instrument selects from it are too large.
    ValuesTooLarge {
        /// The most bytes of those values.
        max_bytes: usize,
    },
    /// It begins like gzip, and cannot be unpacked.
    BrokenGzip {
        /// The decoder's error.
        message: String,
    },
    /// It is not UTF-8.
    NoText,
    /// It begins like JSON, and cannot be parsed.
    BrokenJson {
        /// Its beginning.
        text: String,
        /// The parser's error.
        message: String,
    },
}

/// Why a round of a step was not run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum SkipReason {
    /// The inquiry was stopped before the step had its turn. That is no failure of the instrument.
    InquiryStopped,
    /// Any other reason. Nothing depends on its words.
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
    /// All texts of the cause. They may come from a server, a file or a plugin, and so may hold secrets.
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
            Self::DriverChanged
            | Self::StoppedWhileListening
            | Self::InstrumentFailed
            | Self::NoRoom
            | Self::QueueFull
            | Self::Burst { .. }
            | Self::KeptByBroker { .. }
            | Self::Expired { .. } => Vec::new(),
        }
    }

    /// Cuts each text after [`MAX_WHY`] bytes. Redact secrets first, because a part of a secret may not be recognized.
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

    /// The text of an unreadable cell, if it may stand for a missing reading and a manifest can name it.
    pub(super) fn placeholder(&self) -> Option<&str> {
        let text = self.cell_without_number()?;
        // Control characters are damage, and a manifest would take `${` for a secret.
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
