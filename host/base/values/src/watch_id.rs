//! The identity of a watch.

use crate::TenantName;

/// Identifies a watch across its revisions. It also identifies the runs of a manifest that is not continuous.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WatchId {
    /// The tenant that owns the watch.
    pub tenant: TenantName,
    /// The `id` of the watch's manifest, which is unique within the tenant.
    pub id: String,
}

impl WatchId {
    /// Returns the identity of the tenant's watch whose manifest has this `id`.
    pub fn new(tenant: &TenantName, id: &str) -> Self {
        Self { tenant: tenant.clone(), id: id.to_owned() }
    }
}
