//! Keeps the HTTP connections of polled instruments open from one round to the next.
//!
//! Many small devices serve one client at a time, and an idle connection would lock out all others. So connections are reused only
//! after the server has answered one connection while another was open.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Empty;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::TenantName;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use super::link::{Link, Origin};

/// The time after which an idle connection expires. The connection is closed at the latest after 1.5 times
/// this duration.
pub const KEEP_ALIVE: Duration = Duration::from_secs(10);
/// How long a new connection waits for a response before the idle connections to the same server are closed.
/// The idle connections may be blocking the new one.
const PATIENCE: Duration = Duration::from_millis(250);
/// The pool forgets a server that has had no request for this long.
const REMEMBERED: Duration = Duration::from_secs(600);

type Servers = Mutex<HashMap<Origin, Server>>;

/// The host's pool of idle HTTP connections. Clones share the same pool.
#[derive(Clone)]
pub struct KeepAlive {
    servers: Arc<Servers>,
    descriptors: Shares,
    /// The tenant that uses this handle. A connection is only reused by the tenant that opened it.
    tenant: TenantName,
}

struct Server {
    clients: Clients,
    idle: Vec<Idle>,
    used: Instant,
}

/// How many clients a server can serve at the same time.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Clients {
    Unknown,
    One,
    Several,
}

struct Idle {
    link: Link<Empty<Bytes>>,
    tenant: TenantName,
    since: Instant,
    _descriptor: Share,
}

impl KeepAlive {
    /// Creates an empty pool. Each idle connection uses one file descriptor from `descriptors`.
    pub fn new(descriptors: Shares) -> Self {
        Self { servers: Arc::default(), descriptors, tenant: TenantName::default() }
    }

    /// Returns a handle to the same pool that only uses this tenant's connections.
    #[must_use]
    pub fn of(&self, tenant: &TenantName) -> Self {
        Self { tenant: tenant.clone(), ..self.clone() }
    }

    /// Removes and returns an idle connection to one of `addresses`. These are the addresses that passed the
    /// network rules for this request.
    pub(crate) fn take(&self, origin: &Origin, addresses: &[SocketAddr]) -> Option<Link<Empty<Bytes>>> {
        let mut servers = self.servers.lock();
        let idle = &mut servers.get_mut(origin).filter(|server| server.clients == Clients::Several)?.idle;
        let at = idle
            .iter()
            .rposition(|one| one.tenant == self.tenant && addresses.contains(&one.link.address))?;
        Some(idle.remove(at).link)
    }

    /// Returns a connection to the pool after its response has been read completely.
    pub(crate) fn put(&self, origin: Origin, link: Link<Empty<Bytes>>) {
        let (mut servers, now) = (self.servers.lock(), Instant::now());
        if servers.is_empty() {
            tokio::spawn(expire(Arc::downgrade(&self.servers)));
        }
        let server = servers.entry(origin).or_insert(Server {
            clients: Clients::Unknown,
            idle: Vec::new(),
            used: now,
        });
        server.used = now;
        if server.clients == Clients::Unknown {
            server.idle.retain(|other| other.link.is_open());
            if !server.idle.is_empty() {
                server.clients = Clients::Several;
            }
        }
        if server.clients != Clients::One
            && let Ok(descriptor) = self.descriptors.take(Some(&self.tenant), 1, "connections")
        {
            server.idle.push(Idle { link, tenant: self.tenant.clone(), since: now, _descriptor: descriptor });
        }
    }

    /// Closes the idle connections to a server. Returns whether there were any.
    pub(crate) fn make_way(&self, origin: &Origin) -> bool {
        let mut servers = self.servers.lock();
        let Some(server) = servers.get_mut(origin).filter(|server| !server.idle.is_empty()) else {
            return false;
        };
        server.idle.clear();
        if server.clients == Clients::Unknown {
            server.clients = Clients::One;
        }
        true
    }

    /// Waits for the response on a new connection. If that takes long, closes the idle connections to the
    /// server, which may be blocking it.
    pub(crate) async fn making_way<T>(&self, origin: &Origin, answer: impl Future<Output = T>) -> T {
        let mut answer = std::pin::pin!(answer);
        loop {
            match tokio::time::timeout(PATIENCE, &mut answer).await {
                Ok(answer) => return answer,
                Err(_) => self.make_way(origin),
            };
        }
    }
}

async fn expire(servers: Weak<Servers>) {
    loop {
        sleep(KEEP_ALIVE / 2).await;
        let Some(servers) = servers.upgrade() else { return };
        let mut servers = servers.lock();
        servers.retain(|_, server| {
            server.idle.retain(|idle| idle.since.elapsed() < KEEP_ALIVE);
            server.used.elapsed() < REMEMBERED
        });
        if servers.is_empty() {
            return;
        }
    }
}

impl std::fmt::Debug for KeepAlive {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("KeepAlive").field("tenant", &self.tenant).finish_non_exhaustive()
    }
}
