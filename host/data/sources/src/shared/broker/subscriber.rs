//! One step's part of a connection: its filters, its inbox, and whether the broker serves it.

use std::collections::HashSet;
use std::sync::Arc;

use inquisitor_resources::shares::Shares;
use inquisitor_values::{Failure, TenantName, Timestamp};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::decode::{Arrival, RowsSoFar};
use super::heard::Heard;
use super::inbox::Inbox;
use super::message::Message;
use super::parameters::Topics;

pub(super) struct Subscriber {
    /// The same on every member, and after an edit that leaves the step alone.
    pub(super) name: String,
    pub(super) asked: Topics,
    pub(super) inbox: Arc<Inbox>,
    pub(super) standing: Mutex<Standing>,
    /// The start of the outage, for as long as the broker may be delivering the messages that it kept during it.
    pub(super) kept_since: Mutex<Option<Timestamp>>,
    /// Cancelled once enough rows have arrived to end the first round's window early.
    pub(super) has_enough: CancellationToken,
    /// The topics whose retained messages have given rows since the subscriber asked for them. They arrive again whenever
    /// another subscriber asks.
    pub(super) retained_topics: Mutex<HashSet<String>>,
    /// The rows that are still missing for each entry of [`Topics::enough`].
    wanted: Mutex<Vec<u64>>,
    tenant: TenantName,
    /// The memory for rows that are not committed yet, in KiB.
    memory: Shares,
}

/// Whether the broker serves a subscriber.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Standing {
    /// The broker has never confirmed its filters in this session.
    New,
    /// The broker has confirmed its filters, but the connection is down.
    Interrupted,
    Subscribed,
    /// The connection does not take the subscriber. Another one may, unless the refusal `is_final`.
    Refused {
        failure: Failure,
        is_final: bool,
    },
}

impl Subscriber {
    pub(super) fn new(
        name: String,
        asked: Topics,
        inbox: Arc<Inbox>,
        tenant: TenantName,
        memory: Shares,
    ) -> Self {
        Self {
            name,
            wanted: Mutex::new(asked.enough.clone()),
            asked,
            inbox,
            standing: Mutex::new(Standing::New),
            kept_since: Mutex::default(),
            retained_topics: Mutex::default(),
            has_enough: CancellationToken::new(),
            tenant,
            memory,
        }
    }

    pub(super) fn is(&self, standing: &Standing) -> bool {
        *self.standing.lock() == *standing
    }

    /// Returns whether any message has given a row.
    pub(super) fn has_had_rows(&self) -> bool {
        self.inbox.buffer.lock().so_far == RowsSoFar::Rows
    }

    /// Decodes a message into the buffer. Returns whether it has given rows.
    pub(super) fn take(&self, message: &Message, at: Timestamp) -> bool {
        let arrival = Arrival { at, kept_since: *self.kept_since.lock() };
        let heard = Heard::of(&self.asked, message, arrival);
        let has_rows = !heard.rows.lines.is_empty();
        if has_rows
            && message.delivery.is_retained
            && !self.retained_topics.lock().insert(message.topic.clone())
        {
            return false;
        }
        let is_complete = heard.rows.complete(&mut self.wanted.lock());
        self.inbox.buffer.lock().push(heard, at, &self.memory, &self.tenant);
        if is_complete {
            self.has_enough.cancel();
        }
        has_rows
    }
}
