//! Opens the TCP connection to a server, either directly or through a proxy's tunnel.

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use hyper_util::client::proxy::matcher::Intercept;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::error::HttpError;
use crate::lookup::resolve;

/// The largest head of a proxy's answer, in bytes.
const MAX_ANSWER: usize = 16 << 10;

/// The way to a server.
pub(crate) enum Way {
    /// The checked addresses of the server.
    Direct(Vec<SocketAddr>),
    /// A proxy, and the `host:port` that it is asked for.
    Tunnel(Box<Intercept>, String),
}

impl Way {
    /// Returns the addresses to which an idle connection may lead.
    pub(crate) fn addresses(&self) -> &[SocketAddr] {
        match self {
            Self::Direct(addresses) => addresses,
            Self::Tunnel(..) => &[],
        }
    }

    pub(crate) async fn connect(&self) -> Result<TcpStream, HttpError> {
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
    // The caller has a time limit.
    let addresses =
        resolve(uri.host().unwrap_or_default(), uri.port_u16().unwrap_or(80), Duration::MAX).await;
    let mut stream = TcpStream::connect(&addresses.map_err(io::Error::other)?[..]).await?;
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
