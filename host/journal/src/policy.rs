//! Tenants and their policies, keys and their roles, and the access decisions that the ledger records.
//!
//! The journal stores these types, and the server makes the decisions. Each inquiry carries its tenant's permissions as
//! [`Bounds`], so running a step needs no lookup.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::spec::{Capabilities, Limits};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::saved::SavedSecrets;

/// The tenant that always exists: inquiries of keys without a tenant, of `inquisitor run` and of declared manifests that name
/// none belong to it.
pub const DEFAULT_TENANT: &str = "default";

/// Most tenants.
pub const MAX_TENANTS: usize = 10_000;
/// Most keys, revoked ones included.
pub const MAX_KEYS: usize = 100_000;
/// Most uploaded plugins.
pub const MAX_PLUGINS: usize = 10_000;
/// Largest JSON of a tenant, a key or a plugin, in bytes.
pub const MAX_RECORD_BYTES: usize = 256 << 10;

/// What a key may do.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Everything in its tenant; without a tenant, everything.
    Admin,
    /// Runs the service: inquiries of its tenant, plugins of everybody, declared manifests; no tenants and no keys.
    Operator,
    /// Submits, validates, watches and cancels inquiries of its tenant.
    Submitter,
    /// Uploads and removes plugins of its tenant, and validates manifests with them.
    Author,
    /// Reads everything of its tenant, keys and policy included, and changes nothing.
    Auditor,
    /// Reads the inquiries of its tenant, acknowledges their alarms and pauses them.
    Responder,
}

impl Role {
    /// All of them.
    pub const ALL: [Self; 6] =
        [Self::Admin, Self::Operator, Self::Submitter, Self::Author, Self::Auditor, Self::Responder];

    /// The word in manifests, in the API and in the ledger.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Admin => "admin",
            Self::Operator => "operator",
            Self::Submitter => "submitter",
            Self::Author => "author",
            Self::Auditor => "auditor",
            Self::Responder => "responder",
        }
    }
}

/// Somebody who shares the host with others and sees nothing of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Tenant {
    /// Name: lower-case letters, digits and hyphens, at most 63.
    pub name: String,
    /// What it is for.
    pub description: String,
    /// What it may do.
    pub policy: Policy,
    /// When it was created, in nanoseconds since the Unix epoch.
    pub created: i64,
}

/// What the inquiries of a tenant may do. The default allows what harms nobody: every kind of inquiry with every plugin that
/// the tenant can see, and no network, files or secrets.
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
    /// What manifests may grant to instruments. A host of `*` is any host, a port of `*` any port; a folder stands for all in it.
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
    /// What is kept of what instruments saw.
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
    /// Whether this is the default, which stored forms leave out.
    pub fn is_whole(&self) -> bool {
        *self == Self::Whole
    }
}

/// How much a tenant may store. `None`: as much as there is room.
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
    /// Nanoseconds since their end.
    pub inquiries: Option<u64>,
    /// Nanoseconds since their end for which their readings and logs are kept.
    pub readings: Option<u64>,
    /// How many are kept: the newest.
    pub keep: Option<u64>,
}

impl Retention {
    /// Both rules together: the stricter value of each field.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let least = |a: Option<u64>, b: Option<u64>| a.into_iter().chain(b).min();
        Self {
            inquiries: least(self.inquiries, other.inquiries),
            readings: least(self.readings, other.readings),
            keep: least(self.keep, other.keep),
        }
    }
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

/// A key as it is kept. Its secret is shown once, to whoever created it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyRecord {
    /// Identifier, public.
    pub id: String,
    /// What it is for.
    pub name: String,
    /// SHA-256 of the secret, lower-case hex.
    pub secret_hash: String,
    /// What it may do.
    pub role: Role,
    /// Its tenant; `None` for a key that stands above tenants.
    pub tenant: Option<String>,
    /// When it was created, in nanoseconds since the Unix epoch.
    pub created: i64,
    /// When it stops working by itself.
    pub expires: Option<i64>,
    /// When it was revoked.
    pub revoked: Option<i64>,
    /// The id of a manifest of its tenant. If there is one, the key may push rows to that manifest, and do nothing else.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub push_to: Option<String>,
}

/// An uploaded plugin. Its component is a blob.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginRecord {
    /// SHA-256 of the component, lower-case hex.
    pub digest: String,
    /// The plugin's own name.
    pub name: String,
    /// The plugin's own version.
    pub version: String,
    /// Bytes of the component.
    pub size: u64,
    /// The tenant that it belongs to; `None` if everybody has it.
    pub tenant: Option<String>,
    /// Id of the key that uploaded it.
    pub uploaded_by: String,
    /// When, in nanoseconds since the Unix epoch.
    pub uploaded: i64,
    /// Since data format 9. The log and the state store it after their older fields.
    #[serde(skip)]
    pub pulled: Option<Pulled>,
}

/// Where in a registry a plugin came from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pulled {
    /// The reference, without a digest.
    pub reference: String,
    /// The digest of its OCI manifest, as `sha256:…`.
    pub manifest: String,
    /// The signatures that speak of this manifest. They are kept, because a policy may get its keys later.
    pub signatures: Vec<PluginSignature>,
    /// The signers that a policy knew at that time, for the ledger.
    pub signers: Vec<String>,
}

/// A signature whose key is not known yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginSignature {
    /// The signed bytes.
    pub message: Vec<u8>,
    /// ECDSA, in DER.
    pub signature: Vec<u8>,
}

/// The tenant of an inquiry, and what that tenant allowed when it was submitted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bounds {
    /// The tenant's name.
    pub tenant: String,
    /// Secrets that the manifest may refer to. `None`: all that the host allows.
    pub secrets: Option<BTreeSet<String>>,
    /// The saved ones among them. The conductor adds them when it reads the inquiry, and they are never written with it.
    #[serde(skip)]
    pub saved_secrets: SavedSecrets,
    /// Authorities that the tenant's policy grants by their IP address. `None`: those that the manifest names by their address.
    /// Only these can lead to the host itself and its cluster.
    #[serde(default)]
    pub addresses: Option<Vec<String>>,
    /// Folders and files of the substrate folder that may be read. `None`: all of it.
    #[serde(default)]
    pub substrate_files: Option<BTreeSet<String>>,
    /// The most that a call may use.
    pub limits: Limits,
    /// What is kept of what instruments saw.
    #[serde(default, skip_serializing_if = "Recordings::is_whole")]
    pub recordings: Recordings,
}

impl Bounds {
    /// Bounds of the default tenant, limited by the host alone.
    pub fn of_host() -> Self {
        Self {
            tenant: DEFAULT_TENANT.to_owned(),
            secrets: None,
            saved_secrets: SavedSecrets::default(),
            addresses: None,
            substrate_files: None,
            limits: Limits::default(),
            recordings: Recordings::Whole,
        }
    }
}

/// Who asked for an inquiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(tag = "origin", rename_all = "snake_case")]
#[schema(as = InquiryOrigin)]
pub enum Origin {
    /// Somebody at the command line of this host.
    Local,
    /// The holder of a key.
    Key {
        /// The key's id.
        key: String,
    },
    /// A file of the directory of declared manifests.
    Declared {
        /// Path relative to the directory.
        file: String,
    },
}

/// A decision of gating, as the ledger keeps it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    /// What was asked for, as `inquiry.submit`.
    pub action: String,
    /// Id or name of the object; empty if it does not exist yet.
    pub resource: String,
    /// The tenant concerned.
    pub tenant: Option<String>,
    /// Id of the key; `None` if the caller had no known key.
    pub key: Option<String>,
    /// The key's role.
    pub role: Option<Role>,
    /// Id of the request.
    pub request: String,
    /// Whether it was allowed.
    pub allowed: bool,
    /// Why it was refused.
    pub reason: Option<String>,
    /// How many decisions this entry stands for: 1, except for refusals of callers without a key, which are counted together.
    pub count: u32,
    /// Nanoseconds since the Unix epoch.
    pub at: i64,
}
