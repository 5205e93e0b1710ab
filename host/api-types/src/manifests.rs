//! The directory of declared manifests.

use inquisitor_manifest::Diagnostic;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::time::Rfc3339;

/// The state of a declared file.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema, strum::IntoStaticStr,
)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum State {
    /// Its inquiry runs.
    Running,
    /// Its inquiry has ended and is not to run again.
    Ended,
    /// Its inquiry is to be submitted; `message` says what it waits for.
    Pending,
    /// It cannot be used; `message` and `diagnostics` say why. An inquiry that already runs for it continues.
    Broken,
}

/// A file of the directory of declared manifests.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeclaredManifest {
    /// Name of the file in the directory.
    #[schema(example = "cold-chain.yaml")]
    pub file: String,
    /// State of the file.
    pub state: State,
    /// The tenant, if the file could be parsed.
    pub tenant: Option<String>,
    /// The manifest's id, if the file could be parsed.
    pub manifest: Option<String>,
    /// SHA-256 of the text, lower-case hex; `null` if the file cannot be read.
    pub digest: Option<String>,
    /// Id of its inquiry: the one that runs, or the last one.
    pub inquiry: Option<String>,
    /// Why it is pending or broken.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub message: Option<String>,
    /// Errors in the manifest.
    pub errors: usize,
    /// Warnings about the manifest.
    pub warnings: usize,
    /// The first 20 errors and warnings, each with its line, as `inquisitor validate` prints them.
    #[schema(value_type = Vec<Object>)]
    pub diagnostics: Vec<Diagnostic>,
}

/// The declared manifests, a page of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DeclaredManifests {
    /// Sorted by file name.
    pub items: Vec<DeclaredManifest>,
    /// The `cursor` that asks for the next page; `null` on the last page.
    pub next: Option<String>,
    /// Whether this host was started with a directory of declared manifests.
    pub configured: bool,
    /// Whether this host is the leader. Only the leader starts and ends inquiries for these files; the others just show
    /// them.
    pub leader: bool,
    /// When the directory was last read (RFC 3339); `null` before the first time.
    #[schema(value_type = Option<String>)]
    pub read: Option<Rfc3339>,
    /// What is wrong with the directory as a whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem: Option<String>,
}

/// The parameters of the list.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct ListQuery {
    /// Only those in this state.
    pub state: Option<State>,
    /// Items on the page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    pub limit: Option<usize>,
    /// `next` of the page before.
    pub cursor: Option<String>,
}
