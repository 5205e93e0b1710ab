//! Loads the plugins that ship with a host: named files, built-in plugins and folders.

use std::path::{Path, PathBuf};
use std::time::SystemTime;

use inquisitor_runtime::{Plugin, Runtime};
use inquisitor_values::text::bounded;

use super::built_in::BuiltIn;
use super::entry::{Broken, Source};
use super::files::{self, read_component};
use super::plugins::Plugins;

/// The maximum number of components that are loaded from folders. Further components are skipped, and an
/// error reports this.
const MAX_COMPONENTS: usize = 1000;

/// A component in a folder with at least this many bytes is loaded on demand instead of at start. Such
/// components are interpreters, which take a tenth of a second to load and more than a minute to compile.
const LARGE_COMPONENT: u64 = 8 << 20;

/// The locations of the plugins that ship with a host.
#[derive(Debug, Clone, Default)]
pub struct PluginFiles {
    /// Component files that were specified individually. Each replaces any other plugin with the same name.
    pub files: Vec<PathBuf>,
    /// Plugins that are embedded in the program. Each replaces the file with the same name in `folders`.
    pub built_in: &'static [BuiltIn],
    /// Folders of components.
    pub folders: Vec<PathBuf>,
    /// A folder that `plugin install` may create later.
    pub expected_folder: Option<PathBuf>,
}

/// When the built-in plugins are compiled. Drivers are always compiled later.
#[derive(Clone, Copy)]
pub(super) enum BuiltIns {
    Now,
    Later,
}

pub(super) async fn load(
    runtime: &Runtime,
    sources: &PluginFiles,
    built_ins: BuiltIns,
    tell: impl Fn(usize, usize),
) -> Plugins {
    let mut plugins = Plugins::default();
    let mut paths = Vec::new();
    for folder in &sources.folders {
        match files::components(folder) {
            Ok(found) => paths.extend(found),
            Err(message) => plugins.broken.push(Broken::file(folder.clone(), message)),
        }
    }
    paths.retain(|path| !sources.built_in.iter().any(|built_in| built_in.replaces(path)));
    if paths.len() > MAX_COMPONENTS {
        for path in paths.drain(MAX_COMPONENTS..) {
            let message = format!("left out: a host loads at most {MAX_COMPONENTS} plugins at start");
            plugins.broken.push(Broken::file(path, message));
        }
    }
    plugins.folders = sources.folders.iter().chain(&sources.expected_folder).cloned().collect();
    paths
        .retain(|path| large_since(path).map(|modified| plugins.add_large(path.clone(), modified)).is_none());
    let before_folders = sources.files.len() + sources.built_in.len();
    let of = before_folders + paths.len();
    for (done, path) in sources.files.iter().enumerate() {
        tell(done, of);
        match load_file(runtime, path).await {
            Ok(plugin) => plugins.add_file(plugin, Source::File(path.clone())),
            Err(broken) => plugins.broken.push(broken),
        }
    }
    let named = plugins.clone();
    for (done, built_in) in sources.built_in.iter().enumerate() {
        tell(sources.files.len() + done, of);
        match built_ins {
            _ if named.has_file_named(built_in.name) => {}
            _ if built_in.is_driver => plugins.deferred.push(built_in),
            BuiltIns::Later => plugins.deferred.push(built_in),
            BuiltIns::Now => match load_built_in(runtime, built_in).await {
                Ok(plugin) => plugins.add_file(plugin, Source::BuiltIn(built_in)),
                Err(broken) => plugins.broken.push(broken),
            },
        }
    }
    for (done, path) in paths.into_iter().enumerate() {
        tell(before_folders + done, of);
        match load_file(runtime, &path).await {
            Ok(plugin) if named.has_file_named(&plugin.description().name) => {}
            Ok(plugin) => plugins.add_file(plugin, Source::File(path)),
            Err(broken) => plugins.broken.push(broken),
        }
    }
    tell(of, of);
    plugins
}

/// Returns the modification time of a large component, or `None` for any other file.
pub(super) fn large_since(path: &Path) -> Option<SystemTime> {
    path.metadata().ok().filter(|about| about.len() >= LARGE_COMPONENT)?.modified().ok()
}

pub(super) async fn load_file(runtime: &Runtime, path: &Path) -> Result<Plugin, Broken> {
    let broken = |message| Broken::file(path.to_owned(), message);
    let bytes = read_component(path).map_err(|error| broken(error.to_string()))?;
    runtime.load(&bytes).await.map_err(|error| Broken {
        of_host: error.is_of_host(),
        ..Broken::file(path.to_owned(), bounded(error.to_string()))
    })
}

pub(super) async fn load_built_in(runtime: &Runtime, built_in: &'static BuiltIn) -> Result<Plugin, Broken> {
    runtime.load(built_in.bytes).await.map_err(|error| Broken {
        name: built_in.name.to_owned(),
        source: Source::BuiltIn(built_in),
        message: bounded(error.to_string()),
        of_host: error.is_of_host(),
    })
}
