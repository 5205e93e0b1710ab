//! What a member offers to workers.
//!
//! A worker connects to the same port as members do, but asks for another protocol in the TLS handshake. That choice selects both
//! the secret that it must prove and the handler that answers. So no request of a worker ever reaches the handler of members.

use std::net::IpAddr;

use futures::future::BoxFuture;
use tokio::net::TcpStream;
use tokio_rustls::server::TlsStream;

use crate::credentials::Credentials;
use crate::identity::PeerIdentity;
use crate::message::{Request, Response};

/// Answers workers.
pub trait WorkerHandler: Send + Sync + 'static {
    /// The credentials that workers must authenticate with, from [`Credentials::of_workers`].
    fn credentials(&self) -> &Credentials;

    /// As [`crate::Handler::max_body_bytes`].
    fn max_body_bytes(&self, path: &str) -> Option<u64>;

    /// As [`crate::Handler::handle`].
    fn handle<'a>(&'a self, worker: &'a PeerIdentity, request: Request) -> BoxFuture<'a, Response>;

    /// Whether tunnels are served now. If not, the worker is refused before it sends anything.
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
