//! Plugins as clients see them.

use inquisitor_conductor::Registry;
use inquisitor_executor::catalogue::{Installed, Source};
use inquisitor_runtime::Capability;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::gate::signers;

pub use inquisitor_runtime::Quantity as PluginQuantity;

/// Where a plugin comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PluginSource {
    /// A file of this host.
    Shipped,
    /// Somebody uploaded it.
    Uploaded,
}

/// An installed plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Plugin {
    /// The plugin's own name: what manifests give as `type`.
    #[schema(example = "thermal-probe")]
    pub name: String,
    /// Semantic version.
    #[schema(example = "1.0.0")]
    pub version: String,
    /// SHA-256 of the component, lower-case hex.
    pub digest: String,
    /// One line on what it measures.
    pub summary: String,
    /// Other names under which manifests may ask for it.
    pub aliases: Vec<String>,
    /// What it may give readings of.
    pub quantities: Vec<PluginQuantity>,
    /// The access that it would like. It gets only what a manifest asks for and the tenant's policy allows.
    pub capabilities: Vec<PluginCapability>,
    /// Where it comes from.
    pub source: PluginSource,
    /// The only tenant that has it; `null` if all tenants have it.
    pub tenant: Option<String>,
    /// Bytes of the component; `null` if its file cannot be read.
    pub size: Option<u64>,
    /// When it was uploaded (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uploaded: Option<String>,
    /// Id of the key that uploaded it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uploaded_by: Option<String>,
    /// Where in a registry it came from, with the digest of its OCI manifest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// Those of the policy's `signers` who have signed it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub signers: Vec<String>,
    /// In the answer to an upload: the running inquiries that use an older version.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outdated: Vec<Outdated>,
}

/// A continuous inquiry that uses an older version of a plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Outdated {
    /// Its id.
    pub inquiry: String,
    /// Its name.
    pub name: String,
    /// The version that it uses.
    pub version: String,
    /// After a rollout: the inquiry that has taken over.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub successor: Option<String>,
    /// After a rollout: why it keeps its version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
}

/// Access that a plugin would like.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PluginCapability {
    /// `http`, `tcp`, `read-files` or `write-files`.
    pub capability: String,
    /// The authority, address or directory; `*` if the parameters decide.
    pub target: String,
}

/// A plugin with its whole description.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PluginDetails {
    /// As in the list.
    #[serde(flatten)]
    pub plugin: Plugin,
    /// JSON Schema of the parameters of a session.
    #[schema(value_type = BTreeMap<String, serde_json::Value>)]
    pub parameters: serde_json::Map<String, serde_json::Value>,
    /// JSON Schema of the parameters of a step.
    #[schema(value_type = BTreeMap<String, serde_json::Value>)]
    pub step_parameters: serde_json::Map<String, serde_json::Value>,
    /// Whether it calibrates itself before it observes.
    pub calibrates: bool,
    /// Whether a session can be saved and resumed.
    pub checkpoints: bool,
    /// Bytes of linear memory with which a session starts.
    pub minimum_memory: u64,
    /// The interfaces that the component imports.
    pub imports: Vec<String>,
}

impl Plugin {
    /// Describe an installed plugin. For one that ships with the host this reads its file's size, so do not call it on async
    /// threads. `sees` is the tenant whose policy names the signers.
    pub(crate) fn of(installed: &Installed, registry: &Registry, sees: Option<&str>) -> Self {
        let description = installed.plugin.description();
        let (source, tenant, size, uploaded, by) = match &installed.source {
            Source::BuiltIn(built_in) => {
                (PluginSource::Shipped, None, Some(built_in.bytes.len() as u64), None, None)
            }
            Source::File(path) => {
                let size = std::fs::metadata(path).ok().map(|metadata| metadata.len());
                (PluginSource::Shipped, None, size, None, None)
            }
            Source::Uploaded { tenant, uploaded, uploaded_by, size } => {
                let uploaded = inquisitor_ledger::rfc3339(*uploaded);
                let by = uploaded_by.clone();
                (PluginSource::Uploaded, tenant.clone(), Some(*size), Some(uploaded), Some(by))
            }
        };
        let pulled = registry
            .plugins()
            .find(|one| one.digest == installed.info.digest && one.tenant == tenant)
            .and_then(|one| one.pulled.as_ref());
        Self {
            reference: pulled.map(|pulled| format!("{}@{}", pulled.reference, pulled.manifest)),
            signers: pulled
                .map(|pulled| signers::known(registry, sees.or(tenant.as_deref()), pulled))
                .unwrap_or_default(),
            outdated: Vec::new(),
            name: description.name.clone(),
            version: description.version.clone(),
            digest: installed.plugin.digest().to_owned(),
            summary: description.summary.clone(),
            aliases: description.aliases.clone(),
            quantities: description.quantities.clone(),
            capabilities: description.capabilities.iter().map(capability).collect(),
            source,
            tenant,
            size,
            uploaded,
            uploaded_by: by,
        }
    }

    /// Its path in the API.
    pub(crate) fn location(&self) -> String {
        format!("/v1/plugins/{}", self.digest)
    }
}

fn capability(capability: &Capability) -> PluginCapability {
    let (name, target) = match capability {
        Capability::Http(target) => ("http", target),
        Capability::Tcp(target) => ("tcp", target),
        Capability::ReadFiles(target) => ("read-files", target),
        Capability::WriteFiles(target) => ("write-files", target),
    };
    PluginCapability { capability: name.to_owned(), target: target.clone() }
}
