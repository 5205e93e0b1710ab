//! The records of uploaded plugins.

use inquisitor_values::{Digest, TenantName, Timestamp};
use serde::{Deserialize, Serialize};

/// The maximum number of uploaded plugins.
pub const MAX_PLUGINS: usize = 10_000;

/// An uploaded plugin. Its component is stored separately as a blob.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginRecord {
    /// SHA-256 of the component, lower-case hex.
    pub digest: Digest,
    /// The name that the plugin declares for itself.
    pub name: String,
    /// The version that the plugin declares for itself.
    pub version: String,
    /// The size of the component in bytes.
    pub size: u64,
    /// The tenant that owns the plugin, or `None` if all tenants share it.
    pub tenant: Option<TenantName>,
    /// The id of the key that uploaded the plugin.
    pub uploaded_by: String,
    /// When the plugin was uploaded.
    pub uploaded: Timestamp,
    /// The registry that the plugin was pulled from, if any. Serde
    /// skips the field, because the log and the state store it separately, after the other fields.
    #[serde(skip)]
    pub pulled: Option<Pulled>,
}

/// The location in an OCI registry from which a plugin was pulled.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pulled {
    /// The reference, without a digest.
    pub reference: String,
    /// The digest of the plugin's OCI manifest, in the form `sha256:…`.
    pub manifest: String,
    /// The signatures that refer to this OCI manifest. They are kept because the signers' keys may be added
    /// to a policy later.
    pub signatures: Vec<PluginSignature>,
    /// The signers that a policy recognized when the plugin was pulled. They are written to the ledger.
    pub signers: Vec<String>,
}

/// A plugin signature that has not been matched to a public key yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginSignature {
    /// The signed bytes.
    pub message: Vec<u8>,
    /// The ECDSA signature, encoded as DER.
    pub signature: Vec<u8>,
}
