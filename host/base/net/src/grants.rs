//! The addresses, serial ports and folders that a session, or one of the host's own requests, may access.

use std::sync::Arc;

use http::{HeaderName, HeaderValue};
use inquisitor_folder::confine::FolderGrant;
use inquisitor_policy::Policy;

use crate::conversation::Tap;
use crate::http_link::KeepAlive;
use crate::login::Login;
use crate::networks::Networks;
use crate::policy::names_address;
use crate::redact::Redactor;
use crate::serial::Port;
use crate::trust::Trust;

/// Access granted to one session. The default grants nothing.
#[derive(Debug, Clone, Default)]
pub struct Grants {
    /// The addresses (`host:port`) for outgoing HTTP.
    pub http: Vec<String>,
    /// Headers that the host adds to requests to some of the `http` addresses.
    pub headers: Vec<HostHeaders>,
    /// The certificates to trust for some of the `http` addresses.
    pub trust: Vec<Trust>,
    /// The pool that keeps HTTP connections open for the next round. Without it, each request opens its own
    /// connection.
    pub keep_alive: Option<KeepAlive>,
    /// Whether HTTPS requests go through the proxy of this host.
    pub proxy: ProxyUse,
    /// Addresses (`host:port`) for outgoing TCP.
    pub tcp: Vec<String>,
    /// The addresses of `tcp` at which the host handles TLS for the guest, with the certificates to trust
    /// there.
    pub tls: Vec<Trust>,
    /// Addresses (`host:port`) with which the guest may exchange datagrams.
    pub udp: Vec<String>,
    /// The grants whose host is an IP address or `localhost`. The port `*` matches any port.
    /// Only these grants let a session reach the host's own addresses, its cluster, or link-local addresses.
    /// See [`crate::networks`].
    pub named: Vec<String>,
    /// The host's network rules, the same for all sessions.
    pub networks: Arc<Networks>,
    /// Serial ports, which a guest connects to by their names.
    pub serial: Vec<Arc<Port>>,
    /// The directories that the guest may access.
    pub files: Vec<FolderGrant>,
    /// If set, either records the session's traffic with devices, or replays recorded traffic instead of
    /// contacting the devices.
    pub tap: Option<Tap>,
}

impl Grants {
    /// Whether these grants give a session no access to anything outside the sandbox.
    pub fn is_empty(&self) -> bool {
        self.http.is_empty() && !self.may_connect() && self.files.is_empty()
    }

    /// Whether a session may open sockets of its own, for TCP, UDP or a serial port.
    pub fn may_connect(&self) -> bool {
        !self.tcp.is_empty() || !self.udp.is_empty() || !self.serial.is_empty() || self.tap.is_some()
    }
}

/// Whether a request may use the proxy, and what the proxy is asked for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ProxyUse {
    /// The request goes to its server directly.
    #[default]
    Never,
    /// The proxy is asked for the address that the host has resolved and checked.
    ByAddress,
    /// The proxy is asked for the server's name, which it resolves itself. The host cannot check the result, so the
    /// server must be granted by that name.
    ByName,
}

impl ProxyUse {
    /// Returns how a tenant with this policy reaches `authority`.
    pub fn of(policy: &Policy, authority: &str) -> Self {
        if names_address(policy, authority) { Self::ByName } else { Self::ByAddress }
    }
}

/// Headers that the host adds to every request to one address. The host redacts their secrets from the
/// responses, so the guest never sees them.
#[derive(Clone)]
pub struct HostHeaders {
    /// The address (`host:port`) whose requests get the headers.
    pub(crate) to: String,
    pub(crate) headers: Vec<(HeaderName, HeaderValue)>,
    pub(crate) login: Option<Arc<Login>>,
    pub(crate) redactor: Redactor,
}

/// The error for a header that is not valid in HTTP. The message contains the header's name but not its
/// value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the header `{0}` cannot be sent: its value is not one line of text")]
pub struct InvalidHeader(String);

impl HostHeaders {
    /// Creates the headers for the address `to`. `redactor` must cover the secrets that the header values
    /// contain.
    ///
    /// # Errors
    /// If a name or a value is not valid in HTTP.
    pub fn new(
        to: String,
        headers: impl IntoIterator<Item = (String, String)>,
        redactor: Redactor,
    ) -> Result<Self, InvalidHeader> {
        let mut all = Vec::new();
        for (name, value) in headers {
            let header = name.parse().ok().zip(HeaderValue::from_bytes(value.as_bytes()).ok());
            let (parsed, mut value): (HeaderName, _) = header.ok_or(InvalidHeader(name))?;
            value.set_sensitive(true);
            all.push((parsed, value));
        }
        Ok(Self { to, headers: all, login: None, redactor })
    }

    /// Lets the host answer the server's challenge.
    ///
    /// The bare password is not redacted. No request contains it, and one such as `1234` would garble readings.
    #[must_use]
    pub fn with_login(self, login: Login) -> Self {
        let redactor = self.redactor.and(Redactor::new([login.token()]));
        Self { login: Some(Arc::new(login)), redactor, ..self }
    }
}

impl std::fmt::Debug for HostHeaders {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("HostHeaders").field("to", &self.to).finish_non_exhaustive()
    }
}

#[test]
fn a_header_may_have_any_letters_but_only_one_line() {
    let with = |value: &str| {
        HostHeaders::new("a:80".to_owned(), [("X-Room".to_owned(), value.to_owned())], Redactor::default())
    };
    assert_eq!(with("Kühlraum").unwrap().headers[0].1.as_bytes(), "Kühlraum".as_bytes());
    assert!(with("one\r\ntwo").is_err());
}
