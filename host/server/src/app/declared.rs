//! The state of the declared manifests, as the reconciler last found it.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_manifest::Diagnostic;
use parking_lot::RwLock;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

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

/// The states of the declared files when the directory was last read.
#[derive(Debug, Clone, Default)]
pub(crate) struct Directory {
    /// Whether this member leads, and so submits and ends inquiries.
    pub(crate) leads: bool,
    /// What is wrong with the directory as a whole.
    pub(crate) problem: Option<String>,
    /// When the directory was last read, nanoseconds since the Unix epoch.
    pub(crate) read_at: Option<i64>,
    /// By file name.
    pub(crate) files: BTreeMap<String, DeclaredManifest>,
}

/// The latest [`Directory`]. The reconciler sets it, and queries read it.
#[derive(Default)]
pub(crate) struct Declared(RwLock<Arc<Directory>>);

impl Declared {
    pub(crate) fn get(&self) -> Arc<Directory> {
        self.0.read().clone()
    }

    pub(crate) fn set(&self, directory: Directory) {
        *self.0.write() = Arc::new(directory);
    }
}
