//! The loop that finds unfinished inquiries in the journal, starts them, and retries them after errors.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures::FutureExt as _;
use inquisitor_journal::events::Observer;
use inquisitor_journal::{Abort, Command, Outline};
use inquisitor_resources::shares::Shares;
use inquisitor_values::{InquiryId, Timestamp};
use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tokio::sync::Notify;

use super::queue::Waiting;
use super::state::{Active, Activity, DispatcherState, State};
use crate::commit::commit;
use crate::drive::Drive;
use crate::engine::Engine;
use crate::error::EngineError;

/// The amount of plan memory that costs one extra slot. While an inquiry is driven, it takes one extra slot
/// for each multiple of this size that its plan occupies.
const BYTES_PER_SLOT: usize = 100 << 10;

/// The longest wait before an inquiry is driven again after a failure. A watch raises no alarm during the wait.
const MAX_BACKOFF: Duration = Duration::from_secs(15);

/// An inquiry that was driven for this long has recovered, so its failures are counted anew.
const RECOVERED: Duration = Duration::from_secs(60);

/// The number of consecutive failures after which a panic aborts the inquiry instead of causing another
/// retry. A watch is always tried again, unless a person has cancelled it.
const MAX_PANICS: u32 = 5;

/// Limits on the number of inquiries that run at the same time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DispatchConfig {
    /// The maximum number of one-time inquiries that are driven at the same time. At least 1.
    pub max_running: usize,
}

impl Default for DispatchConfig {
    fn default() -> Self {
        Self { max_running: 64 }
    }
}

/// The numbers of unfinished inquiries that this dispatcher knows of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Counts {
    /// The number of inquiries that are waiting for a slot, or for a retry after the journal failed.
    pub queued: usize,
    /// The number of non-continuous inquiries that are being driven.
    pub running: usize,
    /// The number of continuous inquiries that are being driven.
    pub continuous: usize,
}

/// Drives all unfinished inquiries. Clones share the same state.
#[derive(Clone)]
pub struct Dispatcher(Arc<Shared>);

struct Shared {
    engine: Arc<Engine>,
    observer: Arc<dyn Observer>,
    config: DispatchConfig,
    state: Mutex<State>,
    /// Slots for ending large inquiries that were cancelled while they were queued. Ending such an inquiry
    /// needs a slot, because it reads the inquiry's plan.
    ending: Shares,
    /// Wakes the dispatch loop when it has work to do.
    changed: Notify,
    /// Notified whenever the dispatcher stops driving an inquiry.
    ended: Notify,
}

impl Dispatcher {
    /// Creates a dispatcher. It drives no inquiries until [`Self::start`] is called.
    pub fn new(engine: Arc<Engine>, observer: Arc<dyn Observer>, config: DispatchConfig) -> Self {
        Self(Arc::new(Shared {
            engine,
            observer,
            config,
            state: Mutex::default(),
            ending: Shares::new(config.max_running),
            changed: Notify::new(),
            ended: Notify::new(),
        }))
    }

    /// Starts driving all unfinished inquiries. Must be called within a Tokio runtime. A second call has no
    /// effect.
    pub fn start(&self) {
        let mut state = self.0.state();
        if state.stage == DispatcherState::New {
            state.stage = DispatcherState::Driving;
            state.reload = true;
            state.task = Some(tokio::spawn(Arc::clone(&self.0).serve()).abort_handle());
        }
    }

    /// Drives a newly submitted inquiry. Does nothing if the dispatcher already knows the inquiry.
    pub fn wake(&self, inquiry: &InquiryId) {
        let mut state = self.0.state();
        if state.stage == DispatcherState::Driving && !state.knows(inquiry) {
            // If a reload from the journal is pending, the reload finds this inquiry in the right order.
            if !state.reload {
                state.arrived.push_back((inquiry.to_owned(), 0));
            }
            self.0.changed.notify_one();
        }
    }

    /// Ends an inquiry whose cancellation was committed. An inquiry that is being driven ends at once. Any
    /// other inquiry goes to the front of the queue.
    pub fn cancel(&self, inquiry: &InquiryId) {
        let mut state = self.0.state();
        if state.stage != DispatcherState::Driving {
            return;
        }
        match state.active.get(inquiry) {
            Some(active) => active.drive.end.cancel(),
            None => {
                state.arrived.push_front((inquiry.to_owned(), 0));
                self.0.changed.notify_one();
            }
        }
    }

    /// Returns the numbers of queued and running inquiries.
    pub fn counts(&self) -> Counts {
        let state = self.0.state();
        let resting = state.active.values().filter(|active| active.resting).count();
        Counts {
            queued: state.queued() + resting,
            running: state.driven(false),
            continuous: state.driven(true),
        }
    }

    /// Returns the longest time since any active one-time inquiry last made progress.
    pub fn longest_stall(&self) -> Duration {
        let state = self.0.state();
        let once = state.active.values().filter(|active| !active.continuous);
        let stalls = once.filter_map(|active| active.activity.last.lock().map(|last| last.elapsed()));
        stalls.max().unwrap_or_default()
    }

    /// Stops driving at once, because another member has taken over. Calls in progress are dropped, since
    /// their results could not be recorded.
    pub fn pause(&self) {
        let mut state = self.0.state();
        if state.stage == DispatcherState::Driving {
            state.stage = DispatcherState::Paused;
            state.forget_waiting();
            self.0.engine.vitals().forget(None);
            for (_, active) in state.active.drain() {
                active.task.abort();
            }
        }
    }

    /// Resumes driving the unfinished inquiries after a pause.
    pub fn resume(&self) {
        let mut state = self.0.state();
        if state.stage == DispatcherState::Paused {
            state.stage = DispatcherState::Driving;
            state.reload = true;
            self.0.changed.notify_one();
        }
    }

    /// Stops the dispatcher permanently. Nothing new is started. Running steps have until `deadline` to
    /// finish and be recorded, and are dropped after that. Unfinished inquiries are driven again after the
    /// next start.
    pub async fn stop(&self, deadline: Duration) {
        {
            let mut state = self.0.state();
            state.stage = DispatcherState::Stopped;
            state.forget_waiting();
            if let Some(task) = state.task.take() {
                task.abort();
            }
            state.active.retain(|_, active| {
                active.drive.hand_back.cancel();
                if active.resting {
                    active.task.abort();
                }
                !active.resting
            });
        }
        let all_ended = async {
            loop {
                let ended = self.0.ended.notified();
                if self.0.state().active.is_empty() {
                    return;
                }
                ended.await;
            }
        };
        if tokio::time::timeout(deadline, all_ended).await.is_err() {
            for (inquiry, active) in self.0.state().active.drain() {
                tracing::warn!(
                    inquiry = inquiry.as_str(),
                    "dropped while steps were running; they are run again after the next start"
                );
                active.task.abort();
            }
        }
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The dispatcher's main loop. Picks up unfinished inquiries, and starts them while slots are free.
    async fn serve(self: Arc<Self>) {
        let mut failures = 0;
        loop {
            match self.take_in().await {
                Ok(()) => {
                    failures = 0;
                    self.admit();
                    self.changed.notified().await;
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot read which inquiries have not ended; trying again");
                    tokio::time::sleep(backoff(failures)).await;
                    failures += 1;
                }
            }
        }
    }

    /// Looks up each newly arrived inquiry in the journal, and puts it into its queue.
    async fn take_in(self: &Arc<Self>) -> Result<(), EngineError> {
        if self.state().take_refill() {
            let unfinished = self.engine.journal().unfinished().await.inspect_err(|_| {
                self.state().reload = true;
            })?;
            let mut state = self.state();
            for inquiry in unfinished {
                if !state.knows(&inquiry) {
                    state.arrived.push_back((inquiry, 0));
                }
            }
        }
        loop {
            let Some((id, failures)) = self.state().arrived.front().cloned() else { return Ok(()) };
            let inquiry = self.engine.journal().outline(&id).await?;
            let mut state = self.state();
            // The inquiry is still at the front unless the queue changed during the lookup.
            let is_next = state.arrived.front().is_some_and(|(front, _)| *front == id);
            if is_next {
                state.arrived.pop_front();
            }
            let is_new = is_next && self.sort_in(&mut state, id, failures, inquiry);
            drop(state);
            if is_new {
                self.admit();
            }
        }
    }

    /// Starts a watch or a cancelled inquiry at once, and queues any other inquiry. Returns true if
    /// the inquiry was added to a queue.
    fn sort_in(
        self: &Arc<Self>,
        state: &mut State,
        id: InquiryId,
        failures: u32,
        inquiry: Option<Outline>,
    ) -> bool {
        let Some(Outline { tenant, continuous, running, cancel_requested, plan_memory }) = inquiry else {
            return false;
        };
        if !running || state.stage != DispatcherState::Driving {
            return false;
        }
        let mut waiting = Waiting { inquiry: id, tenant, failures, slots: 1 + plan_memory / BYTES_PER_SLOT };
        if cancel_requested {
            // A cancelled inquiry starts without a slot, because ending it is quick and the client that
            // cancelled it is waiting.
            if let Some(active) = state.active.get(&waiting.inquiry) {
                active.drive.end.cancel();
                return false;
            }
            let taken = state.queue.take(&waiting.inquiry);
            waiting.failures = taken.map_or(failures, |taken| taken.failures);
            let drive = Drive::continuous();
            drive.end.cancel();
            self.start_one(state, waiting, continuous, drive);
            return false;
        }
        if state.knows(&waiting.inquiry) {
            return false;
        }
        if continuous {
            self.start_one(state, waiting, true, Drive::continuous());
            return false;
        }
        state.line_up(waiting)
    }

    /// Starts waiting inquiries while slots are free.
    fn admit(self: &Arc<Self>) {
        let mut state = self.state();
        if state.stage != DispatcherState::Driving {
            return;
        }
        while let Some(waiting) = state.next(self.config.max_running) {
            self.start_one(&mut state, waiting, false, Drive::continuous());
        }
    }

    fn start_one(self: &Arc<Self>, state: &mut State, waiting: Waiting, continuous: bool, drive: Drive) {
        let inquiry = waiting.inquiry.clone();
        let tenant = waiting.tenant.clone();
        let slots = waiting.slots;
        state.drives += 1;
        let number = state.drives;
        // The spawned task cannot remove its entry from `active` before the entry is inserted, because
        // removing it needs the lock that is held here.
        let activity =
            Arc::new(Activity { observer: self.observer.clone(), last: Mutex::new(Some(Instant::now())) });
        let run = Arc::clone(self).run(number, waiting, drive.clone(), activity.clone());
        let task = tokio::spawn(run).abort_handle();
        let active = Active { number, tenant, slots, continuous, resting: false, drive, activity, task };
        state.active.insert(inquiry, active);
    }

    async fn give_up(&self, inquiry: &InquiryId) -> Result<(), EngineError> {
        let message = "a defect of the host ends it again and again; the host's log says more".to_owned();
        let reason = Abort::NoFinding { message };
        let command = Command::Abort { inquiry: inquiry.to_owned(), reason, at: Timestamp::now() };
        commit(self.engine.journal().as_ref(), "giving an inquiry up", command).await.map(drop)
    }

    async fn run(self: Arc<Self>, number: u64, waiting: Waiting, drive: Drive, observer: Arc<Activity>) {
        let Waiting { inquiry, tenant, failures, slots } = waiting;
        let ending = match drive.end.is_cancelled() && slots > 1 {
            true => Some(self.ending.wait(Some(&tenant), slots).await),
            false => None,
        };
        let began = tokio::time::Instant::now();
        let driven =
            AssertUnwindSafe(self.engine.drive(&inquiry, observer, drive.clone())).catch_unwind().await;
        drop(ending);
        let failures = if began.elapsed() >= RECOVERED { 0 } else { failures };
        let is_watch = self.state().active.get(&inquiry).is_some_and(|active| active.continuous)
            && !drive.end.is_cancelled();
        let problem = match &driven {
            Ok(Err(error)) => error.to_string(),
            _ => "a defect of the host; its log says more".to_owned(),
        };
        let again = match driven {
            Ok(Ok(_)) => false,
            Ok(Err(error @ (EngineError::Destination { .. } | EngineError::NoSuchInquiry(_)))) => {
                tracing::warn!(inquiry = inquiry.as_str(), tenant = tenant.as_str(), %error, "the inquiry has ended");
                false
            }
            Err(_) | Ok(Err(EngineError::Defect { .. })) => {
                let is_last = failures >= MAX_PANICS && !is_watch;
                tracing::error!(
                    inquiry = inquiry.as_str(),
                    tenant = tenant.as_str(),
                    failures,
                    is_last,
                    "driving the inquiry panicked"
                );
                !is_last || self.give_up(&inquiry).await.is_err()
            }
            Ok(Err(error)) => {
                tracing::warn!(inquiry = inquiry.as_str(), tenant = tenant.as_str(), failures, %error, "the inquiry cannot go on now; trying again");
                true
            }
        };
        if again && is_watch {
            self.engine.vitals().note_failure(&inquiry, problem);
        } else {
            self.engine.vitals().forget(Some(&inquiry));
        }
        if again && drive.holds_devices.load(Ordering::Relaxed) {
            // The inquiry keeps its slot. The inquiries that wait for its devices could otherwise take all slots, and
            // its cleanup would never run.
            let _ = tokio::time::timeout(backoff(failures), drive.hand_back.cancelled()).await;
            self.restart(
                number,
                Waiting { inquiry, tenant, failures: failures.saturating_add(1), slots },
                drive,
            );
        } else if again {
            if self.rest(&inquiry, number) {
                tokio::time::sleep(backoff(failures)).await;
            }
            self.remove(&inquiry, number, Some(failures.saturating_add(1)));
        } else {
            self.remove(&inquiry, number, None);
        }
    }

    /// Drives an inquiry again in the slot that its drive `number` has, unless the dispatcher has stopped.
    fn restart(self: &Arc<Self>, number: u64, waiting: Waiting, drive: Drive) {
        let mut state = self.state();
        let is_current = state.active.get(&waiting.inquiry).is_some_and(|active| active.number == number);
        if is_current && state.stage == DispatcherState::Driving {
            return self.start_one(&mut state, waiting, false, drive);
        }
        drop(state);
        self.remove(&waiting.inquiry, number, None);
    }

    /// Frees the inquiry's slot while it waits for its retry. Returns false if the inquiry should not be
    /// driven any more.
    fn rest(&self, inquiry: &InquiryId, number: u64) -> bool {
        let mut state = self.state();
        let driving = state.stage == DispatcherState::Driving;
        match state.active.get_mut(inquiry).filter(|active| active.number == number) {
            Some(active) if driving => {
                active.resting = true;
                self.changed.notify_one();
                true
            }
            _ => false,
        }
    }

    /// Removes an inquiry from the active ones after its drive has ended. If the inquiry is to be retried,
    /// `again` holds its number of failures.
    fn remove(&self, inquiry: &InquiryId, number: u64, again: Option<u32>) {
        let mut state = self.state();
        if state.active.get(inquiry).is_none_or(|active| active.number != number) {
            return;
        }
        state.active.remove(inquiry);
        if state.stage == DispatcherState::Driving {
            if let Some(failures) = again {
                state.arrived.push_back((inquiry.to_owned(), failures));
            }
            self.changed.notify_one();
        }
        self.ended.notify_waiters();
    }
}

fn backoff(failures: u32) -> Duration {
    Duration::from_millis(500).saturating_mul(2_u32.saturating_pow(failures)).min(MAX_BACKOFF)
}
