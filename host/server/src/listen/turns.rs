//! Shares the async threads among those who send requests: each tenant has its turn, and all strangers together have one.
//! Until a connection has its first answer, nobody knows whose it is. It then takes the turns of the address that it comes from.
//!
//! Without turns, every connection that has work stands in the scheduler's queue. A client with a thousand busy connections
//! has a thousand places there, and each step of another tenant's inquiry waits behind them all. With turns, only a few
//! connections stand in that queue. The others are not read meanwhile, so waiting takes no memory.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::task::Poll;

use inquisitor_runtime::shares::Shares;

use crate::gate::Principal;

/// Connections that may stand in the scheduler's queue, for each processor.
const QUEUED: usize = 4;
/// Stands for all who show no good key. No tenant has this name.
const STRANGERS: &str = "";

/// The places in the scheduler's queue, for all connections of a listener.
pub(super) fn places() -> Shares {
    Shares::new(QUEUED * std::thread::available_parallelism().map_or(1, std::num::NonZero::get))
}

/// The turns of one connection.
pub(super) struct Turns {
    places: Shares,
    /// Whose turns it takes. `None` for an operator, who waits for nobody.
    sender: Mutex<Option<String>>,
    /// Whether a request has begun in the current turn.
    is_used: AtomicBool,
}

impl Turns {
    pub(super) fn new(places: &Shares, source: &str) -> Self {
        let sender = Mutex::new(Some(format!("from {source}")));
        Self { places: places.clone(), sender, is_used: AtomicBool::new(false) }
    }

    /// A turn is for one request, however many the client has sent ahead.
    pub(super) async fn begin_request(&self) {
        if self.is_used.load(Ordering::Relaxed) {
            tokio::task::yield_now().await;
        }
        self.is_used.store(true, Ordering::Relaxed);
    }

    /// From now on the connection takes the turns of this principal, or those of strangers.
    pub(super) fn answered(&self, principal: Option<&Principal>) {
        let sender = principal.map_or(Some(STRANGERS), Principal::sees);
        *self.sender.lock().unwrap_or_else(PoisonError::into_inner) = sender.map(str::to_owned);
    }

    /// Drive the connection. Whenever it has work, it waits for its turn first.
    pub(super) async fn drive<C: Future>(&self, mut connection: Pin<&mut C>) -> C::Output {
        loop {
            let sender = self.sender.lock().unwrap_or_else(PoisonError::into_inner).clone();
            if let Some(sender) = sender {
                let _place = self.places.wait(Some(&sender), 1).await;
                tokio::task::yield_now().await;
            }
            self.is_used.store(false, Ordering::Relaxed);
            match futures::poll!(connection.as_mut()) {
                Poll::Ready(ended) => return ended,
                Poll::Pending => futures::pending!(),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::AtomicUsize;

    use inquisitor_engine::gating::Role;

    use super::*;

    #[tokio::test]
    async fn a_tenant_does_not_wait_behind_every_busy_connection_of_strangers() {
        let (places, served) = (Shares::new(4), Arc::new(AtomicUsize::new(0)));
        for _ in 0..1000 {
            let (turns, served) = (Turns::new(&places, "::1"), served.clone());
            turns.answered(None);
            let always_busy = std::future::poll_fn(move |context| {
                served.fetch_add(1, Ordering::Relaxed);
                context.waker().wake_by_ref();
                Poll::<()>::Pending
            });
            tokio::spawn(async move { turns.drive(std::pin::pin!(always_busy)).await });
        }
        let turns = Turns::new(&places, "::1");
        let tenant = Some("pharma".to_owned());
        turns.answered(Some(&Principal {
            key: "k".into(),
            role: Role::Submitter,
            tenant,
            request: "r".into(),
        }));
        let request = async move { served.load(Ordering::Relaxed) };
        let before = tokio::spawn(async move { turns.drive(std::pin::pin!(request)).await }).await.unwrap();
        assert!(before < 100, "{before} requests of strangers came first");
    }
}
