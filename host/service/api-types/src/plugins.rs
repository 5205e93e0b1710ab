//! Plugins, and their uploads.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::problem::Problem;
use crate::rollouts::Outdated;
use crate::time::Rfc3339;

/// Where a plugin comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PluginSource {
    /// The plugin ships with this host as a file.
    Shipped,
    /// Somebody uploaded it.
    Uploaded,
}

/// An installed plugin.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Plugin {
    /// The plugin's own name, which manifests give as `type`.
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
    /// The quantities that the plugin can measure.
    pub quantities: Vec<PluginQuantity>,
    /// The capabilities that the plugin requests. The plugin gets only the capabilities that a manifest asks
    /// for and the tenant's policy allows.
    pub capabilities: Vec<PluginCapability>,
    /// Where it comes from.
    pub source: PluginSource,
    /// The only tenant that can use the plugin; `null` if all tenants can use it.
    pub tenant: Option<String>,
    /// Size of the component in bytes; `null` if its file cannot be read.
    pub size: Option<u64>,
    /// When it was uploaded (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub uploaded: Option<Rfc3339>,
    /// Id of the key that uploaded it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uploaded_by: Option<String>,
    /// The registry reference that the plugin was pulled from, with the digest of its OCI manifest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// The names of the policy's `signers` that have signed the plugin.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub signers: Vec<String>,
    /// The running inquiries that use an older version of the plugin. Present only in the response to an
    /// upload.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outdated: Vec<Outdated>,
    /// Whether a rollout has taken this version back, so that only a manifest that names it gets it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withdrawn: bool,
}

/// A capability that a plugin requests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PluginCapability {
    /// `http`, `tcp`, `read-files` or `write-files`.
    pub capability: String,
    /// The HTTP authority, address or directory to access; `*` if the target depends on the instrument's
    /// parameters.
    pub target: String,
}

/// A plugin with its whole description.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct PluginDetails {
    /// The same fields as in the list of plugins.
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
    /// Its path in the API.
    pub fn location(&self) -> String {
        format!("/v1/plugins/{}", self.digest)
    }
}

/// The status of an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum UploadStatus {
    /// The host has received the component, and is checking, compiling and installing it.
    Pending,
    /// It is installed.
    Done,
    /// The plugin was not installed. `problem` gives the reason.
    Failed,
}

/// An asynchronous upload, whose client did not wait for the result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Upload {
    /// Identifier.
    pub id: String,
    /// The status of the upload.
    pub status: UploadStatus,
    /// SHA-256 of the component, lower-case hex.
    pub digest: String,
    /// Size of the component in bytes.
    pub size: u64,
    /// The installed plugin, once the upload is done.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub plugin: Option<Plugin>,
    /// Why the plugin was not installed, if the upload has failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<Problem>,
}

/// A page of plugins.
#[derive(Serialize, ToSchema)]
pub struct PluginPage {
    /// The plugins on this page.
    pub items: Vec<Plugin>,
    /// The `cursor` that asks for the next page; `null` on the last page.
    pub next: Option<String>,
    /// Names of built-in plugins that the host is still compiling. They do not appear on any page yet. The
    /// first compilation takes a minute or two.
    pub loading: Vec<String>,
}

/// The query parameters for listing plugins.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Only plugins of this name or alias.
    #[param(max_length = 64)]
    pub name: Option<String>,
    /// Lists only the plugins that this tenant can see. Meant for keys that are not limited to one tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
    /// Maximum number of items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// The `next` value of the previous page.
    pub cursor: Option<String>,
}

/// The parameters of a request about one plugin.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct OneQuery {
    /// The tenant for which the plugin's name is resolved, in the same way as in that tenant's manifests.
    /// Meant for keys that are not limited to one tenant.
    #[param(max_length = 63)]
    pub tenant: Option<String>,
}

/// A quantity that an instrument can measure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PluginQuantity {
    /// The quantity's name in readings and axioms; `*` if the name depends on the instrument's parameters.
    pub name: String,
    /// UCUM code of the unit in which it is usually given.
    pub unit: String,
    /// A one-sentence description of the quantity.
    pub description: String,
}
