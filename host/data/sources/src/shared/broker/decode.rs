//! Converts messages to rows, and tracks why messages gave no rows.

use std::sync::Arc;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::Parameters;
use inquisitor_model::cause::MessageProblem;
use inquisitor_substrate::message::{self, Decoder};
use inquisitor_values::{Timestamp, WatchId};
use serde_json::Value;

use super::message::{Delivery, Message};
use crate::recent::RecentMessages;

/// When a message has arrived.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Arrival {
    pub(crate) at: Timestamp,
    /// The start of the outage, if the broker may have kept the message during one.
    pub(crate) kept_since: Option<Timestamp>,
}

/// Turns messages into rows.
pub(crate) trait Decode: Send + Sync {
    /// Decodes a message into rows. An error means that the whole message is lost, and gives the reason.
    fn decode(&self, message: &Message, arrival: Arrival) -> Result<Rows, MessageProblem>;

    /// Returns the parameters with which the file reader reads the decoded lines of all messages as one file.
    fn file_parameters(&self) -> Parameters;
}

/// The rows of one message.
#[derive(Default)]
pub(crate) struct Rows {
    /// JSON Lines.
    pub(crate) lines: String,
    /// The progress that these rows make towards the row counts in `Topics::enough`. Each pair is an index
    /// into that list and the number of rows that count towards that entry.
    pub(crate) counts: Vec<(usize, u64)>,
    /// An explanation of why the message gave no rows. Set only if the reason may be a mistake in the
    /// manifest.
    pub(crate) hint: Option<String>,
}

impl Rows {
    /// Subtracts these rows from the remaining counts in `wanted`. Returns whether all counts have reached
    /// zero.
    pub(super) fn complete(&self, wanted: &mut [u64]) -> bool {
        for (position, rows) in &self.counts {
            wanted[*position] = wanted[*position].saturating_sub(*rows);
        }
        wanted.iter().all(|rows| *rows == 0)
    }
}

/// Creates the decoder for a `stream` source. `parameters` are the source's parameters that describe its
/// rows.
pub(super) fn of_source(mut parameters: Parameters) -> Result<Decoder, Vec<ParameterProblem>> {
    let types = parameters.get_mut("types").and_then(Value::as_object_mut);
    if let Some(types) = types.filter(|types| !types.is_empty()) {
        types.entry(message::TOPIC).or_insert_with(|| "text".into());
        types.entry(message::RECEIVED).or_insert_with(|| "timestamp".into());
    }
    Decoder::new(&parameters)
}

impl Decode for Decoder {
    fn decode(&self, message: &Message, arrival: Arrival) -> Result<Rows, MessageProblem> {
        // Skip retained messages, because their age is unknown.
        if message.delivery.is_retained {
            return Ok(Rows::default());
        }
        let topic = message.topic.as_str();
        let body =
            message.payload.as_deref().ok_or(MessageProblem::TooLarge { max_bytes: message::MAX_BYTES })?;
        let message = message::Message {
            topic: Some(topic),
            kept_since: arrival.kept_since.map(Timestamp::as_nanos),
            ..message::Message::new(body, arrival.at.as_nanos())
        };
        let decoded =
            if self.takes_binary() { self.decode_binary(&message)? } else { self.decode(&message)? };
        let hint = decoded.notice.map(|notice| format!("messages arrive on `{topic}`, but {notice}"));
        Ok(Rows { lines: decoded.lines, counts: vec![(0, decoded.rows as u64)], hint })
    }

    fn file_parameters(&self) -> Parameters {
        self.stored_parameters_with_notes()
    }
}

/// Keeps each new message among the recent ones of a watch.
#[derive(Clone)]
pub(crate) struct Noting {
    pub(super) recent: Arc<RecentMessages>,
    pub(super) watch: WatchId,
    /// See [`RecentMessage::subscription`](crate::RecentMessage::subscription).
    pub(super) subscription: Option<Arc<str>>,
}

impl Noting {
    pub(super) fn note(&self, message: &Message, at: Timestamp) {
        if let Some(body) = message.payload.as_ref().filter(|_| !message.delivery.is_retained) {
            self.recent.note(&self.watch, self.subscription.clone(), body, at);
        }
    }
}

/// Tracks whether a subscription has ever produced a row. Before the first row, a message that produces no
/// row probably indicates a mistake in the manifest. After the first row, such a message is treated as an
/// unrelated event.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) enum RowsSoFar {
    #[default]
    Silence,
    /// Only retained messages have arrived. The text explains why they gave no row. A new message may still
    /// give one.
    Retained(String),
    /// New messages have arrived. The text explains why the last one gave no row.
    Unused(String),
    Rows,
}

impl RowsSoFar {
    pub(super) fn note(&mut self, rows: &Rows, delivery: Option<Delivery>) {
        let is_retained = delivery.is_some_and(|delivery| delivery.is_retained);
        *self = match (&*self, &rows.hint) {
            _ if !rows.lines.is_empty() => Self::Rows,
            (Self::Rows, _) | (_, None) => return,
            (_, Some(hint)) if !is_retained => Self::Unused(hint.clone()),
            (Self::Unused(_), Some(_)) => return,
            (_, Some(hint)) => Self::Retained(hint.clone()),
        };
    }
}
