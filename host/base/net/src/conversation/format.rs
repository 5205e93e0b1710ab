//! The file format of a recorded conversation, which people can read and edit.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// All traffic of one call.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Conversation {
    /// The request and response turns of each device, keyed by `host:port` or by the name of a serial port. A
    /// device without turns refuses connections.
    #[serde(skip_serializing_if = "is_default")]
    pub devices: BTreeMap<String, Vec<Turn>>,
    /// The turns of each UDP peer, keyed by `host:port`. A turn has at most one datagram in each direction.
    #[serde(skip_serializing_if = "is_default")]
    pub datagrams: BTreeMap<String, Vec<Turn>>,
    /// The HTTP exchanges, in the order in which their responses arrived.
    #[serde(skip_serializing_if = "is_default")]
    pub requests: Vec<Exchange>,
}

/// One request to a device and the device's response. The events happen in the order of the fields, and each
/// event is optional.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Turn {
    /// The plugin connects.
    #[serde(skip_serializing_if = "is_default")]
    pub connect: bool,
    /// The data that the plugin sends.
    #[serde(skip_serializing_if = "is_default")]
    pub send: Data,
    /// How long the device stays silent, in milliseconds.
    #[serde(skip_serializing_if = "is_default")]
    pub wait_ms: u32,
    /// The data that the device sends.
    #[serde(skip_serializing_if = "is_default")]
    pub receive: Data,
    /// Whether the device closes the connection.
    #[serde(skip_serializing_if = "is_default")]
    pub close: bool,
}

impl Turn {
    /// Returns whether only the device acts in this turn.
    pub(super) fn is_answer(&self) -> bool {
        !self.connect && self.send.0.is_empty()
    }
}

/// An HTTP request and its response. The request headers are omitted, because they contain credentials and
/// differ between HTTP libraries.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Exchange {
    /// The method and the URL.
    pub request: String,
    /// The body of the request.
    #[serde(skip_serializing_if = "is_default")]
    pub send: Data,
    /// The response's status, or `None` if no complete response arrived.
    pub status: Option<u16>,
    /// The headers of the response.
    #[serde(skip_serializing_if = "is_default")]
    pub headers: BTreeMap<String, String>,
    /// The body of the response.
    #[serde(skip_serializing_if = "is_default")]
    pub receive: Data,
}

fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// A byte string. It is serialized as a string if the bytes are text, and otherwise as `{ hex: "01 03" }`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(into = "Written", try_from = "Written")]
pub struct Data(pub Vec<u8>);

#[derive(Serialize, Deserialize)]
#[serde(untagged, expecting = "bytes are written as text in quotes, or as { hex: \"01 03\" }")]
enum Written {
    Text(String),
    Binary { hex: String },
}

impl From<Data> for Written {
    fn from(Data(bytes): Data) -> Self {
        match str::from_utf8(&bytes) {
            Ok(text) if text.chars().all(|one| !one.is_control() || "\r\n\t".contains(one)) => {
                Self::Text(text.to_owned())
            }
            _ => Self::Binary { hex: Vec::from_iter(bytes.chunks(1).map(hex::encode)).join(" ") },
        }
    }
}

impl TryFrom<Written> for Data {
    type Error = hex::FromHexError;

    fn try_from(written: Written) -> Result<Self, Self::Error> {
        match written {
            Written::Text(text) => Ok(Self(text.into())),
            Written::Binary { hex } => hex::decode(hex.replace(char::is_whitespace, "")).map(Self),
        }
    }
}

impl fmt::Display for Data {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.clone().into() {
            _ if self.0.is_empty() => write!(formatter, "nothing"),
            Written::Text(text) => write!(formatter, "{text:?}"),
            Written::Binary { hex } => write!(formatter, "{hex}"),
        }
    }
}
