//! The parts of a host in this process (runtime, plugins, conductor and engine), opened for one command.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use inquisitor_conductor::{Conductor, ConductorConfig};
use inquisitor_engine::Engine;
use inquisitor_executor::catalogue::{Catalogue, PluginFiles};
use inquisitor_executor::{AllowedSecrets, ExecutorConfig, LocalExecutor};
use inquisitor_ledger::Signer;
use inquisitor_manifest::Validated;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::SerialPort;
use inquisitor_net::serial::Ports;
use inquisitor_runtime::{Runtime, RuntimeConfig};

use crate::args::plugin_sources::PluginSources;
use crate::settings::{self, Settings};
use crate::{print, registry, shipped};

/// Name of the only member when a command runs without a server.
const LOCAL: &str = "local";

/// Loading plugins is reported only if it takes longer than this.
const SILENCE: Duration = Duration::from_secs(2);

/// Creates the sandbox runtime for an interactive command. The cache folder comes from the options or the
/// configuration.
///
/// # Errors
/// If the cache folder cannot be used, or the engine does not start on this machine.
pub(crate) fn runtime(cache_dir: Option<&Path>, settings: &Settings) -> anyhow::Result<Runtime> {
    let mut config = runtime_config(cache_dir, settings);
    config.compile_limits.spare_cores = 0;
    Ok(Runtime::new(config)?)
}

fn cache(named: Option<&Path>, settings: &Settings) -> PathBuf {
    named
        .map(Path::to_owned)
        .or_else(|| settings.cache_dir.clone())
        .unwrap_or_else(settings::default_cache_dir)
}

pub(crate) fn runtime_config(cache_dir: Option<&Path>, settings: &Settings) -> RuntimeConfig {
    let mut config = RuntimeConfig::new(cache(cache_dir, settings).join("compiled"));
    config.shipped_code =
        shipped::beside_binary("../lib/inquisitor/compiled").filter(|folder| folder.is_dir());
    config.memory_budget = settings.max_memory.map(|size| size.0);
    if let Some(size) = settings.max_describe_memory {
        config.describe_memory = size.0;
    }
    config
}

/// Returns the catalogue of all plugins that manifests can use. Built-in and large plugins are loaded later,
/// by [`load_used`]. Files that are not plugins are reported on standard error.
///
/// # Errors
/// If a file or folder from the command line cannot be used.
pub(crate) async fn catalogue(
    runtime: &Runtime,
    sources: &PluginSources,
    settings: &Settings,
) -> anyhow::Result<Arc<Catalogue>> {
    let mut files = plugin_files(sources, settings);
    for file in &mut files.files {
        if let Some(reference) = registry::reference(file)? {
            let name =
                format!("pulled/{}.wasm", inquisitor_manifest::digest(reference.to_string().as_bytes()));
            *file = cache(sources.cache_dir.as_deref(), settings).join(name);
            inquisitor_component_build::write_if_changed(file, &registry::pull(reference).await?)?;
        }
    }
    let catalogue = Catalogue::load(runtime, &files).await;
    for broken in catalogue.broken() {
        // Fail if a plugin from the command line is broken. Otherwise an installed plugin could silently be
        // used in its place.
        let named = |paths: &[PathBuf]| paths.iter().any(|path| broken.source.path() == Some(path));
        if named(&files.files) || named(&sources.plugin_dir) {
            anyhow::bail!("cannot use {} for plugins: {}", broken.name, broken.message);
        }
        print::note(&format!("warning: {} is left out: {}", broken.name, broken.message));
    }
    Ok(Arc::new(catalogue))
}

/// Load the plugins that a manifest names and that are not loaded yet.
pub(crate) async fn load_used(catalogue: &Catalogue, runtime: &Runtime, validated: &Validated) {
    load(catalogue, runtime, |name| validated.names_plugin(name)).await;
}

/// Loads each plugin that is not loaded yet and whose name or alias satisfies `wanted`.
pub(crate) async fn load(catalogue: &Catalogue, runtime: &Runtime, wanted: impl Fn(&str) -> bool) {
    // A built-in plugin compiles in seconds, and needs no note.
    let mut large = catalogue.unloaded();
    large.retain(|name| wanted(name) && shipped::BUILT_IN.iter().all(|built_in| built_in.name != name));
    let loading = catalogue.load_on_demand(runtime, wanted);
    let failed =
        if large.is_empty() { loading.await } else { compiling(runtime, &large.join(", "), loading).await };
    for broken in failed {
        print::note(&format!("warning: {} is left out: {}", broken.name, broken.message));
    }
}

/// Waits for `work`, which may have to compile `plugins`. If a compilation takes long, prints a note that names the
/// plugins. Loading compiled code may take long too on a busy machine, but that does not happen only once.
pub(crate) async fn compiling<T>(runtime: &Runtime, plugins: &str, work: impl Future<Output = T>) -> T {
    let note = format!("note: compiling {plugins}; this happens once, and a large plugin takes a minute");
    noting_when(&note, || runtime.is_compiling(), work).await
}

/// Waits for work, and prints a note if it takes long.
pub(crate) async fn noting_if_slow<T>(text: &str, work: impl Future<Output = T>) -> T {
    noting_when(text, || true, work).await
}

async fn noting_when<T>(text: &str, applies: impl Fn() -> bool, work: impl Future<Output = T>) -> T {
    let note = async {
        loop {
            tokio::time::sleep(SILENCE).await;
            if applies() {
                print::progress(text);
                return std::future::pending().await;
            }
        }
    };
    tokio::select! {
        done = work => done,
        never = note => never,
    }
}

/// Returns the locations of the plugins. The folders come from the command line, or else from the
/// configuration. The shipped plugins are included if neither names a folder, or if the list of folders asks
/// for them.
pub(crate) fn plugin_files(sources: &PluginSources, settings: &Settings) -> PluginFiles {
    let named = if sources.plugin_dir.is_empty() { &settings.plugin_dir } else { &sources.plugin_dir };
    let mut folders: Vec<PathBuf> =
        named.iter().filter(|folder| !shipped::is_meant_by(folder)).cloned().collect();
    let mut built_in = &[][..];
    let mut expected_folder = None;
    if named.is_empty() || named.iter().any(|folder| shipped::is_meant_by(folder)) {
        built_in = shipped::BUILT_IN;
        folders.extend(shipped::folder());
        expected_folder = shipped::folder_to_install_in();
    } else if named.iter().any(|folder| shipped::is_installed_folder(folder)) {
        // That folder has a file for every built-in plugin except the drivers.
        built_in = shipped::drivers();
    }
    PluginFiles { expected_folder, files: sources.plugin.clone(), built_in, folders }
}

/// Finds the device for each serial port that a plan grants. A command-line option takes precedence over the
/// manifest, and the manifest takes precedence over the configuration file.
///
/// # Errors
/// If a port name has no device, or is ambiguous.
pub(crate) fn serial_ports(
    plan: &Plan,
    options: &[SerialPort],
    settings: &Settings,
) -> anyhow::Result<Ports> {
    let asked = plan.asked();
    let mut ports = Vec::new();
    for name in &asked.serial {
        let is_it = |port: &&SerialPort| port.name == *name;
        let lists = [options, asked.serial_devices.as_slice(), settings.serial_port.as_slice()];
        let Some(list) = lists.into_iter().find(|list| list.iter().any(|port| port.name == *name)) else {
            anyhow::bail!(
                "the manifest grants the serial port `{name}`, which has no device; add `--serial-port {name}=/dev/ttyUSB0,9600,8N1`"
            );
        };
        ports.extend(list.iter().filter(is_it).cloned());
    }
    Ok(Ports::new(ports)?)
}

/// An engine with its own conductor.
pub(crate) struct Host {
    pub(crate) conductor: Arc<Conductor>,
    pub(crate) engine: Engine,
}

/// Open the data directory and start an engine on it.
///
/// # Errors
/// If another process holds the directory, or it is not a data directory, or it cannot be used.
pub(crate) async fn open(
    data_dir: &Path,
    runtime: Runtime,
    catalogue: Arc<Catalogue>,
    secrets: AllowedSecrets,
    serial_ports: Ports,
    signer: Option<Arc<Signer>>,
) -> anyhow::Result<Host> {
    let conductor = member_of(ConductorConfig { signer, ..ConductorConfig::new(data_dir, LOCAL) }).await?;
    let config = ExecutorConfig { secrets: Arc::new(secrets), serial_ports, ..ExecutorConfig::new(LOCAL) };
    let executor = LocalExecutor::new(conductor.clone(), runtime, catalogue, config);
    let engine = Engine::new(conductor.clone(), Arc::new(executor), None);
    Ok(Host { conductor, engine })
}

/// Opens an existing data directory. Read-only commands use this function, because they must not create or
/// upgrade a data directory.
///
/// # Errors
/// The same errors as [`open`]. Also fails if the directory does not exist.
pub(crate) async fn existing_conductor(
    data_dir: &Path,
    signer: Option<Arc<Signer>>,
) -> anyhow::Result<Arc<Conductor>> {
    if !data_dir.is_dir() {
        anyhow::bail!("there is no data directory {}", data_dir.display());
    }
    let conductor =
        Conductor::open_existing(ConductorConfig { signer, ..ConductorConfig::new(data_dir, LOCAL) }).await;
    conductor.map(Arc::new).with_context(|| format!("cannot open the data directory {}", data_dir.display()))
}

/// Opens the conductor of a member, which may be standalone or part of a cluster.
///
/// # Errors
/// The same errors as [`open`]. Also fails if the address for connections from other members cannot be used.
pub(crate) async fn member_of(config: ConductorConfig) -> anyhow::Result<Arc<Conductor>> {
    let shown = config.data_dir.display().to_string();
    let has_key = config.vault.has_given_key();
    let conductor =
        Conductor::open(config).await.with_context(|| format!("cannot open the data directory {shown}"))?;
    // A forgotten setting must not silence the receivers of alarms.
    anyhow::ensure!(
        has_key || !conductor.locked_secrets().await?.iter().any(|locked| locked.needs_given_key),
        "the secrets in {shown} are encrypted; set SECRETS_KEY to their key, or to a new key if that one is lost"
    );
    Ok(Arc::new(conductor))
}
