//! Shares the async threads fairly among the senders of requests: a connection is read only when it is its
//! sender's turn.
//!
//! Without turns, every busy connection would be in the scheduler's queue. A client with a thousand busy
//! connections would have a thousand entries there, and each step of another tenant's inquiry would wait
//! behind all of them. With turns, only a few connections are in that queue, and the requests on the other
//! connections wait in the kernel. Responses are written at once, to free their memory.
//!
//! A connection's sender is the tenant that received the last response on that connection. All
//! unauthenticated clients together count as one sender. The sender of a new connection is its address.
//! Unauthenticated clients and unknown addresses have a separate queue, because there may be thousands of
//! them.

use std::collections::HashSet;
use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use futures::FutureExt as _;
use futures::future::{Fuse, FusedFuture as _};
use inquisitor_access::gate::Principal;
use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::TenantName;
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, ReadBuf};
use tokio::net::tcp::OwnedReadHalf;

/// The maximum number of tenants' connections that may be in the scheduler's queue, per processor. For
/// unauthenticated clients, the limit is one connection per processor.
const QUEUED: usize = 8;
/// The maximum number of addresses that are remembered as having sent a valid key. When it is exceeded, all
/// addresses are forgotten.
const MAX_KNOWN: usize = 10_000;

/// The slots in the scheduler's queue, which all connections of a listener share.
pub(super) struct Queues {
    tenants: Shares,
    strangers: Shares,
    /// Addresses that have sent a valid key. Their new connections do not wait behind unauthenticated
    /// clients.
    known: Mutex<HashSet<String>>,
}

impl Default for Queues {
    fn default() -> Self {
        let processors = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        Self {
            tenants: Shares::new(QUEUED * processors),
            strangers: Shares::new(processors),
            known: Mutex::default(),
        }
    }
}

impl Queues {
    /// Whether a client at this address has presented a valid key.
    pub(super) fn knows(&self, source: &str) -> bool {
        lock(&self.known).contains(source)
    }
}

/// The scheduling state of one connection. Connections are served in turns.
pub(super) struct Turns {
    queues: Arc<Queues>,
    source: String,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    sender: Sender,
    wants_turn: bool,
    /// Whether the connection may still read in this turn. A turn allows one read, and the start of one
    /// HTTP/1.1 request (`may_begin`).
    may_read: bool,
    may_begin: bool,
    /// The slot that the connection holds during its turn. `None` between turns.
    place: Option<Arc<Share>>,
}

#[derive(Clone, Default, PartialEq, Eq)]
enum Sender {
    #[default]
    New,
    Stranger,
    Tenant(TenantName),
    /// A client whose key belongs to no tenant. Such a client never waits for a turn.
    Operator,
}

impl Turns {
    pub(super) fn new(queues: &Arc<Queues>, source: &str) -> Arc<Self> {
        Arc::new(Self { queues: queues.clone(), source: source.to_owned(), state: Mutex::default() })
    }

    /// Polls the connection, and acquires a turn for it whenever it requests one. The wait for a turn happens
    /// here and not in the connection's read. A connection can abandon a read while it waits, and would then
    /// hold the granted slot for ever.
    pub(super) async fn drive<C: Future>(&self, connection: C) -> C::Output {
        let mut connection = pin!(connection);
        let mut turn = pin!(Fuse::terminated());
        poll_fn(|context| {
            if let Poll::Ready(place) = turn.as_mut().poll(context) {
                let mut state = lock(&self.state);
                (state.place, state.may_read, state.may_begin) = (Some(Arc::new(place)), true, true);
            }
            let polled = connection.as_mut().poll(context);
            let mut state = lock(&self.state);
            (state.place, state.may_read) = (None, false);
            if std::mem::take(&mut state.wants_turn) && turn.is_terminated() {
                turn.set(self.turn(state.sender.clone()).fuse());
                // The result can be ignored, because `turn` always yields on its first poll.
                let _ = turn.as_mut().poll(context);
            }
            polled
        })
        .await
    }

    async fn turn(&self, sender: Sender) -> Share {
        let Queues { tenants, strangers, .. } = &*self.queues;
        let (queue, name) = match sender {
            Sender::Tenant(name) => (tenants, name.into()),
            Sender::New | Sender::Operator if self.queues.knows(&self.source) => {
                (tenants, format!("from {}", self.source))
            }
            Sender::New | Sender::Operator => (strangers, format!("from {}", self.source)),
            Sender::Stranger => (strangers, "strangers".to_owned()),
        };
        let place = queue.wait(Some(&name), 1).await;
        tokio::task::yield_now().await;
        place
    }

    /// Uses up one of the current turn's permissions (to read, or to begin a request). If that permission is
    /// already used up, requests another turn and returns `Pending`. [`Self::drive`] polls the connection
    /// again when that turn begins.
    fn spend(&self, permission: fn(&mut State) -> &mut bool) -> Poll<()> {
        let mut state = lock(&self.state);
        if std::mem::take(permission(&mut state)) || state.sender == Sender::Operator {
            return Poll::Ready(());
        }
        state.wants_turn = true;
        Poll::Pending
    }

    /// Returns a future that a newly read request must await before anything else. With HTTP/1.1, each
    /// request waits for its own turn, however many requests the client has pipelined. With HTTP/2, each
    /// request is a task, and the turn lasts until all of these tasks have started.
    pub(super) fn begin_request(self: &Arc<Self>, is_http2: bool) -> impl Future<Output = ()> + use<> {
        let turns = self.clone();
        let place = if is_http2 { lock(&self.state).place.clone() } else { None };
        async move {
            drop(place);
            if !is_http2 {
                poll_fn(|_| turns.spend(|state| &mut state.may_begin)).await;
            }
        }
    }

    /// Assigns the connection to this principal for future turns. `None` assigns it to the unauthenticated
    /// clients.
    pub(super) fn answered(&self, principal: Option<&Principal>) {
        let sender = principal
            .map_or(Sender::Stranger, |who| who.tenant.clone().map_or(Sender::Operator, Sender::Tenant));
        let before = std::mem::replace(&mut lock(&self.state).sender, sender);
        if principal.is_some() && matches!(before, Sender::New | Sender::Stranger) {
            let mut known = lock(&self.queues.known);
            if known.len() >= MAX_KNOWN {
                known.clear();
            }
            known.insert(self.source.clone());
        }
    }
}

/// A socket that is read only during its connection's turn. It works only within [`Turns::drive`].
pub(super) struct ReadInTurns(pub(super) OwnedReadHalf, pub(super) Arc<Turns>);

impl AsyncRead for ReadInTurns {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.0.as_ref().poll_read_ready(context))?;
        ready!(self.1.spend(|state| &mut state.may_read));
        Pin::new(&mut self.0).poll_read(context, buffer)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use inquisitor_policy::Role;

    use super::*;

    fn of(tenant: &str) -> Principal {
        Principal::new("k", Role::Submitter, "").within(Some(tenant.into()))
    }

    #[tokio::test]
    async fn a_client_does_not_wait_behind_every_busy_connection_of_strangers_or_of_another_tenant() {
        for flooder in [None, Some(of("acme"))] {
            let queues = Arc::new(Queues {
                tenants: Shares::new(4),
                strangers: Shares::new(1),
                known: Mutex::default(),
            });
            let served = Arc::new(AtomicUsize::new(0));
            for address in 0..1000 {
                let turns = Turns::new(&queues, &address.to_string());
                let served = served.clone();
                turns.answered(flooder.as_ref());
                tokio::spawn(async move {
                    let flood = async {
                        for _ in 0..10 {
                            turns.begin_request(false).await;
                            served.fetch_add(1, Ordering::Relaxed);
                        }
                    };
                    turns.drive(flood).await;
                });
            }
            Turns::new(&queues, "::1").answered(Some(&of("pharma")));
            let turns = Turns::new(&queues, "::1");
            tokio::spawn(async move { turns.drive(turns.begin_request(false)).await }).await.unwrap();
            assert!(served.load(Ordering::Relaxed) < 100, "{served:?} requests of others came first");
        }
    }
}
