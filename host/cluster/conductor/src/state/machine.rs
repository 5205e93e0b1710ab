//! The state machine: applies the entries of the log to the state. Nothing else changes the state.
//!
//! # Durability
//! Entries that openraft delivers together are applied in one write, which also stores the last applied log
//! position. Applied rows are in memory first ([`crate::state::store`]); once there are enough, they go to
//! the state's file in the background.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;

use inquisitor_values::DataFormat;
use openraft::storage::RaftStateMachine;
use openraft::{EntryPayload, OptionalSend};
use tokio::sync::{broadcast, watch};
use tokio::task::JoinHandle;
use uuid::Uuid;

use crate::command::logged::Logged;
use crate::error::Result;
use crate::raft::{
    Answers, COMMAND_FORMAT, Entry, LogId, Snapshot, SnapshotData, SnapshotMeta, StorageError,
    StoredMembership, TypeConfig,
};
use crate::state::apply::apply;
use crate::state::apply::progress::{Gathered, Progress};
use crate::state::copy_signals::CopySignals;
use crate::state::file::FileReader;
use crate::state::head::{HEAD, Head, MEMBERSHIP, read_cluster, read_format, read_membership};
use crate::state::keys::FORMAT;
use crate::state::registry::Registry;
use crate::state::rows::{RowWriter, View};
use crate::state::snapshot::{self, Builder};
use crate::state::store::{FLUSH_BYTES, StateStore};
use crate::state::table::Table;
use crate::storage::blocking::{blocking, ended, panicked};
use crate::storage::encoding::encode;
use crate::storage::format::LOG_ENTRY;

/// The number of gathered entries that are buffered for slow subscribers.
const KEPT_GATHERED: usize = 1024;

pub(crate) struct StateMachine {
    store: Arc<StateStore>,
    snapshots: PathBuf,
    head: Head,
    published: Published,
    /// The background task that is flushing rows from memory to the file, if there is one.
    flush: Option<JoinHandle<Result<()>>>,
}

/// The channels through which other tasks watch the applied state. A channel is updated only after the
/// corresponding rows can be read.
#[derive(Clone)]
pub(crate) struct Published {
    /// Number of ledger entries.
    pub(crate) ledger: watch::Sender<u64>,
    pub(crate) registry: watch::Sender<Arc<Registry>>,
    /// The gathered entries of continuous inquiries, which describe the rounds after the first.
    pub(crate) gathered: broadcast::Sender<Gathered>,
    pub(crate) copies: Arc<CopySignals>,
    /// Index of the last log entry applied.
    pub(crate) applied: watch::Sender<Option<u64>>,
    /// The cluster's id, once there is one.
    pub(crate) cluster: watch::Sender<Option<Uuid>>,
    /// The cluster's data format.
    pub(crate) format: watch::Sender<DataFormat>,
}

/// The values that are read from the state when it is opened or replaced.
struct Loaded {
    head: Head,
    registry: Registry,
    cluster: Option<Uuid>,
    format: DataFormat,
}

impl Loaded {
    fn read(store: &StateStore) -> Result<Self> {
        let view = View::new(store)?;
        let head = Head::read(&view)?;
        let registry = Registry::load(&view, head.size)?;
        Ok(Self { head, registry, cluster: read_cluster(&view)?, format: read_format(&view)? })
    }
}

impl Published {
    fn set(&self, head: &Head, registry: Option<Registry>) {
        let size = head.size;
        // Publish the registry first, so that a task woken by the ledger finds the tenants, keys and plugins
        // that the new entries refer to.
        if let Some(registry) = registry {
            self.registry.send_replace(Arc::new(registry));
        }
        self.ledger.send_if_modified(|there| std::mem::replace(there, size) != size);
        self.applied.send_replace(head.applied.map(|id| id.index));
    }
}

impl StateMachine {
    pub(crate) fn new(store: Arc<StateStore>, snapshots: PathBuf) -> Result<Self> {
        let Loaded { head, registry, cluster, format } = Loaded::read(&store)?;
        let published = Published {
            ledger: watch::Sender::new(head.size),
            registry: watch::Sender::new(Arc::new(registry)),
            gathered: broadcast::Sender::new(KEPT_GATHERED),
            copies: Arc::default(),
            applied: watch::Sender::new(head.applied.map(|id| id.index)),
            cluster: watch::Sender::new(cluster),
            format: watch::Sender::new(format),
        };
        Ok(Self { store, snapshots, head, published, flush: None })
    }

    pub(crate) fn published(&self) -> Published {
        self.published.clone()
    }

    /// Starts a flush to the file once [`FLUSH_BYTES`] of rows are in memory. First waits for the previous
    /// flush, so that memory never holds more than twice that amount.
    async fn flush_if_due(&mut self) -> Result<()> {
        if self.store.unflushed_bytes() < FLUSH_BYTES {
            return Ok(());
        }
        if let Some(before) = self.flush.take() {
            ended(before.await)?;
        }
        let store = self.store.clone();
        self.flush = Some(tokio::task::spawn_blocking(move || store.flush()));
        Ok(())
    }

    /// Applies entries in one write.
    fn apply_entries(&mut self, entries: &[Entry]) -> Result<Vec<Answers>> {
        let mut head = self.head.clone();
        let mut progress = Progress {
            ledger: head.ledger()?,
            next_sequence: head.next_sequence,
            term: 0,
            format: COMMAND_FORMAT,
            gathered: Vec::new(),
            copied: Vec::new(),
        };
        let (answers, changes) = self.store.write(|rows| {
            let mut answers = Vec::with_capacity(entries.len());
            for entry in entries {
                answers.push(apply_entry(&self.store, rows, &mut progress, entry)?);
                let written = rows.take_hash();
                head.step(entry.log_id, &written);
            }
            head.size = progress.ledger.size();
            head.peaks = progress.ledger.peaks().to_vec();
            head.next_sequence = progress.next_sequence;
            rows.put_quietly(Table::Meta, HEAD, &encode(&head)?)?;
            Ok((answers, rows.registry_changes()))
        })?;
        self.head = head;
        let before = self.published.registry.borrow().clone();
        let registry = (!changes.is_empty()).then(|| before.changed(changes, self.head.size)).transpose()?;
        if self.published.cluster.borrow().is_none()
            && let Some(cluster) = read_cluster(&View::new(&self.store)?)?
        {
            self.published.cluster.send_replace(Some(cluster));
        }
        if entries.iter().any(is_switch) {
            self.published.format.send_replace(read_format(&View::new(&self.store)?)?);
        }
        self.published.set(&self.head, registry);
        for gathered in progress.gathered {
            // Sending fails if there are no subscribers.
            let _ = self.published.gathered.send(gathered);
        }
        for inquiry in &progress.copied {
            self.published.copies.send(inquiry);
        }
        Ok(answers)
    }
}

fn apply_entry(
    store: &StateStore,
    rows: &mut RowWriter,
    progress: &mut Progress,
    entry: &Entry,
) -> Result<Answers> {
    match &entry.payload {
        EntryPayload::Blank => Ok(Answers(Vec::new())),
        EntryPayload::Membership(membership) => {
            let stored = StoredMembership::new(Some(entry.log_id), membership.clone());
            rows.put(Table::Meta, MEMBERSHIP, &encode(&stored)?)?;
            Ok(Answers(Vec::new()))
        }
        EntryPayload::Normal(batch) => {
            if is_switch(entry) {
                switch_format(store, rows, batch.format, entry.log_id.index)?;
            }
            progress.format = batch.format;
            progress.term = entry.log_id.leader_id.term;
            let apply_one = |bytes: &bytes::Bytes| apply(rows, progress, &Logged::decode(bytes)?);
            Ok(Answers(batch.changes.iter().map(apply_one).collect::<Result<_, _>>()?))
        }
    }
}

fn is_switch(entry: &Entry) -> bool {
    matches!(&entry.payload, EntryPayload::Normal(batch) if batch.format > COMMAND_FORMAT)
}

/// Switches to the data format of a log entry. `number` is the entry's format number, and `index` its log
/// index. Fails if this program cannot read the format.
fn switch_format(store: &StateStore, rows: &mut RowWriter, number: u16, index: u64) -> Result<()> {
    let format = LOG_ENTRY.readable(number.into(), || format!("the log entry {index}"))?;
    if format > read_format(rows)? {
        tracing::info!(%format, "the cluster has this data format now");
        store.mark_directory(format)?;
        rows.put(Table::Meta, FORMAT, &encode(&format)?)?;
    }
    Ok(())
}

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotBuilder = Builder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), StorageError> {
        let membership = View::new(&self.store).and_then(|view| read_membership(&view))?;
        Ok((self.head.applied, membership))
    }

    async fn apply<I>(&mut self, entries: I) -> Result<Vec<Answers>, StorageError>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Entry> = entries.into_iter().collect();
        // Apply on this task, which openraft dedicates to the state machine, because writing to memory is
        // faster than switching to a blocking thread. Catch panics, because redb may panic on a damaged file
        // and openraft would not notice that this task has ended.
        let applied = catch_unwind(AssertUnwindSafe(|| self.apply_entries(&entries)));
        let applied = match applied.unwrap_or_else(|panic| Err(panicked(&*panic))) {
            Ok(answers) => self.flush_if_due().await.map(|()| answers),
            Err(error) => Err(error),
        };
        applied.map_err(|error| {
            tracing::error!(%error, "the state cannot be written; this member stops");
            error.into()
        })
    }

    async fn get_snapshot_builder(&mut self) -> Builder {
        Builder(self.store.clone())
    }

    async fn begin_receiving_snapshot(&mut self) -> Result<Box<SnapshotData>, StorageError> {
        Ok(Box::new(SnapshotData::Received))
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: Box<SnapshotData>,
    ) -> Result<(), StorageError> {
        let store = self.store.clone();
        let dir = self.snapshots.clone();
        let meta = meta.clone();
        let Loaded { head, registry, cluster, format } = blocking(move || {
            if let SnapshotData::Rows(write) = *snapshot {
                let mut draft = snapshot::draft(&dir)?;
                write(&mut draft)?;
                snapshot::keep_received(&dir, draft, &meta)?;
            }
            snapshot::install_received(&store, &dir)?;
            Loaded::read(&store)
        })
        .await?;
        self.head = head;
        self.published.cluster.send_replace(cluster);
        self.published.format.send_replace(format);
        self.published.set(&self.head, Some(registry));
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, StorageError> {
        let snapshot = snapshot::of(FileReader::new(self.store.file())?)?;
        Ok(snapshot.meta.last_log_id.is_some().then_some(snapshot))
    }
}
