//! Copies the rounds of an inquiry into chunks before its history drops them. Each batch gets a ledger entry that commits
//! to its readings. For an inquiry without periods, this module also merges the chunks.

mod commit;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_codec::archive::Archive;
use inquisitor_journal::Inquiry;
use inquisitor_journal::lineage::{Chunk, LineageChange};
use inquisitor_manifest::spec::MIN_PERIOD_HISTORY;
use inquisitor_values::TimeSpan;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::history::counts;
use crate::series::chunks::{Collected, Encoded, collect, may_repeat, problem, read_chunk, unstored};

/// The number of rounds in the history that are kept free for the final rounds of an inquiry.
const RESERVE: u32 = MIN_PERIOD_HISTORY / 2;
/// The thresholds for merging chunks. Chunks are merged when the first chunk is `SEAL_AFTER` old, when there
/// are `SEAL_CHUNKS` chunks, or when they hold `SEAL_READINGS` readings.
const SEAL_AFTER: TimeSpan = TimeSpan::DAY;
const SEAL_CHUNKS: usize = 256;
const SEAL_READINGS: u64 = 250_000;

/// Archives the rounds of one inquiry while it is driven.
pub(crate) struct Archiver<'a> {
    concluder: &'a Concluder,
    inquiry: &'a Inquiry,
    /// The backlog of each archived step, by position.
    backlogs: Mutex<BTreeMap<usize, Backlog>>,
    /// Notified when a backlog reaches half the size of the history.
    is_due: Notify,
    is_hurried: AtomicBool,
    /// This and `has_grown` are both notified after rounds were archived. `has_room` wakes the loop that
    /// starts rounds, and `has_grown` wakes the loop that closes periods.
    pub(crate) has_room: Notify,
    pub(crate) has_grown: Notify,
    /// Locked while rounds are archived.
    turn: tokio::sync::Mutex<()>,
}

/// The rounds of a step that are recorded but not archived: from `first` up to, but not including, `end`.
#[derive(Clone, Copy, Default)]
struct Backlog {
    first: u32,
    end: u32,
}

impl Backlog {
    fn rounds(self) -> u32 {
        self.end.saturating_sub(self.first)
    }
}

impl<'a> Archiver<'a> {
    pub(crate) async fn new(concluder: &'a Concluder, inquiry: &'a Inquiry) -> Result<Self, EngineError> {
        let steps = inquiry.plan.steps.iter().enumerate().filter(|(_, step)| counts(step));
        let archiver = Self {
            concluder,
            inquiry,
            backlogs: Mutex::new(steps.map(|(position, _)| (position, Backlog::default())).collect()),
            is_due: Notify::new(),
            is_hurried: AtomicBool::new(false),
            has_room: Notify::new(),
            has_grown: Notify::new(),
            turn: tokio::sync::Mutex::default(),
        };
        archiver.read_backlogs().await?;
        Ok(archiver)
    }

    /// Requests that the recorded rounds be archived now, even if there are only a few.
    pub(crate) fn hurry(&self) {
        self.is_hurried.store(true, Ordering::Relaxed);
        self.is_due.notify_one();
    }

    fn half(&self) -> u32 {
        self.inquiry.plan.execution.history.div_ceil(2)
    }

    /// Returns whether the next round of a step must wait, because it could push an unarchived round out of
    /// the history.
    pub(crate) fn holds_back(&self, position: usize, last_round: u32) -> bool {
        let mut backlogs = self.backlogs.lock();
        let Some(backlog) = backlogs.get_mut(&position) else { return false };
        backlog.end = last_round.saturating_add(1);
        if backlog.rounds() >= self.half() {
            self.is_due.notify_one();
        }
        backlog.rounds() > self.inquiry.plan.execution.history - RESERVE.min(self.half())
    }

    /// Archives rounds whenever archiving is due. Returns only when archiving fails.
    pub(crate) async fn keep(&self) -> EngineError {
        loop {
            self.is_due.notified().await;
            if (self.is_hurried.swap(false, Ordering::Relaxed)
                || self.backlogs.lock().values().any(|backlog| backlog.rounds() >= self.half()))
                && let Err(error) = self.archive().await
            {
                return error;
            }
        }
    }

    /// Copies all recorded rounds into chunks.
    pub(crate) async fn archive(&self) -> Result<(), EngineError> {
        let _turn = self.turn.lock().await;
        loop {
            let is_complete = self.archive_batch().await?;
            self.read_backlogs().await?;
            self.has_room.notify_one();
            self.has_grown.notify_one();
            self.seal(false).await?;
            if is_complete {
                return Ok(());
            }
        }
    }

    /// Archives one batch of rounds. Returns true if no further rounds are left.
    async fn archive_batch(&self) -> Result<bool, EngineError> {
        let journal = self.concluder.journal.as_ref();
        let id = &self.inquiry.id;
        let (link, lineage) = journal.lineage(id).await?;
        let batch = link.batches;
        let mut archived = link.archived.clone();
        // Wait for a slot. Inquiries that started together are due together, and their batches must not all
        // be in memory at once.
        let slot = self.concluder.slots.wait(Some(&self.inquiry.bounds.tenant), 1).await;
        let Collected { archive, is_complete } =
            collect(journal, self.inquiry, None, &mut archived, &lineage, batch as u32).await?;
        if archived != link.archived {
            let archive = if may_repeat(&self.inquiry.plan) {
                unstored(journal, id, archive, None, |_| ()).await?
            } else {
                archive
            };
            let change = self.change(batch, archived, archive).await?;
            drop(slot);
            self.concluder.change(id, "archiving rounds", change).await?;
        }
        Ok(is_complete)
    }

    async fn change(
        &self,
        batch: u64,
        archived: BTreeMap<usize, u32>,
        archive: Archive,
    ) -> Result<LineageChange, EngineError> {
        let (archive, commitments) = commit::prepare(self.concluder, self.inquiry, archive).await?;
        Ok(match self.store(archive).await? {
            Some(chunk) if self.inquiry.plan.calendar().is_none() => {
                LineageChange::CommitToSeries { batch, archived, chunk, commitments }
            }
            chunk => LineageChange::Commit { batch, archived, chunk, commitments },
        })
    }

    /// Archives the last rounds of an inquiry that ends.
    pub(crate) async fn finish(&self) -> Result<(), EngineError> {
        self.archive().await?;
        self.seal(true).await
    }

    /// Merges the appended chunks if a merge is due or `at_once` is set. Does nothing for an inquiry with
    /// periods, because closing a period merges its chunks.
    async fn seal(&self, at_once: bool) -> Result<(), EngineError> {
        let journal = self.concluder.journal.as_ref();
        let id = &self.inquiry.id;
        if self.inquiry.plan.calendar().is_some() {
            return Ok(());
        }
        let unsealed = journal.unsealed(id).await?;
        let is_old = unsealed
            .first()
            .is_some_and(|first| at_once || first.archived < self.concluder.clock.now() - SEAL_AFTER);
        if !is_old
            && unsealed.len() < SEAL_CHUNKS
            && unsealed.iter().map(|one| one.chunk.readings).sum::<u64>() < SEAL_READINGS
        {
            return Ok(());
        }
        // A damaged chunk stays as it is, because a backup may still mend it.
        let mut sound = Vec::new();
        let mut all = Archive::default();
        for one in unsealed {
            if let Some(readings) = read_chunk(journal, &one.chunk, None).await? {
                all.extend(readings);
                sound.push(one);
            }
        }
        let merged = match sound.as_slice() {
            [only] => Some(only.chunk.clone()),
            _ => self.store(all).await?,
        };
        let Some(chunk) = merged else { return Ok(()) };
        let numbers = sound.iter().map(|one| one.number).collect();
        self.concluder.change(id, "merging chunks", LineageChange::Seal { numbers, chunk }).await
    }

    /// Encodes and stores the archive as a chunk. Returns `None` if the archive is empty.
    async fn store(&self, archive: Archive) -> Result<Option<Chunk>, EngineError> {
        if archive.is_empty() {
            return Ok(None);
        }
        let journal = self.concluder.journal.as_ref();
        let threads = &self.concluder.executor.host().threads;
        threads
            .spawn_blocking(move || Encoded::of(&archive))
            .await
            .map_err(problem)??
            .store(journal)
            .await
            .map(Some)
    }

    /// Updates the backlogs from the journal, which records how far each step is archived. The journal must
    /// be read, because it may have committed a batch from the previous driver instead of this driver's
    /// batch.
    async fn read_backlogs(&self) -> Result<(), EngineError> {
        let archived = self.concluder.journal.lineage(&self.inquiry.id).await?.0.archived;
        for (position, backlog) in self.backlogs.lock().iter_mut() {
            backlog.first = archived.get(position).map_or(0, |round| round.saturating_add(1));
        }
        Ok(())
    }
}
