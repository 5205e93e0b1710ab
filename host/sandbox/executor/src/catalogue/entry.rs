//! The entries of the catalogue: installed plugins, where they came from, and files that failed to load.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use inquisitor_manifest::PluginInfo;
use inquisitor_policy::PluginRecord;
use inquisitor_runtime::Plugin;
use inquisitor_values::{TenantName, Timestamp};

use super::built_in::BuiltIn;

/// An installed plugin.
#[derive(Clone)]
pub struct Installed {
    /// The plugin, ready to run.
    pub plugin: Plugin,
    /// Where it came from.
    pub source: Source,
    /// The description of the plugin that the plan compiler gets.
    pub info: Arc<PluginInfo>,
}

/// Where a plugin came from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// The plugin is embedded in the program.
    BuiltIn(&'static BuiltIn),
    /// A file of this host.
    File(PathBuf),
    /// The plugin was uploaded, and its component is stored as a blob.
    Uploaded {
        /// The tenant that owns the plugin, or `None` if it is available to all tenants.
        tenant: Option<TenantName>,
        /// The time of the upload.
        uploaded: Timestamp,
        /// Id of the key that uploaded it.
        uploaded_by: String,
        /// The size of the component in bytes.
        size: u64,
    },
}

impl Source {
    pub(super) fn is_driver(&self) -> bool {
        matches!(self, Self::BuiltIn(built_in) if built_in.is_driver)
    }

    pub(super) fn of(record: &PluginRecord) -> Self {
        Self::Uploaded {
            tenant: record.tenant.clone(),
            uploaded: record.uploaded,
            uploaded_by: record.uploaded_by.clone(),
            size: record.size,
        }
    }

    /// Returns the precedence of this source. If two components have the same name and version, the one with
    /// the higher value is used.
    pub(super) fn nearness(&self) -> u8 {
        match self {
            Self::File(_) => 0,
            Self::BuiltIn(_) => 1,
            Self::Uploaded { tenant: None, .. } => 2,
            Self::Uploaded { tenant: Some(_), .. } => 3,
        }
    }

    /// Returns whether the plugin ships with the host, rather than being uploaded.
    pub fn is_shipped(&self) -> bool {
        !matches!(self, Self::Uploaded { .. })
    }

    /// The file that it came from, if any.
    pub fn path(&self) -> Option<&Path> {
        match self {
            Self::File(path) => Some(path),
            Self::BuiltIn(_) | Self::Uploaded { .. } => None,
        }
    }
}

impl fmt::Display for Source {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::BuiltIn(_) => write!(formatter, "built in"),
            Self::File(path) => write!(formatter, "{}", path.display()),
            Self::Uploaded { tenant: None, .. } => write!(formatter, "uploaded for everybody"),
            Self::Uploaded { tenant: Some(tenant), .. } => write!(formatter, "uploaded by {tenant}"),
        }
    }
}

/// A file, built-in component or upload that could not be loaded as a plugin.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Broken {
    /// Identifies the plugin: the path of a file, the name of a built-in plugin, or the name, version and
    /// digest of an upload.
    pub name: String,
    /// Where it came from.
    pub source: Source,
    /// The reason why the plugin failed to load.
    pub message: String,
    /// Whether the failure may be this host's fault, so that the plugin itself may be valid.
    pub of_host: bool,
}

impl Broken {
    pub(super) fn file(path: PathBuf, message: String) -> Self {
        Self { name: path.display().to_string(), source: Source::File(path), message, of_host: false }
    }

    pub(super) fn upload(record: &PluginRecord, message: String) -> Self {
        let name = format!("{} {} (sha256:{})", record.name, record.version, record.digest);
        Self { name, source: Source::of(record), message, of_host: false }
    }
}
