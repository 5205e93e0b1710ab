//! Tenants and their policies.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use inquisitor_manifest::spec::{Capabilities, Limits};
use inquisitor_values::{TenantName, TimeSpan, Timestamp, impl_json};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The tenant that always exists. It owns the inquiries from keys without a tenant, from `inquisitor run`,
/// and from declared manifests that name no tenant.
pub const DEFAULT_TENANT: &str = "default";

/// Returns [`DEFAULT_TENANT`] as a tenant's name.
pub fn default_tenant_name() -> &'static TenantName {
    static NAME: LazyLock<TenantName> = LazyLock::new(|| TenantName::new(DEFAULT_TENANT));
    &NAME
}

/// The maximum number of tenants.
pub const MAX_TENANTS: usize = 10_000;

/// A tenant of the host. Tenants share the host, but cannot see each other's data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tenant {
    /// The tenant's name, which has at most 63 lower-case letters, digits and hyphens.
    pub name: TenantName,
    /// A description of the tenant's purpose.
    pub description: String,
    /// The tenant's permissions and limits.
    pub policy: Policy,
    /// When the tenant was created.
    pub created: Timestamp,
}

/// The permissions of a tenant's inquiries. The default is harmless: it allows every kind of inquiry with
/// every plugin that the tenant can see, but no network, files or secrets.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Policy {
    /// The allowed kinds of inquiry. `None` allows every kind, and also inquiries without a kind.
    pub kinds: Option<BTreeSet<String>>,
    /// The allowed plugins, as `name`, `name@version` or `sha256:…`. `None` allows every plugin that the
    /// tenant can see.
    pub plugins: Option<BTreeSet<String>>,
    /// Public keys in PEM, by the name of their owner. If the map is not empty, uploaded plugins must be
    /// signed with one of these keys, and scripts are refused.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub signers: BTreeMap<String, String>,
    /// The capabilities that manifests may grant to instruments. `*` matches any host or any port. A folder
    /// includes everything in it.
    pub capabilities: Capabilities,
    /// The devices to which procedures may write with `modbus`: `host:port` with `*` for any, or the name of a serial
    /// port.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub device_writes: Vec<String>,
    /// The folders and files that file sources may read, as paths relative to the host's substrate folder.
    /// `.` permits the whole folder.
    pub substrate_files: BTreeSet<String>,
    /// The secrets that manifests may refer to in fields that only the host reads. Each is written as `NAME`
    /// or `NAME@host:port`. The host's operator must also allow the secret.
    pub secrets: BTreeSet<String>,
    /// The secrets that manifests may pass to each plugin. The map's keys name plugins, in the same syntax as
    /// `plugins`.
    pub plugin_secrets: BTreeMap<String, BTreeSet<String>>,
    /// The maximum resources that one call of an instrument may use.
    pub limits: Limits,
    /// Rate limits and concurrency limits.
    pub rates: Rates,
    /// How long ended inquiries are kept.
    pub retention: Retention,
    /// The storage quota.
    pub quota: Quota,
    /// How much of the instruments' input is recorded.
    #[serde(skip_serializing_if = "Recordings::is_whole")]
    pub recordings: Recordings,
    /// Whether each change of a watch or of a receiver needs a reason.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requires_reasons: bool,
}

impl_json!(Policy);

/// How much the host records of the rows, files and responses that instruments read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Recordings {
    /// All data are recorded, so that steps can be replayed.
    #[default]
    Whole,
    /// Only digests of the data are recorded.
    Digests,
}

impl Recordings {
    /// Returns whether this is the default, which is omitted when serializing.
    pub fn is_whole(&self) -> bool {
        *self == Self::Whole
    }
}

/// The storage limits of a tenant. A field that is `None` sets no limit, so only the available space applies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Quota {
    /// The maximum number of stored inquiries, whether or not they have ended.
    pub inquiries: Option<u64>,
    /// The maximum total size in bytes of the stored inquiries with all their data, plus the uploaded
    /// plugins.
    pub bytes: Option<u64>,
}

/// How long ended inquiries are kept. A field that is `None` sets no limit. The ledger entries of an inquiry
/// are never removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Retention {
    /// How long an inquiry is kept after it has ended.
    pub inquiries: Option<TimeSpan>,
    /// How long an inquiry's readings and logs are kept after it has ended.
    pub readings: Option<TimeSpan>,
    /// How many of the newest ended inquiries are kept.
    pub keep: Option<u64>,
}

impl Retention {
    /// Combines two retention rules by taking the stricter value of each field.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            inquiries: stricter(self.inquiries, other.inquiries),
            readings: stricter(self.readings, other.readings),
            keep: stricter(self.keep, other.keep),
        }
    }
}

/// The lower of two limits, where `None` is no limit.
fn stricter<T: Ord>(one: Option<T>, other: Option<T>) -> Option<T> {
    one.into_iter().chain(other).min()
}

/// Rate limits and concurrency limits. A limit of `null` means that only the host's own limit applies, and a
/// limit of 0 allows nothing. Each member of a cluster applies the limits separately, except that unfinished
/// inquiries are counted across the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Rates {
    /// The maximum number of requests of any kind per second.
    pub requests_per_second: Option<u32>,
    /// The maximum number of concurrent requests. Event streams have a separate limit.
    pub concurrent_requests: Option<u32>,
    /// The maximum number of inquiries submitted per minute.
    pub submissions_per_minute: Option<u32>,
    /// The maximum number of inquiries that have not ended.
    pub unfinished_inquiries: Option<u32>,
    /// The maximum number of plugin uploads per hour.
    pub uploads_per_hour: Option<u32>,
    /// The maximum number of steps in one inquiry.
    pub steps: Option<u32>,
    /// The maximum number of series in `/v1/metrics`. By default, every reading has its series.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub series: Option<u32>,
}
