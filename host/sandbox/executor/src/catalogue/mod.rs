//! The catalogue of plugins: the installed plugins that manifests may name, and the plugins that running
//! inquiries still use.
//!
//! If a file is not a valid plugin, the catalogue stores the error and reports it when the plugin is
//! requested. A bad file therefore never stops the host. Uploaded plugins can be added and removed while the
//! host runs. This does not affect running inquiries, which use the digests that they were planned with and
//! whose components are stored as blobs.
//!
//! `entry.rs` describes one plugin, and `plugins.rs` is a snapshot of all plugins. `view.rs` is one tenant's
//! view of that snapshot. `files.rs` reads component files, `built_in.rs` describes the components inside the
//! program, and `shipped.rs` loads both kinds. `scripts.rs` checks scripts before they run.

mod built_in;
mod entry;
mod files;
mod plugins;
mod scripts;
mod shipped;
mod view;

use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::sync::Arc;

use futures::{StreamExt as _, stream};
use inquisitor_attempts::AttemptStore;
use inquisitor_manifest::spec::{Derived, Manifest};
use inquisitor_manifest::{
    ParameterOwner, ParameterProblem, PluginInfo, PluginReference, ResolveError, Validated,
};
use inquisitor_policy::{PluginRecord, default_tenant_name};
use inquisitor_runtime::{Plugin, Runtime};
use inquisitor_values::text::bounded;
use inquisitor_values::{Digest, TenantName};
use lru::LruCache;
use parking_lot::{Mutex, RwLock};
use tokio::sync::OnceCell;

use self::plugins::{Plugins, UploadKey};
use self::shipped::{BuiltIns, load_built_in, load_file};

pub use self::built_in::BuiltIn;
pub use self::entry::{Broken, Installed, Source};
pub use self::files::{ComponentError, MAX_COMPONENT_BYTES, read_component};
pub use self::shipped::PluginFiles;
pub use self::view::{VersionChoice, View};

/// The maximum number of plugins that are cached for running inquiries, in addition to the installed plugins.
/// An evicted plugin is loaded again from its compiled code.
const MAX_PLANNED: NonZeroUsize = NonZeroUsize::new(64).unwrap();

/// The number of uploaded plugins that are loaded concurrently. The slow part is reading compiled code.
/// Compilation has its own limit in the runtime.
const LOADED_AT_ONCE: usize = 4;

/// The plugins of this host.
///
/// When used as an [`inquisitor_manifest::Catalogue`], it shows the default tenant's view.
pub struct Catalogue {
    /// The installed plugins. Each change replaces the whole set, so that readers hold the lock only to clone
    /// the pointer.
    plugins: RwLock<Arc<Plugins>>,
    /// Plugins of running inquiries that are not installed here, loaded from the journal's blobs.
    planned: Mutex<LruCache<String, Arc<OnceCell<Plugin>>>>,
    /// A lock that is held while large components are loaded, so that only one caller loads them at a time.
    loading_large: tokio::sync::Mutex<()>,
    /// The same for built-in plugins, which must not wait for a large component.
    loading_built_in: tokio::sync::Mutex<()>,
}

impl Catalogue {
    /// Loads a catalogue for a single command-line run. This is like [`Catalogue::load_files`], but a
    /// built-in plugin is not compiled until [`Catalogue::load_on_demand`] asks for it.
    pub async fn load(runtime: &Runtime, sources: &PluginFiles) -> Self {
        Self::from(shipped::load(runtime, sources, BuiltIns::Later, |_, _| {}).await)
    }

    /// Loads the shipped plugins in this order: the individually named files, the built-in plugins, and the
    /// `*.wasm` files of the folders by name. Drivers and large files are left for
    /// [`Catalogue::load_on_demand`]. Never fails: plugins that cannot be loaded are listed in
    /// [`Catalogue::broken`]. All plugins become visible together, at the end.
    ///
    /// Compiling may take long, so `tell` is called before each plugin with the number loaded so far and the
    /// total.
    pub async fn load_files(&self, runtime: &Runtime, sources: &PluginFiles, tell: impl Fn(usize, usize)) {
        let plugins = shipped::load(runtime, sources, BuiltIns::Now, tell).await;
        self.change(|current| current.replace_files(plugins));
    }

    /// Loads each [unloaded](Self::unloaded) plugin, if `wanted` accepts its name or an alias. Returns the plugins that
    /// failed to load. Concurrent callers wait.
    pub async fn load_on_demand(&self, runtime: &Runtime, wanted: impl Fn(&str) -> bool) -> Vec<Broken> {
        let mut failed = self.load_built_in(runtime, &wanted).await;
        if self.now().unloaded_names().any(&wanted) {
            failed.extend(self.load_large(runtime).await);
        }
        failed
    }

    async fn load_built_in(&self, runtime: &Runtime, wanted: impl Fn(&str) -> bool) -> Vec<Broken> {
        let _alone = self.loading_built_in.lock().await;
        let now = self.now();
        let needed = now.deferred.iter().filter(|built_in| built_in.names().any(&wanted));
        let loading =
            needed.map(|&built_in| async move { (built_in, load_built_in(runtime, built_in).await) });
        let mut failed = Vec::new();
        for (built_in, loaded) in futures::future::join_all(loading).await {
            self.change(|plugins| {
                plugins.deferred.retain(|deferred| deferred.name != built_in.name);
                match loaded {
                    Ok(plugin) => plugins.add_file(plugin, Source::BuiltIn(built_in)),
                    Err(broken) => {
                        plugins.broken.push(broken.clone());
                        failed.push(broken);
                    }
                }
            });
        }
        failed
    }

    /// Loads the large components in the folders that are not loaded yet. A plugin is left out if a plugin
    /// with the same name was already loaded from a file.
    async fn load_large(&self, runtime: &Runtime) -> Vec<Broken> {
        let _alone = self.loading_large.lock().await;
        let mut failed = Vec::new();
        for path in &self.now().unloaded {
            let loaded = load_file(runtime, path).await;
            if let Err(broken) = &loaded {
                failed.push(broken.clone());
            }
            self.change(|plugins| {
                plugins.unloaded.retain(|unloaded| unloaded != path);
                match loaded {
                    Ok(plugin) if plugins.has_file_named(&plugin.description().name) => {}
                    Ok(plugin) => plugins.add_file(plugin, Source::File(path.clone())),
                    Err(broken) => plugins.broken.push(broken),
                }
            });
        }
        failed
    }

    /// Looks for large components that were installed or replaced since the folders were read. Returns whether there are any.
    pub fn find_large(&self) -> bool {
        let known = self.now();
        let mut is_changed = false;
        for path in known.folders.iter().flat_map(|folder| files::components(folder).unwrap_or_default()) {
            if let Some(modified) =
                shipped::large_since(&path).filter(|at| known.large.get(&path) != Some(at))
            {
                self.change(|plugins| plugins.add_large(path, modified));
                is_changed = true;
            }
        }
        is_changed
    }

    /// Names of the built-in plugins and the large components that are not loaded yet.
    pub fn unloaded(&self) -> Vec<String> {
        let now = self.now();
        let built_in = now.deferred.iter().map(|built_in| built_in.name);
        built_in.chain(now.unloaded_names()).map(str::to_owned).collect()
    }

    /// Returns the digest of the plugin with this name that ships with the host, as a file or inside the program. A built-in
    /// plugin need not be loaded.
    pub fn shipped_digest(&self, name: &str) -> Option<Digest> {
        let now = self.now();
        if let Some(installed) = now.files.iter().find(|installed| installed.info.name == name) {
            return Some(installed.info.digest.clone());
        }
        let built_in = now.deferred.iter().find(|built_in| built_in.name == name)?;
        Some(Digest::of(built_in.bytes))
    }

    /// A catalogue of one plugin.
    pub fn of(plugin: Plugin, path: PathBuf) -> Self {
        Self::of_all([(plugin, path)])
    }

    /// Creates a catalogue of one plugin, with two of its schemas replaced: the schema of the instrument's
    /// parameters, and the schema of a step's parameters. This lets an interpreter plugin stand in for the
    /// plugin project whose code it runs.
    pub fn standing_in(plugin: Plugin, [parameters, of_step]: [serde_json::Value; 2]) -> Self {
        let mut plugins = Plugins::default();
        let mut installed = Installed::new(plugin, Source::File(PathBuf::new()));
        let info = Arc::make_mut(&mut installed.info);
        (info.parameters_schema, info.step_parameters_schema) = (parameters.into(), of_step.into());
        plugins.files.push(installed);
        Self::from(plugins)
    }

    /// A catalogue of these plugins.
    pub fn of_all(files: impl IntoIterator<Item = (Plugin, PathBuf)>) -> Self {
        let mut plugins = Plugins::default();
        files.into_iter().for_each(|(plugin, path)| plugins.add_file(plugin, Source::File(path)));
        Self::from(plugins)
    }

    fn now(&self) -> Arc<Plugins> {
        self.plugins.read().clone()
    }

    fn change(&self, change: impl FnOnce(&mut Plugins)) {
        let mut current = self.plugins.write();
        let mut next = Plugins::clone(&current);
        change(&mut next);
        *current = Arc::new(next.indexed());
    }

    /// Returns the installed plugins. Plugins from files come first, in order of precedence. Uploads follow,
    /// ordered by digest.
    pub fn installed(&self) -> Vec<Installed> {
        self.now().all().cloned().collect()
    }

    /// Returns the files that could not be loaded as plugins. Uploads that could not be loaded are returned
    /// by [`Catalogue::sync`].
    pub fn broken(&self) -> Vec<Broken> {
        self.now().broken.clone()
    }

    /// Returns the plugins that a tenant's inquiries may use: the host's files, the uploads for all tenants,
    /// and the tenant's own uploads.
    pub fn visible_to(&self, tenant: &TenantName) -> View {
        View::of_tenant(self.now(), tenant)
    }

    /// Returns all installed plugins of all tenants.
    pub fn everything(&self) -> View {
        View::of_everything(self.now())
    }

    /// Asks each script's plugin to check the script, and adds the diagnostics to `validated`. The checks use
    /// the tenant's memory allowance and get no capabilities. A check that takes too long is not an error,
    /// but a diagnostic reports that the script was not checked.
    pub async fn check_scripts(
        &self,
        runtime: &Runtime,
        tenant: &TenantName,
        validated: Validated,
    ) -> Validated {
        scripts::check(&self.visible_to(tenant), runtime, tenant, validated).await
    }

    /// Adds a plugin that was uploaded and recorded. Adding the same record again has no effect.
    pub fn add_uploaded(&self, plugin: Plugin, record: &PluginRecord) {
        self.change(|plugins| plugins.add_upload(plugin, record));
    }

    /// Removes an uploaded plugin. `tenant` is its owner, or `None` if it is available to all tenants.
    /// Running inquiries are not affected. Removing a plugin that is not installed does nothing.
    pub fn remove_uploaded(&self, digest: &str, tenant: Option<&TenantName>) {
        let key: UploadKey = (digest.to_owned(), tenant.cloned());
        self.change(|plugins| plugins.remove_upload(&key));
    }

    /// Makes the uploaded plugins match `records`: loads new plugins from their blobs, and drops plugins that
    /// are not listed. Returns the plugins that could not be loaded, which the next call tries again.
    pub async fn sync(
        &self,
        runtime: &Runtime,
        store: &dyn AttemptStore,
        records: &[PluginRecord],
    ) -> Vec<Broken> {
        let there = self.now();
        // The records are cloned, because a borrow across an await would prevent the caller's future from
        // being `Send`.
        let mut new = Vec::new();
        for record in records {
            if !there.has_upload(&plugins::key(record)) {
                new.push(record.clone());
            }
        }
        let mut loading = stream::iter(new)
            .map(|record| async move {
                let loaded = load_blob(runtime, store, &record.digest).await;
                (record, loaded)
            })
            .buffer_unordered(LOADED_AT_ONCE);
        let mut loaded = Vec::new();
        let mut broken = Vec::new();
        while let Some((record, result)) = loading.next().await {
            match result {
                Ok(plugin) => loaded.push((plugin, record)),
                Err(message) => broken.push(Broken::upload(&record, message)),
            }
        }
        let wanted: BTreeSet<UploadKey> = records.iter().map(plugins::key).collect();
        self.change(|plugins| {
            for (plugin, record) in loaded {
                plugins.add_upload(plugin, &record);
            }
            // Keep a plugin that was uploaded to this host in the meantime, because it is newer than
            // `records`.
            plugins.retain_uploads(|key| wanted.contains(key) || !there.has_upload(key));
        });
        broken.sort_by(|a, b| a.name.cmp(&b.name));
        broken
    }

    /// Returns the bytes of a component that ships with the host. A file is checked against the digest,
    /// because it may have been replaced after it was loaded. Returns `None` for other components, because
    /// they are already stored as blobs.
    ///
    /// # Errors
    /// If the file cannot be read or has changed.
    pub fn component(&self, digest: &str) -> Result<Option<Vec<u8>>, ComponentError> {
        let plugins = self.now();
        let path = match plugins.by_digest(digest).map(|installed| &installed.source) {
            Some(Source::File(path)) => path,
            Some(Source::BuiltIn(built_in)) => return Ok(Some(built_in.bytes.to_vec())),
            Some(Source::Uploaded { .. }) | None => return Ok(None),
        };
        let bytes = read_component(path)?;
        if inquisitor_manifest::digest(&bytes) != digest {
            return Err(ComponentError::Replaced(path.clone()));
        }
        Ok(Some(bytes))
    }

    /// Returns the plugin with this digest, either from the installed plugins or from the blob that the
    /// inquiry was submitted with.
    ///
    /// # Errors
    /// If the plugin cannot be loaded. The error is a sentence that gives the reason.
    pub(crate) async fn plugin(
        &self,
        runtime: &Runtime,
        store: &dyn AttemptStore,
        digest: &Digest,
    ) -> Result<Plugin, String> {
        if let Some(installed) = self.now().by_digest(digest) {
            return Ok(installed.plugin.clone());
        }
        // Attempts that need the same plugin at the same time share one load.
        let planned = self.planned.lock().get_or_insert(digest.to_string(), Arc::default).clone();
        planned.get_or_try_init(|| load_blob(runtime, store, digest)).await.cloned()
    }
}

impl From<Plugins> for Catalogue {
    fn from(plugins: Plugins) -> Self {
        Self {
            plugins: RwLock::new(Arc::new(plugins.indexed())),
            planned: Mutex::new(LruCache::sparse(MAX_PLANNED)),
            loading_large: tokio::sync::Mutex::default(),
            loading_built_in: tokio::sync::Mutex::default(),
        }
    }
}

impl Default for Catalogue {
    fn default() -> Self {
        Self::from(Plugins::default())
    }
}

impl inquisitor_manifest::Catalogue for Catalogue {
    fn resolve(&self, reference: &PluginReference) -> Result<Arc<PluginInfo>, ResolveError> {
        self.visible_to(default_tenant_name()).resolve(reference)
    }

    fn check_unit(&self, code: &str) -> Result<(), String> {
        self.visible_to(default_tenant_name()).check_unit(code)
    }

    fn check_conversion(&self, from: &str, to: &str) -> Result<(), String> {
        self.visible_to(default_tenant_name()).check_conversion(from, to)
    }

    fn check_formula(&self, text: &str) -> Result<Vec<String>, String> {
        self.visible_to(default_tenant_name()).check_formula(text)
    }

    fn two_meanings(
        &self,
        derived: &Derived,
        units: &BTreeMap<&str, &str>,
        is_of_step: bool,
    ) -> Option<String> {
        self.visible_to(default_tenant_name()).two_meanings(derived, units, is_of_step)
    }

    fn check_expression(&self, text: &str) -> Result<(), String> {
        self.visible_to(default_tenant_name()).check_expression(text)
    }

    fn check_parameters(&self, manifest: &Manifest) -> Vec<(ParameterOwner, ParameterProblem)> {
        self.visible_to(default_tenant_name()).check_parameters(manifest)
    }
}

async fn load_blob(runtime: &Runtime, store: &dyn AttemptStore, digest: &Digest) -> Result<Plugin, String> {
    let bytes = store.blob(digest).await.map_err(|error| error.to_string())?;
    runtime.load(&bytes).await.map_err(|error| bounded(error.to_string()))
}

#[cfg(test)]
mod tests;
