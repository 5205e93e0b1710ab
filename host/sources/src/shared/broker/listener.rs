//! Collects a broker's messages between the rounds of a continuous inquiry. Each round reads what arrived since the previous one.
//!
//! The host that drives the inquiry listens and runs these rounds itself, so it knows when a round is recorded.

use std::collections::HashMap;
use std::fs::File;
use std::sync::Arc;

use inquisitor_journal::Failure;
use inquisitor_resources::shares::{Share, Shares};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

use super::protocol::{MAX_MESSAGE, Protocol};
use super::subscription::Subscription;
use crate::context::Context;
use crate::failure::{failed, unavailable};
use crate::shared::spool::{CHUNK, Spool};

/// KiB that each tenant can always have for its messages.
pub(crate) const MIN_MESSAGE_KIB: usize = 4 << 10;
/// KiB for the rows of a round that a listener has from its start, whatever others take later.
const RESERVED: usize = 128;

/// The listeners of one source.
#[derive(Default)]
pub(crate) struct Listeners {
    /// By inquiry and position of the step.
    all: Mutex<HashMap<(String, usize), Listener>>,
}

/// What came for one step.
#[derive(Clone, Default)]
pub(super) struct Listener(Arc<Mutex<Inbox>>);

#[derive(Default)]
struct Inbox {
    /// Rows that no round has asked for.
    fresh: Batch,
    /// Rows that a round has asked for. They stay until one is done with them.
    given: Vec<Arc<Batch>>,
    /// Why messages were dropped. The round after the rows that came before fails with it.
    dropped: Option<Failure>,
    collecting: Option<AbortOnDropHandle<()>>,
}

/// Lines of JSON, and the host's memory that they occupy.
#[derive(Default)]
struct Batch {
    rows: Vec<u8>,
    memory: Vec<Share>,
}

impl Inbox {
    /// `memory` counts in KiB.
    fn push(&mut self, row: &[u8], memory: &Shares, tenant: &str) -> Result<(), Failure> {
        let Batch { rows, memory: taken } = &mut self.fresh;
        if rows.len() + row.len() > rows.capacity() {
            let more = row.len().max(rows.len() / 2).div_ceil(1024);
            if self.given.len() > 1 || rows.len() / 1024 + more > RESERVED {
                taken.push(memory.take(Some(tenant), more, "KiB").map_err(|_| {
                    failed("this host has no room for all messages between two rounds; shorten `probeInterval`, or name fewer topics")
                })?);
            }
            rows.reserve_exact(more * 1024);
        }
        rows.extend_from_slice(row);
        Ok(())
    }
}

impl Listeners {
    pub(super) fn of(&self, inquiry: &str, step: usize) -> Listener {
        self.all.lock().entry((inquiry.to_owned(), step)).or_default().clone()
    }

    /// Forget the rows of a round whose record makes another attempt pointless.
    pub(crate) fn acknowledge(&self, inquiry: &str, step: usize) {
        if let Some(listener) = self.all.lock().get(&(inquiry.to_owned(), step)) {
            listener.0.lock().given.clear();
        }
    }

    /// The steps of an inquiry with rows that a round failed to read, or with a loss that no round has recorded.
    pub(crate) fn behind(&self, inquiry: &str) -> Vec<usize> {
        let is_behind = |inbox: &Inbox| !inbox.given.is_empty() || inbox.dropped.is_some();
        let all = self.all.lock();
        let behind = all.iter().filter(|((of, _), listener)| of == inquiry && is_behind(&listener.0.lock()));
        behind.map(|((_, step), _)| *step).collect()
    }

    /// Stop listening for an inquiry.
    pub(crate) fn close(&self, inquiry: &str) {
        self.all.lock().retain(|(of, _), _| of != inquiry);
    }
}

impl Listener {
    /// Whether it is time to subscribe. After a loss that waits until a round has failed for it.
    pub(super) fn needs_subscription(&self) -> bool {
        let inbox = self.0.lock();
        inbox.dropped.is_none() && inbox.collecting.as_ref().is_none_or(AbortOnDropHandle::is_finished)
    }

    /// The rows that are not acknowledged; `None` if there are none.
    ///
    /// # Errors
    /// Why messages were dropped, once all rows before them are read.
    pub(super) async fn rows(&self) -> Result<Option<File>, Failure> {
        let batches = self.take()?;
        if batches.is_empty() {
            return Ok(None);
        }
        let mut rows = Spool::new()?;
        for batch in batches {
            for chunk in batch.rows.chunks(CHUNK) {
                rows.push(chunk).await?;
            }
        }
        rows.finish().await.map(Some)
    }

    fn take(&self) -> Result<Vec<Arc<Batch>>, Failure> {
        let Inbox { fresh, given, dropped, .. } = &mut *self.0.lock();
        given.extend((!fresh.rows.is_empty()).then(|| Arc::new(std::mem::take(fresh))));
        dropped.take_if(|_| given.is_empty()).map_or_else(|| Ok(given.clone()), Err)
    }

    /// Collect the rows of a subscription until it ends, or until the listener is dropped.
    pub(super) fn collect(
        &self,
        context: &Context<'_>,
        mut subscription: Subscription<impl Protocol>,
    ) -> Result<(), Failure> {
        let (host, tenant) = (context.host, context.tenant());
        let (inbox, memory, owner) =
            (Arc::downgrade(&self.0), context.pools.messages.clone(), tenant.to_owned());
        let buffer =
            memory.take(Some(tenant), (MAX_MESSAGE >> 10) + 2 * RESERVED, "KiB for messages of brokers");
        let connection = host.descriptors.take(Some(tenant), 1, "connections");
        let held = [buffer.map_err(unavailable)?, connection.map_err(unavailable)?];
        let collect = async move {
            let _held = held;
            loop {
                let row = subscription.row().await;
                let Some(inbox) = inbox.upgrade() else { return };
                let mut inbox = inbox.lock();
                if let Err(failure) = row.and_then(|row| inbox.push(&row, &memory, &owner)) {
                    // A broken connection drops nothing that has come. The next round connects again.
                    inbox.dropped = Some(failure).filter(|failure| !failure.is_transient());
                    return;
                }
            }
        };
        let collecting = host.threads.handle().spawn(host.threads.in_turns(tenant, collect));
        self.0.lock().collecting = Some(AbortOnDropHandle::new(collecting));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_stay_until_they_are_acknowledged_and_come_before_the_news_of_a_loss() {
        let (listeners, memory) =
            (Listeners::default(), Shares::with_least(MIN_MESSAGE_KIB, MIN_MESSAGE_KIB));
        let listener = listeners.of("q", 7);
        let hear = |row: &str| listener.0.lock().push(row.as_bytes(), &memory, "acme");
        let read =
            || listener.take().map(|all| all.iter().flat_map(|batch| batch.rows.clone()).collect::<Vec<_>>());
        hear("a").unwrap();
        assert_eq!(read().unwrap(), b"a");
        assert_eq!(listeners.behind("q"), [7]);
        hear("b").unwrap();
        assert_eq!(read().unwrap(), b"ab", "the round before has failed");
        listeners.acknowledge("q", 7);
        hear("c").unwrap();
        let others = memory.take(Some("acme"), MIN_MESSAGE_KIB, "KiB").unwrap();
        let too_much = hear(&"x".repeat(RESERVED << 11)).unwrap_err();
        drop(others);
        listener.0.lock().dropped = Some(too_much);
        assert_eq!(read().unwrap(), b"c");
        listeners.acknowledge("q", 7);
        assert_eq!(listeners.behind("q"), [7]);
        assert!(!read().unwrap_err().is_transient());
        assert_eq!((listeners.behind("q").len(), memory.taken()), (0, 0));
    }
}
