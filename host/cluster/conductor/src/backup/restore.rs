//! Restores a backup into a new data directory, which starts a new cluster.
//!
//! The restored member gets a new random identity and cluster id, and is the only voter. So members of the
//! old cluster that still run cannot be mistaken for members of the new one. Connections between clusters are
//! refused, and each id belongs to one disk. The log is empty and begins after the last entry that the state
//! contains. The first election starts a later term.
//!
//! The file that marks a data directory is written last, so no host starts on the remains of an interrupted
//! restore.

use std::io::Read;
use std::path::Path;

use inquisitor_journal::saved::SavedKind;
use inquisitor_ledger::Checkpoint;
use inquisitor_os::file::sync_dir;
use serde::Serialize;
use uuid::Uuid;

use super::reading::Reading;
use super::{BackupManifest, Verified};
use crate::cluster::identity::{Identity, Layout, show_id};
use crate::error::{ConductorError, Result};
use crate::log::RaftLog;
use crate::raft::{LogId, Member, Membership, StoredMembership};
use crate::state::head::{CLUSTER, MEMBERSHIP, REHEARSAL, read_format};
use crate::state::keys::text_key;
use crate::state::list::unfinished_row;
use crate::state::locked::{LockedSecret, locked};
use crate::state::read;
use crate::state::rows::{ReadRows as _, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::blobs::Blobs;
use crate::storage::database::Store;
use crate::storage::encoding::encode;

/// The result of a restore.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Restored {
    /// The backup's manifest.
    pub manifest: BackupManifest,
    /// Id of the new cluster.
    pub cluster: Uuid,
    /// The id of the new cluster's first member, as 16 hexadecimal digits.
    pub node_id: String,
    /// What must be entered again, unless the host gets the key of the one that was backed up.
    pub encrypted: Vec<LockedSecret>,
}

/// The reason for a restore. Neither can be assumed: a rehearsal must not reach real devices and people, and a recovery
/// must not leave them unwatched.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RestorePurpose {
    /// The restored host takes the place of the old one.
    Recovery,
    /// The restored host runs no inquiry and sends no notice.
    Rehearsal,
    /// Only a backup that would reach no device and tell nobody is restored.
    Unstated,
}

/// Like [`restore_for`], for a [recovery](RestorePurpose::Recovery).
///
/// # Errors
/// As for [`restore_for`].
pub fn restore(input: impl Read, dir: &Path, noted: Option<&Checkpoint>) -> Result<Restored> {
    restore_for(RestorePurpose::Recovery, input, dir, noted)
}

/// Restores a backup into a directory that is empty or does not exist yet. The backup is checked on the way,
/// as by [`verify`](super::verify). A host that starts on the directory forms a new one-member cluster with
/// the old cluster's state. Other hosts that start with empty disks can join it. Blocking.
///
/// # Errors
/// If the directory is not empty, the backup is incomplete or damaged, or a write fails. Anything already
/// written is removed. [`ConductorError::PurposeUnstated`] if the purpose matters and is not stated.
pub fn restore_for(
    purpose: RestorePurpose,
    input: impl Read,
    dir: &Path,
    noted: Option<&Checkpoint>,
) -> Result<Restored> {
    // Read the manifest first, so that nothing is created if the input is not a backup.
    let reading = Reading::begin(input, noted)?;
    let layout = Layout::begin(dir)?;
    let restored = write(purpose, reading, dir, &layout);
    if restored.is_err() {
        remove(&layout);
    }
    restored
}

/// Returns whether an unfinished inquiry would reach a device or tell somebody. The watch of a site reaches no device, because
/// the site dials its centre.
fn has_acting_inquiry(store: &StateStore) -> Result<bool> {
    for (_, row) in View::new(store)?.starting_with(Table::Unfinished, &[], usize::MAX)? {
        let plan = read::plan(store, &unfinished_row(&row)?.inquiry)?;
        let only_waits = plan.is_some_and(|plan| {
            plan.site.is_some()
                && plan.receivers().is_empty()
                && plan.notify.is_empty()
                && plan.reporting.destinations.is_empty()
        });
        if !only_waits {
            return Ok(true);
        }
    }
    Ok(false)
}

fn write<R: Read>(
    purpose: RestorePurpose,
    mut reading: Reading<'_, R>,
    dir: &Path,
    layout: &Layout,
) -> Result<Restored> {
    let receivers = text_key(&[SavedKind::Receiver.name()]);
    let mut has_receivers = false;
    let identity = Identity::draw(&reading.manifest.member);
    let store = StateStore::open(&layout.state)?;
    let applied = store.replace(|rows| {
        reading.state(|table, key, value| {
            has_receivers |= table == Table::Saved && key.starts_with(&receivers);
            let is_replaced = table == Table::Meta && [CLUSTER, MEMBERSHIP, REHEARSAL].contains(&key);
            if is_replaced { Ok(()) } else { rows.put(table, key, value) }
        })?;
        match purpose {
            // A copy's heartbeat would hide an outage of the real host.
            RestorePurpose::Unstated if has_receivers => return Err(ConductorError::PurposeUnstated),
            // The mark is in the state, so that members who join get it too.
            RestorePurpose::Rehearsal => rows.put(Table::Meta, REHEARSAL, &[1])?,
            RestorePurpose::Unstated | RestorePurpose::Recovery => {}
        }
        let applied =
            reading.applied.ok_or_else(|| ConductorError::backup("the state", "it holds nothing"))?;
        rows.put(Table::Meta, CLUSTER, identity.cluster.as_bytes())?;
        rows.put(Table::Meta, MEMBERSHIP, &encode(&membership(&identity, applied))?)?;
        Ok(applied)
    })?;
    if purpose == RestorePurpose::Unstated && has_acting_inquiry(&store)? {
        return Err(ConductorError::PurposeUnstated);
    }
    identity.write(store.file())?;
    let format = read_format(&View::new(&store)?)?;
    let encrypted = locked(&store)?;
    store.close()?;
    RaftLog::begin_after(&layout.log, applied, identity.node_id)?;
    reading.blobs(Some(&Blobs::open(layout.blobs.clone())?))?;
    let Verified { manifest, .. } = reading.end()?;
    sync(&layout.blobs)?;
    Layout::finish(dir, format)?;
    Ok(Restored { manifest, cluster: identity.cluster, node_id: show_id(identity.node_id), encrypted })
}

/// A membership with this member as the only voter.
fn membership(identity: &Identity, applied: LogId) -> StoredMembership {
    let member = Member { name: identity.name.clone(), address: String::new() };
    let nodes = std::collections::BTreeMap::from([(identity.node_id, member)]);
    let voters = vec![std::collections::BTreeSet::from([identity.node_id])];
    StoredMembership::new(Some(applied), Membership::new(voters, nodes))
}

/// Removes the files that a failed restore has written. Errors are ignored, because the directory has no
/// marker file, so no host starts on the leftovers.
fn remove(layout: &Layout) {
    for file in [&layout.state, &layout.log] {
        let _ = Store::remove(file);
    }
    for folder in [&layout.blobs, &layout.snapshots] {
        let _ = std::fs::remove_dir_all(folder);
    }
}

/// Syncs the blobs' directories; the files are synced already.
fn sync(dir: &Path) -> Result<()> {
    let failed = || ConductorError::io("sync", dir);
    for folder in std::fs::read_dir(dir).map_err(failed())? {
        sync_dir(&folder.map_err(failed())?.path()).map_err(failed())?;
    }
    sync_dir(dir).map_err(failed())
}
