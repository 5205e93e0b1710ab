//! Deletes the blobs that the state does not refer to, in a pass that is called a sweep. Such blobs come from
//! pruned records, from removed uploads, and from commands that stored (put) a blob but were never proposed.
//!
//! The first sweep after a start checks every file. Later sweeps check only the blobs that were put, or lost
//! their last reference ([`crate::state::file`]), since the previous sweep.
//!
//! # Why nothing in use is deleted
//! A blob is deleted if the state does not refer to it and its file's modification time is at least
//! [`MIN_SWEEP_AGE`] old. That time is renewed whenever the blob is put, and when a command that refers to it
//! is proposed. So the blobs of commands in flight are young, and the blobs of applied commands are
//! referenced by the state. A command that is in this member's log but not applied yet could refer to an old
//! blob, so a sweep begins only once the whole log is applied.
//!
//! The references are read at one moment, and the state may change during the sweep. So a file's age is
//! checked again just before it is deleted.

use std::time::Duration;

use inquisitor_ledger::Hash;
use inquisitor_resources::recent::COUNTS_FOR;

use crate::error::{ConductorError, Result};
use crate::state::read;
use crate::state::store::StateStore;
use crate::storage::blobs::{Blobs, RENEW_AFTER};

/// The minimum age of a blob that a sweep may delete. It is much longer than the time between a command
/// referring to a blob and that command being applied.
pub const MIN_SWEEP_AGE: Duration = Duration::from_secs(600);
// If a command in flight refers to a blob, the blob's file is at most `RENEW_AFTER + COUNTS_FOR` old. That
// age must be less than `MIN_SWEEP_AGE`, so that a sweep cannot delete the blob.
const _: () = assert!(RENEW_AFTER.as_secs() + COUNTS_FOR.as_secs() < MIN_SWEEP_AGE.as_secs());

/// The totals of the files that a sweep deleted.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, serde::Serialize)]
pub struct Swept {
    /// The number of deleted files.
    pub deleted: u64,
    /// The total size of the deleted files in bytes.
    pub bytes: u64,
}

/// Deletes blob files that are older than `older_than` and that the state does not refer to. `logged` is the
/// index of the last entry in the log. Blocking.
pub(crate) fn sweep(
    store: &StateStore,
    blobs: &Blobs,
    older_than: Duration,
    logged: Option<u64>,
) -> Result<Swept> {
    if older_than < MIN_SWEEP_AGE {
        let least = MIN_SWEEP_AGE.as_secs();
        return Err(ConductorError::Sweep(format!(
            "those of {} seconds may belong to a command that is on its way; ask for {least} or more",
            older_than.as_secs()
        )));
    }
    if read::head(store)?.applied.map(|id| id.index) < logged {
        return Err(ConductorError::Sweep(
            "this member has not applied all that is in its log, which may name some; try again later".into(),
        ));
    }
    // After an error it is unknown which files were checked, so the next sweep must check all of them.
    delete_unnamed(store, blobs, older_than).inspect_err(|_| store.forget_released())
}

fn delete_unnamed(store: &StateStore, blobs: &Blobs, older_than: Duration) -> Result<Swept> {
    store.flush()?;
    // Take the set of blobs that lost their last reference before reading the references. A blob that loses
    // its last reference later is then left for the next sweep.
    let released = store.take_released();
    let mut candidates = blobs.take_candidates();
    match released {
        Some(released) => candidates.extend(released.into_iter().map(Hash)),
        None => candidates.extend(blobs.all()?),
    }
    let state = store.flushed()?;
    let mut swept = Swept::default();
    for blob in candidates {
        if !state.names(&blob.0)?
            && let Some(bytes) = blobs.remove_older(&blob, older_than)?
        {
            swept.deleted += 1;
            swept.bytes += bytes;
        }
    }
    Ok(swept)
}
