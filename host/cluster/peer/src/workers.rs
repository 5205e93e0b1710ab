//! The interface through which a member serves workers.
//!
//! A worker connects to the same port as members do, but requests a different ALPN protocol in the TLS
//! handshake. The protocol selects both the secret that the client must know and the handler for its
//! requests. A worker's request therefore never reaches the handler for members.

use std::net::IpAddr;

use futures::future::BoxFuture;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

use crate::credentials::Credentials;
use crate::identity::PeerIdentity;
use crate::message::{Request, Response};

/// Handles the requests and tunnels of workers.
pub trait WorkerHandler: Send + Sync + 'static {
    /// The credentials that workers must authenticate with, from [`Credentials::of_workers`].
    fn credentials(&self) -> &Credentials;

    /// As [`crate::Handler::max_body_bytes`].
    fn max_body_bytes(&self, path: &str) -> Option<u64>;

    /// As [`crate::Handler::handle`].
    fn handle<'a>(&'a self, worker: &'a PeerIdentity, request: Request) -> BoxFuture<'a, Response>;

    /// Whether tunnels are currently accepted. If not, a worker that opens a tunnel is refused before it
    /// sends anything.
    fn takes_tunnels(&self) -> bool;

    /// Takes over a tunnel.
    fn serve_tunnel(&self, tunnel: Tunnel);
}

/// A stream from an authenticated worker. It carries the HTTP requests of the worker's clients.
#[derive(Debug)]
pub struct Tunnel {
    /// The stream.
    pub stream: TlsStream<TcpStream>,
    /// The worker's address.
    pub from: IpAddr,
}
