//! The records of uploaded plugins.

use inquisitor_values::{Digest, Timestamp};
use serde::{Deserialize, Serialize};

/// The maximum number of uploaded plugins.
pub const MAX_PLUGINS: usize = 10_000;

/// An uploaded plugin. Its component is a blob.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PluginRecord {
    /// SHA-256 of the component, lower-case hex.
    pub digest: Digest,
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
    pub uploaded: Timestamp,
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
