//! Runs the attempts that another host's driver leases to this host. Attempts are accepted from the time the
//! plugins are loaded until shutdown.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_attempts::Answer;
use inquisitor_attempts::events::{Event, Observer};
use inquisitor_attempts::execution::{
    Assignment, Declined, Executor, InstrumentMessage, Lost, Offer, OnMessage, Worker,
};
use inquisitor_values::InquiryId;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::attempt::Attempt;
use crate::disk::Work;
use crate::executor::LocalExecutor;
use crate::inquiries::InquiryCache;

/// Runs leased attempts with the host's executor.
pub struct LeaseWorker {
    executor: Arc<LocalExecutor>,
    inquiries: InquiryCache,
    /// Receives the events that this member handles itself and does not send to the leader. Calls, for
    /// example, are counted on the host that makes them.
    observer: Arc<dyn Observer>,
    stage: Mutex<WorkerState>,
    running: AtomicUsize,
    /// Notified when an attempt has ended.
    ended: Notify,
    /// A token that is cancelled to abort the running attempts, which then produce no record.
    broken_off: CancellationToken,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum WorkerState {
    /// The plugins are loading.
    Starting,
    Open,
    Stopping,
}

impl LeaseWorker {
    /// Creates a worker that accepts no attempts until [`LeaseWorker::open`] is called.
    pub fn new(executor: Arc<LocalExecutor>, observer: Arc<dyn Observer>) -> Arc<Self> {
        Arc::new(Self {
            executor,
            inquiries: InquiryCache::default(),
            observer,
            stage: Mutex::new(WorkerState::Starting),
            running: AtomicUsize::new(0),
            ended: Notify::new(),
            broken_off: CancellationToken::new(),
        })
    }

    /// Starts accepting attempts.
    pub fn open(&self) {
        let mut stage = self.stage.lock();
        if *stage == WorkerState::Starting {
            *stage = WorkerState::Open;
        }
    }

    /// The number of attempts that are running.
    pub fn running(&self) -> usize {
        self.running.load(Ordering::SeqCst)
    }

    /// Stops accepting attempts, and gives running attempts until `deadline` to finish. Attempts that do not
    /// finish are handed back and run elsewhere.
    pub async fn stop(&self, deadline: Duration) {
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
        // This also cancels any attempt that was accepted while the worker was switching to `Stopping`.
        self.broken_off.cancel();
    }

    async fn run_leased(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost> {
        let inquiry = self.inquiries.get(self.executor.host().store.as_ref(), &assignment.inquiry).await?;
        let missing = || Lost::new(format!("the plan has no step {} for an instrument", assignment.step));
        let step = inquiry.plan.steps.get(assignment.step).ok_or_else(missing)?;
        let instrument = step.action.instrument().ok_or_else(missing)?;
        let plugin = inquiry.plan.instruments.get(instrument).ok_or_else(missing)?;
        let span = tracing::info_span!(
            "attempt",
            inquiry = inquiry.id.as_str(),
            tenant = inquiry.bounds.tenant.as_str(),
            step = step.name,
            instrument,
            plugin = format!("{}@{}", plugin.plugin, plugin.version),
            attempt = assignment.token.attempt,
            round = assignment.round
        );
        if let Some(parent) = &assignment.trace {
            self.executor.traces().adopt(&span, parent);
        }
        if let Some(predecessor) = &assignment.predecessor {
            self.executor.pass_session(predecessor, &inquiry.id, &step.name);
        }
        // Cancels the call when this future ends or is dropped.
        let cancel = CancellationToken::new();
        let _ends_call = cancel.clone().drop_guard();
        let step = step.with_readings(&assignment.readings);
        let attempt = Attempt {
            inquiry: &inquiry,
            step: &step,
            number: assignment.token.attempt,
            round: assignment.round,
            crashes: assignment.crashes,
            state: assignment.state.clone(),
            is_counted: true,
            cancel,
            observer: Arc::new(Split { own: self.observer.clone(), on_message: on_message.clone() }),
            on_waiting: Some(Arc::new(move || on_message(InstrumentMessage::Waiting))),
        };
        // The trait method is called by its full path, because importing the trait would hide the method
        // `instrument` of the step's action.
        let answer = tracing::Instrument::instrument(self.executor.run(&attempt), span).await;
        answer.map_err(|error| Lost::new(error.to_string()))
    }

    fn is_open(&self) -> Result<(), Declined> {
        match *self.stage.lock() {
            WorkerState::Starting => Err(Declined::Starting),
            WorkerState::Open => Ok(()),
            WorkerState::Stopping => Err(Declined::Stopping),
        }
    }
}

#[async_trait]
impl Executor for LeaseWorker {
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost> {
        let _counted = Counted::new(self);
        self.is_open().map_err(|declined| Lost::new(declined.to_string()))?;
        tokio::select! {
            done = self.run_leased(assignment, on_message) => done,
            // Hand the attempt back when the disk is full, because other hosts may have room.
            () = self.executor.disk().filled(Work::Once) => Err(Lost::new(Declined::DiskFull.to_string())),
            () = self.broken_off.cancelled() => Err(Lost::new("it stops, and the attempt was not done in time")),
        }
    }
}

impl Worker for LeaseWorker {
    fn offer(&self) -> Result<Offer, Declined> {
        self.is_open()?;
        if self.executor.disk().is_full(Work::Once) {
            return Err(Declined::DiskFull);
        }
        let count = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        // Leave the attempts that the leader leased to this host out of the busy count. The leader counts
        // those itself, and this host's count would be stale by the time it arrives.
        let busy = self.executor.call_slots().taken().saturating_sub(self.running());
        Ok(Offer { slots: count(self.executor.offered_slots()), busy: count(busy) })
    }

    fn serial_ports(&self) -> Vec<String> {
        self.executor.serial_ports().names()
    }
}

struct Counted<'a>(&'a LeaseWorker);

impl<'a> Counted<'a> {
    fn new(worker: &'a LeaseWorker) -> Self {
        worker.running.fetch_add(1, Ordering::SeqCst);
        Self(worker)
    }
}

impl Drop for Counted<'_> {
    fn drop(&mut self) {
        self.0.running.fetch_sub(1, Ordering::SeqCst);
        self.0.ended.notify_waiters();
    }
}

/// An observer that sends the instrument's messages to the leader, and all other events to this member's own
/// observer.
struct Split {
    own: Arc<dyn Observer>,
    on_message: OnMessage,
}

impl Observer for Split {
    fn event(&self, inquiry: &InquiryId, event: Event) {
        match InstrumentMessage::of(&event) {
            Some(said) => (self.on_message)(said),
            None => self.own.event(inquiry, event),
        }
    }
}

#[cfg(test)]
mod tests {
    use inquisitor_attempts::Token;
    use inquisitor_attempts::events::Silent;
    use inquisitor_testing::{MemoryJournal, plan};

    use super::*;
    use crate::config::ExecutorConfig;
    use crate::testing::runtime;

    #[tokio::test]
    async fn it_takes_steps_between_its_start_and_its_end() {
        let folder = tempfile::tempdir().unwrap();
        let journal = Arc::new(MemoryJournal::default());
        let executor = LocalExecutor::new(
            journal.clone(),
            runtime(folder.path()),
            Arc::default(),
            ExecutorConfig::new("a"),
        );
        let worker = LeaseWorker::new(Arc::new(executor), Arc::new(Silent));
        let assignment = Assignment {
            inquiry: "q".into(),
            step: 0,
            round: 0,
            token: Token { term: 1, attempt: 1 },
            crashes: 0,
            state: None,
            trace: None,
            predecessor: None,
            readings: Vec::new(),
            scope: Default::default(),
        };
        let lost =
            async || worker.run(&assignment, Arc::new(|_: InstrumentMessage| {})).await.unwrap_err().reason;
        assert_eq!(worker.offer(), Err(Declined::Starting));
        assert_eq!(lost().await, "its plugins are loading");
        worker.open();
        assert_eq!(worker.offer(), Ok(Offer { slots: 100, busy: 0 }));
        assert_eq!(lost().await, "the inquiry q is not known there");
        journal.submit("q", "default", plan("", ""));
        let analysis = Assignment { step: 2, ..assignment.clone() };
        let refused = worker.run(&analysis, Arc::new(|_: InstrumentMessage| {})).await.unwrap_err();
        assert_eq!(refused.reason, "the plan has no step 2 for an instrument");
        worker.stop(Duration::from_secs(60)).await;
        worker.open();
        assert_eq!(worker.offer(), Err(Declined::Stopping));
        assert_eq!(lost().await, "it is stopping");
        assert_eq!(worker.running(), 0);
    }
}
