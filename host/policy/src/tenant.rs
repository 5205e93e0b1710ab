//! Tenants and their policies.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::spec::{Capabilities, Limits};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The tenant that always exists. It owns the inquiries from keys without a tenant, from `inquisitor run`,
/// and from declared manifests that name no tenant.
pub const DEFAULT_TENANT: &str = "default";

/// The maximum number of tenants.
pub const MAX_TENANTS: usize = 10_000;

/// Somebody who shares the host with others and sees nothing of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tenant {
    /// Name: lower-case letters, digits and hyphens, at most 63.
    pub name: String,
    /// What it is for.
    pub description: String,
    /// What it may do.
    pub policy: Policy,
    /// When it was created.
    pub created: Timestamp,
}

/// The permissions of a tenant's inquiries. The default is harmless: it allows every kind of inquiry with
/// every plugin that the tenant can see, but no network, files or secrets.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Policy {
    /// Allowed kinds of inquiry. `None`: any, also inquiries without a kind.
    pub kinds: Option<BTreeSet<String>>,
    /// Allowed plugins, as `name`, `name@version` or `sha256:…`. `None`: any that the tenant can see.
    pub plugins: Option<BTreeSet<String>>,
    /// Public keys in PEM, by the name of their owner. If there is any, uploaded plugins must be signed with one, and scripts are refused.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub signers: BTreeMap<String, String>,
    /// The capabilities that manifests may grant to instruments. `*` matches any host or any port. A folder
    /// includes everything in it.
    pub capabilities: Capabilities,
    /// Folders and files of the host's substrate folder that file substrates may read, relative to it; `.` is all of it.
    pub substrate_files: BTreeSet<String>,
    /// Secrets that manifests may refer to in fields that only the host reads, as `NAME` or `NAME@host:port`. The host must allow them, too.
    pub secrets: BTreeSet<String>,
    /// Secrets that manifests may pass to a plugin. The keys are plugins, written as in `plugins`.
    pub plugin_secrets: BTreeMap<String, BTreeSet<String>>,
    /// The most that a call may use.
    pub limits: Limits,
    /// Rate limits, and limits of what may run at once.
    pub rates: Rates,
    /// How long ended inquiries are kept.
    pub retention: Retention,
    /// How much may be stored.
    pub quota: Quota,
    /// How much of the instruments' input is recorded.
    #[serde(skip_serializing_if = "Recordings::is_whole")]
    pub recordings: Recordings,
}

/// What is kept of the rows, files and answers that instruments saw.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Recordings {
    /// All of it, so that steps can be replayed.
    #[default]
    Whole,
    /// Only digests.
    Digests,
}

impl Recordings {
    /// Returns whether this is the default, which is omitted when serializing.
    pub fn is_whole(&self) -> bool {
        *self == Self::Whole
    }
}

/// The storage limits of a tenant. `None` means that only the available space limits it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Quota {
    /// Inquiries that are kept, ended or not.
    pub inquiries: Option<u64>,
    /// Bytes of these inquiries with all their data, and of uploaded plugins.
    pub bytes: Option<u64>,
}

/// How long ended inquiries are kept. `None`: for ever. Their ledger entries always stay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Retention {
    /// How long they are kept after their end.
    pub inquiries: Option<TimeSpan>,
    /// How long their readings and logs are kept after their end.
    pub readings: Option<TimeSpan>,
    /// How many of the newest ended inquiries are kept.
    pub keep: Option<u64>,
}

impl Retention {
    /// Both rules together: the stricter value of each field.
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

/// Rate limits, and limits of what may run at once. null means as much as the host allows, 0 nothing at all. Each member of a
/// cluster counts for itself; only inquiries that have not ended are counted together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Rates {
    /// Requests of any kind in a second.
    pub requests_per_second: Option<u32>,
    /// Requests under way at once; streams of events have a limit of their own.
    pub concurrent_requests: Option<u32>,
    /// Inquiries submitted in a minute.
    pub submissions_per_minute: Option<u32>,
    /// Inquiries that have not ended.
    pub unfinished_inquiries: Option<u32>,
    /// Plugins uploaded in an hour.
    pub uploads_per_hour: Option<u32>,
    /// Steps of one inquiry.
    pub steps: Option<u32>,
}
