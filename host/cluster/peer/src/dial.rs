//! One attempt to connect to a peer. The steps are name resolution, the TCP connection, the TLS handshake,
//! the proof of membership, and the HTTP/2 handshake.

use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use rustls_pki_types::ServerName;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::address::{Address, Resolver};
use crate::body::Outgoing;
use crate::connection::{
    CONNECTION_WINDOW_BYTES, MAX_FRAME_BYTES, MAX_HEADER_BYTES, STREAM_WINDOW_BYTES, reason,
};
use crate::endpoint::Endpoint;
use crate::error::{CONNECTING, ErrorKind, PeerError};
use crate::handshake::{self, Asked};
use crate::identity::PeerIdentity;
use crate::name::MemberName;
use crate::time::after;
use crate::tls::{Key, TUNNEL_ALPN, Tls};

/// The maximum number of a name's addresses that are tried.
pub const MAX_RESOLVED: usize = 8;

/// The settings for connecting to peers. The defaults suit members that run in the same region.
#[derive(Debug, Clone)]
pub struct ClientOptions {
    /// The timeout of one connection attempt, from resolving the name to the end of the HTTP/2 handshake.
    pub connect_timeout: Duration,
    /// The delay after the first failed connection attempt. The delay doubles with each further failure.
    /// Random jitter shortens it by up to half.
    pub backoff: Duration,
    /// Longest wait between attempts.
    pub backoff_max: Duration,
    /// The interval at which a silent peer is pinged. A dead peer is detected within this interval plus
    /// `ping_timeout`.
    pub ping_interval: Duration,
    /// How long the answer to a ping may take.
    pub ping_timeout: Duration,
}

impl Default for ClientOptions {
    fn default() -> Self {
        Self {
            connect_timeout: Duration::from_secs(3),
            backoff: Duration::from_millis(50),
            backoff_max: Duration::from_secs(2),
            ping_interval: Duration::from_secs(1),
            ping_timeout: Duration::from_secs(2),
        }
    }
}

pub(crate) struct Dialer {
    pub(crate) endpoint: Endpoint,
    pub(crate) resolver: Arc<dyn Resolver>,
    pub(crate) options: Arc<ClientOptions>,
    pub(crate) address: Address,
    pub(crate) member: Option<MemberName>,
    /// The description of the peer in error messages, such as `peer b at b.example:4321`.
    pub(crate) target: Arc<str>,
}

/// A connection on which both sides have authenticated. It closes when the last clone is dropped and its
/// requests are done.
#[derive(Clone)]
pub(crate) struct Connection {
    number: u64,
    pub(crate) sender: SendRequest<Outgoing>,
    pub(crate) peer: Arc<PeerIdentity>,
}

impl Connection {
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.number == other.number
    }

    pub(crate) fn is_usable(&self) -> bool {
        !self.sender.is_closed()
    }
}

static NUMBERS: AtomicU64 = AtomicU64::new(0);

/// The timeout for a name lookup if a fallback address for the peer is already known.
const LOOKUP_PATIENCE: Duration = Duration::from_secs(1);

/// A stream on which both sides have authenticated, and the identity of the peer.
type Proved = (TlsStream<TcpStream>, PeerIdentity);

impl Dialer {
    /// Makes a connection for requests.
    pub(crate) async fn dial(&self) -> Result<Connection, PeerError> {
        let end = after(self.options.connect_timeout);
        let tls = self.endpoint.credentials.current().await;
        let proved = self.connect(&tls, end).await?;
        self.speak_http2(proved, end).await
    }

    /// Opens a tunnel from a worker to a member's API.
    pub(crate) async fn tunnel(&self) -> Result<TlsStream<TcpStream>, PeerError> {
        let end = after(self.options.connect_timeout);
        let usual = self.endpoint.credentials.current().await;
        let mut tls = Tls::clone(&usual);
        Arc::make_mut(&mut tls.client).alpn_protocols = vec![TUNNEL_ALPN.to_vec()];
        Ok(self.connect(&tls, end).await?.0)
    }

    /// Tries the peer's addresses in order. Each address gets an equal share of the remaining time.
    async fn connect(&self, tls: &Tls, end: Instant) -> Result<Proved, PeerError> {
        let mut addresses = self.resolve(end).await?;
        addresses.truncate(MAX_RESOLVED);
        let mut error = self.error(ErrorKind::Unresolved("it has no address".into()));
        for (tried, address) in addresses.iter().enumerate() {
            let share =
                after(end.saturating_duration_since(Instant::now()) / (addresses.len() - tried) as u32);
            // Try each key, because during a rotation the peer may know only the previous secret and reject
            // the current one.
            for key in tls.keys() {
                match self.reach(*address, (tls, key), share).await {
                    Ok(proved) => return Ok(proved),
                    Err(next) => error = next,
                }
                if *error.kind() != ErrorKind::Refused {
                    break;
                }
            }
        }
        Err(error)
    }

    /// Resolves the peer's addresses. If a member's name does not resolve, falls back to the address that the
    /// member last connected from. The fallback is needed because Kubernetes publishes no DNS name for a pod
    /// that is not ready.
    async fn resolve(&self, end: Instant) -> Result<Vec<SocketAddr>, PeerError> {
        let caller = self.member.as_ref().and_then(|name| self.endpoint.member.address_of_caller(name));
        let end = if caller.is_some() { end.min(after(LOOKUP_PATIENCE)) } else { end };
        let resolved = self.within(end, "resolving its name", self.resolver.resolve(&self.address)).await;
        resolved
            .and_then(|found| found.map_err(|error| self.error(ErrorKind::Unresolved(error.to_string()))))
            .or_else(|error| Ok(vec![SocketAddr::new(caller.ok_or(error)?, self.address.port())]))
    }

    async fn reach(
        &self,
        address: SocketAddr,
        keyed: (&Tls, &Key),
        end: Instant,
    ) -> Result<Proved, PeerError> {
        let unreachable =
            |error: std::io::Error| self.error(ErrorKind::Unreachable(format!("{error} ({address})")));
        let stream = self.within(end, CONNECTING, TcpStream::connect(address)).await?.map_err(unreachable)?;
        // Ignore a failure to set `TCP_NODELAY`. Without it, the connection still works but is slower.
        let _ = stream.set_nodelay(true);
        let connector = TlsConnector::from(Arc::clone(&keyed.0.client));
        // The TLS connector requires a server name, but this one is neither sent nor verified. `handshake`
        // verifies the owner of the certificate instead.
        let name = ServerName::from(address.ip());
        let connected = self.within(end, "the handshake of TLS", connector.connect(name, stream)).await?;
        let mut stream = connected.map_err(|error| self.error(tls_failure(&error)))?;
        let ours = self.endpoint.member.introduction_as_client();
        let asked = Asked { host: self.address.host(), member: self.member.as_ref() };
        let proof = handshake::as_client(&mut stream, keyed, &ours, &asked, address);
        let peer = self
            .within(end, "the proof of membership", proof)
            .await?
            .map_err(|error| error.about(&self.target))?;
        Ok((stream, peer))
    }

    async fn speak_http2(&self, (stream, peer): Proved, end: Instant) -> Result<Connection, PeerError> {
        let handshake = Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .max_frame_size(MAX_FRAME_BYTES)
            .max_header_list_size(MAX_HEADER_BYTES)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .keep_alive_interval(self.options.ping_interval)
            .keep_alive_timeout(self.options.ping_timeout)
            .keep_alive_while_idle(true)
            .handshake(TokioIo::new(stream));
        let (sender, connection) = self
            .within(end, "the handshake of HTTP/2", handshake)
            .await?
            .map_err(|error| self.error(ErrorKind::Lost { reason: reason(&error), processed: false }))?;
        tracing::debug!(peer = %self.target, address = %peer.address, "connected");
        let target = Arc::clone(&self.target);
        tokio::spawn(async move {
            match connection.await {
                Ok(()) => tracing::debug!(peer = %target, "connection ended"),
                Err(error) => tracing::debug!(peer = %target, error = %reason(&error), "connection was lost"),
            }
        });
        Ok(Connection { number: NUMBERS.fetch_add(1, Ordering::Relaxed), sender, peer: Arc::new(peer) })
    }

    async fn within<T>(
        &self,
        end: Instant,
        stage: &'static str,
        future: impl Future<Output = T>,
    ) -> Result<T, PeerError> {
        let after = self.options.connect_timeout;
        timeout_at(end, future).await.map_err(|_| self.error(ErrorKind::ConnectTimeout { after, stage }))
    }

    pub(crate) fn error(&self, kind: ErrorKind) -> PeerError {
        PeerError::at(&self.target, kind)
    }
}

fn tls_failure(error: &std::io::Error) -> ErrorKind {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        // Only a worker can get this TLS alert, because every member accepts the ALPN protocol that members
        // use. The alert therefore means that the member accepts no workers.
        Some(rustls::Error::AlertReceived(rustls::AlertDescription::NoApplicationProtocol)) => {
            ErrorKind::NoWorkers
        }
        _ => ErrorKind::Tls(error.to_string()),
    }
}
