//! Limits the number of connections. One source (an IPv4 address or an IPv6 network) may use three quarters
//! of the slots. If several sources together have taken all slots, the oldest connection without a valid key
//! is closed to make room for a new one.
//!
//! A client that still gets no slot gets one of a few reserved slots ([`KEPT`]). Connections in these slots
//! answer health probes and refuse all other requests. When all reserved slots are taken, the oldest
//! connection among them is closed. A probe needs its connection only briefly, so monitoring works whatever
//! other clients do to this host.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse as _, Response};
use http::{HeaderValue, Version, header};
use inquisitor_access::error::AppError;
use inquisitor_resources::shares::{Share, Shares};
use parking_lot::Mutex;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::turns::{Queues, Turns};
use crate::problem::HttpError;

/// The number of connections that are reserved for health probes, in addition to the regular connections.
const KEPT: usize = 64;
/// How long a reserved connection may be idle, or take to send the head of a request. The actual limit may be
/// up to twice as long.
const KEPT_TIMEOUT: Duration = Duration::from_secs(1);
/// The paths that are served on connections in the reserved slots.
const PROBES: [&str; 4] = ["/health", "/ready", "/metrics", "/raft/status"];

/// How long a client has to present a valid key. After that, its connection may be closed to make room for
/// other clients.
const SHOWS_KEY: Duration = Duration::from_secs(1);
/// After another connection is told to close to make room, a new connection waits this long for the freed
/// slot.
const MAKES_ROOM: Duration = Duration::from_millis(100);

/// The shared state of a connection, which is needed to decide whether another connection may take its slot.
pub(crate) struct OpenConnection {
    /// The address or network that the connection comes from.
    pub(super) source: String,
    since: Instant,
    has_good_key: AtomicBool,
    /// Whether the peer of this connection is a worker.
    pub(super) is_tunnel: AtomicBool,
    /// Cancelled when another connection needs the slot.
    pub(super) taken_away: CancellationToken,
    pub(super) turns: Arc<Turns>,
}

impl OpenConnection {
    fn new(source: String, turns: Arc<Turns>) -> Arc<Self> {
        let has_good_key = AtomicBool::new(false);
        let taken_away = CancellationToken::new();
        Arc::new(Self {
            source,
            since: Instant::now(),
            has_good_key,
            is_tunnel: AtomicBool::new(false),
            taken_away,
            turns,
        })
    }

    fn is_strange(&self) -> bool {
        !self.has_shown_key() && self.since.elapsed() >= SHOWS_KEY
    }

    /// Returns whether any request on this connection had a valid key. A proxy sends the requests of many
    /// clients over one connection.
    pub(super) fn has_shown_key(&self) -> bool {
        self.has_good_key.load(Ordering::Relaxed)
    }

    /// Records that a request on this connection had a valid key.
    pub(crate) fn has_good_key(&self) {
        self.has_good_key.store(true, Ordering::Relaxed);
    }
}

pub(super) struct Bounds {
    /// How long a client may take to send the headers of a request. Requests after the first may take up to
    /// twice as long.
    pub(super) header_timeout: Duration,
    /// The pool of regular connection slots, and the source address under which this connection is counted in
    /// that pool. `None` for a reserved connection, which is always treated as if slots were scarce.
    pub(super) others: Option<(Shares, String)>,
    /// The connection. It is attached to each request, so that the gate can record that the client presented
    /// a valid key.
    pub(super) holder: Arc<OpenConnection>,
}

impl Bounds {
    /// Returns whether slots are so scarce that this connection should be closed when it is idle.
    pub(super) fn is_crowded(&self) -> bool {
        self.others.as_ref().is_none_or(|(connections, source)| !connections.has_room(Some(source), 1))
    }
}

pub(super) struct Slots {
    usual: Shares,
    /// The connections in the usual slots, oldest first. The list may include connections that have ended.
    holders: Mutex<VecDeque<Weak<OpenConnection>>>,
    header_timeout: Duration,
    router: Router,
    /// Connections in the reserved slots, the oldest first.
    kept: Mutex<VecDeque<Arc<OpenConnection>>>,
    probes: Router,
    queues: Arc<Queues>,
}

/// The slot of a connection. Dropping it frees the slot.
pub(super) struct Slot {
    pub(super) router: Router,
    pub(super) bounds: Bounds,
    _share: Option<Share>,
}

impl Slots {
    pub(super) fn new(connections: usize, header_timeout: Duration, router: Router) -> Self {
        let probes = router.clone().layer(from_fn(probes_alone));
        Self {
            usual: Shares::new(connections),
            holders: Mutex::default(),
            header_timeout,
            router,
            kept: Mutex::default(),
            probes,
            queues: Arc::default(),
        }
    }

    /// Takes a regular (not reserved) slot. Returns `None` if the source may not have one, or if no slot is
    /// free or can be freed.
    async fn usual(&self, source: &str) -> Option<Share> {
        if self.usual.is_taken_by_others(Some(source), 1) {
            // Unauthenticated clients could hold all slots by reconnecting before their grace period
            // (`SHOWS_KEY`) expires. To prevent that, an address that has presented a valid key before may
            // take one of their slots without waiting for the grace period.
            let is_known = self.queues.knows(source);
            self.take_away_oldest(|other| {
                other.is_strange()
                    || (is_known && !other.has_shown_key() && !self.queues.knows(&other.source))
            })?;
            let freed = self.usual.wait(if is_known { None } else { Some(source) }, 1);
            return tokio::time::timeout(MAKES_ROOM, freed).await.ok();
        }
        self.usual.take(Some(source), 1, "connections").ok()
    }

    fn take_away_oldest(&self, may_go: impl Fn(&OpenConnection) -> bool) -> Option<()> {
        let mut holders = self.holders.lock();
        holders.retain(|holder| holder.strong_count() > 0);
        let position =
            holders.iter().position(|holder| holder.upgrade().is_some_and(|holder| may_go(&holder)))?;
        holders.remove(position)?.upgrade()?.taken_away.cancel();
        Some(())
    }

    fn note(&self, holder: &Arc<OpenConnection>) {
        let mut holders = self.holders.lock();
        if holders.len() >= 2 * self.usual.whole() {
            holders.retain(|holder| holder.strong_count() > 0);
        }
        holders.push_back(Arc::downgrade(holder));
    }

    /// Returns a slot for a connection from this address: a regular slot if possible, and a reserved slot
    /// otherwise.
    pub(super) async fn slot(&self, from: IpAddr) -> Slot {
        let source = source(from);
        let holder = OpenConnection::new(source.clone(), Turns::new(&self.queues, &source));
        if let Some(share) = self.usual(&source).await {
            self.note(&holder);
            let others = Some((self.usual.clone(), source));
            let bounds = Bounds { header_timeout: self.header_timeout, others, holder };
            return Slot { router: self.router.clone(), bounds, _share: Some(share) };
        }
        let mut kept = self.kept.lock();
        if kept.len() >= KEPT
            && let Some(oldest) = kept.pop_front()
        {
            oldest.taken_away.cancel();
        }
        kept.push_back(Arc::clone(&holder));
        let header_timeout = self.header_timeout.min(KEPT_TIMEOUT);
        let bounds = Bounds { header_timeout, others: None, holder };
        Slot { router: self.probes.clone(), bounds, _share: None }
    }
}

/// Returns the key under which connections from `address` are counted. It is the address itself for IPv4. For
/// IPv6 it is the /64 network, because a single client controls all addresses of such a network.
fn source(address: IpAddr) -> String {
    match address.to_canonical() {
        IpAddr::V4(address) => address.to_string(),
        IpAddr::V6(address) => format!("{:x}", address.to_bits() >> 64),
    }
}

async fn probes_alone(request: Request, next: Next) -> Response {
    let is_http2 = request.version() == Version::HTTP_2;
    let mut response = if PROBES.contains(&request.uri().path()) {
        next.run(request).await
    } else {
        let detail =
            "all connections are taken, or all that one address may have; this one answers probes alone";
        HttpError::App(AppError::unavailable(detail, 1)).into_response()
    };
    if !is_http2 {
        response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    response
}

#[cfg(test)]
mod tests {
    use inquisitor_policy::Role;

    use super::*;
    use inquisitor_access::gate::Principal;

    fn is_usual(slot: &Slot) -> bool {
        slot.bounds.others.is_some()
    }

    fn is_taken_away(slot: &Slot) -> bool {
        slot.bounds.holder.taken_away.is_cancelled()
    }

    #[tokio::test]
    async fn one_source_leaves_room_for_others_and_the_newest_probe_is_answered() {
        let slots = Slots::new(4, Duration::from_secs(10), Router::new());
        let connect = |from: &str| slots.slot(from.parse().unwrap());
        let mut held = Vec::new();
        for _ in 0..3 + KEPT {
            held.push(connect("10.0.0.1").await);
        }
        assert_eq!(held.iter().filter(|slot| is_usual(slot)).count(), 3);
        assert!(is_usual(&connect("10.0.0.2").await));
        assert!(!held.iter().any(is_taken_away));
        let newest = connect("10.0.0.1").await;
        assert!(is_taken_away(&held[3]) && !is_taken_away(&held[4]));
        assert!(!is_usual(&newest) && !is_taken_away(&newest));
    }

    #[tokio::test]
    async fn many_sources_without_a_key_hold_back_nobody() {
        tokio::time::pause();
        let slots = Slots::new(4, Duration::from_secs(10), Router::new());
        let connect = |from: &str| slots.slot(from.parse().unwrap());
        let known = connect("10.0.0.1").await;
        known.bounds.holder.has_good_key();
        let oldest = connect("10.0.0.1").await;
        let held = [connect("10.0.0.2").await, connect("10.0.0.2").await];
        assert!(!is_usual(&connect("10.0.0.3").await), "those who have just come may show their keys");
        tokio::time::advance(SHOWS_KEY).await;
        let ends = oldest.bounds.holder.taken_away.clone();
        let served = tokio::spawn(async move {
            ends.cancelled().await;
            drop(oldest);
        });
        assert!(is_usual(&connect("10.0.0.3").await));
        served.await.unwrap();
        assert!(!is_taken_away(&known) && !held.iter().any(is_taken_away));
    }

    #[tokio::test]
    async fn a_known_address_does_not_wait_until_strangers_had_time_to_show_a_key() {
        tokio::time::pause();
        let slots = Slots::new(4, Duration::from_secs(10), Router::new());
        let connect = |from: &str| slots.slot(from.parse().unwrap());
        let client = Principal::new("k", Role::Submitter, "");
        connect("10.0.0.9").await.bounds.holder.turns.answered(Some(&client));
        for stranger in ["10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.2"] {
            let slot = connect(stranger).await;
            tokio::spawn(async move {
                slot.bounds.holder.taken_away.cancelled().await;
                drop(slot);
            });
        }
        assert!(!is_usual(&connect("10.0.0.3").await));
        assert!(is_usual(&connect("10.0.0.9").await));
    }

    #[test]
    fn a_network_of_ipv6_is_one_source() {
        let of = |address: &str| source(address.parse().unwrap());
        assert_eq!(of("2001:db8::1"), of("2001:db8::ffff:1"));
        assert_ne!(of("2001:db8::1"), of("2001:db8:0:1::1"));
        assert_eq!(of("::ffff:10.0.0.1"), of("10.0.0.1"));
    }
}
