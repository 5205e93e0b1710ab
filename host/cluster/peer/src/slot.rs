//! One connection that is opened on demand, with only one connection attempt at a time.

use std::mem::discriminant;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::{Mutex, MutexGuard};
use tokio::time::{Instant, sleep_until};

use crate::dial::{Connection, Dialer};
use crate::error::{ErrorKind, PeerError};
use crate::time::{after, jittered};

type Attempt = Shared<BoxFuture<'static, Result<Connection, PeerError>>>;

enum State {
    /// There is no connection, and no attempt to connect is in progress.
    Idle,
    /// An attempt is in progress. All requests that need the connection wait for it.
    Connecting(Attempt),
    Connected(Connection),
    /// The last `attempts` attempts failed; the next one is due at `next`.
    Failed {
        attempts: u32,
        next: Instant,
        error: PeerError,
    },
}

pub(crate) struct Slot {
    dialer: Arc<Dialer>,
    state: Mutex<State>,
}

impl Slot {
    pub(crate) fn new(dialer: Arc<Dialer>) -> Arc<Self> {
        Arc::new(Self { dialer, state: Mutex::new(State::Idle) })
    }

    /// Returns the connection, and opens it if there is none. After a failure the next attempt is delayed,
    /// unless this request is urgent. If that attempt would begin after the request's `deadline`, the last
    /// failure is returned at once.
    pub(crate) async fn connection(
        self: &Arc<Self>,
        urgent: bool,
        deadline: Instant,
    ) -> Result<Connection, PeerError> {
        loop {
            let next = {
                let mut state = self.lock();
                match &*state {
                    State::Connected(connection) if connection.is_usable() => return Ok(connection.clone()),
                    // Join the attempt only if it is still running. An attempt that has finished without
                    // changing the state was aborted, and is replaced below.
                    State::Connecting(attempt) if attempt.peek().is_none() => Err(attempt.clone()),
                    State::Failed { next, error, .. } if !urgent && *next > Instant::now() => {
                        if *next >= deadline {
                            return Err(error.clone());
                        }
                        Ok(*next)
                    }
                    _ => Err(self.attempt(&mut state)),
                }
            };
            match next {
                Ok(next) => sleep_until(next).await,
                Err(attempt) => return attempt.await,
            }
        }
    }

    /// The current connection; `None` if there is none.
    pub(crate) fn connected(&self) -> Option<Connection> {
        match &*self.lock() {
            State::Connected(connection) if connection.is_usable() => Some(connection.clone()),
            _ => None,
        }
    }

    /// Stops further requests from using this connection.
    pub(crate) fn discard(&self, connection: &Connection) {
        let mut state = self.lock();
        if matches!(&*state, State::Connected(current) if current.is_same(connection)) {
            *state = State::Idle;
        }
    }

    /// Starts a connection attempt in a separate task, so that the attempt continues even if the request that
    /// triggered it is dropped.
    fn attempt(self: &Arc<Self>, state: &mut State) -> Attempt {
        let before = match state {
            State::Failed { attempts, error, .. } => Some((*attempts, error.clone())),
            _ => None,
        };
        let slot = Arc::clone(self);
        let task = tokio::spawn(async move {
            let result = slot.dialer.dial().await;
            *slot.lock() = match &result {
                Ok(connection) => {
                    if before.is_some() {
                        tracing::info!(peer = %slot.dialer.target, "the peer is reached again");
                    }
                    State::Connected(connection.clone())
                }
                Err(error) => slot.failed(before, error),
            };
            result
        });
        let dialer = Arc::clone(&self.dialer);
        let broken_off = move |_| {
            dialer.error(ErrorKind::Lost {
                reason: "the attempt to connect was broken off".into(),
                processed: false,
            })
        };
        let attempt =
            task.map(move |result| result.unwrap_or_else(|error| Err(broken_off(error)))).boxed().shared();
        *state = State::Connecting(attempt.clone());
        attempt
    }

    /// Returns the state after a failed attempt. The delay before the next attempt grows with each
    /// consecutive failure.
    fn failed(&self, before: Option<(u32, PeerError)>, error: &PeerError) -> State {
        // Warn when a peer is lost and when the reason changes, not for each attempt.
        let is_news =
            before.as_ref().is_none_or(|(_, last)| discriminant(last.kind()) != discriminant(error.kind()));
        let attempts = before.map_or(0, |(attempts, _)| attempts);
        match is_news {
            true => tracing::warn!(%error, "cannot connect to a peer"),
            false => tracing::debug!(%error, attempts, "still cannot connect to a peer"),
        }
        let options = &self.dialer.options;
        let pause = options.backoff_max.min(options.backoff.saturating_mul(1 << attempts.min(16)));
        State::Failed {
            attempts: attempts.saturating_add(1),
            next: after(jittered(pause)),
            error: error.clone(),
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}
