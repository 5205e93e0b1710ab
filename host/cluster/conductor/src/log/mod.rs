//! The Raft log. It has its own redb file, so that its churn does not bloat the state file.
//!
//! One writer thread makes all changes to the file, in order ([`crate::log::writer`]). So appends, votes,
//! truncation and purging neither overtake each other nor block the async runtime. Operations that arrive
//! while one transaction is being synced share the next transaction.
//!
//! Entries can be read as soon as they are appended. Entries that are not on disk yet stay in memory,
//! together with some of the latest written ones, so applying them rarely reads the file. A leader with
//! followers does not wait for its own appends ([`crate::log::leading`]). Code that needs an entry on disk
//! waits for its index.

pub(crate) mod compact;
mod entries;
mod last_commit;
mod leading;
mod tables;
#[cfg(test)]
mod tests;
mod writer;

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::ops::{Bound, RangeBounds};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use inquisitor_values::DataFormat;
use openraft::storage::{LogFlushed, LogState, RaftLogStorage};
use openraft::{EntryPayload, OptionalSend, RaftLogReader, ServerState};
use parking_lot::{Mutex, MutexGuard};
use redb::ReadableTable;
use tokio::sync::{oneshot, watch};

use crate::error::{ConductorError, Result};
use crate::log::entries::{decode_entry, encode_entry};
use crate::log::last_commit::LastCommit;
use crate::log::leading::Leading;
use crate::log::tables::{COMMITTED, ENTRIES, FACTS, PURGED, VOTE};
use crate::log::writer::{Op, Owner, Writer};
use crate::raft::{Entry, LogId, ServerMetrics, StorageError, TypeConfig, Vote};
use crate::storage::blocking::blocking;
use crate::storage::database::{Commit, Store};
use crate::storage::encoding::{decode, encode};

const FORMAT_KEY: &str = "format";
/// The format version of the log file. It covers the encoding of the entries and of the metadata in the
/// `facts` table, but not the commands inside the entries.
const FORMAT: u32 = 1;

/// The size of redb's cache for the log's file. The cache is small, because the file is mostly written and
/// rarely read.
const CACHE_BYTES: usize = 1 << 20;
/// The number of entries that stay in memory after they are written to disk, so that they can be sent to
/// slightly lagging members without reading the file.
const RECENT_ENTRIES: usize = 1024;
/// The most bytes of the entries that stay in memory once they are on disk.
const RECENT_BYTES: usize = 4 << 20;
/// The maximum bytes of entries that one read for replication returns. A read always returns at least one
/// entry.
const MAX_READ_BYTES: usize = 4 << 20;

#[derive(Clone)]
pub(crate) struct RaftLog {
    shared: Arc<Shared>,
    format: Option<watch::Receiver<DataFormat>>,
}

/// The state that is shared by the log, its readers and the writer thread.
pub(crate) struct Shared {
    appended: watch::Sender<u64>,
    pub(crate) store: Store,
    recent: Mutex<Tail>,
    /// The first index that is not on disk yet, or the error that stopped all further writes.
    durable: watch::Sender<Result<u64, String>>,
    writer: Writer,
    /// The number of bytes that have been purged from the log. Subtracting it from `appended` gives the
    /// approximate size of the remaining entries.
    purged: AtomicU64,
    /// Only a member of a cluster has this file.
    last_commit: OnceLock<LastCommit>,
}

/// The end of the log and its metadata, kept in memory.
#[derive(Default)]
struct Tail {
    /// The latest entries, without gaps, each with its encoded size. Includes every entry that is not on disk
    /// yet.
    entries: BTreeMap<u64, (Entry, usize)>,
    bytes: usize,
    /// The first index that is not on disk.
    flushed_next: u64,
    last: Option<LogId>,
    purged: Option<LogId>,
    vote: Option<Vote>,
    committed: Option<LogId>,
    leading: Leading,
}

impl Tail {
    /// Reads the log's metadata from the file. Returns `None` if the file is new.
    fn read(store: &Store) -> Result<Option<Self>> {
        let recent = store.read(FACTS, |facts| {
            let found: u32 = fact(store, &facts, FORMAT_KEY)?.unwrap_or_default();
            if found != FORMAT {
                let what = store.path().display().to_string();
                return Err(ConductorError::NewerFormat { what, found, supported: FORMAT });
            }
            let (purged, vote) = (fact(store, &facts, PURGED)?, fact(store, &facts, VOTE)?);
            Ok(Self { purged, vote, committed: fact(store, &facts, COMMITTED)?, ..Self::default() })
        })?;
        let Some(mut recent) = recent else { return Ok(None) };
        let last = store.read(ENTRIES, |entries| {
            let last = entries.last().map_err(store.error())?;
            last.map(|(_, value)| decode_entry(value.value()).map(|(entry, _)| entry)).transpose()
        })?;
        recent.last = last.flatten().map_or(recent.purged, |entry| Some(entry.log_id));
        recent.flushed_next = recent.last.map_or(0, |id| id.index + 1);
        Ok(Some(recent))
    }

    /// Drops the oldest entries from memory while [`RECENT_ENTRIES`] or [`RECENT_BYTES`] is exceeded. Entries
    /// that are not on disk yet are never dropped.
    fn trim(&mut self) {
        while self.entries.len() > RECENT_ENTRIES || self.bytes > RECENT_BYTES {
            let Some(first) = self.entries.first_entry() else { return };
            if *first.key() >= self.flushed_next {
                return;
            }
            self.bytes -= first.remove().1;
        }
    }

    fn remove(&mut self, index: u64) {
        if let Some((_, size)) = self.entries.remove(&index) {
            self.bytes -= size;
        }
    }
}

impl Shared {
    fn recent(&self) -> MutexGuard<'_, Tail> {
        // No code that holds this lock can leave the data half updated.
        self.recent.lock()
    }

    /// Tells waiting tasks which entries are on disk.
    fn tell(&self, recent: &Tail) {
        self.durable.send_if_modified(|there| match there {
            Ok(there) => std::mem::replace(there, recent.flushed_next) != recent.flushed_next,
            Err(_) => false,
        });
    }

    /// Returns a watch channel with a byte counter. The counter starts at the file's size when it was opened,
    /// and grows with each appended entry.
    pub(crate) fn appended(&self) -> watch::Receiver<u64> {
        self.appended.subscribe()
    }

    /// Waits until the entry with this index is on disk.
    pub(crate) async fn durable(&self, index: u64) -> Result<(), String> {
        let mut durable = self.durable.subscribe();
        let there = durable.wait_for(|there| !matches!(there, Ok(next) if *next <= index)).await;
        there.map_err(|_| "the log is closed".to_owned())?.clone().map(drop)
    }

    /// Fails if the file can no longer be written.
    fn check(&self) -> Result<()> {
        match &*self.durable.borrow() {
            Ok(_) => Ok(()),
            Err(problem) => Err(ConductorError::Consensus(problem.clone())),
        }
    }

    /// Records the current membership if this member is the leader.
    pub(crate) fn observe(&self, metrics: &ServerMetrics) {
        let mut recent = self.recent();
        if metrics.state == ServerState::Leader && recent.vote == Some(metrics.vote) {
            let stored = &metrics.membership_config;
            recent.leading.learn(stored.log_id().map(|id| id.index), stored.membership());
        }
    }

    /// Records that the log has been purged up to the position `bytes` of the [`Self::appended`] counter.
    fn note_purged(&self, bytes: u64) {
        self.purged.store(bytes, Ordering::Relaxed);
    }

    /// Returns the approximate size of the entries in the file. Until the first purge, the whole size of the
    /// file at startup is counted.
    pub(crate) fn used(&self) -> u64 {
        self.appended.borrow().saturating_sub(self.purged.load(Ordering::Relaxed))
    }

    /// Writes all pending operations, stops the writer thread and closes the file.
    pub(crate) fn close(&self) -> Result<()> {
        self.writer.stop();
        self.store.close()
    }

    /// Reads entries from the file, each with its encoded size. Returns as many entries from the start of the
    /// range as fit into `max_bytes`, but at least one.
    fn stored(&self, from: u64, to: u64, max_bytes: usize) -> Result<Vec<(Entry, usize)>> {
        let stored = self.store.read(ENTRIES, |table| {
            let (mut entries, mut bytes) = (Vec::new(), 0_usize);
            for row in table.range(from..to).map_err(self.store.error())? {
                let (_, value) = row.map_err(self.store.error())?;
                let (entry, size) = decode_entry(value.value())?;
                bytes = bytes.saturating_add(size);
                if bytes > max_bytes && !entries.is_empty() {
                    break;
                }
                entries.push((entry, size));
            }
            Ok(entries)
        })?;
        Ok(stored.unwrap_or_default())
    }

    /// Returns whether all entries from index `from` on are in memory.
    fn is_in_memory(&self, from: u64) -> bool {
        self.recent().entries.first_key_value().is_some_and(|(first, _)| *first <= from)
    }

    /// Returns the entries in `from..to`, each with its encoded size. `max_bytes` limits only the entries
    /// that are read from the file, not those in memory.
    fn entries(&self, from: u64, to: u64, max_bytes: usize) -> Result<Vec<(Entry, usize)>> {
        let mut in_memory = Vec::new();
        let in_file_to = {
            let recent = self.recent();
            let last_next = recent.last.map_or(0, |id| id.index + 1);
            let first = recent.entries.first_key_value().map_or(last_next, |(index, _)| *index);
            if from.max(first) < to {
                in_memory.extend(recent.entries.range(from.max(first)..to).map(|(_, entry)| entry.clone()));
            }
            to.min(first)
        };
        if from >= in_file_to {
            return Ok(in_memory);
        }
        let mut entries = self.stored(from, in_file_to, max_bytes)?;
        if entries.last().is_none_or(|(entry, _)| entry.log_id.index + 1 == in_file_to) {
            entries.append(&mut in_memory);
        }
        Ok(entries)
    }
}

impl Owner for Shared {
    fn store(&self) -> &Store {
        &self.store
    }

    fn flushed(&self, next: u64) {
        let mut recent = self.recent();
        recent.flushed_next = recent.flushed_next.max(next);
        recent.trim();
        self.tell(&recent);
    }

    fn failed(&self, problem: String) {
        let _before = self.durable.send_replace(Err(problem));
    }
}

impl RaftLog {
    /// Opens or creates the file and starts its writer thread.
    pub(crate) fn open(path: &Path) -> Result<Self> {
        let store = Store::open(path, CACHE_BYTES)?;
        let recent = match Tail::read(&store)? {
            Some(recent) => recent,
            None => {
                store.write(Commit::Durable, |transaction| {
                    let mut facts = transaction.open_table(FACTS).map_err(store.error())?;
                    facts.insert(FORMAT_KEY, encode(&FORMAT)?.as_slice()).map_err(store.error())?;
                    transaction.open_table(ENTRIES).map_err(store.error())?;
                    Ok(())
                })?;
                Tail::default()
            }
        };
        let appended = watch::Sender::new(store.size()?);
        let shared = Arc::new_cyclic(|weak| Shared {
            store,
            appended,
            durable: watch::Sender::new(Ok(recent.flushed_next)),
            recent: Mutex::new(recent),
            writer: Writer::start(weak.clone()),
            purged: AtomicU64::new(0),
            last_commit: OnceLock::new(),
        });
        Ok(Self { shared, format: None })
    }

    /// Lets the log follow the cluster's data format. Until then, it writes entries that every release reads.
    pub(crate) fn follow_format(&mut self, format: watch::Receiver<DataFormat>) {
        self.format = Some(format);
    }

    /// Creates an empty log for a disk whose state already contains every entry up to `applied`. The log
    /// continues after that entry. Blocking.
    pub(crate) fn begin_after(path: &Path, applied: LogId, node_id: u64) -> Result<()> {
        let log = Self::open(path)?;
        let store = &log.shared.store;
        // Keep the term of the last applied entry. Terms must only grow, so that new leases and records are
        // ordered after all earlier ones.
        let vote = Vote::new(applied.leader_id.term, node_id);
        store.write(Commit::Durable, |transaction| {
            let mut facts = transaction.open_table(FACTS).map_err(store.error())?;
            for (name, value) in
                [(PURGED, encode(&applied)?), (COMMITTED, encode(&applied)?), (VOTE, encode(&vote)?)]
            {
                facts.insert(name, value.as_slice()).map_err(store.error())?;
            }
            Ok(())
        })?;
        log.shared.close()
    }

    /// Whether nothing was ever written to the log: no entry, no vote.
    pub(crate) fn is_new(&self) -> bool {
        let recent = self.shared.recent();
        recent.last.is_none() && recent.vote.is_none()
    }

    /// Returns the last purged entry, or `None` if nothing was purged.
    pub(crate) fn purged(&self) -> Option<LogId> {
        self.shared.recent().purged
    }

    /// Records that this member takes part in a cluster under this id. If the member was the leader when it
    /// stopped, this also prevents it from resuming the leadership, which openraft would allow. Followers may
    /// have entries of its term that never reached its own disk, and it would write different entries at
    /// those indexes.
    pub(crate) fn act_as(&self, id: u64) {
        let mut recent = self.shared.recent();
        recent.leading.act_as(id);
        if let Some(vote) = &mut recent.vote
            && vote.leader_id.node_id == id
        {
            vote.committed = false;
        }
    }

    /// Takes over the last commit that this member knew of when it was killed, and notes each further one. Blocking.
    pub(crate) fn remember_commits(&self) -> Result<()> {
        let path = self.shared.store.path();
        let file = LastCommit::open(path).map_err(ConductorError::io("open a file beside", path))?;
        let known = self.shared.recent().committed;
        if let Some(id) = file.read().filter(|id| Some(*id) > known) {
            // The file may be older than this log.
            let stored = self.shared.stored(id.index, id.index + 1, 0)?;
            if stored.first().is_some_and(|(entry, _)| entry.log_id == id) {
                self.shared.recent().committed = Some(id);
            }
        }
        file.write(self.shared.recent().committed);
        self.shared.last_commit.get_or_init(|| file);
        Ok(())
    }

    pub(crate) fn shared(&self) -> Arc<Shared> {
        self.shared.clone()
    }

    /// Hands an operation to the writer thread and waits until it is durable.
    async fn durable(&self, op: impl FnOnce(oneshot::Sender<Result<(), String>>) -> Op) -> Result<()> {
        let (done, durable) = oneshot::channel();
        self.shared.writer.send(op(done))?;
        match durable.await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(problem)) => Err(ConductorError::Consensus(problem)),
            Err(_) => Err(ConductorError::Closed),
        }
    }
}

fn fact<T: serde::de::DeserializeOwned>(
    store: &Store,
    facts: &impl ReadableTable<&'static str, &'static [u8]>,
    name: &str,
) -> Result<Option<T>> {
    let value = facts.get(name).map_err(store.error())?;
    value.map(|value| decode("the log's file", value.value())).transpose()
}

fn bounds(range: &impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(from) => *from,
        Bound::Excluded(before) => before.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(last) => last.saturating_add(1),
        Bound::Excluded(to) => *to,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

impl RaftLogReader<TypeConfig> for RaftLog {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, StorageError> {
        let (from, to) = bounds(&range);
        let entries = self.read(from, to, usize::MAX).await?;
        Ok(entries.into_iter().map(|(entry, _)| entry).collect())
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, StorageError> {
        let entries = self.read(start, end, MAX_READ_BYTES).await?;
        let mut bytes = 0;
        let fitting = entries.into_iter().enumerate().take_while(|(position, (_, size))| {
            bytes += size;
            *position == 0 || bytes <= MAX_READ_BYTES
        });
        Ok(fitting.map(|(_, (entry, _))| entry).collect())
    }
}

impl RaftLog {
    /// Reads the entries in `from..to`, each with its encoded size. Most reads are for the latest entries,
    /// which are in memory. Only older entries are read from the file, on a blocking thread.
    async fn read(&self, from: u64, to: u64, max_bytes: usize) -> Result<Vec<(Entry, usize)>> {
        // Fail if the log can no longer be written, so that entries which are not stored are not sent to
        // other members. This error stops openraft.
        self.shared.check()?;
        let shared = self.shared.clone();
        if shared.is_in_memory(from) {
            return shared.entries(from, to, max_bytes);
        }
        blocking(move || shared.entries(from, to, max_bytes)).await
    }
}

impl RaftLogStorage<TypeConfig> for RaftLog {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> Result<LogState<TypeConfig>, StorageError> {
        let recent = self.shared.recent();
        Ok(LogState { last_purged_log_id: recent.purged, last_log_id: recent.last })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    async fn save_vote(&mut self, vote: &Vote) -> Result<(), StorageError> {
        let value = encode(vote)?;
        self.durable(|done| Op::Fact { name: VOTE, value, done: Some(done) }).await?;
        let mut recent = self.shared.recent();
        if recent.vote != Some(*vote) {
            recent.leading.voted();
        }
        recent.vote = Some(*vote);
        Ok(())
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, StorageError> {
        Ok(self.shared.recent().vote)
    }

    /// Saves the committed position without waiting for the disk. The position is written with the next
    /// operation. After an unclean stop the file may have an older position. That is harmless, because the
    /// remaining entries are committed again once there is a leader.
    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), StorageError> {
        let Some(id) = committed else { return Ok(()) };
        let value = encode(&id)?;
        self.shared.writer.send(Op::Fact { name: COMMITTED, value, done: None })?;
        self.shared.recent().committed = Some(id);
        if let Some(file) = self.shared.last_commit.get() {
            file.write(committed);
        }
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, StorageError> {
        Ok(self.shared.recent().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: LogFlushed<TypeConfig>) -> Result<(), StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        self.shared.check()?;
        let mut rows = Vec::new();
        let mut at_once = true;
        let format = self.format.as_ref().map_or(DataFormat::UNNAMED, |format| *format.borrow());
        {
            let mut recent = self.shared.recent();
            for entry in entries {
                if let EntryPayload::Membership(membership) = &entry.payload {
                    recent.leading.learn(Some(entry.log_id.index), membership);
                }
                at_once &= recent.leading.counts_at_once(recent.vote.as_ref(), &entry.log_id);
                let (bytes, size) = encode_entry(&entry, format)?;
                let index = entry.log_id.index;
                recent.remove(index);
                recent.last = Some(entry.log_id);
                recent.bytes += size;
                recent.entries.insert(index, (entry, size));
                rows.push((index, bytes));
            }
        }
        let bytes: usize = rows.iter().map(|(_, bytes)| bytes.len()).sum();
        self.shared.appended.send_modify(|appended| *appended += bytes as u64);
        let (done, now) = if at_once { (None, Some(callback)) } else { (Some(callback), None) };
        self.shared.writer.send(Op::Append { rows, done })?;
        if let Some(callback) = now {
            callback.log_io_completed(Ok(()));
        }
        Ok(())
    }

    async fn truncate(&mut self, log_id: LogId) -> Result<(), StorageError> {
        let before = log_id.index.checked_sub(1);
        let in_file = {
            let mut recent = self.shared.recent();
            let removed: Vec<u64> = recent.entries.range(log_id.index..).map(|(index, _)| *index).collect();
            for index in removed {
                recent.remove(index);
            }
            recent.flushed_next = recent.flushed_next.min(log_id.index);
            let in_memory =
                before.and_then(|index| recent.entries.get(&index)).map(|(entry, _)| entry.log_id);
            recent.last = in_memory.or(recent.purged);
            in_memory.is_none()
        };
        if let (true, Some(index)) = (in_file, before) {
            let shared = self.shared.clone();
            let stored = blocking(move || shared.stored(index, log_id.index, usize::MAX)).await?;
            if let Some((entry, _)) = stored.last() {
                self.shared.recent().last = Some(entry.log_id);
            }
        }
        self.durable(|done| Op::Truncate { from: log_id.index, done }).await?;
        // Lower `flushed_next` again, because appends that were in progress may have raised it during the
        // truncation.
        let mut recent = self.shared.recent();
        recent.flushed_next = recent.flushed_next.min(log_id.index);
        self.shared.tell(&recent);
        Ok(())
    }

    async fn purge(&mut self, log_id: LogId) -> Result<(), StorageError> {
        {
            let mut recent = self.shared.recent();
            let removed: Vec<u64> = recent.entries.range(..=log_id.index).map(|(index, _)| *index).collect();
            for index in removed {
                recent.remove(index);
            }
            recent.purged = recent.purged.max(Some(log_id));
            recent.last = recent.last.max(Some(log_id));
            recent.flushed_next = recent.flushed_next.max(log_id.index + 1);
            self.shared.tell(&recent);
        }
        let value = encode(&log_id)?;
        Ok(self.durable(|done| Op::Purge { upto: log_id.index, value, done }).await?)
    }
}
