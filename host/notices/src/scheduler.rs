//! Polls the outbox every second, and decides when each batch starts. Retries and grouping work the same for
//! all services.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_conductor::Conductor;
use inquisitor_engine::{Engine, SERIES_FORMAT};
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{AttemptStore as _, Command, Journal as _, JournalError};
use inquisitor_resources::shares::Shares;
use inquisitor_values::Timestamp;
use prometheus::IntGauge;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::batch::Batch;
use crate::outbox::{Batches, Outbox};
use crate::recipient::{PagesAddress, Sender};
use crate::saved::Failure;
use crate::services::{SendResult, Undelivered};

const TICK: Duration = Duration::from_secs(1);
/// The maximum delay before a retry, and the maximum time spent waiting for more alarms to group. It is also
/// the interval between batches that have no new notice (see [`Batch::is_routine`]).
const LONGEST_WAIT: Duration = Duration::from_secs(60);
/// The maximum delay that a `Retry-After` header can request. Longer delays are capped.
const LONGEST_RETRY_AFTER: Duration = Duration::from_secs(3600);
/// How long a message to a person waits, so that further alarms can be included in it. The wait doubles with
/// each recent message after the first.
const GATHER: Duration = Duration::from_secs(5);
const RECENT: Duration = Duration::from_secs(600);
/// How long a message waits for further alarms after an outage. The watches report their gaps one after
/// another, so these alarms do not arrive together.
const GATHER_OUTAGE: Duration = Duration::from_secs(20);
/// The maximum number of batches that are sent concurrently. Even when this limit is reached, each tenant may
/// send up to `MIN_BATCHES` batches.
const MAX_BATCHES: usize = 200;
const MIN_BATCHES: usize = 10;
/// The maximum number of waiting alarms that a saved [`Failure`] lists.
const MAX_LISTED: usize = 1000;

/// Sends notices until the future is dropped. Keeps the gauge `failing` set to the number of receivers whose
/// latest attempt failed.
pub fn follow(sender: Sender, failing: IntGauge) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let mut scheduler = Scheduler::new(sender);
        let failing = ZeroAtEnd(&failing);
        loop {
            if let Err(error) = scheduler.round().await {
                tracing::warn!(problem = error.to_string(), "notices cannot be sent now");
            }
            let count = scheduler.queues.values().filter(|queue| queue.failure.is_some()).count();
            failing.0.set(i64::try_from(count).unwrap_or(i64::MAX));
            tokio::time::sleep(TICK).await;
        }
    })
}

/// Sends the pending verdict notices before the process exits. Returns when all of them have been accepted,
/// or when the timeout `patience` expires.
pub fn send_verdicts(
    conductor: Arc<Conductor>,
    engine: &Engine,
    patience: Duration,
) -> BoxFuture<'static, ()> {
    let mut scheduler = Scheduler::new(Sender::new(conductor, engine, PagesAddress::default()));
    let began = Instant::now();
    let send = async move {
        while let Some(batches) = scheduler.outbox.verdicts().await.ok().filter(|batches| !batches.is_empty())
        {
            scheduler.start(batches);
            tokio::time::sleep(TICK / 20).await;
            scheduler.collect().await;
        }
    };
    Box::pin(async move { drop(tokio::time::timeout_at(began + patience, send).await) })
}

struct ZeroAtEnd<'a>(&'a IntGauge);

impl Drop for ZeroAtEnd<'_> {
    fn drop(&mut self) {
        self.0.set(0);
    }
}

struct Scheduler {
    outbox: Outbox,
    slots: Shares,
    queues: HashMap<String, Queue>,
}

/// The delivery state for one recipient. Only one batch is sent at a time, so that the notices of an alarm
/// arrive in order.
#[derive(Default)]
struct Queue {
    batch: Option<AbortOnDropHandle<SendResult>>,
    /// Why the last batch failed, and how many have failed in a row.
    failure: Option<(Undelivered, u32)>,
    /// When the last batch ended.
    ended: Option<Instant>,
    /// When the next batch started waiting.
    waiting: Option<Instant>,
    /// The times at which recent batches succeeded.
    recent: Vec<Instant>,
}

impl Queue {
    fn is_due(&mut self, batch: &Batch) -> bool {
        let has_rested = |wait: Duration| self.ended.is_none_or(|ended| ended.elapsed() >= wait);
        match &self.failure {
            _ if self.batch.is_some() => false,
            Some((error, count)) => {
                let backoff = LONGEST_WAIT.min(TICK * ((1 << count.min(&6)) - 1));
                has_rested(backoff.max(error.retry_after.min(LONGEST_RETRY_AFTER)))
            }
            None if batch.is_routine() => has_rested(LONGEST_WAIT),
            None if batch.to.receiver.is_person() => {
                let gather =
                    if batch.due_items().all(|item| item.outage.is_some()) { GATHER_OUTAGE } else { GATHER };
                let wait = gather * (1 << (self.recent.len().clamp(1, 5) - 1));
                self.waiting.get_or_insert_with(Instant::now).elapsed() >= wait.min(LONGEST_WAIT)
            }
            None => true,
        }
    }
}

impl Scheduler {
    fn new(sender: Sender) -> Self {
        Self {
            outbox: Outbox::new(sender),
            slots: Shares::with_least(MAX_BATCHES, MIN_BATCHES),
            queues: HashMap::new(),
        }
    }

    async fn round(&mut self) -> Result<(), JournalError> {
        // Deliveries cannot be recorded in an older data format. The watches wait for the same switch.
        if self.outbox.sender.conductor.format() < SERIES_FORMAT {
            return Ok(());
        }
        // Collect the finished batches before reading the outbox, so that the outbox reflects every delivery
        // that they recorded.
        self.collect().await;
        let batches = self.outbox.all().await?;
        let changes = self.changed_failures(&batches);
        self.start(batches);
        let conductor = &self.outbox.sender.conductor;
        futures::future::try_join_all(changes?.into_iter().map(|change| conductor.propose(change)))
            .await
            .map(drop)
    }

    async fn collect(&mut self) {
        for queue in self.queues.values_mut() {
            queue.recent.retain(|at| at.elapsed() < RECENT);
            let Some(batch) = queue.batch.take_if(|batch| batch.is_finished()) else { continue };
            let count = queue.failure.take().map_or(1, |(_, count)| count.saturating_add(1));
            queue.ended = Some(Instant::now());
            queue.waiting = None;
            match batch.await.unwrap_or_else(|error| Err(error.into())) {
                Ok(()) => queue.recent.extend(queue.ended),
                Err(error) => queue.failure = Some((error, count)),
            }
        }
    }

    fn start(&mut self, batches: Batches) {
        self.queues.retain(|name, queue| {
            if !batches.contains_key(name) {
                queue.failure = None;
                queue.waiting = None;
            }
            batches.contains_key(name) || queue.batch.is_some() || !queue.recent.is_empty()
        });
        for (name, batch) in batches {
            let queue = self.queues.entry(name).or_default();
            let sender = self.outbox.sender.clone();
            if queue.is_due(&batch)
                && let Ok(slot) = self.slots.take(Some(&batch.to.tenant), 1, "notices under way")
            {
                queue.batch = Some(AbortOnDropHandle::new(tokio::spawn(async move {
                    let _held = slot;
                    let tenant = &batch.to.tenant;
                    let to = &batch.to.label;
                    let sent = batch.run(&sender).await;
                    sent.inspect_err(|error| {
                        tracing::warn!(
                            tenant,
                            to,
                            why = error.why,
                            "a notice was not delivered; trying again"
                        );
                    })
                })));
            }
        }
    }

    /// Returns the commands that update the replicated list of failing queues, so that the web pages of every
    /// member can show the failures.
    fn changed_failures(&self, batches: &Batches) -> Result<Vec<Command>, JournalError> {
        let saved = self.outbox.sender.conductor.all_saved::<Failure>(None)?;
        let mut saved: HashMap<_, _> = saved.into_iter().map(|one| (one.name.clone(), one)).collect();
        let mut changes = Vec::new();
        for (name, batch) in batches {
            match self.queues.get(name).filter(|queue| queue.ended.is_some()).map(|queue| &queue.failure) {
                // Keep a failure that the previous leader saved until this leader has made its own attempt.
                None => drop(saved.remove(name)),
                Some(None) => {}
                Some(Some((error, _))) => {
                    let before = saved.remove(name).map(|one| one.value);
                    let failure = Failure {
                        receiver: batch.to.label.clone(),
                        why: error.why.clone(),
                        since: before.as_ref().map_or_else(Timestamp::now, |before| before.since),
                        alarms: batch.due_items().take(MAX_LISTED).map(|item| item.alarm().id).collect(),
                    };
                    if before.as_ref() != Some(&failure) {
                        changes.push(Command::save(&batch.to.tenant, name, &failure));
                    }
                }
            }
        }
        changes.extend(
            saved.values().map(|over| Command::discard(SavedKind::Failure, &over.tenant, &over.name)),
        );
        Ok(changes)
    }
}
