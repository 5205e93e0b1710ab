//! The permissions that are stored with an inquiry.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use inquisitor_manifest::spec::Limits;
use inquisitor_values::{TenantName, impl_json};
use serde::{Deserialize, Serialize};

use crate::tenant::{DEFAULT_TENANT, Recordings};

/// The prefix of the names of saved secrets.
pub const SECRET_PREFIX: &str = inquisitor_manifest::secret::SAVED_PREFIX;

/// The tenant of an inquiry, and the tenant's limits at the time of submission.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bounds {
    /// The tenant's name.
    pub tenant: TenantName,
    /// The secrets that the manifest may refer to. `None` permits every secret that the host allows.
    pub secrets: Option<BTreeSet<String>>,
    /// The values of those `secrets` that the tenant has saved on the host. The conductor adds them when it
    /// reads the inquiry. They are never stored with the inquiry.
    #[serde(skip)]
    pub saved_secrets: SavedSecrets,
    /// The names of the saved secrets that cannot be told from ordinary text, such as the password `fridge` in a watch of the
    /// channel `fridge-1`. Redacting those would change readings, and show the secret by the gap that it leaves.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub unredacted: BTreeSet<String>,
    /// The `host:port` entries that the tenant's policy grants by IP address. Only these entries allow
    /// connections to the host itself or to its cluster. If `None`, the entries that the manifest names by IP
    /// address are used instead.
    #[serde(default)]
    pub addresses: Option<Vec<String>>,
    /// The folders and files within the substrate folder that the inquiry may read. `None` permits the whole
    /// folder.
    #[serde(default)]
    pub substrate_files: Option<BTreeSet<String>>,
    /// The resource limits of a call.
    pub limits: Limits,
    /// How much of the instruments' input is recorded.
    #[serde(default, skip_serializing_if = "Recordings::is_whole")]
    pub recordings: Recordings,
}

impl_json!(Bounds);

impl Bounds {
    /// Returns bounds for the default tenant that add no restrictions to the host's own limits.
    pub fn of_host() -> Self {
        Self {
            tenant: DEFAULT_TENANT.into(),
            secrets: None,
            saved_secrets: SavedSecrets::default(),
            unredacted: BTreeSet::new(),
            addresses: None,
            substrate_files: None,
            limits: Limits::default(),
            recordings: Recordings::Whole,
        }
    }
}

/// The saved secrets of one inquiry, by name.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedSecrets(pub BTreeMap<String, String>);

impl fmt::Debug for SavedSecrets {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.keys().fmt(formatter)
    }
}
