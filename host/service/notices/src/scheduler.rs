//! Polls for notices every second, and starts their batches. Retries and grouping work the same for all services.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_journal::saved::SavedKind;
use inquisitor_journal::{Command, Journal as _, JournalError};
use inquisitor_resources::shares::Shares;
use inquisitor_values::TenantName;
use prometheus::IntGauge;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::batch::{Batches, due_bulletins};
use crate::bulletins::{Board, EndConditions, Member, MemberConditions, Storage, conditions_of_watches};
use crate::endings::Endings;
use crate::heartbeat::Heartbeats;
use crate::outages::FilledSilences;
use crate::outbox::Outbox;
use crate::queue::Queue;
use crate::saved::Failure;
use crate::sender::{PagesAddress, Sender};
use crate::watches::Watches;

const TICK: Duration = Duration::from_secs(1);
/// How often the running watches and their conditions are looked at.
const SURVEY_EVERY: Duration = Duration::from_secs(5);
/// The maximum number of requests that are under way. Even when this limit is reached, each tenant may have `MIN_REQUESTS`.
const MAX_REQUESTS: usize = 512;
const MIN_REQUESTS: usize = 10;
/// The most of them that go to one receiver, so that a receiver which hangs leaves enough for the others.
const MAX_OF_RECEIVER: usize = 64;
/// The most of them that belong to one batch, so that the other watches of its receiver need not wait.
const MAX_OF_BATCH: usize = MAX_OF_RECEIVER / 2;
/// The maximum number of waiting alarms that a saved [`Failure`] lists.
const MAX_LISTED: usize = 1000;
/// How long a member that has stopped tries to say so before it starts again.
const LAST_BULLETIN_TIMEOUT: Duration = Duration::from_secs(20);

/// Sends the notices that are the leader's: those of alarms and verdicts, heartbeats, and bulletins about watches.
pub struct LeaderNotices {
    scheduler: Scheduler,
    outbox: Outbox,
    filled: FilledSilences,
    watches: Watches,
    endings: Endings,
    /// See [`EndConditions::unreached`].
    untold_ends: BTreeSet<TenantName>,
    heartbeats: Heartbeats,
    board: Board,
    /// When each trouble of a watch was first found.
    troubles: HashMap<String, Instant>,
    surveyed: Option<Instant>,
    /// Whether the last survey has found bulletins to send.
    has_bulletins: bool,
}

impl LeaderNotices {
    /// Begins where the previous leader has stopped.
    pub fn new(sender: Sender) -> Self {
        let sender = Arc::new(sender);
        Self {
            outbox: Outbox::new(sender.clone()),
            filled: FilledSilences::default(),
            watches: Watches::default(),
            endings: Endings::default(),
            untold_ends: BTreeSet::new(),
            heartbeats: Heartbeats::default(),
            board: Board::load(&sender.conductor, Storage::Cluster),
            troubles: HashMap::new(),
            surveyed: None,
            has_bulletins: false,
            scheduler: Scheduler::new(sender),
        }
    }

    /// Sends notices until the future is dropped. Keeps the gauge `failing` set to the number of receivers whose
    /// latest attempt failed.
    pub fn follow(mut self, failing: IntGauge) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let failing = ZeroAtEnd(&failing);
            // Filled silences are found by reading series, for which no notice should wait.
            let filled = follow_filled(std::mem::take(&mut self.filled), self.scheduler.sender.clone());
            let _filled = AbortOnDropHandle::new(tokio::spawn(filled));
            loop {
                if let Err(error) = self.round().await {
                    tracing::warn!(problem = error.to_string(), "notices cannot be sent now");
                }
                let count = self.scheduler.queues.values().filter(|queue| queue.failure().is_some()).count();
                failing.0.set(i64::try_from(count).unwrap_or(i64::MAX));
                tokio::time::sleep(TICK).await;
            }
        })
    }

    /// Sends the notices that are due, and waits for their results. A simulation calls this instead of
    /// [`Self::follow`].
    ///
    /// # Errors
    /// If the journal cannot be read or written.
    pub fn step(&mut self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(async move {
            let sender = &self.scheduler.sender;
            self.filled.acknowledge(&sender.conductor, sender.now()).await?;
            self.round().await?;
            self.scheduler.collect(true).await;
            Ok(())
        })
    }

    async fn round(&mut self) -> Result<(), JournalError> {
        let sender = self.scheduler.sender.clone();
        // Collect the finished batches before reading the outbox, so that the outbox reflects every delivery
        // that they recorded.
        self.scheduler.collect(false).await;
        let mut batches = self.outbox.all().await?;
        if self.has_bulletins || self.surveyed.is_none_or(|surveyed| surveyed.elapsed() >= SURVEY_EVERY) {
            batches.extend(self.bulletins(&sender).await?);
        }
        let unreached = &self.outbox.unreached | &self.untold_ends;
        batches.extend(self.heartbeats.due(&sender, &self.watches, &unreached)?);
        let changes = self.scheduler.changed_failures(&batches);
        self.scheduler.start(batches);
        futures::future::try_join_all(changes?.into_iter().map(|change| sender.conductor.propose(change)))
            .await?;
        Ok(())
    }

    async fn bulletins(&mut self, sender: &Sender) -> Result<Batches, JournalError> {
        self.watches.refresh(&sender.conductor).await?;
        self.endings.refresh(&sender.conductor, &self.watches, sender.now()).await;
        let ended =
            EndConditions::find(&sender.conductor, &sender.vitals, &self.endings, &self.board, sender.now())
                .await?;
        let mut conditions = conditions_of_watches(
            &sender.vitals,
            &self.watches,
            &self.board,
            |id| ended.ids.contains(id) || !self.endings.is_complete(),
            &mut self.troubles,
            sender.now(),
        );
        conditions.extend(ended.conditions);
        self.untold_ends = ended.unreached;
        let batches = due_bulletins(sender, &self.board, &self.watches, &conditions).await?;
        self.board.store(&sender.conductor).await;
        self.surveyed = Some(Instant::now());
        self.has_bulletins = !batches.is_empty();
        Ok(batches)
    }
}

async fn follow_filled(mut filled: FilledSilences, sender: Arc<Sender>) {
    loop {
        tokio::time::sleep(SURVEY_EVERY).await;
        if let Err(error) = filled.acknowledge(&sender.conductor, sender.now()).await {
            tracing::warn!(problem = error.to_string(), "filled silences cannot be acknowledged now");
        }
    }
}

/// Sends the bulletins of one member about itself, to the receivers that it knows. That needs no leader.
pub struct MemberNotices {
    scheduler: Scheduler,
    watches: Watches,
    conditions: MemberConditions,
    board: Board,
}

impl MemberNotices {
    /// Begins with what the member has told before its last restart.
    pub fn new(sender: Sender, member: Member) -> Self {
        Self {
            watches: Watches::default(),
            conditions: MemberConditions::new(&member.name),
            board: Board::load(&sender.conductor, Storage::File(member.file, member.memory)),
            scheduler: Scheduler::new(Arc::new(sender)),
        }
    }

    /// Sends bulletins until the future is dropped.
    pub fn follow(mut self) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            loop {
                tokio::time::sleep(SURVEY_EVERY).await;
                if let Err(error) = self.round().await {
                    tracing::warn!(problem = error.to_string(), "bulletins cannot be sent now");
                }
            }
        })
    }

    /// Tells the receivers that this member has stopped because it cannot write, unless they know that.
    pub fn tell_of_stop(mut self) -> BoxFuture<'static, ()> {
        let tell = async move {
            let sender = self.scheduler.sender.clone();
            let conditions = [self.conditions.stopped(&sender.executor)];
            self.watches.refresh(&sender.conductor).await?;
            while self
                .scheduler
                .push_on(due_bulletins(&sender, &self.board, &self.watches, &conditions).await?)
                .await
            {}
            self.board.store(&sender.conductor).await;
            Ok::<(), JournalError>(())
        };
        Box::pin(async move {
            if let Ok(Err(error)) = tokio::time::timeout(LAST_BULLETIN_TIMEOUT, tell).await {
                tracing::warn!(problem = error.to_string(), "bulletins cannot be sent now");
            }
        })
    }

    /// Like [`LeaderNotices::step`].
    ///
    /// # Errors
    /// If this member's state cannot be read.
    pub fn step(&mut self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(async move {
            self.round().await?;
            self.scheduler.collect(true).await;
            Ok(())
        })
    }

    async fn round(&mut self) -> Result<(), JournalError> {
        let sender = self.scheduler.sender.clone();
        let mut conditions = self.conditions.check(&sender.conductor, &sender.executor).await;
        self.scheduler.collect(false).await;
        self.board.store(&sender.conductor).await;
        let told = self.board.ids();
        conditions.retain(|one| !one.bulletin.is_over || told.contains(&one.bulletin.id));
        if !conditions.is_empty() {
            self.watches.refresh(&sender.conductor).await?;
        }
        let batches = due_bulletins(&sender, &self.board, &self.watches, &conditions).await?;
        self.scheduler.start(batches);
        Ok(())
    }
}

/// Sends the pending verdict notices before the process exits. Returns when all of them have been accepted,
/// or when the timeout `patience` expires.
pub fn send_verdicts(
    conductor: Arc<Conductor>,
    engine: &Engine,
    patience: Duration,
) -> BoxFuture<'static, ()> {
    let sender = Arc::new(Sender::new(conductor, engine, PagesAddress::default()));
    let mut outbox = Outbox::new(sender.clone());
    let mut scheduler = Scheduler::new(sender);
    let began = Instant::now();
    let send = async move { while scheduler.push_on(outbox.verdicts().await.unwrap_or_default()).await {} };
    Box::pin(async move { drop(tokio::time::timeout_at(began + patience, send).await) })
}

struct ZeroAtEnd<'a>(&'a IntGauge);

impl Drop for ZeroAtEnd<'_> {
    fn drop(&mut self) {
        self.0.set(0);
    }
}

struct Scheduler {
    sender: Arc<Sender>,
    slots: Shares,
    /// The requests to each receiver, whichever of its queues they belong to.
    receivers: HashMap<String, Shares>,
    queues: HashMap<String, Queue>,
}

impl Scheduler {
    fn new(sender: Arc<Sender>) -> Self {
        Self {
            sender,
            slots: Shares::with_least(MAX_REQUESTS, MIN_REQUESTS),
            receivers: HashMap::new(),
            queues: HashMap::new(),
        }
    }

    /// Takes the results of the batches that have ended. If `waits` is set, waits for the others.
    async fn collect(&mut self, waits: bool) {
        for queue in self.queues.values_mut() {
            queue.collect(waits).await;
        }
    }

    /// Gives the last batches of a process a moment to be sent. Returns false if there are none.
    async fn push_on(&mut self, batches: Batches) -> bool {
        if batches.is_empty() {
            return false;
        }
        self.start(batches);
        tokio::time::sleep(TICK / 20).await;
        self.collect(false).await;
        true
    }

    fn start(&mut self, batches: Batches) {
        self.queues.retain(|name, queue| batches.contains_key(name) || queue.idle());
        self.receivers.retain(|_, requests| requests.taken() > 0);
        for (name, batch) in batches {
            let queue = self.queues.entry(name).or_default();
            let Some(batch) = queue.take(batch) else { continue };
            let of_receiver =
                self.receivers.entry(batch.to.queue_name("")).or_insert_with(|| Shares::new(MAX_OF_RECEIVER));
            let take_slot = || {
                Some([
                    of_receiver.take(None, 1, "").ok()?,
                    self.slots.take(Some(&batch.to.tenant), 1, "").ok()?,
                ])
            };
            let slots = Vec::from_iter(std::iter::from_fn(take_slot).take(batch.width().min(MAX_OF_BATCH)));
            if slots.is_empty() {
                continue;
            }
            let alarms = batch.due_items().map(|item| item.alarm().id).collect();
            let sender = self.sender.clone();
            let task = tokio::spawn(async move {
                let sent = batch.run(&sender, slots.len()).await;
                drop(slots);
                if let Err(error) = &sent {
                    let tenant = batch.to.tenant.as_str();
                    tracing::warn!(
                        tenant,
                        to = batch.to.label,
                        why = error.why,
                        "a notice was not delivered; trying again"
                    );
                }
                sent
            });
            queue.begin(AbortOnDropHandle::new(task), alarms);
        }
    }

    /// Returns the commands that update the replicated list of failing queues, so that the web pages of every
    /// member can show the failures.
    fn changed_failures(&self, batches: &Batches) -> Result<Vec<Command>, JournalError> {
        let saved = self.sender.conductor.all_saved::<Failure>(None)?;
        let mut saved: HashMap<_, _> = saved.into_iter().map(|one| (one.name.clone(), one)).collect();
        let mut changes = Vec::new();
        for (name, batch) in batches {
            match self.queues.get(name).filter(|queue| queue.has_tried()).map(Queue::failure) {
                // Keep a failure that the previous leader saved until this leader has made its own attempt.
                None => drop(saved.remove(name)),
                Some(None) => {}
                Some(Some(error)) => {
                    let before = saved.remove(name).map(|one| one.value);
                    let failure = Failure {
                        receiver: batch.to.label.clone(),
                        why: error.why.clone(),
                        since: before.as_ref().map_or_else(|| self.sender.now(), |before| before.since),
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
