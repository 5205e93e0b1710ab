//! Allows only one backup at a time, and remembers when the last backup finished.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// The backups of this member.
pub struct Backups {
    /// Allows one backup at a time, because each backup copies the state on the disk and prevents the
    /// deletion of blobs.
    slot: Arc<Semaphore>,
    /// An empty file whose modification time is when this member last finished a backup.
    marker: PathBuf,
}

impl Backups {
    pub(crate) fn new(data_dir: &Path) -> Self {
        Self { slot: Arc::new(Semaphore::new(1)), marker: data_dir.join("last-backup") }
    }

    /// Takes the slot for a backup. Returns `None` while another backup runs.
    pub(crate) fn begin(&self) -> Option<OwnedSemaphorePermit> {
        self.slot.clone().try_acquire_owned().ok()
    }

    /// Notes that a backup was sent completely.
    pub fn finish(&self) -> std::io::Result<()> {
        std::fs::write(&self.marker, "")
    }

    /// Returns when the last backup finished, in seconds since the Unix epoch.
    pub(crate) fn last_finished(&self) -> Option<u64> {
        let finished = self.marker.metadata().and_then(|marker| marker.modified()).ok()?;
        finished.duration_since(std::time::UNIX_EPOCH).ok().map(|since| since.as_secs())
    }
}
