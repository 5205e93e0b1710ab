//! Receives messages from a NATS server.

mod client;

use self::client::Client;
use crate::connector::Registration;
use crate::shared::broker::Broker;

inventory::submit!(Registration::of::<Broker<Client>>());
