//! The cluster's data format, and its switches.

use std::path::Path;

use futures::future::BoxFuture;
use inquisitor_journal::JournalError;
use inquisitor_values::DataFormat;

use super::Conductor;
use crate::cluster::pending_switch::PendingSwitch;
use crate::cluster::switch;
use crate::error::ConductorError;
use crate::storage::format::marked;

/// Returns the data format of a data directory without opening it, or `None` if the directory is new.
///
/// # Errors
/// If the directory's marker cannot be read, or names a format that this program does not read.
pub fn directory_format(data_dir: &Path) -> Result<Option<DataFormat>, ConductorError> {
    marked(data_dir)
}

impl Conductor {
    /// Lets an upgraded cluster switch its data format by itself. Every member of a running host does this. The future
    /// completes when the cluster has the newest format.
    pub fn follow_format(&self) -> BoxFuture<'_, ()> {
        Box::pin(switch::follow(&self.node))
    }

    /// Switches the cluster to the newest data format now, unless it has that format.
    ///
    /// # Errors
    /// [`JournalError::TooEarly`] if a member is not known to read the format.
    pub fn switch_format(&self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(switch::switch_now(&self.node))
    }

    /// Returns what [`Self::follow_format`] last learned about the next switch, unless the cluster has made that switch.
    pub fn pending_switch(&self) -> Option<PendingSwitch> {
        let pending = self.node.pending_switch.lock().clone()?;
        if self.node.format() < pending.format { Some(pending) } else { None }
    }

    /// Returns whether the cluster has a data format that this program writes.
    pub fn has_writable_format(&self) -> bool {
        self.node.has_writable_format()
    }

    /// Waits until the cluster has a data format that this program writes.
    pub async fn until_writable_format(&self) {
        let mut formats = self.node.published.format.subscribe();
        // The sender lives as long as the conductor, so waiting never fails.
        while !self.has_writable_format() && formats.changed().await.is_ok() {}
    }
}
