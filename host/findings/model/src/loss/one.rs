//! One loss, as a source or an instrument reports it.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::possible::PossibleValues;
use crate::cause::Cause;
use crate::legacy;

/// The maximum number of losses that are kept in one step's record, and also the maximum for one instrument.
/// Losses of rows and other losses are counted separately.
pub const MAX_LOSSES: usize = 16;

/// Data that a source or an instrument could not read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    /// The part of the data that was not read.
    pub what: Part,
    /// The earliest time that the data may be from, in nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The latest time that the data may be from, in nanoseconds since the Unix epoch.
    pub until: Timestamp,
    /// Why the data were not read.
    #[serde(flatten, with = "legacy::losses")]
    pub cause: Cause,
    /// Whether a later round may still read the data.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_recoverable: bool,
    /// The number of rows or messages that this entry summarizes, if it summarizes several. `why` describes
    /// the first of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub count: Option<u64>,
    /// The length of the longest loss in nanoseconds, if this entry summarizes several losses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub longest: Option<TimeSpan>,
    /// The numbers that the unreadable cells could stand for. No `max_loss` accepts one that is beyond a limit.
    #[serde(default, skip_serializing_if = "PossibleValues::is_empty")]
    pub could_be: PossibleValues,
}

/// The part of a source's data that was not read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Part {
    /// The remainder of a response that was received in part, such as a page of an API or the last rows of a
    /// query.
    Page,
    /// The messages that were sent while no listener was connected.
    Window,
    /// One cell, row or message.
    Message,
    /// The rows that a round received and failed to read, or that were stored and cannot be read any more.
    Round,
    /// The readings that a watch would have had while it was stopped. This exists since data format 11.
    Stop,
}

impl Loss {
    /// Creates an unrecoverable loss of the data between `from` and `until`.
    pub fn new(what: Part, from: Timestamp, until: Timestamp, cause: Cause) -> Self {
        Self {
            what,
            from,
            until: until.max(from),
            cause,
            is_recoverable: false,
            count: None,
            longest: None,
            could_be: PossibleValues::default(),
        }
    }

    /// Returns the length of the loss's time range.
    pub fn length(&self) -> TimeSpan {
        self.from.abs_diff(self.until)
    }

    /// Whether it is the loss of a cell, a row or a message, or a summary of such losses.
    pub fn is_of_rows(&self) -> bool {
        self.what == Part::Message
    }

    /// Returns the number of losses that the entry represents.
    pub fn number(&self) -> u64 {
        self.count.unwrap_or(1)
    }

    /// Appends the loss to a list. If the loss continues the last entry of its kind (rows, or other data), or
    /// the list is full, that entry is extended instead.
    ///
    /// An entry that summarizes several rows records their number and the length of the longest loss. Keeping
    /// that length lets `max_loss` tolerate the summary whenever it would tolerate each row alone.
    pub fn append_to(self, losses: &mut Vec<Self>) {
        let is_alike = |other: &Self| other.is_of_rows() == self.is_of_rows();
        let is_full = losses.iter().filter(|other| is_alike(other)).count() >= MAX_LOSSES;
        match losses.iter_mut().rfind(|other| is_alike(other)) {
            Some(last) if last.longest.or(self.longest).is_none() && last.is_continued_by(&self) => {
                last.cover(&self);
            }
            Some(last) if is_full && self.is_of_rows() => {
                let longest = |loss: &Self| loss.longest.unwrap_or(loss.length());
                last.longest = Some(longest(last).max(longest(&self)));
                last.count = Some(last.number().saturating_add(self.number()));
                last.cover(&self);
            }
            Some(last) if is_full => last.cover(&self),
            _ => losses.push(self),
        }
    }

    /// Returns whether `other` continues this loss, so that the two can be merged. Rows with different causes
    /// stay separate, so that each is listed with its text.
    pub(super) fn is_continued_by(&self, other: &Self) -> bool {
        self.touches(other.from, other.until)
            && (!self.is_of_rows() || legacy::losses::is_same(&self.cause, &other.cause))
    }

    /// Whether two losses are the same, even if different versions of the host stored their causes in
    /// different forms.
    pub fn is_same_as(&self, other: &Self) -> bool {
        legacy::losses::is_same(&self.cause, &other.cause)
            && *self == Self { cause: self.cause.clone(), ..other.clone() }
    }

    /// The text of an unreadable cell, if it can be proposed for `null_values`.
    pub fn placeholder(&self) -> Option<String> {
        self.cause.placeholder().map(str::to_owned)
    }

    /// Whether the time range of this loss overlaps the range from `from` to `until`, both inclusive.
    pub fn touches(&self, from: Timestamp, until: Timestamp) -> bool {
        self.from <= until && from <= self.until
    }

    /// Extends the time range and the possible values of this loss to include those of `other`.
    pub(super) fn cover(&mut self, other: &Self) {
        (self.from, self.until) = (self.from.min(other.from), self.until.max(other.until));
        self.is_recoverable &= other.is_recoverable;
        self.could_be.merge(&other.could_be);
    }
}
