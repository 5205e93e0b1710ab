//! Attempts at steps that run here because the leader leased them to this member.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_engine::Engine;
use inquisitor_journal::StepRecord;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::execution::{
    Assignment, Declined, Executor, InstrumentMessage, Lost, Offer, OnMessage, Worker,
};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

/// Runs leased attempts with the host's engine.
pub(crate) struct Leased {
    engine: Arc<Engine>,
    /// Gets the events that are this member's own, because calls are counted where they are made.
    observer: Arc<dyn Observer>,
    stage: Mutex<WorkerState>,
    running: AtomicUsize,
    /// Notified when an attempt has ended.
    ended: Notify,
    /// Cancelled to end running attempts without a record.
    broken_off: CancellationToken,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WorkerState {
    /// The plugins are loading.
    Starting,
    Open,
    Stopping,
}

impl Leased {
    /// Takes nothing until [`Leased::open`] is called.
    pub(crate) fn new(engine: Arc<Engine>, observer: Arc<dyn Observer>) -> Arc<Self> {
        Arc::new(Self {
            engine,
            observer,
            stage: Mutex::new(WorkerState::Starting),
            running: AtomicUsize::new(0),
            ended: Notify::new(),
            broken_off: CancellationToken::new(),
        })
    }

    /// Take attempts from now on.
    pub(crate) fn open(&self) {
        let mut stage = self.stage.lock();
        if *stage == WorkerState::Starting {
            *stage = WorkerState::Open;
        }
    }

    pub(crate) fn running(&self) -> usize {
        self.running.load(Ordering::SeqCst)
    }

    /// Take nothing more, and let running attempts finish until `deadline` has passed. The others are handed back and run
    /// elsewhere.
    pub(crate) async fn stop(&self, deadline: Duration) {
        *self.stage.lock() = WorkerState::Stopping;
        let all_ended = async {
            loop {
                let mut ended = std::pin::pin!(self.ended.notified());
                ended.as_mut().enable();
                if self.running() == 0 {
                    return;
                }
                ended.await;
            }
        };
        if tokio::time::timeout(deadline, all_ended).await.is_err() {
            tracing::warn!(steps = self.running(), "steps that ran here for the leader are handed back");
        }
        // This also ends an attempt that was let in while the state changed.
        self.broken_off.cancel();
    }

    /// # Errors
    /// Why nothing is taken.
    fn is_open(&self) -> Result<(), Declined> {
        match *self.stage.lock() {
            WorkerState::Starting => Err(Declined::Starting),
            WorkerState::Open => Ok(()),
            WorkerState::Stopping => Err(Declined::Stopping),
        }
    }
}

#[async_trait]
impl Executor for Leased {
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<StepRecord, Lost> {
        let _counted = Counted::new(self);
        self.is_open().map_err(|declined| Lost::new(declined.to_string()))?;
        let observer = Arc::new(Split { own: self.observer.clone(), on_message });
        tokio::select! {
            done = self.engine.run_leased(assignment, observer) => done,
            // Others may have room.
            () = self.engine.disk_is_full() => Err(Lost::new(Declined::DiskFull.to_string())),
            () = self.broken_off.cancelled() => Err(Lost::new("it stops, and the attempt was not done in time")),
        }
    }
}

impl Worker for Leased {
    fn offer(&self) -> Result<Offer, Declined> {
        self.is_open()?;
        if self.engine.has_full_disk() {
            return Err(Declined::DiskFull);
        }
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        // Leave out what the leader leased: it knows that best, and our number is old when it arrives.
        let busy = self.engine.calls_in_flight().saturating_sub(self.running());
        Ok(Offer { slots: count(self.engine.max_calls()), busy: count(busy) })
    }
}

struct Counted<'a>(&'a Leased);

impl<'a> Counted<'a> {
    fn new(leased: &'a Leased) -> Self {
        leased.running.fetch_add(1, Ordering::SeqCst);
        Self(leased)
    }
}

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::SeqCst);
        self.0.ended.notify_waiters();
    }
}

/// Sends what the instrument says to the leader, and all other events to this member's observer.
struct Split {
    own: Arc<dyn Observer>,
    on_message: OnMessage,
}

impl Observer for Split {
    fn event(&self, inquiry: &str, event: Event) {
        match InstrumentMessage::of(&event) {
            Some(said) => (self.on_message)(said),
            None => self.own.event(inquiry, event),
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_conductor::{Conductor, ConductorConfig};
    use inquisitor_engine::EngineConfig;
    use inquisitor_journal::Token;
    use inquisitor_journal::events::Silent;
    use inquisitor_runtime::{Runtime, RuntimeConfig};

    use super::*;

    #[tokio::test]
    async fn it_takes_steps_between_its_start_and_its_end() {
        let folder = tempfile::tempdir().unwrap();
        let conductor = Conductor::open(ConductorConfig::new(folder.path().join("data"), "a")).await.unwrap();
        let conductor = Arc::new(conductor);
        let runtime = Runtime::new(RuntimeConfig::new(folder.path().join("cache"))).unwrap();
        let engine = Engine::new(conductor.clone(), runtime, Arc::default(), EngineConfig::new("a"));
        let leased = Leased::new(Arc::new(engine), Arc::new(Silent));
        let assignment = Assignment {
            inquiry: "q".into(),
            step: 0,
            round: 0,
            token: Token { term: 1, attempt: 1 },
            crashes: 0,
            state: None,
            trace: None,
        };
        let lost =
            async || leased.run(&assignment, Arc::new(|_: InstrumentMessage| {})).await.unwrap_err().reason;
        assert_eq!(leased.offer(), Err(Declined::Starting));
        assert_eq!(lost().await, "its plugins are loading");
        leased.open();
        assert_eq!(leased.offer(), Ok(Offer { slots: 100, busy: 0 }));
        assert_eq!(lost().await, "the inquiry q is not known there");
        leased.stop(Duration::from_secs(60)).await;
        leased.open();
        assert_eq!(leased.offer(), Err(Declined::Stopping));
        assert_eq!(lost().await, "it is stopping");
        assert_eq!(leased.running(), 0);
        conductor.shutdown().await;
    }
}
