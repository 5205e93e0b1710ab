//! Requests of an instrument that the host denied.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::serial_port::is_port_name;
use crate::text::escape;

/// A request that the host denied. It is stored and sent in its `Display` form, such as `tcp 10.0.0.5:502`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub enum Denial {
    /// A connection to this `host:port`, which the manifest does not grant.
    Tcp(String),
    /// A datagram to this `host:port`, which the manifest does not grant.
    Udp(String),
    /// An HTTP request to this `host:port`, which the manifest does not grant.
    Http(String),
    /// A lookup of this host name, which the manifest does not grant.
    Lookup(String),
    /// A text description of a request that no grant would allow.
    Other(String),
}

impl Denial {
    /// Returns the address, host name or description. The text may come from untrusted code.
    pub fn text_mut(&mut self) -> &mut String {
        let (Self::Tcp(text) | Self::Udp(text) | Self::Http(text) | Self::Lookup(text) | Self::Other(text)) =
            self;
        text
    }

    /// Escapes control characters, and truncates the text so that the displayed denial has at most about
    /// `max_bytes` bytes.
    pub fn escape(&mut self, max_bytes: usize) {
        let room = max_bytes.saturating_sub(self.prefix().len());
        let text = self.text_mut();
        *text = escape(text, room);
    }

    /// Returns the prefix of the stored form. Stored data depend on these prefixes, so they must not change.
    fn prefix(&self) -> &'static str {
        match self {
            Self::Tcp(_) => "tcp ",
            Self::Udp(_) => "udp ",
            Self::Http(_) => "http ",
            Self::Lookup(_) => "lookup ",
            Self::Other(_) => "",
        }
    }

    /// Returns advice on how to grant the request in the manifest. Returns an empty string if a manifest
    /// cannot grant it.
    pub(crate) fn advice(&self) -> String {
        let (field, address) = match self {
            Self::Tcp(address) => ("tcp", address.clone()),
            Self::Udp(address) => ("udp", address.clone()),
            Self::Http(address) => ("http", address.clone()),
            // A name that contains a space is not a host name, so a grant would not help.
            Self::Lookup(name) if !name.contains(' ') => ("tcp", format!("{name}:PORT")),
            Self::Lookup(_) | Self::Other(_) => return String::new(),
        };
        let mut advice =
            format!("; to grant it, add `capabilities: {{ {field}: [\"{address}\"] }}` to the instrument");
        if let Self::Lookup(name) = self
            && name != "localhost"
            && is_port_name(name)
        {
            advice.push_str(&format!(", or `capabilities: {{ serial: [{name}] }}` if it is a serial port"));
        }
        if matches!(self, Self::Lookup(_)) {
            advice.push_str("; for datagrams, write `udp` in place of `tcp`");
        }
        advice
    }
}

impl fmt::Display for Denial {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Self::Tcp(text) | Self::Udp(text) | Self::Http(text) | Self::Lookup(text) | Self::Other(text)) =
            self;
        write!(formatter, "{}{text}", self.prefix())
    }
}

impl From<Denial> for String {
    fn from(denial: Denial) -> Self {
        denial.to_string()
    }
}

impl From<String> for Denial {
    /// Parses a denial from its stored text, such as `tcp 10.0.0.5:502`.
    fn from(stored: String) -> Self {
        match stored.split_once(' ') {
            // A stored denial with text after the address describes a request that the manifest grants but
            // the host still refused. It becomes `Other`, because advice to grant it would be wrong.
            Some((_, rest)) if rest.contains(' ') => Self::Other(stored),
            Some(("tcp", address)) => Self::Tcp(address.to_owned()),
            Some(("udp", address)) => Self::Udp(address.to_owned()),
            Some(("http", address)) => Self::Http(address.to_owned()),
            Some(("lookup", name)) => Self::Lookup(name.to_owned()),
            _ => Self::Other(stored),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_denial_is_stored_as_one_text() {
        let refused = "http a:80 without TLS, to which secrets would be added";
        for (stored, denial) in [
            ("tcp 10.0.0.5:502", Denial::Tcp("10.0.0.5:502".to_owned())),
            ("http a:80", Denial::Http("a:80".to_owned())),
            ("lookup bus", Denial::Lookup("bus".to_owned())),
            ("udp 10.0.0.5:9", Denial::Udp("10.0.0.5:9".to_owned())),
            (refused, Denial::Other(refused.to_owned())),
        ] {
            assert_eq!(json!(denial), stored);
            assert_eq!(Denial::deserialize(json!(stored)).unwrap(), denial);
        }
    }
}
