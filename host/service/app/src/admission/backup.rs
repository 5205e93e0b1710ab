//! Begins backups of the host.

use futures::future::BoxFuture;
use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::{Backup, Volume};
use inquisitor_values::Timestamp;
use tokio::sync::OwnedSemaphorePermit;

use crate::state::App;

/// The number of seconds that a client should wait before retrying if another backup is in progress.
const RETRY_SECONDS: u64 = 30;

/// The free disk space that a backup requires, in bytes. A backup begins with a write to the Raft log and the
/// state, and the member stops if that write fails.
const MIN_FREE_BYTES: u64 = 8 << 20;

/// A backup that is ready to be sent.
pub struct BegunBackup {
    /// The contents.
    pub backup: Backup,
    /// No other backup begins on this member until the slot is dropped.
    pub slot: OwnedSemaphorePermit,
}

/// Begins a backup, and records that in the ledger.
pub fn begin<'a>(app: &'a App, principal: &'a Principal) -> BoxFuture<'a, Result<BegunBackup>> {
    Box::pin(async move {
        let permit = app.gate.permit(principal, Action::HostBackup, "", None).await?;
        let Some(slot) = app.backups.begin() else {
            let detail = "this member is making a backup already; ask again later, or another member";
            return Err(AppError::limit_reached(detail, RETRY_SECONDS));
        };
        if Volume::of(&app.plugins.uploads.incoming)?.free < MIN_FREE_BYTES {
            let detail = "the disk of this member is full; enlarge it, or ask another member for the backup";
            return Err(AppError::unavailable(detail, RETRY_SECONDS));
        }
        app.gate.record(permit).await?;
        let backup = app.conductor.backup(Timestamp::now()).await?;
        Ok(BegunBackup { backup, slot })
    })
}
