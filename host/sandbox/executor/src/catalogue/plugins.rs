//! A snapshot of the installed plugins. A snapshot is immutable: each change replaces it with a new one.

use std::collections::{BTreeMap, HashMap};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

use inquisitor_manifest::{PluginInfo, Quantity, WantedCapability};
use inquisitor_policy::PluginRecord;
use inquisitor_runtime::{Capability, Description, Plugin};
use inquisitor_values::{Digest, TenantName};

use super::built_in::BuiltIn;
use super::entry::{Broken, Installed, Source};

/// Identifies an upload by its digest and its owner, because two tenants may upload the same bytes.
pub(super) type UploadKey = (String, Option<TenantName>);

/// The installed plugins, indexed by the names that manifests use.
#[derive(Default, Clone)]
pub(super) struct Plugins {
    /// The shipped plugins, in order of precedence.
    pub(super) files: Vec<Installed>,
    /// Files that could not be loaded as plugins.
    pub(super) broken: Vec<Broken>,
    /// Large components that have not been requested, and so are not loaded yet.
    pub(super) unloaded: Vec<PathBuf>,
    /// The modification time of each large component. The next field, `folders`, lists the folders in which
    /// new large components may appear.
    pub(super) large: HashMap<PathBuf, SystemTime>,
    pub(super) folders: Vec<PathBuf>,
    /// Built-in plugins that have not been requested, and so are not loaded yet.
    pub(super) deferred: Vec<&'static BuiltIn>,
    uploads: BTreeMap<UploadKey, Installed>,
    /// The plugins by name and by alias.
    called: HashMap<String, Vec<Installed>>,
}

impl Plugins {
    pub(super) fn all(&self) -> impl Iterator<Item = &Installed> {
        self.files.iter().chain(self.uploads.values())
    }

    /// Returns the plugins that have this name or alias.
    pub(super) fn called(&self, name: &str) -> impl Iterator<Item = &Installed> {
        self.called.get(name).into_iter().flatten()
    }

    pub(super) fn by_digest(&self, digest: &str) -> Option<&Installed> {
        let of_file = self.files.iter().find(|installed| installed.plugin.digest() == digest);
        of_file.or_else(|| {
            let from = (digest.to_owned(), None);
            let (key, installed) = self.uploads.range(from..).next()?;
            (key.0 == digest).then_some(installed)
        })
    }

    pub(super) fn has_upload(&self, key: &UploadKey) -> bool {
        self.uploads.contains_key(key)
    }

    /// Appends a plugin to `files`, unless a plugin with the same digest is already there.
    pub(super) fn add_file(&mut self, plugin: Plugin, source: Source) {
        if !self.files.iter().any(|installed| installed.plugin.digest() == plugin.digest()) {
            self.files.push(Installed::new(plugin, source));
        }
    }

    /// Replaces everything except the uploads with the contents of `other`, including its list of broken
    /// files.
    pub(super) fn replace_files(&mut self, other: Self) {
        *self = Self { uploads: std::mem::take(&mut self.uploads), ..other };
    }

    /// Registers a new or changed large component as not loaded, and drops the plugin or error that came from
    /// the file's earlier contents.
    pub(super) fn add_large(&mut self, path: PathBuf, modified: SystemTime) {
        if self.large.insert(path.clone(), modified) != Some(modified) && !self.unloaded.contains(&path) {
            self.files.retain(|one| one.source.path() != Some(&path));
            self.broken.retain(|one| one.source.path() != Some(&path));
            self.unloaded.push(path);
        }
    }

    /// Returns the names of the plugins in `unloaded`. Each name is taken from the file name.
    pub(super) fn unloaded_names(&self) -> impl Iterator<Item = &str> {
        self.unloaded.iter().filter_map(|path| path.file_stem()?.to_str())
    }

    /// Names and aliases of the plugins in `deferred`.
    pub(super) fn deferred_names(&self) -> impl Iterator<Item = &str> {
        self.deferred.iter().flat_map(|built_in| built_in.names()).map(|name| -> &str { name })
    }

    pub(super) fn has_file_named(&self, name: &str) -> bool {
        self.files.iter().any(|installed| installed.info.name == name)
    }

    pub(super) fn add_upload(&mut self, plugin: Plugin, record: &PluginRecord) {
        self.uploads.insert(key(record), Installed::new(plugin, Source::of(record)));
    }

    pub(super) fn remove_upload(&mut self, key: &UploadKey) {
        self.uploads.remove(key);
    }

    pub(super) fn retain_uploads(&mut self, keep: impl Fn(&UploadKey) -> bool) {
        self.uploads.retain(|key, _| keep(key));
    }

    /// Rebuilds the index by name and returns the set. This must be called after each change.
    pub(super) fn indexed(mut self) -> Self {
        let mut called: HashMap<String, Vec<Installed>> = HashMap::new();
        for installed in self.files.iter().chain(self.uploads.values()) {
            let names = std::iter::once(&installed.info.name).chain(&installed.info.aliases);
            for name in names {
                called.entry(name.clone()).or_default().push(installed.clone());
            }
        }
        self.called = called;
        self
    }
}

pub(super) fn key(record: &PluginRecord) -> UploadKey {
    (record.digest.to_string(), record.tenant.clone())
}

impl Installed {
    pub(super) fn new(plugin: Plugin, source: Source) -> Self {
        let info = Arc::new(info(&plugin));
        Self { plugin, source, info }
    }
}

fn info(plugin: &Plugin) -> PluginInfo {
    let description: &Description = plugin.description();
    PluginInfo {
        name: description.name.clone(),
        version: description.version.clone(),
        digest: Digest::from_hex(plugin.digest()),
        aliases: description.aliases.clone(),
        parameters_schema: serde_json::Value::Object(description.parameters_schema.clone()).into(),
        step_parameters_schema: serde_json::Value::Object(description.step_parameters_schema.clone()).into(),
        quantities: description
            .quantities
            .iter()
            .map(|quantity| Quantity { name: quantity.name.clone(), unit: quantity.unit.clone() })
            .collect(),
        capabilities: description.capabilities.iter().map(wanted).collect(),
        minimum_memory: description.minimum_memory,
    }
}

fn wanted(capability: &Capability) -> WantedCapability {
    match capability {
        Capability::Http(target) => WantedCapability::Http(target.clone()),
        Capability::Tcp(target) => WantedCapability::Tcp(target.clone()),
        Capability::ReadFiles(path) => WantedCapability::ReadFiles(path.clone()),
        Capability::WriteFiles(path) => WantedCapability::WriteFiles(path.clone()),
    }
}
