//! The cluster's data format, and its switches.

use futures::future::BoxFuture;
use inquisitor_journal::JournalError;
use inquisitor_values::DataFormat;

use super::Conductor;
use crate::cluster::pending_switch::PendingSwitch;
use crate::cluster::switch::schedule::{self, SwitchPolicy};

impl Conductor {
    /// Lets an upgraded cluster switch its data format by itself. Every member of a running host does this. The future
    /// completes when the cluster has the newest format.
    pub fn follow_format<'a>(&'a self, policy: &'a SwitchPolicy<'a>) -> BoxFuture<'a, ()> {
        Box::pin(schedule::follow(&self.node, &self.files.snapshots, policy))
    }

    /// Switches the cluster to the newest data format now. This rules out a rollback.
    ///
    /// # Errors
    /// [`JournalError::TooEarly`] if a member or a worker is not known to read the format.
    pub fn switch_format(&self) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(schedule::switch_now(&self.node))
    }

    /// Checks that the cluster may commit work which needs `format`. Every proposal passes this check.
    ///
    /// # Errors
    /// [`JournalError::TooEarly`] if the operator must switch first, and [`JournalError::Unavailable`] if the cluster has
    /// an old format and waits for the upgrade of a member.
    pub fn require_format(&self, format: DataFormat) -> BoxFuture<'_, Result<(), JournalError>> {
        Box::pin(self.node.require_format(format))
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
