//! Makes instruments wait while there is no disk space for their results.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_attempts::Inquiry;
use inquisitor_values::TenantName;

/// How often the disk is checked while a caller waits for it to fill up or to have room again.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// The kind of work that needs room on the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// An inquiry that runs once.
    Once,
    /// A watch. It may also use a reserve that no other work gets.
    Watch,
}

impl Work {
    /// Returns the kind of an inquiry's work.
    pub fn of(inquiry: &Inquiry) -> Self {
        if inquiry.plan.is_continuous() { Self::Watch } else { Self::Once }
    }
}

/// Decides whether there is room for the results of instruments.
pub trait Storage: Send + Sync {
    /// Returns whether the disk is so full that instruments must wait. The remaining space is reserved for
    /// ending and removing inquiries.
    fn is_full(&self, work: Work) -> bool;

    /// Returns whether people should make room soon.
    fn is_low(&self) -> bool;

    /// Checks that a tenant may store `bytes` more bytes.
    ///
    /// # Errors
    /// If that would exceed a quota.
    fn admit(&self, tenant: &TenantName, bytes: u64, work: Work) -> Result<(), NoRoom>;
}

/// The error for a result that exceeds a storage limit. The text names the limit.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NoRoom(pub String);

/// The disk of this host.
pub struct Disk(pub(crate) Option<Arc<dyn Storage>>);

impl Disk {
    /// Whether the disk is almost full. This asks the file system.
    pub fn is_full(&self, work: Work) -> bool {
        self.0.as_ref().is_some_and(|storage| storage.is_full(work))
    }

    /// Whether people should make room on the disk soon.
    pub fn is_low(&self) -> bool {
        self.0.as_ref().is_some_and(|storage| storage.is_low())
    }

    /// Waits while the disk is full. Running an instrument would be pointless, because its readings could not
    /// be stored, and recording each failure would fill the disk further.
    pub async fn wait_for_room(&self, work: Work) {
        if !self.is_full(work) {
            return;
        }
        tracing::warn!("instruments wait, as the disk of this host is full; enlarge it, or remove inquiries");
        while self.is_full(work) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Returns once the disk is full.
    pub async fn filled(&self, work: Work) {
        while !self.is_full(work) {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    pub(crate) fn admit(&self, tenant: &TenantName, bytes: u64, work: Work) -> Result<(), NoRoom> {
        self.0.as_ref().map_or(Ok(()), |storage| storage.admit(tenant, bytes, work))
    }
}
