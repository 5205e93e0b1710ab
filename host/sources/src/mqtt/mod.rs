//! The messages of an MQTT broker. Each message is a row.

mod client;

use self::client::Client;
use crate::connector::Registration;
use crate::shared::broker::Broker;

inventory::submit!(Registration::of::<Broker<Client>>());
