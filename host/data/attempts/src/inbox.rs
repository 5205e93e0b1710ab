//! The rows that a call takes from an inbox, and the subscriptions that fill an inbox.

use serde::{Deserialize, Serialize};

/// How far a call has read: the number of the first batch that it did not get. This position is committed with the
/// call's block, so the rows leave the inbox at the moment at which their readings reach the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum InboxEnd {
    /// In the inbox for the pushes to the inquiry.
    Pushes(u64),
    /// In the inbox that a subscription has to itself.
    Messages(u64),
}

/// The unread rows of a step.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct InboxRows {
    /// JSON Lines, in the order in which they were committed.
    pub batches: Vec<Vec<u8>>,
    /// `None` on a worker, whose leader notes the position.
    pub end: Option<InboxEnd>,
}

/// What has become of the rows of a broker's messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reception {
    /// The rows are durable.
    Stored,
    /// The inbox has too many unread rows.
    Full,
    /// The inquiry has ended.
    Ended,
}

/// A step that shares a persistent session at a broker with other steps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionMember {
    /// The name under which the broker keeps the session.
    pub client_id: String,
    /// The topic filters of the step.
    pub filters: Vec<String>,
    /// Whether the step no longer gets the session's messages. The broker may still have its filters.
    pub has_left: bool,
}
