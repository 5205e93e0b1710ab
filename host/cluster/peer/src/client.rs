//! The client side: channels to peers, and the requests that are sent on them.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::{Method, StatusCode, Uri};
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::time::{Instant, timeout_at};

use crate::address::{Address, Resolver, SystemResolver};
use crate::body::{Body, Outgoing, Payload};
use crate::connection::{MAX_MESSAGE_BYTES, is_path, is_unprocessed, reason, refusal};
use crate::dial::{ClientOptions, Connection, Dialer};
use crate::endpoint::Endpoint;
use crate::error::{ErrorKind, PeerError, Refusal};
use crate::identity::PeerIdentity;
use crate::name::MemberName;
use crate::slot::Slot;
use crate::time::after as after_now;

/// The number of cached channels at which the cache is cleaned up. The cleanup drops every [`Channel`] that
/// nobody else holds, which closes its connections.
pub const MAX_UNHELD: usize = 64;

/// The maximum number of connections that a request is tried on. A request is retried only if it certainly
/// was not processed.
const MAX_TRIES: u32 = 3;

/// The traffic class of a request. Each class has its own connection, so that consensus messages never wait
/// behind a snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// The traffic that leadership depends on: votes, heartbeats and log entries.
    Consensus,
    /// Forwarded requests and steps.
    Request,
    /// Large transfers, such as snapshots and blobs.
    Bulk,
}

/// The peers that this member talks to. It is cheap to clone, and opens connections only on demand.
#[derive(Clone)]
pub struct Peers(Arc<Shared>);

struct Shared {
    endpoint: Endpoint,
    resolver: Arc<dyn Resolver>,
    options: Arc<ClientOptions>,
    channels: Mutex<HashMap<(Address, Option<MemberName>), Channel>>,
}

impl Peers {
    /// Creates a client that resolves peer names with the operating system's resolver.
    pub fn new(endpoint: &Endpoint, options: ClientOptions) -> Self {
        Self::with_resolver(endpoint, options, Arc::new(SystemResolver))
    }

    /// Creates a client that resolves peer names with `resolver`.
    pub fn with_resolver(endpoint: &Endpoint, options: ClientOptions, resolver: Arc<dyn Resolver>) -> Self {
        let (endpoint, options) = (endpoint.clone(), Arc::new(options));
        Self(Arc::new(Shared { endpoint, resolver, options, channels: Mutex::default() }))
    }

    /// Returns the channel to the member at `address`. If `member` is given, any other member at that address
    /// is refused. The channel connects on its first request.
    pub fn channel(&self, address: &Address, member: Option<&MemberName>) -> Channel {
        let mut channels = self.0.channels.lock();
        let key = (address.clone(), member.cloned());
        if let Some(channel) = channels.get(&key) {
            return channel.clone();
        }
        if channels.len() >= MAX_UNHELD {
            channels.retain(|_, channel| Arc::strong_count(&channel.0) > 1);
        }
        let target = match member {
            Some(member) => format!("peer {member} at {address}"),
            None => format!("peer at {address}"),
        };
        let dialer = Arc::new(Dialer {
            endpoint: self.0.endpoint.clone(),
            resolver: Arc::clone(&self.0.resolver),
            options: Arc::clone(&self.0.options),
            address: address.clone(),
            member: member.cloned(),
            target: target.into(),
        });
        let slots =
            [Slot::new(Arc::clone(&dialer)), Slot::new(Arc::clone(&dialer)), Slot::new(Arc::clone(&dialer))];
        let channel = Channel(Arc::new(Inner { dialer, slots }));
        channels.insert(key, channel.clone());
        channel
    }

    /// Drops the connections to `address`, for example after its member was removed. Requests in flight
    /// continue.
    pub fn forget(&self, address: &Address) {
        let mut channels = self.0.channels.lock();
        channels.retain(|(other, _), _| other != address);
    }
}

/// A channel to one peer. It has a connection for each [`Class`], which is opened on demand and reopened
/// after it is lost. Cheap to clone.
#[derive(Clone)]
pub struct Channel(Arc<Inner>);

struct Inner {
    dialer: Arc<Dialer>,
    slots: [Arc<Slot>; 3],
}

/// A request.
#[derive(Debug)]
pub struct Call {
    path: String,
    payload: Payload,
    deadline: Duration,
    max_reply_bytes: u64,
    urgent: bool,
}

impl Call {
    /// Creates a request to `path`. By default, the request has an empty body and a deadline of 5 seconds,
    /// accepts a reply of at most 4 MiB, and is not urgent.
    pub fn new(path: impl Into<String>) -> Self {
        Self {
            path: path.into(),
            payload: Payload::default(),
            deadline: Duration::from_secs(5),
            max_reply_bytes: 4 * 1024 * 1024,
            urgent: false,
        }
    }

    /// Sets the request body.
    #[must_use]
    pub fn body(mut self, body: impl Into<Payload>) -> Self {
        self.payload = body.into();
        self
    }

    /// Sets the time limit of the request, which includes connecting. For [`Channel::open`], the limit
    /// applies to the wait for the start of the reply, and then separately to each chunk of the reply. If the
    /// request body is streamed, the limit includes the time to send as much of it as the peer reads before
    /// it replies.
    #[must_use]
    pub fn deadline(mut self, deadline: Duration) -> Self {
        self.deadline = deadline;
        self
    }

    /// Sets the maximum size of the reply, in bytes.
    #[must_use]
    pub fn max_reply_bytes(mut self, bytes: u64) -> Self {
        self.max_reply_bytes = bytes;
        self
    }

    /// Makes the request connect at once, even if the last attempt failed a moment ago. Use this when there
    /// is a sign that the peer is back.
    #[must_use]
    pub fn urgent(mut self) -> Self {
        self.urgent = true;
        self
    }
}

/// A peer's response, whose body has not been read yet.
#[derive(Debug)]
pub struct Reply {
    /// The peer that replied.
    pub peer: Arc<PeerIdentity>,
    /// The body of the answer. Dropping it tells the peer to stop.
    pub body: Body,
}

impl std::fmt::Debug for Peers {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Peers of {}", self.0.endpoint.member.name())
    }
}

impl std::fmt::Debug for Channel {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(formatter, "Channel to {}", self.0.dialer.target)
    }
}

impl Channel {
    /// Sends a request and waits for the whole reply. Dropping the future cancels the request.
    ///
    /// # Errors
    /// Fails if the peer does not reply. [`PeerError::certainly_not_processed`] tells whether a retry is
    /// safe.
    pub async fn call(&self, class: Class, call: Call) -> Result<Bytes, PeerError> {
        let after = call.deadline;
        let deadline = after_now(after);
        let reply = self.begin(class, call, deadline).await?;
        let late = |_| self.error(ErrorKind::Deadline { after, sent: true });
        timeout_at(deadline, reply.body.bytes()).await.map_err(late)?
    }

    /// Sends a request and returns as soon as the reply begins. The body can then be read piece by piece.
    ///
    /// # Errors
    /// As [`Channel::call`].
    pub async fn open(&self, class: Class, call: Call) -> Result<Reply, PeerError> {
        let deadline = after_now(call.deadline);
        self.begin(class, call, deadline).await
    }

    /// Opens a tunnel from a worker to the member's API. The caller sends HTTP requests over the returned
    /// stream.
    ///
    /// # Errors
    /// If the member cannot be reached, or does not accept this worker.
    pub async fn tunnel(&self) -> Result<impl AsyncRead + AsyncWrite + Unpin + Send + use<>, PeerError> {
        self.0.dialer.tunnel().await
    }

    /// Returns the identity of the connected peer, or `None` while there is no connection.
    pub fn peer(&self) -> Option<Arc<PeerIdentity>> {
        self.0.slots.iter().find_map(|slot| slot.connected()).map(|connection| connection.peer)
    }

    async fn begin(&self, class: Class, call: Call, deadline: Instant) -> Result<Reply, PeerError> {
        if !is_path(&call.path) {
            return Err(self.error(ErrorKind::Invalid(format!("`{}` is no path", call.path.escape_debug()))));
        }
        let after = call.deadline;
        let sent = AtomicBool::new(false);
        match timeout_at(deadline, self.exchange(class, call, deadline, &sent)).await {
            Ok(result) => result,
            Err(_) => Err(self.error(ErrorKind::Deadline { after, sent: sent.load(Ordering::Relaxed) })),
        }
    }

    /// Sends the request, retrying until a connection has accepted it.
    async fn exchange(
        &self,
        class: Class,
        call: Call,
        deadline: Instant,
        sent: &AtomicBool,
    ) -> Result<Reply, PeerError> {
        let slot = &self.0.slots[class as usize];
        let mut payload = Some(call.payload);
        let mut tries = 0;
        loop {
            tries += 1;
            let mut connection = slot.connection(call.urgent, deadline).await?;
            let this = payload.take().unwrap_or_default();
            let again = this.again();
            sent.store(true, Ordering::Relaxed);
            let request = self.request(&call.path, this)?;
            let mut failure = match connection.sender.try_send_request(request).await {
                Ok(response) => {
                    return self.reply(response, &connection, call.deadline, call.max_reply_bytes).await;
                }
                Err(failure) => failure,
            };
            let unsent = failure.take_message().map(|request| Payload::from_outgoing(request.into_body()));
            let error = failure.into_error();
            let processed = unsent.is_none() && !is_unprocessed(&error);
            sent.store(processed, Ordering::Relaxed);
            if !processed {
                slot.discard(&connection);
            }
            payload = unsent.or(again).filter(|_| !processed && tries < MAX_TRIES);
            if payload.is_none() {
                return Err(self.error(ErrorKind::Lost { reason: reason(&error), processed }));
            }
        }
    }

    fn request(&self, path: &str, payload: Payload) -> Result<http::Request<Outgoing>, PeerError> {
        let uri = Uri::builder().scheme("https").authority("peer").path_and_query(path);
        uri.build()
            .and_then(|uri| {
                http::Request::builder().method(Method::POST).uri(uri).body(payload.into_outgoing())
            })
            .map_err(|error| self.error(ErrorKind::Invalid(format!("`{path}` is no path: {error}"))))
    }

    async fn reply(
        &self,
        response: http::Response<hyper::body::Incoming>,
        connection: &Connection,
        patience: Duration,
        max_bytes: u64,
    ) -> Result<Reply, PeerError> {
        let status = response.status();
        let target = Arc::clone(&self.0.dialer.target);
        if status == StatusCode::OK {
            let body = Body::new(response.into_body(), max_bytes, patience, target);
            return Ok(Reply { peer: Arc::clone(&connection.peer), body });
        }
        let body = Body::new(response.into_body(), MAX_MESSAGE_BYTES as u64, patience, target);
        // Report the refusal even if its message cannot be read.
        let message = body.bytes().await.unwrap_or_default();
        let message = String::from_utf8_lossy(&message).into_owned();
        let refusal: Refusal = refusal(status);
        Err(self.error(ErrorKind::Remote { refusal, message }))
    }

    fn error(&self, kind: ErrorKind) -> PeerError {
        self.0.dialer.error(kind)
    }
}
