//! What a subscription makes of one packet.

use inquisitor_model::loss::Loss;

use super::decode::Rows;
use super::message::Delivery;

/// The rows and losses that result from one packet of the broker.
#[derive(Default)]
pub(super) struct Heard {
    pub(super) rows: Rows,
    pub(super) losses: Vec<Loss>,
    /// How the broker treats the message. `None` if the packet is not a message.
    pub(super) delivery: Option<Delivery>,
}
