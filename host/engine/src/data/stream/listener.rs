//! Listens to a broker between the rounds of a continuous inquiry. Each round reads what came since the round before.

use std::collections::HashMap;
use std::fs::File;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use inquisitor_runtime::outcome::Failure;
use inquisitor_runtime::shares::{Share, Shares};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::subscription::Subscription;
use super::{MAX_MESSAGE, failed, unavailable};
use crate::Engine;
use crate::data::rows::{CHUNK, Rows};
use crate::idle::Owner;
use crate::turns::InTurns;

/// The listeners of this host.
#[derive(Default)]
pub(crate) struct Listeners(Mutex<HashMap<Owner, Arc<Listener>>>);

/// What came for one step.
#[derive(Default)]
pub(super) struct Listener {
    inbox: Mutex<Inbox>,
    /// Notified whenever a round asks for rows.
    asked: Notify,
    closed: CancellationToken,
}

#[derive(Default)]
struct Inbox {
    /// Rows that no round has asked for.
    fresh: Batch,
    /// The rows of `round`. They stay until the next round asks, because an attempt may be repeated.
    given: Vec<Arc<Batch>>,
    round: u32,
    /// Why nothing more comes.
    ended: Option<Failure>,
}

/// Lines of JSON, and the host's memory that they occupy.
#[derive(Default)]
struct Batch {
    rows: Vec<u8>,
    memory: Vec<Share>,
}

impl Batch {
    /// `memory` counts in KiB.
    fn push(&mut self, row: &[u8], memory: &Shares, tenant: &str) -> Result<(), Failure> {
        if self.rows.len() + row.len() > self.rows.capacity() {
            let more = row.len().max(self.rows.len() / 2).div_ceil(1024);
            self.memory.push(memory.take(Some(tenant), more, "KiB").map_err(|_| {
                failed("more messages came between two rounds than this host can keep; shorten `probeInterval`, or name fewer topics")
            })?);
            self.rows.reserve_exact(more * 1024);
        }
        self.rows.extend_from_slice(row);
        Ok(())
    }
}

impl Listeners {
    pub(super) fn get(&self, owner: &Owner) -> Option<Arc<Listener>> {
        lock(&self.0).get(owner).filter(|listener| !listener.closed.is_cancelled()).cloned()
    }

    /// Stop listening for an inquiry.
    pub(crate) fn close(&self, inquiry: &str) {
        let listeners = lock(&self.0);
        listeners.iter().filter(|((of, _), _)| of == inquiry).for_each(|(_, one)| one.closed.cancel());
    }
}

impl Listener {
    /// The rows that came since the round before `round`; `None` if there are none.
    ///
    /// # Errors
    /// Why the subscription has ended. If only the connection broke, the rows that came before are returned first.
    pub(super) async fn rows(&self, round: u32) -> Result<Option<File>, Failure> {
        self.asked.notify_one();
        let batches = self.take(round).inspect_err(|_| self.closed.cancel())?;
        if batches.is_empty() {
            return Ok(None);
        }
        let mut rows = Rows::new()?;
        for batch in batches {
            for chunk in batch.rows.chunks(CHUNK) {
                rows.push(chunk).await?;
            }
        }
        rows.finish().await.map(Some)
    }

    fn take(&self, round: u32) -> Result<Vec<Arc<Batch>>, Failure> {
        let mut inbox = lock(&self.inbox);
        if std::mem::replace(&mut inbox.round, round) != round {
            inbox.given.clear();
        }
        let fresh = std::mem::take(&mut inbox.fresh);
        inbox.given.extend((!fresh.rows.is_empty()).then(|| Arc::new(fresh)));
        match &inbox.ended {
            Some(failure) if inbox.given.is_empty() || !failure.is_transient() => Err(failure.clone()),
            _ => Ok(inbox.given.clone()),
        }
    }

    /// Collect rows until the subscription ends, and note why it did.
    async fn collect(&self, mut subscription: Subscription, memory: &Shares, tenant: &str) {
        let failure = loop {
            let row = subscription.row().await;
            if let Err(failure) = row.and_then(|row| lock(&self.inbox).fresh.push(&row, memory, tenant)) {
                break failure;
            }
        };
        lock(&self.inbox).ended = Some(failure);
    }
}

impl Engine {
    /// Listen until the inquiry ends, or until no round has asked for `patience`. The step then runs on another host.
    pub(super) fn keep_listening(
        &self,
        tenant: &str,
        owner: Owner,
        subscription: Subscription,
        patience: Duration,
    ) -> Result<Arc<Listener>, Failure> {
        let buffer = self.between_rounds.take(Some(tenant), MAX_MESSAGE >> 10, "KiB kept between rounds");
        let connection = self.runtime.files().take(Some(tenant), 1, "connections");
        let held = [buffer.map_err(unavailable)?, connection.map_err(unavailable)?];
        let (listeners, listener) = (self.fetched.listeners.clone(), Arc::<Listener>::default());
        lock(&listeners.0).insert(owner, listener.clone());
        let (own, memory, whose) = (listener.clone(), self.between_rounds.clone(), tenant.to_owned());
        let listens = async move {
            let _held = held;
            let expires = async {
                while tokio::time::timeout(patience, own.asked.notified()).await.is_ok() {}
                own.closed.cancel();
            };
            let both = futures::future::join(own.collect(subscription, &memory, &whose), expires);
            own.closed.run_until_cancelled(both).await;
            lock(&listeners.0).retain(|_, other| !Arc::ptr_eq(other, &own));
        };
        let threads = self.config.yielding.clone().unwrap_or_else(tokio::runtime::Handle::current);
        threads.spawn(InTurns::new(&self.processors, tenant, listens));
        Ok(listener)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_are_kept_until_the_next_round_asks_and_come_before_a_broken_connection() {
        let (listener, memory) = (Listener::default(), Shares::new(100));
        let hear = |row: &str| lock(&listener.inbox).fresh.push(row.as_bytes(), &memory, "acme");
        let read = |round| {
            listener
                .take(round)
                .map(|all| all.iter().flat_map(|batch| batch.rows.clone()).collect::<Vec<_>>())
        };
        hear("a").unwrap();
        assert_eq!(read(0).unwrap(), b"a");
        hear("b").unwrap();
        assert_eq!(read(0).unwrap(), b"ab", "the attempt is repeated");
        hear("c").unwrap();
        assert!(!hear(&"x".repeat(100 << 10)).unwrap_err().is_transient(), "more than the tenant's share");
        lock(&listener.inbox).ended = Some(unavailable("closed"));
        assert_eq!(read(1).unwrap(), b"c");
        assert!(read(2).unwrap_err().is_transient());
        assert_eq!(memory.taken(), 0);
    }
}
