//! Authenticated connections between the members of a cluster, over one port.
//!
//! A member sends another one a request and gets an answer, and both sides are authenticated. The transport
//! is HTTP/2 over TLS 1.3, with bodies that may be streamed both ways. This crate knows nothing about Raft,
//! storage or inquiries. Its callers define the meaning of paths and bodies.
//!
//! # In short
//! ```no_run
//! # use std::sync::Arc;
//! # use inquisitor_peer::*;
//! # struct Echo;
//! impl Handler for Echo {
//!     fn max_body_bytes(&self, path: &str) -> Option<u64> {
//!         (path == "/echo").then_some(1024)
//!     }
//!     async fn handle(&self, _peer: &PeerIdentity, request: Request) -> Response {
//!         match request.body.bytes().await {
//!             Ok(bytes) => Response::ok(bytes),
//!             Err(error) => error.into(),
//!         }
//!     }
//! }
//! # async fn example(listener: tokio::net::TcpListener) -> Result<(), Box<dyn std::error::Error>> {
//! let member = LocalMember::new("a".parse()?, 1, uuid::Uuid::new_v4(), Protocol::new(1, 1));
//! let credentials = Credentials::from_secret(b"0123456789abcdef0123456789abcdef")?;
//! let endpoint = Endpoint { member: Arc::new(member), credentials };
//! let server = serve(listener, &endpoint, Arc::new(Echo), ServerOptions::default(), std::future::pending());
//!
//! let peers = Peers::new(&endpoint, ClientOptions::default());
//! let b = peers.channel(&"b.example:4321".parse()?, Some(&"b".parse()?));
//! let answer = b.call(Class::Request, Call::new("/echo").body(b"hello".to_vec())).await?;
//! # server.await;
//! # Ok(())
//! # }
//! ```
//!
//! # Who is a member
//! A member either knows the cluster's secret ([`Credentials::from_secret`]), or has a certificate from the
//! cluster's certificate authority for the name that it claims ([`Credentials::from_files`]). `handshake`
//! explains how that is proved, and why there can be no man in the middle. With a secret, a member could
//! claim the name of another; with certificates it cannot.
//!
//! Unauthenticated clients (strangers) get no answer beyond TLS, which shows them a certificate without a
//! name (with certificate files: the member's own). Their connections are closed after
//! [`ServerOptions::handshake_timeout`], and the oldest are closed sooner if there are too many.
//!
//! Two risks remain. Strangers can make a member do the work of TLS handshakes, so a network policy should
//! let only members reach the port. An attacker who takes over a member's address learns the caller's name,
//! and can test guesses of the secret against what the caller sends, so the secret should be random.
//!
//! # What callers may rely on
//! - A peer that is dead, or that a network has cut off, is noticed within [`ClientOptions::ping_interval`] plus
//!   [`ClientOptions::ping_timeout`], whether or not requests are under way.
//! - A request ends by its deadline, connecting included. Its error says whether it was certainly not processed
//!   ([`PeerError::certainly_not_processed`]); such a request is retried automatically where that can help.
//! - Names are resolved for each connection. A member whose name does not resolve is reached at the address that it connected
//!   from. For each peer and [`Class`] there is one attempt to connect at a time.
//! - Dropping a request or a body cancels it on the other side. A reader that stops reading blocks the
//!   writer.
//! - All input is limited: bodies by path and by call, headers to 8 KiB, pieces to 64 KiB, and the data in
//!   flight on a connection to 4 MiB.
//! - Two members speak the newest protocol version that both know ([`PeerIdentity::protocol`]).
//!
//! # Where to start reading
//! - `handshake`, `tls`, `credentials`, `certificates`: authentication.
//! - `server`, `admission`, `rejection_log`: the server side. `workers`: serving workers, which are not
//!   members.
//! - `client`, `slot`, `dial`: sending requests, reconnecting and connecting.
//! - `body`, `connection`: the parts that client and server share.

mod address;
mod admission;
mod body;
mod certificates;
mod client;
mod connection;
mod credentials;
mod dial;
mod endpoint;
mod error;
mod handshake;
mod identity;
mod listen;
mod message;
mod name;
mod protocol;
mod rejection_log;
mod server;
mod slot;
mod time;
mod tls;
mod workers;

pub use address::{Address, Resolver, Resolving, SystemResolver};
pub use body::{Body, Payload};
pub use certificates::CertificatePaths;
pub use client::{Call, Channel, Class, MAX_UNHELD, Peers, Reply};
pub use connection::{MAX_MESSAGE_BYTES, MAX_PATH_BYTES};
pub use credentials::{Credentials, MIN_SECRET_BYTES};
pub use dial::{ClientOptions, MAX_RESOLVED};
pub use endpoint::Endpoint;
pub use error::{ErrorKind, PeerError, Refusal};
pub use identity::{LocalMember, PeerIdentity};
pub use listen::listen;
pub use message::{Request, Response};
pub use name::{MAX_NAME_BYTES, MemberName};
pub use protocol::Protocol;
pub use server::{Handler, ServerOptions, serve};
pub use workers::{Tunnel, WorkerHandler};
