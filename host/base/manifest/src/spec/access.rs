//! The resource limits of instruments, and their access to networks, serial ports and files.

use std::collections::BTreeMap;

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use super::serial::SerialPort;
use crate::declare::{Declared, TextRule, duration, integer, size};

/// The limits for each call of an instrument. The tenant's and the host's limits cap them.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, Declared)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// The maximum linear memory, as a size such as `64MiB` or a number of bytes.
    ///
    /// The stored value is in bytes.
    #[field(value = size())]
    pub memory: Option<u64>,
    /// A deterministic budget, which roughly counts instructions.
    #[field(value = integer(1..=i64::MAX as u64))]
    pub fuel: Option<u64>,
    /// The wall-clock time limit, as a duration such as `10s` or a number of seconds. The default is
    /// `execution.retry_policy.timeout`, or else 30 s. The maximum is 10 min.
    #[field(value = duration())]
    pub wall: Option<TimeSpan>,
}

/// The access that the inquiry requests.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Capabilities {
    /// The addresses (`host:port`) for outgoing HTTP.
    pub http: Vec<String>,
    /// Headers that the host adds to requests to some of the `http` addresses. Instruments therefore do not
    /// need to know the secrets in these headers.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub headers: Vec<AddedHeaders>,
    /// The TLS certificates with which the host and some of the `http` servers authenticate each other.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub trust: Vec<Trust>,
    /// Addresses (`host:port`) for outgoing TCP.
    pub tcp: Vec<String>,
    /// The addresses of `tcp` at which the host handles TLS for the instrument.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tls: Vec<Trust>,
    /// The addresses of `tcp` that serve one client at a time.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub exclusive: Vec<String>,
    /// Addresses (`host:port`) with which datagrams may be exchanged.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub udp: Vec<String>,
    /// Names of serial ports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub serial: Vec<String>,
    /// The ports in `serial` for which the manifest gives the device path. Only `inquisitor run` accepts such
    /// ports.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub serial_devices: Vec<SerialPort>,
    /// Directories of the host.
    pub files: Vec<FileGrant>,
}

/// A protocol for which [`Capabilities`] have a list of addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum NetworkProtocol {
    /// HTTP and HTTPS.
    Http,
    /// TCP, with or without TLS.
    Tcp,
    /// UDP.
    Udp,
}

impl NetworkProtocol {
    /// All protocols.
    pub const ALL: [Self; 3] = [Self::Http, Self::Tcp, Self::Udp];

    /// Returns the protocol of a server to which the host itself connects.
    pub fn of_server(is_of_http: bool) -> Self {
        if is_of_http { Self::Http } else { Self::Tcp }
    }

    /// Returns the path of the protocol's list in a manifest or a policy.
    pub fn field(self) -> &'static str {
        match self {
            Self::Http => "capabilities.http",
            Self::Tcp => "capabilities.tcp",
            Self::Udp => "capabilities.udp",
        }
    }
}

/// Headers that control how a request is sent and framed. A manifest cannot add them to a request.
const OF_THE_REQUEST: [&str; 10] = [
    "accept-encoding",
    "connection",
    "content-length",
    "expect",
    "host",
    "range",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

/// Returns the reason why a manifest cannot add a header of this name to a request, if there is one. The
/// reason is a phrase such as "belongs to …".
pub fn header_fault(name: &str) -> Option<&'static str> {
    let is_sign = |byte| b"!#$%&'*+-.^_`|~".contains(&byte);
    if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || is_sign(byte)) {
        return Some("is no name of a header");
    }
    OF_THE_REQUEST.contains(&name.to_ascii_lowercase().as_str()).then_some("belongs to the request itself")
}

impl Capabilities {
    /// Returns the addresses of one protocol.
    pub fn addresses(&self, protocol: NetworkProtocol) -> &[String] {
        match protocol {
            NetworkProtocol::Http => &self.http,
            NetworkProtocol::Tcp => &self.tcp,
            NetworkProtocol::Udp => &self.udp,
        }
    }

    /// Adds an address, unless it is there already.
    pub fn add_address(&mut self, protocol: NetworkProtocol, authority: String) {
        let addresses = match protocol {
            NetworkProtocol::Http => &mut self.http,
            NetworkProtocol::Tcp => &mut self.tcp,
            NetworkProtocol::Udp => &mut self.udp,
        };
        if !addresses.contains(&authority) {
            addresses.push(authority);
        }
    }

    /// Returns the addresses of all protocols.
    pub fn all_addresses(&self) -> impl Iterator<Item = &String> {
        NetworkProtocol::ALL.into_iter().flat_map(|protocol| self.addresses(protocol))
    }

    /// Whether these capabilities are the same as `earlier`, except for any added addresses and serial ports.
    pub fn only_add_to(&self, earlier: &Self) -> bool {
        let common = |own: &[String], earlier: &[String]| {
            earlier.iter().filter(|one| own.contains(one)).cloned().collect()
        };
        *earlier
            == Self {
                http: common(&self.http, &earlier.http),
                tcp: common(&self.tcp, &earlier.tcp),
                udp: common(&self.udp, &earlier.udp),
                exclusive: common(&self.exclusive, &earlier.exclusive),
                serial: common(&self.serial, &earlier.serial),
                ..self.clone()
            }
    }

    /// Whether no access is requested.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether an instrument may open sockets of its own, for TCP, UDP or a serial port.
    pub fn may_connect(&self) -> bool {
        !self.tcp.is_empty() || !self.udp.is_empty() || !self.serial.is_empty()
    }

    /// Returns the union of both sets of capabilities.
    #[must_use]
    pub fn and(&self, others: &Self) -> Self {
        Self {
            http: [&self.http[..], &others.http].concat(),
            headers: [&self.headers[..], &others.headers].concat(),
            trust: [&self.trust[..], &others.trust].concat(),
            tcp: [&self.tcp[..], &others.tcp].concat(),
            tls: [&self.tls[..], &others.tls].concat(),
            exclusive: [&self.exclusive[..], &others.exclusive].concat(),
            udp: [&self.udp[..], &others.udp].concat(),
            serial: [&self.serial[..], &others.serial].concat(),
            serial_devices: [&self.serial_devices[..], &others.serial_devices].concat(),
            files: [&self.files[..], &others.files].concat(),
        }
    }
}

/// Headers that the host adds to every HTTP request to one address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddedHeaders {
    /// The address (`host:port`), which is one of [`Capabilities::http`].
    pub to: String,
    /// The header values by header name. The values may contain secret references.
    pub headers: BTreeMap<String, String>,
    /// The login with which the host answers the server's challenge. This exists since data format 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub login: Option<Login>,
}

impl AddedHeaders {
    /// Returns the texts that may contain secret references.
    pub fn texts(&self) -> impl Iterator<Item = &String> {
        self.headers.values().chain(self.login.iter().flat_map(|login| [&login.user, &login.password]))
    }
}

/// A login at an HTTP server. Both texts may contain secret references.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Login {
    /// The user name.
    pub user: String,
    /// The password.
    pub password: String,
}

/// The TLS certificates with which the host and one server authenticate each other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trust {
    /// The server's address, which is in [`Capabilities::http`] or [`Capabilities::tcp`].
    pub to: String,
    /// The trusted certificates as PEM. If empty, the public certificate authorities are trusted.
    pub certificates: String,
    /// The client certificate and private key that the host presents to the server, as a secret reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub identity: Option<String>,
}

/// A directory of the host, which instruments see under the same path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Declared)]
pub struct FileGrant {
    /// Absolute path.
    #[field(value = TextRule::AbsolutePath)]
    pub path: String,
    /// Whether the directory is read-only. The default is true.
    #[field(default = true)]
    pub read_only: bool,
}
