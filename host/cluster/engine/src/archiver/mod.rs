//! The reader of the log that stores its readings in chunks. Each batch gets a ledger entry that commits to its readings.
//! For an inquiry without periods, this module also merges the chunks.

mod commit;

use std::collections::BTreeMap;

use inquisitor_codec::archive::Archive;
use inquisitor_journal::lineage::{Chunk, LineageChange, Link};
use inquisitor_journal::log::{Reader, ReaderCheckpoint};
use inquisitor_journal::{Applied, Command, Inquiry};
use inquisitor_values::TimeSpan;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::conclude::Concluder;
use crate::error::EngineError;
use crate::series::Head;
use crate::series::chunks::{Encoded, problem, read_chunk, unstored};

/// A batch ends after the block that takes it above this many readings.
const READINGS_AT_ONCE: u64 = 1_000_000;

/// The thresholds for merging chunks. Chunks are merged when the first chunk is `SEAL_AFTER` old, when there
/// are `SEAL_CHUNKS` chunks, or when they hold `SEAL_READINGS` readings.
const SEAL_AFTER: TimeSpan = TimeSpan::DAY;
const SEAL_CHUNKS: usize = 256;
const SEAL_READINGS: u64 = 250_000;

/// Archives the rounds of one inquiry while it is driven.
pub(crate) struct Archiver<'a> {
    concluder: &'a Concluder,
    inquiry: &'a Inquiry,
    /// For each step, the number of rounds since the last batch began.
    unarchived: Mutex<BTreeMap<usize, u32>>,
    is_due: Notify,
    /// Notified after rounds were archived.
    pub(crate) has_grown: Notify,
    /// Locked while rounds are archived.
    turn: tokio::sync::Mutex<()>,
}

impl<'a> Archiver<'a> {
    pub(crate) fn new(concluder: &'a Concluder, inquiry: &'a Inquiry) -> Self {
        Self {
            concluder,
            inquiry,
            unarchived: Mutex::default(),
            is_due: Notify::new(),
            has_grown: Notify::new(),
            turn: tokio::sync::Mutex::default(),
        }
    }

    /// Requests that the log be archived now, even if it has only a few rounds.
    pub(crate) fn hurry(&self) {
        self.is_due.notify_one();
    }

    /// Notes that a round of this step was appended. The ledger commits to a round before its record leaves the history.
    pub(crate) fn note(&self, position: usize) {
        let mut unarchived = self.unarchived.lock();
        let rounds = unarchived.entry(position).or_default();
        *rounds += 1;
        if *rounds >= self.inquiry.plan.execution.history.div_ceil(2) {
            unarchived.clear();
            self.hurry();
        }
    }

    /// Archives whenever that is due. Returns only when archiving fails.
    pub(crate) async fn keep(&self) -> EngineError {
        loop {
            self.is_due.notified().await;
            if let Err(error) = self.archive().await {
                return error;
            }
        }
    }

    /// Stores all blocks of the log in chunks.
    pub(crate) async fn archive(&self) -> Result<(), EngineError> {
        let _turn = self.turn.lock().await;
        self.unarchived.lock().clear();
        loop {
            let is_complete = self.archive_batch().await?;
            self.has_grown.notify_one();
            self.seal(false).await?;
            if is_complete {
                return Ok(());
            }
        }
    }

    /// Archives one batch. Returns true if no further block is left.
    async fn archive_batch(&self) -> Result<bool, EngineError> {
        let journal = self.concluder.journal.as_ref();
        let id = &self.inquiry.id;
        // Inquiries that started together are due together, and their batches must not all be in memory at once.
        let slot = self.concluder.slots.wait(Some(&self.inquiry.bounds.tenant), 1).await;
        // If an earlier driver's batch is committed in between, this one has its number and is refused.
        let (link, lineage) = journal.lineage(id).await?;
        let mut blocks = journal.backlog(id, Reader::Archiver).await?.blocks.into_iter();

        let mut head = Head::new(journal, self.inquiry, &lineage, link.batches as u32);
        let mut readings = 0;
        let mut next = None;
        while readings <= READINGS_AT_ONCE
            && let Some((position, block)) = blocks.next()
        {
            readings += block.readings;
            head.add_block(block, None).await?;
            next = Some(position.next());
        }
        let Some(position) = next else { return Ok(true) };
        let change = self.change(link, head.archive).await?;
        drop(slot);

        let batch = Command::Lineage { inquiry: id.clone(), change, at: self.concluder.clock.now() };
        let checkpoint = ReaderCheckpoint { position, ..ReaderCheckpoint::default() };
        let command = Command::Advance {
            inquiry: id.clone(),
            reader: Reader::Archiver,
            checkpoint,
            with: Some(Box::new(batch)),
        };
        let applied = crate::commit::commit(journal, "archiving rounds", command).await?;
        Ok(applied == Applied::Done && blocks.next().is_none())
    }

    /// Archives the rounds of a watch from before data format 13, which are in the records of its steps.
    pub(crate) async fn archive_records(&self) -> Result<(), EngineError> {
        let journal = self.concluder.journal.as_ref();
        let id = &self.inquiry.id;
        let _slot = self.concluder.slots.wait(Some(&self.inquiry.bounds.tenant), 1).await;
        loop {
            let (mut link, lineage) = journal.lineage(id).await?;
            let before = link.archived.clone();
            let mut head = Head::new(journal, self.inquiry, &lineage, link.batches as u32);
            head.add_records(&mut link.archived, None).await?;
            if link.archived == before {
                return Ok(());
            }
            let new = unstored(journal, id, head.archive, None, |_| ()).await?;
            self.concluder.change(id, "archiving rounds", self.change(link, new).await?).await?;
        }
    }

    async fn change(&self, link: Link, archive: Archive) -> Result<LineageChange, EngineError> {
        let Link { batches: batch, archived, .. } = link;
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
}
