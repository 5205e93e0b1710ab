//! A tenant's policy. Sizes and durations are written as in manifests, such as `64MiB` and `10s`.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_policy::{Rates, Recordings};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// What the inquiries of a tenant may do. The default allows every kind of inquiry and every plugin that the tenant can see,
/// but no network, files or secrets.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
#[schema(example = json!({
    "plugins": ["thermal-probe", "table@1.0.0"],
    "capabilities": {"http": ["api.example.org:443"]},
    "substrate_files": ["acme"],
    "limits": {"memory": "64MiB", "wall": "10s"},
    "rates": {"submissions_per_minute": 60, "unfinished_inquiries": 100}
}))]
pub struct Policy {
    /// Kinds of inquiry; null: any, also inquiries without one.
    pub kinds: Option<BTreeSet<String>>,
    /// Plugins, as `name`, `name@version` or `sha256:…`; null: any that the tenant can see.
    pub plugins: Option<BTreeSet<String>>,
    /// Public keys in PEM, by the name of their owner. If there is any, uploaded plugins must be signed with one, and scripts are refused.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub signers: BTreeMap<String, String>,
    /// What manifests may grant to instruments.
    pub capabilities: Capabilities,
    /// Folders and files of the host's substrate folder that file substrates may read, relative to it; `.` is all of it.
    pub substrate_files: BTreeSet<String>,
    /// Names of secrets that manifests may refer to for use by the host itself, such as in headers that it adds. The host
    /// must allow them too.
    /// `NAME@host:port` is sent to that address alone; a plain `NAME` to any host that `capabilities` has by name.
    pub secrets: BTreeSet<String>,
    /// Names of secrets that manifests may give to a plugin, by plugin (named as in `plugins`). The plugin can do anything
    /// with them.
    pub plugin_secrets: BTreeMap<String, BTreeSet<String>>,
    /// The most that a call may use.
    pub limits: Limits,
    /// How often and how much at once.
    pub rates: Rates,
    /// How long ended inquiries are kept.
    pub retention: Retention,
    /// How much may be stored. Measured each minute; beyond it no inquiry is submitted and no plugin uploaded.
    pub quota: Quota,
    /// What is kept of the rows, files and answers that instruments saw. With `digests`, no step can be replayed.
    #[serde(skip_serializing_if = "Recordings::is_whole")]
    pub recordings: Recordings,
}

/// How much a tenant may have stored; null means as much as there is room.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Quota {
    /// Inquiries that are kept, ended or not.
    pub inquiries: Option<u64>,
    /// Size of these inquiries with all their data, and of uploaded plugins, such as `5GiB`.
    #[schema(example = "5GiB")]
    pub bytes: Option<String>,
}

/// How long ended inquiries are kept, with their readings and reports; null means as long as the host keeps them. The
/// ledger's entries always stay, so every proof still verifies.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Retention {
    /// Time since their end, as `90d`.
    #[schema(example = "90d")]
    pub inquiries: Option<String>,
    /// Time since their end for which their readings and logs are kept, as `30d`. The finding and the reports stay.
    #[schema(example = "30d")]
    pub readings: Option<String>,
    /// How many ended inquiries are kept: those that ended last.
    pub keep: Option<u64>,
}

/// What manifests may grant to instruments.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Capabilities {
    /// Authorities `host:port` for outgoing HTTP; a host of `*` is any host, a port of `*` any port.
    pub http: Vec<String>,
    /// Addresses `host:port` for outgoing TCP; `*` as for HTTP.
    pub tcp: Vec<String>,
    /// Names of serial ports, as the operator gave them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub serial: Vec<String>,
    /// Folders of the host, each with everything in it.
    pub files: Vec<FileGrant>,
}

/// A folder of the host that manifests may grant to instruments.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FileGrant {
    /// Absolute path.
    pub path: String,
    /// Whether only reading is allowed. True by default.
    #[serde(default = "yes")]
    pub read_only: bool,
}

fn yes() -> bool {
    true
}

/// The most that a call may use; null means as much as the host allows.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Limits {
    /// Linear memory, as `64MiB`.
    #[schema(example = "64MiB")]
    pub memory: Option<String>,
    /// Fuel: instructions, roughly.
    pub fuel: Option<u64>,
    /// Wall time, as `10s`.
    #[schema(example = "10s")]
    pub wall: Option<String>,
}
