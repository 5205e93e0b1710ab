//! The state of the declared manifests, as the reconciler last found it.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_api_types::manifests::DeclaredManifest;
use inquisitor_values::Timestamp;
use parking_lot::RwLock;

use crate::procedure::Procedure;

/// The states of the declared files when the directory was last read.
#[derive(Debug, Clone, Default)]
pub(crate) struct Directory {
    /// Whether this member leads, and so submits and ends inquiries.
    pub(crate) leads: bool,
    /// An error that affects the whole directory.
    pub(crate) problem: Option<String>,
    /// When the directory was last read.
    pub(crate) read_at: Option<Timestamp>,
    /// The declared manifests, by file name.
    pub(crate) files: BTreeMap<String, DeclaredManifest>,
    /// The procedures among the usable files.
    pub(crate) procedures: Vec<Arc<Procedure>>,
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
