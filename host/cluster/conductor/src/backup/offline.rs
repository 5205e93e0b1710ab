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

/// The open Raft log. No host can start on the directory until this value is dropped.
struct OpenLog(Arc<Shared>);

impl Drop for OpenLog {
    fn drop(&mut self) {
        if let Err(error) = self.0.close() {
            tracing::warn!(
                error = chain(&error),
                "the log was not closed cleanly; it is checked at the next start"
            );
        }
    }
}

impl Backup {
    /// Begins a backup of a stopped host's data directory. Returns the backup and the number of log entries
    /// that it leaves out.
    ///
    /// Pending log entries are first applied to the state, as when the host starts. If the member was the
    /// only voter, or if `uncommitted` is set, all entries are applied. Otherwise only the entries that the
    /// member knows to be committed are applied.
    ///
    /// # Errors
    /// If a host runs on the directory, it is not a data directory, nothing was ever committed in it, or a
    /// blob is missing.
    pub fn of_directory(dir: &Path, uncommitted: bool, at: Timestamp) -> BoxFuture<'_, Result<(Self, u64)>> {
        Box::pin(async move {
            let layout = Layout::existing(dir)?;
            let opening = layout.clone();
            let (mut log, store) = blocking(move || {
                // Open the log first. While the log is open, no host can start on the directory.
                let log = RaftLog::open(&opening.log)?;
                let store = StateStore::open(&opening.state)?;
                // The log may have been purged up to a snapshot that the state does not have yet.
                snapshot::resume_install(&store, &opening.snapshots, log.purged())?;
                Ok((log, Arc::new(store)))
            })
            .await?;
            let shared = log.shared();
            let begun = async {
                let identity = Identity::read(store.file())?.ok_or_else(|| {
                    ConductorError::NoBackup("no host ever ran on this directory".to_owned())
                })?;
                let mut machine = StateMachine::new(store.clone(), layout.snapshots.clone())?;
                let left_out = catch_up(&mut log, &mut machine, identity.node_id, uncommitted)
                    .await
                    .map_err(|error| ConductorError::NoBackup(error.to_string()))?;
                let blobs_dir = layout.blobs.clone();
                let blobs = blocking(move || Blobs::open(blobs_dir)).await?;
                Ok((identity, blobs, left_out))
            };
            let (identity, blobs, left_out) = match begun.await {
                Ok(begun) => begun,
                Err(error) => {
                    let closed = blocking(move || store.close().and(shared.close())).await;
                    return Err(closed.err().unwrap_or(error));
                }
            };
            let backup = Self::begin(
                Source::Directory(blobs),
                store.clone(),
                &identity.name,
                &layout.snapshots,
                at,
                Box::new(OpenLog(shared)),
            )
            .await;
            // The state store can be closed now, because the backup reads only its own copy of the state, and
            // the blobs.
            blocking(move || store.close()).await?;
            Ok((backup?, left_out))
        })
    }
}

/// Applies the committed log entries to the state. Also applies uncommitted entries if `uncommitted` is set
/// or this member is the only voter. Returns the number of entries that were not applied.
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
