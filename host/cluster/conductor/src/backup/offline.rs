//! Backs up the data directory of a stopped host.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use futures::future::BoxFuture;
use inquisitor_values::Timestamp;
use openraft::RaftLogReader as _;
use openraft::storage::{RaftLogStorage as _, RaftStateMachine as _};

use super::create::{Backup, Source};
use crate::cluster::identity::{Identity, Layout};
use crate::error::{ConductorError, Result, chain};
use crate::log::{RaftLog, Shared};
use crate::raft::StorageError;
use crate::state::machine::StateMachine;
use crate::state::snapshot;
use crate::state::store::StateStore;
use crate::storage::blobs::Blobs;
use crate::storage::blocking::blocking;

/// The number of log entries that are applied in one batch.
const SLICE: u64 = 256;

/// The part of the log that the backup of a stopped host leaves out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeftOut {
    /// This many entries, which the member has not seen committed.
    Uncommitted(u64),
    /// The whole log, because it is damaged. Unless the host stopped cleanly, the log held its last changes.
    DamagedLog,
}

/// No host can start on the directory until this value is dropped.
struct OpenFiles {
    log: Option<Arc<Shared>>,
    state: Arc<StateStore>,
}

impl Drop for OpenFiles {
    fn drop(&mut self) {
        let state = self.state.close();
        let log = self.log.as_ref().map_or(Ok(()), |log| log.close());
        if let Err(error) = state.and(log) {
            tracing::warn!(error = chain(&error), "the data files were not closed cleanly");
        }
    }
}

impl Backup {
    /// Begins a backup of a stopped host's data directory. Returns the backup and what it leaves out of the log.
    ///
    /// Pending log entries are first applied to the state, as when the host starts. If the member was the
    /// only voter, or if `uncommitted` is set, all entries are applied. Otherwise only the entries that the
    /// member knows to be committed are applied.
    ///
    /// # Errors
    /// If a host runs on the directory, it is not a data directory, nothing was ever committed in it, or the
    /// state is damaged beyond repair.
    pub fn of_directory(
        dir: &Path,
        uncommitted: bool,
        at: Timestamp,
    ) -> BoxFuture<'_, Result<(Self, LeftOut)>> {
        Box::pin(async move {
            let layout = Layout::existing(dir)?;
            let opening = layout.clone();
            let (log, store, blobs) = blocking(move || open(&opening)).await?;
            let files = OpenFiles { log: log.as_ref().map(RaftLog::shared), state: store.clone() };
            let identity = Identity::read(store.file())?
                .ok_or_else(|| ConductorError::NoBackup("no host ever ran on this directory".to_owned()))?;
            let left_out = match log {
                Some(mut log) => {
                    let mut machine = StateMachine::new(store.clone(), layout.snapshots.clone())?;
                    let entries = catch_up(&mut log, &mut machine, identity.node_id, uncommitted).await;
                    LeftOut::Uncommitted(
                        entries.map_err(|error| ConductorError::NoBackup(error.to_string()))?,
                    )
                }
                None => LeftOut::DamagedLog,
            };
            let source = Source::Directory(blobs);
            let backup =
                Self::begin(source, store, &identity.name, &layout.snapshots, at, Box::new(files)).await?;
            Ok((backup, left_out))
        })
    }
}

/// Opens the stores. The log is `None` if it is missing, or damaged beyond repair. Blocking.
fn open(layout: &Layout) -> Result<(Option<RaftLog>, Arc<StateStore>, Blobs)> {
    let log = match RaftLog::open(&layout.log) {
        Ok(log) if log.is_new() => None,
        Err(ConductorError::Damaged { .. }) => None,
        opened => Some(opened?),
    };
    let store = StateStore::open(&layout.state)?;
    // The log may have been purged up to a snapshot that the state does not have yet.
    snapshot::resume_install(&store, &layout.snapshots, log.as_ref().and_then(RaftLog::purged))?;
    Ok((log, Arc::new(store), Blobs::open(layout.blobs.clone())?))
}

/// Applies the committed log entries to the state. Also applies uncommitted entries if `uncommitted` is set
/// or this member is the only voter. Returns the number of entries that were not applied.
#[expect(clippy::result_large_err)] // The error is openraft's.
async fn catch_up(
    log: &mut RaftLog,
    machine: &mut StateMachine,
    own: u64,
    uncommitted: bool,
) -> Result<u64, StorageError> {
    let last = log.get_log_state().await?.last_log_id.map_or(0, |id| id.index + 1);
    let committed = log.read_committed().await?.map_or(0, |id| id.index + 1);
    let applied = apply(log, machine, committed.min(last)).await?;
    // The committed entries have been applied, so the state now holds the latest committed membership.
    let (_, membership) = machine.applied_state().await?;
    let voters: BTreeSet<u64> = membership.membership().voter_ids().collect();
    let is_alone = voters == BTreeSet::from([own]);
    let applied = if is_alone || uncommitted { apply(log, machine, last).await? } else { applied };
    Ok(last.saturating_sub(applied))
}

/// Applies the log entries with an index below `end`. Returns the index of the first entry that is not
/// applied.
#[expect(clippy::result_large_err)] // The error is openraft's.
async fn apply(log: &mut RaftLog, machine: &mut StateMachine, end: u64) -> Result<u64, StorageError> {
    let (applied, _) = machine.applied_state().await?;
    let mut next = applied.map_or(0, |id| id.index + 1);
    let mut reader = log.get_log_reader().await;
    while next < end {
        let upto = end.min(next + SLICE);
        let entries = reader.try_get_log_entries(next..upto).await?;
        machine.apply(entries).await?;
        next = upto;
    }
    Ok(next)
}
