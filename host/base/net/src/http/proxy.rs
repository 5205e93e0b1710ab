//! Sends the host's own HTTPS requests through the proxy that `HTTPS_PROXY` names. Instruments never use it.

use std::io;
use std::net::SocketAddr;
use std::sync::LazyLock;
use std::time::Duration;

use http::Uri;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use inquisitor_policy::Policy;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::error::HttpError;
use crate::connect::{LookupError, allowed, resolve};
use crate::gate::Gate;
use crate::policy::names_address;

static PROXIES: LazyLock<Matcher> = LazyLock::new(Matcher::from_env);

/// The largest head of a proxy's answer, in bytes.
const MAX_ANSWER: usize = 16 << 10;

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

/// The way to a server.
pub(super) enum Way {
    /// The checked addresses of the server.
    Direct(Vec<SocketAddr>),
    /// A proxy, and the `host:port` that it is asked for.
    Tunnel(Box<Intercept>, String),
}

impl Way {
    /// Finds the way to the server of `uri`, whose host and port are given.
    pub(super) async fn find(
        gate: &Gate,
        uri: &Uri,
        (host, port): (&str, u16),
        timeout: Duration,
    ) -> Result<Self, HttpError> {
        let may_use_proxy = gate.grants().proxy != ProxyUse::Never && uri.scheme_str() == Some("https");
        let proxy = if may_use_proxy { PROXIES.intercept(uri) } else { None };
        let resolved = resolve(host, port, timeout).await;
        Self::choose(gate, proxy, (host, port), resolved)
    }

    fn choose(
        gate: &Gate,
        proxy: Option<Intercept>,
        (host, port): (&str, u16),
        resolved: Result<Vec<SocketAddr>, LookupError>,
    ) -> Result<Self, HttpError> {
        let Some(proxy) = proxy.map(Box::new) else {
            return Ok(Self::Direct(allowed(gate, "http", (host, port), resolved?)?));
        };
        let networks = &gate.grants().networks;
        let is_by_name = gate.grants().proxy == ProxyUse::ByName;
        let name = format!("{host}:{port}");
        let Ok(addresses) = resolved else {
            if is_by_name && networks.allows_all() {
                return Ok(Self::Tunnel(proxy, name));
            }
            return Err(HttpError::Proxy(format!(
                "this host cannot resolve the name; to leave that to the proxy, the policy must allow `{name}` by \
                 name, and the host must have no `--allow-network`"
            )));
        };
        let is_public = addresses.iter().all(|address| networks.is_public(address.ip()));
        let addresses = allowed(gate, "http", (host, port), addresses)?;
        Ok(match addresses.first() {
            Some(_) if is_public && is_by_name => Self::Tunnel(proxy, name),
            Some(address) if is_public => Self::Tunnel(proxy, address.to_string()),
            _ => Self::Direct(addresses),
        })
    }

    /// Returns the addresses to which an idle connection may lead.
    pub(super) fn addresses(&self) -> &[SocketAddr] {
        match self {
            Self::Direct(addresses) => addresses,
            Self::Tunnel(..) => &[],
        }
    }

    pub(super) async fn connect(&self) -> Result<TcpStream, HttpError> {
        match self {
            Self::Direct(addresses) => TcpStream::connect(&addresses[..]).await.map_err(HttpError::Connect),
            Self::Tunnel(proxy, target) => tunnel(proxy, target).await.map_err(|error| {
                let address = proxy.uri().authority().map(ToString::to_string).unwrap_or_default();
                HttpError::Proxy(format!("the proxy {address} gave no tunnel to {target}: {error}"))
            }),
        }
    }
}

/// Asks a proxy for a tunnel (RFC 9110, 9.3.6).
async fn tunnel(proxy: &Intercept, target: &str) -> io::Result<TcpStream> {
    let uri = proxy.uri();
    if uri.scheme_str() != Some("http") {
        return Err(io::Error::other("the address in HTTPS_PROXY must begin with `http://`"));
    }
    let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
    let mut stream = TcpStream::connect((host, uri.port_u16().unwrap_or(80))).await?;
    let mut request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n");
    if let Some(login) = proxy.basic_auth().and_then(|value| value.to_str().ok()) {
        request += &format!("Proxy-Authorization: {login}\r\n");
    }
    request += "\r\n";
    stream.write_all(request.as_bytes()).await?;

    // Read byte by byte, so that no byte of the tunnel is consumed.
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") && !head.ends_with(b"\n\n") {
        if head.len() == MAX_ANSWER {
            return Err(io::Error::other("its answer has no end"));
        }
        head.push(stream.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&head);
    let status = head.lines().next().and_then(|line| line.split_once(' ')).map_or("", |(_, status)| status);
    if status.starts_with('2') {
        Ok(stream)
    } else {
        Err(io::Error::other(format!("it answered {status:.100}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grants::Grants;

    /// Describes the way to `chat.test`, which resolves to `address`. Nothing is connected to.
    fn way(proxy: ProxyUse, address: Option<&str>) -> String {
        let gate = Gate::new(Grants { proxy, ..Grants::default() });
        let matcher = Matcher::builder().https("http://proxy.test:3128").build();
        let intercept = matcher.intercept(&"https://chat.test/".parse().unwrap());
        let resolved = address.map(|address| vec![address.parse().unwrap()]).ok_or(LookupError::Timeout);
        match Way::choose(&gate, intercept, ("chat.test", 443), resolved) {
            Ok(Way::Direct(addresses)) => format!("direct to {}", addresses[0]),
            Ok(Way::Tunnel(_, target)) => format!("tunnel to {target}"),
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn the_proxy_resolves_only_a_name_that_is_granted_as_such() {
        assert_eq!(way(ProxyUse::ByName, None), "tunnel to chat.test:443");
        assert!(way(ProxyUse::ByAddress, None).contains("must allow `chat.test:443` by name"));
    }

    #[test]
    fn a_protected_address_is_refused_as_without_a_proxy() {
        assert_eq!(way(ProxyUse::ByName, Some("127.0.0.1:443")), "destination IP address is prohibited");
    }
}
