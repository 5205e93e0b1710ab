//! The server side: authentication of connections, limits on requests, and shutdown.

use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures::future::{AbortHandle, Abortable};
use hyper::body::Incoming;
use hyper::service::service_fn;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use rustls::server::Acceptor;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until, timeout};
use tokio_rustls::{LazyConfigAcceptor, server::TlsStream};

use crate::admission::{Admission, Place};
use crate::body::Body;
use crate::connection::{CONNECTION_WINDOW_BYTES, MAX_FRAME_BYTES, MAX_HEADER_BYTES, STREAM_WINDOW_BYTES};
use crate::endpoint::Endpoint;
use crate::error::{ErrorKind, PeerError, Refusal};
use crate::handshake;
use crate::identity::PeerIdentity;
use crate::message::{Request, Response};
use crate::rejection_log::RejectionLog;
use crate::time::{after, jittered};
use crate::tls::{TUNNEL_ALPN, WORKER_ALPN};
use crate::workers::{Tunnel, WorkerHandler};

/// Answers the requests of peers.
pub trait Handler: Send + Sync + 'static {
    /// How large the body of a request with this path may be, in bytes; `None` if there is no such path.
    fn max_body_bytes(&self, path: &str) -> Option<u64>;

    /// Answers a request. The future is dropped when the peer cancels the request or disconnects, so work
    /// that must not stop half-way belongs in a separate task.
    fn handle(&self, peer: &PeerIdentity, request: Request) -> impl Future<Output = Response> + Send;

    /// Returns the handler for workers, or `None` if this member currently accepts no workers.
    fn workers(&self) -> Option<Arc<dyn WorkerHandler>> {
        None
    }
}

/// The limits of a server. The defaults suit a cluster of a few dozen members.
#[derive(Debug, Clone)]
pub struct ServerOptions {
    /// The maximum number of concurrent connections whose peer has not authenticated. When there are more,
    /// the oldest are closed.
    pub max_strangers: usize,
    /// The maximum number of unauthenticated connections from one IPv4 address or one IPv6 /64.
    pub max_strangers_per_source: usize,
    /// How long a peer may take to authenticate.
    pub handshake_timeout: Duration,
    /// The maximum number of concurrent authenticated connections. Workers have a separate limit of the same
    /// size, which does not count their tunnels.
    pub max_connections: usize,
    /// The maximum number of concurrent requests on one connection. Further requests wait at the sender.
    pub max_requests_per_connection: u32,
    /// The timeout for receiving each chunk of a request body.
    pub body_timeout: Duration,
    /// How often a silent peer is pinged.
    pub ping_interval: Duration,
    /// How long the answer to a ping may take.
    pub ping_timeout: Duration,
    /// The age after which a connection accepts no more requests, so that its peer has to authenticate again.
    /// Each connection's limit is shortened at random by up to half. Requests in flight then get another
    /// `max_age` to finish.
    pub max_age: Duration,
    /// How long requests may take to finish after the server was told to shut down.
    pub drain_timeout: Duration,
}

impl Default for ServerOptions {
    fn default() -> Self {
        Self {
            max_strangers: 128,
            max_strangers_per_source: 32,
            handshake_timeout: Duration::from_secs(5),
            max_connections: 1024,
            max_requests_per_connection: 256,
            body_timeout: Duration::from_secs(30),
            ping_interval: Duration::from_secs(5),
            ping_timeout: Duration::from_secs(5),
            max_age: Duration::from_secs(3600),
            drain_timeout: Duration::from_secs(10),
        }
    }
}

struct Server<H> {
    endpoint: Endpoint,
    handler: Arc<H>,
    options: ServerOptions,
    places: Arc<Semaphore>,
    worker_places: Arc<Semaphore>,
    strangers: RejectionLog,
    /// Becomes true when the server shuts down.
    shutdown: watch::Receiver<bool>,
}

/// How long to pause accepting when the operating system has run out of sockets.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves peers on `listener` until `shutdown` completes. Then waits for the requests in flight, for at most
/// [`ServerOptions::drain_timeout`]. Dropping the future aborts everything at once.
pub async fn serve<H: Handler>(
    listener: TcpListener,
    endpoint: &Endpoint,
    handler: Arc<H>,
    options: ServerOptions,
    shutdown: impl Future<Output = ()>,
) {
    let (stop, stopping) = watch::channel(false);
    let admission = Admission::new(options.max_strangers, options.max_strangers_per_source);
    let drain_timeout = options.drain_timeout;
    let server = Arc::new(Server {
        endpoint: endpoint.clone(),
        handler,
        places: Arc::new(Semaphore::new(options.max_connections.min(Semaphore::MAX_PERMITS))),
        worker_places: Arc::new(Semaphore::new(options.max_connections.min(Semaphore::MAX_PERMITS))),
        options,
        strangers: RejectionLog::default(),
        shutdown: stopping,
    });
    let mut connections = JoinSet::new();
    let mut shutdown = pin!(shutdown);
    loop {
        let accepted = tokio::select! {
            () = &mut shutdown => break,
            Some(_) = connections.join_next() => continue,
            accepted = listener.accept() => accepted,
        };
        match accepted {
            Ok((stream, address)) => {
                let (handle, registration) = AbortHandle::new_pair();
                let place = admission.enter(address.ip(), handle);
                let proof = Arc::clone(&server).prove(stream, address);
                let server = Arc::clone(&server);
                connections.spawn(server.connection(Abortable::new(proof, registration), place, address));
            }
            // The peer left before it was accepted: no reason to pause.
            Err(error)
                if matches!(
                    error.kind(),
                    io::ErrorKind::ConnectionAborted | io::ErrorKind::ConnectionReset
                ) => {}
            Err(error) => {
                tracing::warn!(%error, "cannot accept connections of members; trying again");
                sleep(ACCEPT_PAUSE).await;
            }
        }
    }
    drop(listener);
    // Sending fails only if no connection is left to notify.
    let _ = stop.send(true);
    let drained = timeout(drain_timeout, async { while connections.join_next().await.is_some() {} }).await;
    if drained.is_err() {
        tracing::warn!(
            connections = connections.len(),
            "requests of members were not done in time and are broken off"
        );
    }
    connections.shutdown().await;
}

/// A connection whose peer has authenticated.
struct Proved {
    stream: TlsStream<TcpStream>,
    peer: PeerIdentity,
    /// The handler for workers if the peer is a worker, and `None` otherwise.
    workers: Option<Arc<dyn WorkerHandler>>,
    permit: OwnedSemaphorePermit,
}

fn is_tunnel(stream: &TlsStream<TcpStream>) -> bool {
    stream.get_ref().1.alpn_protocol() == Some(TUNNEL_ALPN)
}

impl<H: Handler> Server<H> {
    /// Runs the TLS handshake on a new TCP connection, and authenticates the peer.
    async fn prove(self: Arc<Self>, stream: TcpStream, address: SocketAddr) -> Result<Proved, PeerError> {
        let limit = self.options.handshake_timeout;
        let proof = async {
            // Ignore a failure to set `TCP_NODELAY`. Without it, the connection still works but is slower.
            let _ = stream.set_nodelay(true);
            let failed = |error: io::Error| PeerError::new(ErrorKind::Tls(error.to_string()));
            let begun = LazyConfigAcceptor::new(Acceptor::default(), stream).await.map_err(failed)?;
            let is_worker = begun.client_hello().alpn().is_some_and(|mut asked| {
                asked.any(|protocol| [WORKER_ALPN, TUNNEL_ALPN].contains(&protocol))
            });
            let workers = if is_worker { self.handler.workers() } else { None };
            let (credentials, places) = match &workers {
                Some(workers) => (workers.credentials(), &self.worker_places),
                None => (&self.endpoint.credentials, &self.places),
            };
            let tls = credentials.current().await;
            let mut stream = begun.into_stream(Arc::clone(&tls.server)).await.map_err(failed)?;
            let ours = self.endpoint.member.introduction();
            let is_wanted =
                !is_tunnel(&stream) || workers.as_ref().is_some_and(|workers| workers.takes_tunnels());
            let admit = || Arc::clone(places).try_acquire_owned().ok().filter(|_| is_wanted);
            let (peer, permit) = handshake::as_server(&mut stream, &tls, &ours, address, admit).await?;
            if workers.is_none() {
                self.endpoint.member.called_by(&peer);
            }
            Ok(Proved { stream, peer, workers, permit })
        };
        let late = |_| PeerError::new(ErrorKind::ConnectTimeout { after: limit, stage: "the handshake" });
        timeout(limit, proof).await.map_err(late)?
    }

    async fn connection(
        self: Arc<Self>,
        proof: Abortable<impl Future<Output = Result<Proved, PeerError>>>,
        place: Place,
        address: SocketAddr,
    ) {
        let mut shutdown = self.shutdown.clone();
        let proved = tokio::select! {
            proved = proof => proved,
            _ = shutdown.wait_for(|stop| *stop) => return,
        };
        drop(place);
        match proved {
            Ok(Ok(Proved { stream, workers: Some(workers), .. })) if is_tunnel(&stream) => {
                workers.serve_tunnel(Tunnel { stream, from: address.ip() });
            }
            Ok(Ok(proved)) => self.answer(proved, shutdown).await,
            Ok(Err(error)) => self.strangers.turned_away(address, &error),
            Err(_) => self.strangers.pushed_out(address),
        }
    }

    async fn answer(self: Arc<Self>, proved: Proved, mut shutdown: watch::Receiver<bool>) {
        let Proved { stream, peer, workers, permit: _permit } = proved;
        let options = &self.options;
        let peer = Arc::new(peer);
        let sender: Arc<str> = format!("peer {} at {}", peer.name, peer.address).into();
        tracing::debug!(peer = %sender, "connected");
        let service = service_fn(|request| {
            let (server, peer, sender) = (Arc::clone(&self), Arc::clone(&peer), Arc::clone(&sender));
            let workers = workers.clone();
            async move { Ok::<_, !>(server.request(&peer, workers, sender, request).await.into_http()) }
        });
        let requests = options.max_requests_per_connection.max(1);
        let connection = hyper::server::conn::http2::Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .max_concurrent_streams(requests)
            .max_frame_size(MAX_FRAME_BYTES)
            .max_header_list_size(MAX_HEADER_BYTES)
            .initial_stream_window_size(STREAM_WINDOW_BYTES)
            .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
            .keep_alive_interval(options.ping_interval)
            .keep_alive_timeout(options.ping_timeout)
            .auto_date_header(false)
            // Allow many reset streams. Peers may legitimately cancel many requests at once, for example when
            // a leader steps down.
            .max_pending_accept_reset_streams(4 * requests as usize)
            .serve_connection(TokioIo::new(stream), service);
        let mut connection = pin!(connection);
        let retirement = after(jittered(options.max_age));
        let ended = tokio::select! {
            ended = connection.as_mut() => Some(ended),
            _ = shutdown.wait_for(|stop| *stop) => None,
            () = sleep_until(retirement) => None,
        };
        let ended = match ended {
            Some(ended) => ended,
            None => {
                connection.as_mut().graceful_shutdown();
                match timeout(options.max_age, connection).await {
                    Ok(ended) => ended,
                    Err(_) => {
                        return tracing::warn!(peer = %sender, "an old connection was broken off amid requests");
                    }
                }
            }
        };
        match ended {
            Ok(()) => tracing::debug!(peer = %sender, "connection ended"),
            Err(error) => {
                tracing::debug!(peer = %sender, error = %crate::connection::reason(&error), "connection was lost");
            }
        }
    }

    async fn request(
        &self,
        peer: &PeerIdentity,
        workers: Option<Arc<dyn WorkerHandler>>,
        sender: Arc<str>,
        request: http::Request<Incoming>,
    ) -> Response {
        let (head, incoming) = request.into_parts();
        let path = head.uri.path();
        if head.method != http::Method::POST || !crate::connection::is_path(path) {
            return Response::refuse(Refusal::Invalid, "a request is a POST with a plain path");
        }
        let limit = match &workers {
            Some(workers) => workers.max_body_bytes(path),
            None => self.handler.max_body_bytes(path),
        };
        let Some(limit) = limit else {
            return Response::refuse(Refusal::UnknownPath, format!("nothing answers to {path} here"));
        };
        let body = Body::new(incoming, limit, self.options.body_timeout, sender);
        if body.is_too_large() {
            return body.too_large().into();
        }
        let request = Request { path: path.to_owned(), body };
        match workers {
            Some(workers) => workers.handle(peer, request).await,
            None => self.handler.handle(peer, request).await,
        }
    }
}
