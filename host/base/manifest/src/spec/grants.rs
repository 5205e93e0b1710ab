//! The `capabilities` section as it is written in a manifest. A manifest has one entry for each address, with
//! all settings for that address. [`Capabilities`] instead has one list for each kind of setting.

use std::collections::BTreeMap;

use super::MAX_DECLARATIONS;
use super::access::{AddedHeaders, Capabilities, FileGrant, Login, Trust};
use super::serial::SerialPort;
use crate::declare::{
    At, Declared, DeclaredObject, Shape, TextRule, ValueKind, headers, list, list_of, text_or_object,
};

/// Access that the instruments get, as far as the tenant's policy allows it.
#[derive(Declared)]
#[object(name = "capabilities")]
pub(super) struct WrittenCapabilities {
    #[field(flatten)]
    network: Network,
    /// Directories of the host.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    files: Vec<FileGrant>,
}

impl WrittenCapabilities {
    pub(super) fn into_capabilities(self) -> Capabilities {
        let Self { network, files } = self;
        Capabilities { files, ..network.into_capabilities() }
    }
}

/// Access to the network and to serial ports that one instrument gets.
#[derive(Declared)]
pub(crate) struct Network {
    /// Addresses (`host:port`) for outgoing HTTP, each with optional headers or a login that the host adds.
    #[field(value = list_of(http_grant(), 0..=MAX_DECLARATIONS), default)]
    http: Vec<HttpGrant>,
    /// Addresses (`host:port`) for outgoing TCP, each with optional TLS that the host handles.
    #[field(value = list_of(tcp_grant(), 0..=MAX_DECLARATIONS), default)]
    tcp: Vec<TcpGrant>,
    /// Addresses (`host:port`) with which instruments may exchange UDP datagrams.
    #[field(value = list_of(TextRule::Authority, 0..=MAX_DECLARATIONS), default)]
    udp: Vec<String>,
    /// Names of serial ports. An instrument connects to a port by using its name as a host name.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    serial: Vec<SerialGrant>,
}

impl Network {
    pub(super) fn into_capabilities(self) -> Capabilities {
        let Self { http, tcp, udp, serial } = self;
        let mut capabilities = Capabilities { udp, ..Capabilities::default() };
        for HttpGrant { to, headers, user, password, certificates } in http {
            let login = user.map(|user| Login { user, password: password.unwrap_or_default() });
            if !headers.is_empty() || login.is_some() {
                capabilities.headers.push(AddedHeaders { to: to.clone(), headers, login });
            }
            if certificates.are_given() {
                capabilities.trust.push(certificates.into_trust(&to));
            }
            capabilities.http.push(to);
        }
        for TcpGrant { to, tls, certificates, exclusive } in tcp {
            if tls || certificates.are_given() {
                capabilities.tls.push(certificates.into_trust(&to));
            }
            if exclusive {
                capabilities.exclusive.push(to.clone());
            }
            capabilities.tcp.push(to);
        }
        for SerialGrant { name, device } in serial {
            capabilities.serial.push(name);
            capabilities.serial_devices.extend(device);
        }
        capabilities
    }
}

/// An address for outgoing HTTP, with headers and a login that the host adds to requests. Instruments never see
/// those.
#[derive(Default, Declared)]
pub(crate) struct HttpGrant {
    /// The address (`host:port`). In an instrument's own grant, the default is the address in its parameters.
    #[field(value = TextRule::Authority, default)]
    to: String,
    /// The header values by header name. The values may contain secret references.
    #[field(value = headers(), default)]
    headers: BTreeMap<String, String>,
    /// The user name for a server that asks for a login, by Digest or Basic authentication.
    #[field(value = TextRule::Key)]
    user: Option<String>,
    /// That user's password. The default is empty.
    #[field(value = TextRule::Key)]
    password: Option<String>,
    #[field(flatten)]
    certificates: Certificates,
}

fn http_grant() -> impl ValueKind<Value = HttpGrant> {
    let from_authority = |to| HttpGrant { to, ..HttpGrant::default() };
    text_or_object(TextRule::Authority, from_authority, "`host:port`, or an object with to and headers")
}

/// An address for outgoing TCP. The host can handle TLS for it, and make instruments take turns.
#[derive(Default, Declared)]
pub(crate) struct TcpGrant {
    /// The address (`host:port`). In an instrument's own grant, the default is the address in its parameters.
    #[field(value = TextRule::Authority, default)]
    to: String,
    /// Whether the host encrypts the connection with TLS. Setting `trust` or `identity` also turns TLS on.
    #[field(default)]
    tls: bool,
    #[field(flatten)]
    certificates: Certificates,
    /// Whether the device serves one client at a time, so that steps must take turns. The default is false.
    #[field(default)]
    exclusive: bool,
}

fn tcp_grant() -> impl ValueKind<Value = TcpGrant> {
    let from_address = |to| TcpGrant { to, ..TcpGrant::default() };
    text_or_object(TextRule::Authority, from_address, "`host:port`, or an object with to, tls and exclusive")
}

/// The TLS fields that HTTP grants and TCP grants share.
#[derive(Default, Declared)]
pub(crate) struct Certificates {
    /// The PEM certificate of the server or of its certificate authority. If set, no other certificate is
    /// trusted for this address.
    #[field(value = TextRule::Any)]
    trust: Option<String>,
    /// The client certificate and private key (PEM) that the host presents to the server, as a secret
    /// reference such as `${NAME}`.
    #[field(value = TextRule::Identity)]
    identity: Option<String>,
}

impl Certificates {
    fn are_given(&self) -> bool {
        self.trust.is_some() || self.identity.is_some()
    }

    fn into_trust(self, to: &str) -> Trust {
        let Self { trust, identity } = self;
        Trust { to: to.to_owned(), certificates: trust.unwrap_or_default(), identity }
    }
}

/// An item of `serial`: the name of one of the host's ports, or a port with its device.
struct SerialGrant {
    name: String,
    device: Option<SerialPort>,
}

impl Declared for SerialGrant {
    fn shape() -> Shape {
        let expected = "the name of a port, or an object with name and device";
        Shape::TextOr(TextRule::PortName, SerialPort::object(), expected)
    }

    fn read(at: At<'_>) -> Option<Self> {
        // Keep the name even if the device is missing. Otherwise a second error would report that the port
        // was not requested.
        let name = at.get(SerialPort::NAME).unwrap_or(at).text()?;
        Some(Self { name: name.to_owned(), device: SerialPort::read(at) })
    }
}
