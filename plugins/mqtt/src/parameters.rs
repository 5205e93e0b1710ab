//! The parameters: which topics to listen to. The host reads those that concern the broker.

#![allow(dead_code, reason = "the schema also describes the parameters that only the host reads")]

use inquisitor_payload::Place;
use inquisitor_sdk::{Accuracy, Error};
use schemars::JsonSchema;
use serde::Deserialize;

/// Parameters of the instrument.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(extend("x-inquisitor-source" = "mqtt"))]
pub(crate) struct Parameters {
    /// Where the broker is, as `address: "10.0.0.9:1883"`. 1883 is the usual port.
    #[schemars(regex(pattern = r"^[^/]+:[0-9]+$"))]
    pub(crate) address: String,
    /// The path of the broker's WebSocket, as `websocket: /mqtt`, if the broker must be reached through one.
    #[schemars(regex(pattern = r"^/"))]
    pub(crate) websocket: Option<String>,
    /// The client id, if the broker demands a certain one. The broker then keeps no messages while the host is away.
    #[schemars(length(min = 1))]
    pub(crate) client_id: Option<String>,
    /// What to listen to, as `topics: [{ topic: plant/tank/level, quantity: level, unit: m }]`.
    #[schemars(length(min = 1, max = 1000))]
    pub(crate) topics: Vec<Topic>,
    /// Seconds to listen in a step that runs once, and in the first round of a continuous one.
    #[serde(default = "ten")]
    #[schemars(range(min = 0.01, max = 86400.0))]
    pub(crate) window: f64,
    /// Stop before that when every topic gave so many readings, as `stop_after: 1`.
    #[schemars(range(min = 1))]
    pub(crate) stop_after: Option<u32>,
    /// Name of the user, where the broker asks for one.
    pub(crate) user: Option<String>,
    /// The user's password, as `password: "${MQTT_PASSWORD}"`.
    pub(crate) password: Option<String>,
    /// The keep-alive in seconds. Without it the host asks for 60, and for 30 and 10 if the broker refuses.
    #[schemars(range(min = 1))]
    pub(crate) keep_alive: Option<u16>,
    /// Seconds that the broker may take to connect, and to answer a subscription or a ping.
    #[serde(default = "five")]
    #[schemars(range(min = 0.01, max = 3600.0))]
    pub(crate) timeout: f64,
    /// How many messages the broker queues for a client before it drops some. The default is 1000.
    #[schemars(range(min = 1, max = 10_000_000))]
    pub(crate) max_queued_messages: Option<u32>,
    /// Texts that stand for a missing reading, as `null_values: [offline]`.
    #[serde(default)]
    #[schemars(length(max = 64))]
    pub(crate) null_values: Vec<String>,
    /// Fields that are mere labels, although they look like the id or the status of a sensor, as `ignore: [/id]`.
    #[serde(default)]
    #[schemars(length(max = 64))]
    pub(crate) ignore: Vec<String>,
}

/// A topic, and what its messages say. Places in a message are JSON Pointers.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Topic {
    /// The topic, as `topic: plant/tank/level`; `+` stands for one level and `#` for all that follow.
    #[schemars(length(min = 1, max = 65535))]
    pub(crate) topic: String,
    /// Where the value is, as `value: /level`, in messages that are JSON; else the whole message is the value.
    #[serde(default)]
    pub(crate) value: String,
    /// What it is a value of, as `quantity: level`.
    #[schemars(regex(pattern = r"^[a-z][a-z0-9_]{0,63}$"))]
    pub(crate) quantity: String,
    /// UCUM code of the unit, as `unit: m`; `unit: "1"` where it has none.
    #[schemars(length(min = 1))]
    #[schemars(extend("format" = "ucum"))]
    pub(crate) unit: String,
    /// Where the time of the measurement is, as `time: /at`. Without it a value is of the moment in which its message came.
    pub(crate) time: Option<String>,
    /// Whether a message that the broker kept says how things are now. True only where the publisher sends each change.
    #[serde(default)]
    pub(crate) retained_is_current: bool,
    /// The accuracy in the data sheet: `accuracy: 0.01`, or
    /// `accuracy: { percent_of_reading: 0.5, percent_of_range: 0.1, range: 100 }`. Without it nobody knows how uncertain the
    /// readings are.
    pub(crate) accuracy: Option<Accuracy>,
}

fn five() -> f64 {
    5.0
}

fn ten() -> f64 {
    10.0
}

/// Turns a JSON Pointer into the dotted path by which the host names the fields of a message.
pub(crate) fn dotted(pointer: &str) -> String {
    pointer.trim_start_matches('/').replace('/', ".")
}

impl Parameters {
    /// Returns whether `ignore` lacks the field with this dotted path.
    pub(crate) fn heeds(&self, field: &str) -> bool {
        !self.ignore.iter().any(|pointer| dotted(pointer) == field)
    }

    /// Checks that the schema cannot express.
    pub(crate) fn check(&self) -> Result<(), Error> {
        for (index, topic) in self.topics.iter().enumerate() {
            if let Some(Err(message)) = topic.accuracy.map(|accuracy| accuracy.check()) {
                return Err(Error::invalid(format!("/topics/{index}/accuracy"), message));
            }
        }
        Ok(())
    }
}

impl Topic {
    /// How to read a value that the host has taken out of its message.
    pub(crate) fn place(&self) -> Place<'_> {
        Place {
            value: "",
            quantity: &self.quantity,
            unit: Some(&self.unit),
            unit_at: None,
            time: None,
            accuracy: self.accuracy,
        }
    }
}
