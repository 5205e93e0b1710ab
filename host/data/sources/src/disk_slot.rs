//! Limits how many requests keep their rows on the disk at once.

use std::sync::Arc;

use inquisitor_resources::shares::{Share, Shares};
use inquisitor_values::TenantName;
use tokio::sync::OnceCell;

/// The number of bytes that are buffered before each write to the disk.
pub(crate) const CHUNK: usize = 256 << 10;

/// The slot that a request needs before it writes more than one buffer to the disk. A request that waits for its server
/// has none yet, so it keeps no other request waiting. The slot is free again when the last clone is dropped.
#[derive(Clone, Default)]
pub(crate) struct DiskSlot(Option<Arc<(Shares, TenantName, OnceCell<Share>)>>);

impl DiskSlot {
    pub(crate) fn of(slots: Shares, tenant: TenantName) -> Self {
        Self(Some(Arc::new((slots, tenant, OnceCell::new()))))
    }

    /// Waits for the slot if a file of `bytes` needs one.
    pub(crate) async fn take_for(&self, bytes: u64) {
        if bytes >= CHUNK as u64 {
            self.take().await;
        }
    }

    /// Waits for the slot, unless the request has it already.
    pub(crate) async fn take(&self) {
        if let Some((slots, tenant, slot)) = self.0.as_deref() {
            slot.get_or_init(|| slots.wait(Some(tenant), 1)).await;
        }
    }
}
