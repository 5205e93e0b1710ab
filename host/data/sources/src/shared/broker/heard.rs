//! What one packet means to one step.

use inquisitor_model::cause::Cause;
use inquisitor_model::loss::{Loss, Part};

use super::decode::{Arrival, Rows};
use super::message::{Delivery, Message};
use super::parameters::Topics;
use super::protocol::Protocol;

/// The rows and losses that result from one packet of the broker.
#[derive(Default)]
pub(super) struct Heard {
    pub(super) rows: Rows,
    pub(super) losses: Vec<Loss>,
    /// How the broker treats the message. `None` if the packet is not a message.
    pub(super) delivery: Option<Delivery>,
}

impl Heard {
    /// Decodes a message for a step.
    pub(super) fn of(asked: &Topics, message: &Message, arrival: Arrival) -> Self {
        let mut heard = Self { delivery: Some(message.delivery), ..Self::default() };
        match asked.decoder.decode(message, arrival) {
            Ok(rows) => heard.rows = rows,
            // An unreadable retained message is not a loss: either it was published before the host
            // listened, or it was already counted as lost when it was new.
            Err(_) if message.delivery.is_retained => {}
            Err(problem) => {
                let cause = Cause::UnreadableMessage { topic: message.topic.clone(), problem };
                heard.losses.push(Loss::new(Part::Message, arrival.at, arrival.at, cause));
            }
        }
        heard
    }
}

/// Returns whether a step with these filters takes this copy of a message. A broker may send a copy for each subscription
/// that matches, and the step takes the one for the first of its filters.
pub(super) fn takes_copy<P: Protocol>(filters: &[String], message: &Message) -> bool {
    if message.subscriptions.is_empty() {
        return true;
    }
    for filter in filters {
        // The broker removes the prefix of a shared subscription, and may have given that copy to another client.
        let is_match = P::matches(filter, &message.topic);
        if (is_match || filter.starts_with('$'))
            && message.subscriptions.contains(&P::subscription_id(filter))
        {
            return true;
        }
        if is_match {
            return false;
        }
    }
    false
}
