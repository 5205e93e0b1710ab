//! A message of a broker, and how the broker treats it.

use bytes::Bytes;

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Message {
    pub(crate) topic: String,
    /// `None` if the message is larger than the subscription accepts.
    pub(crate) payload: Option<Bytes>,
    pub(crate) delivery: Delivery,
    /// The [ids](super::Protocol::subscription_id) of the subscriptions for which the broker has sent this copy. Empty if
    /// the broker does not tell.
    pub(crate) subscriptions: Vec<u64>,
}

/// How a broker treats a message.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Delivery {
    /// Whether the broker would have kept the message for a session that is not connected.
    pub(crate) is_durable: bool,
    /// Whether this is a retained message, which the broker sends when a subscription is made. A retained
    /// message may be of any age.
    pub(crate) is_retained: bool,
    /// The seconds after which the broker would have discarded the message.
    pub(crate) expiry: Option<u32>,
}
