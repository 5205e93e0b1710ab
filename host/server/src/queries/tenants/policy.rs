//! The form in which clients read and write a tenant's policy, and its conversion to and from the stored form.
//!
//! Clients write sizes and durations as in manifests (`64MiB`, `10s`), while the stored form has numbers. The conversion
//! reports all mistakes at once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path};

use inquisitor_manifest::spec::PORT_NAME_RULE;
use inquisitor_manifest::{show_duration as duration, show_size as size};
use inquisitor_policy as stored;
use inquisitor_values::serial_port::is_port_name;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::gate::policy::secret_entry;
use crate::problem::Result;

pub use inquisitor_policy::{Rates, Recordings};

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

/// A field with a unit: its place in the policy, its parser, its formatter, and the message if its text is wrong.
type Quantity = (&'static str, fn(&str) -> Option<u64>, fn(u64) -> String, &'static str);

/// The fields that are text with a unit here, and numbers in the stored policy.
const QUANTITIES: [Quantity; 5] = [
    ("/quota/bytes", inquisitor_manifest::size, size, "it is no size; write it as `5GiB`"),
    (
        "/limits/memory",
        inquisitor_manifest::size,
        size,
        "it is no size; write it as `64MiB`, `500kB` or `100B`",
    ),
    (
        "/limits/wall",
        inquisitor_manifest::duration,
        duration,
        "it is no length of time; write it as `10s`, `500ms` or `1h30min`",
    ),
    (
        "/retention/inquiries",
        inquisitor_manifest::duration,
        duration,
        "it is no length of time; write it as `90d` or `12h`",
    ),
    (
        "/retention/readings",
        inquisitor_manifest::duration,
        duration,
        "it is no length of time; write it as `90d` or `12h`",
    ),
];

impl Policy {
    /// The policy as it is stored.
    ///
    /// # Errors
    /// All mistakes in it, as `{path, message}` for the problem's `errors`.
    pub(crate) fn check(&self) -> Result<stored::Policy, Vec<Value>> {
        let mut mistakes = Vec::new();
        self.find_mistakes(&mut mistakes);
        let mut policy = json!(self);
        for (place, parse, _, wrong) in QUANTITIES {
            let Some(there) = policy.pointer_mut(place) else { continue };
            match there.as_str().map(parse) {
                None => {}
                Some(Some(amount)) => *there = amount.into(),
                Some(None) => add(&mut mistakes, place[1..].replace('/', "."), wrong),
            }
        }
        if self.retention.keep == Some(0) {
            let why = "every inquiry would be gone before anybody reads its finding; keep 1 or more, or leave it out";
            add(&mut mistakes, "retention.keep", why);
        }
        if !mistakes.is_empty() {
            return Err(mistakes);
        }
        serde_json::from_value(policy)
            .map_err(|error| vec![json!({"path": "", "message": error.to_string()})])
    }

    fn find_mistakes(&self, mistakes: &mut Vec<Value>) {
        for (name, pem) in &self.signers {
            if name.trim().is_empty() || name.len() > 100 || name.contains(char::is_control) {
                add(mistakes, "signers", "each name has 1 to 100 bytes on one line");
            } else if let Err(error) = pem.parse::<inquisitor_registry::PublicKey>() {
                add(mistakes, format!("signers.{name}"), &error.to_string());
            }
        }
        let authorities = [("http", &self.capabilities.http), ("tcp", &self.capabilities.tcp)];
        for (name, patterns) in authorities {
            for (at, pattern) in patterns.iter().enumerate() {
                if !is_authority(pattern) {
                    let path = format!("capabilities.{name}[{at}]");
                    add(mistakes, path, "it is no `host:port`; either may be `*`");
                }
            }
        }
        for (at, name) in self.capabilities.serial.iter().enumerate() {
            if !is_port_name(name) {
                let message = format!("it is not the name of a serial port; {PORT_NAME_RULE}");
                add(mistakes, format!("capabilities.serial[{at}]"), &message);
            }
        }
        for (at, grant) in self.capabilities.files.iter().enumerate() {
            let path = Path::new(&grant.path);
            if !path.is_absolute() || steps_up(path) || grant.path.contains('\0') {
                let at = format!("capabilities.files[{at}].path");
                add(mistakes, at, "it is no absolute path without `..`");
            }
        }
        for file in &self.substrate_files {
            let path = Path::new(file);
            if file.is_empty() || path.is_absolute() || steps_up(path) || file.contains('\0') {
                add(
                    mistakes,
                    "substrate_files",
                    "each is a path relative to the substrate folder, without `..`",
                );
            }
        }
        let mut entries = self.secrets.iter().map(|entry| secret_entry(entry));
        if !entries.all(|(name, to)| is_secret_name(name) && to.is_none_or(is_authority)) {
            add(
                mistakes,
                "secrets",
                "each is `NAME` or `NAME@host:port`; names of secrets are letters, digits and underscores",
            );
        }
        if !self.plugin_secrets.values().flatten().all(|name| is_secret_name(name)) {
            add(mistakes, "plugin_secrets", "names of secrets are letters, digits and underscores");
        }
        for (name, list) in [("kinds", &self.kinds), ("plugins", &self.plugins)] {
            if list.iter().flatten().any(String::is_empty) {
                add(mistakes, name, "a name is empty");
            }
        }
    }
}

fn add(mistakes: &mut Vec<Value>, path: impl Into<String>, message: &str) {
    mistakes.push(json!({"path": path.into(), "message": message}));
}

fn is_authority(pattern: &str) -> bool {
    let Some((host, port)) = pattern.rsplit_once(':') else { return false };
    let good_host = host == "*"
        || (!host.is_empty()
            && !host.contains(['*', '/', '@'])
            && format!("{host}:1").parse::<http::uri::Authority>().is_ok());
    good_host && (port == "*" || port.parse::<u16>().is_ok_and(|port| port > 0))
}

fn steps_up(path: &Path) -> bool {
    path.components().any(|component| component == Component::ParentDir)
}

fn is_secret_name(name: &str) -> bool {
    (1..=128).contains(&name.len())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && !name.starts_with(|first: char| first.is_ascii_digit())
}

impl From<&stored::Policy> for Policy {
    fn from(policy: &stored::Policy) -> Self {
        let mut policy = json!(policy);
        for (place, _, show, _) in QUANTITIES {
            if let Some(there) = policy.pointer_mut(place)
                && let Some(amount) = there.as_u64()
            {
                *there = show(amount).into();
            }
        }
        serde_json::from_value(policy).expect("both have the same fields")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn all_mistakes_are_told_at_once() {
        let policy: Policy = serde_json::from_value(json!({
            "capabilities": {"http": ["*:443", "no-port", "x:0", "a/b:1"], "files": [{"path": "../up"}]},
            "substrate_files": ["data", "/etc", "a/../b"],
            "secrets": ["GOOD_1", "bad name"],
            "limits": {"memory": "much", "wall": "10"}
        }))
        .unwrap();
        let mistakes = policy.check().unwrap_err();
        insta::assert_json_snapshot!(mistakes);
    }

    #[test]
    fn the_default_is_the_default() {
        assert_eq!(Policy::default().check().unwrap(), stored::Policy::default());
    }

    proptest! {
        #[test]
        fn limits_come_back_as_they_were(memory: Option<u32>, wall: Option<u32>, fuel: Option<u64>, scale in 0_u32..4) {
            let factor = 1000_u64.pow(scale);
            let limits = inquisitor_manifest::spec::Limits {
                memory: memory.map(|memory| u64::from(memory) * 1024_u64.pow(scale) / 1024),
                fuel,
                wall: wall.map(|wall| u64::from(wall) * factor),
            };
            let policy = stored::Policy { limits, ..stored::Policy::default() };
            prop_assert_eq!(Policy::from(&policy).check().unwrap(), policy);
        }
    }
}
