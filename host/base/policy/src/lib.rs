//! Tenants and their policies, keys and their roles, and the access decisions that the ledger records.
//!
//! The journal stores these types, and the gate makes the decisions. Each inquiry carries its tenant's permissions as
//! [`Bounds`], so running a step needs no lookup.

mod access;
mod bounds;
mod key;
mod plugin;
mod tenant;

pub use self::access::{Access, Origin};
pub use self::bounds::{Bounds, SECRET_PREFIX, SavedSecrets};
pub use self::key::{KeyRecord, MAX_KEYS, Role};
pub use self::plugin::{MAX_PLUGINS, PluginRecord, PluginSignature, Pulled};
pub use self::tenant::{
    DEFAULT_TENANT, MAX_TENANTS, Policy, Quota, Rates, Recordings, Retention, Tenant, default_tenant_name,
};

/// The maximum size of a tenant, key or plugin record, in bytes of JSON.
pub const MAX_RECORD_BYTES: usize = 256 << 10;
