//! Loads the built-in and the uploaded plugins, and retries the plugins that fail to load.

use std::cell::Cell;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_executor::catalogue::PluginFiles;
use inquisitor_policy::PluginRecord;
use tokio::sync::watch;

use crate::start::StartError;
use crate::state::App;

/// Pause before a plugin that could not be loaded is tried again. Doubles each time, up to [`MAX_PLUGIN_RETRY_PAUSE`].
const RETRY_PLUGINS: Duration = Duration::from_secs(1);
/// The longest pause between two attempts to load a plugin.
const MAX_PLUGIN_RETRY_PAUSE: Duration = Duration::from_secs(300);

/// Loads the plugins that ship with the host.
pub(super) async fn load_plugins(app: &App, plugins: &PluginFiles) -> Result<(), StartError> {
    let uploaded = app.conductor.registry().plugins().count();
    let told = Cell::new(Instant::now());
    let tell = move |loaded, of| {
        app.readiness.loaded(loaded, of + uploaded);
        // Log progress only when loading is slow. Loading takes milliseconds, unless a plugin has to be
        // compiled.
        if told.get().elapsed() > Duration::from_millis(500) {
            told.set(Instant::now());
            tracing::info!(loaded, of, "compiling plugins, which is done once");
        }
    };
    app.plugins.catalogue.load_files(&app.plugins.runtime, plugins, tell).await;
    for broken in app.plugins.catalogue.broken() {
        // Fail if an explicitly named plugin file is broken. Otherwise another plugin could silently be used
        // in its place.
        if let Some(path) = plugins.files.iter().find(|path| broken.source.path() == Some(path.as_path())) {
            return Err(StartError::Plugin { path: path.clone(), message: broken.message });
        }
        tracing::warn!(plugin = broken.name, "a plugin is left out: {}", broken.message);
    }
    Ok(())
}

/// Records which shipped plugins failed to load, and returns whether there are any. The host is not ready
/// while some are missing.
pub(super) fn lacks_plugins(app: &App) -> bool {
    let missing = app.plugins.catalogue.broken().into_iter().filter(|broken| broken.of_host);
    let missing: Vec<String> = missing.map(|broken| broken.name).collect();
    let lacks = !missing.is_empty();
    app.readiness.lacks(missing);
    lacks
}

/// Retries loading the built-in plugins until all of them are loaded.
pub(super) async fn load_missing(app: Arc<App>, plugins: PluginFiles) {
    let mut pause = RETRY_PLUGINS;
    loop {
        tokio::time::sleep(pause).await;
        app.plugins.catalogue.load_files(&app.plugins.runtime, &plugins, |_, _| {}).await;
        if !lacks_plugins(&app) {
            return;
        }
        pause = (2 * pause).min(MAX_PLUGIN_RETRY_PAUSE);
    }
}

/// Loads the uploaded plugins that the registry lists, including those that were uploaded through another
/// member, and unloads removed plugins. Returns an error message for each plugin that cannot be loaded. Each
/// message is also logged, unless it is already in `known`.
pub(super) async fn sync_plugins(app: &App, known: &[String]) -> Vec<String> {
    let records: Vec<PluginRecord> = app.conductor.registry().plugins().cloned().collect();
    let mut problems = Vec::new();
    for broken in app.plugins.catalogue.sync(&app.plugins.runtime, &*app.conductor, &records).await {
        let problem = format!("{}: {}", broken.name, broken.message);
        if !known.contains(&problem) {
            tracing::error!(
                plugin = broken.name,
                error = broken.message,
                "an uploaded plugin cannot be loaded; it is tried again"
            );
        }
        problems.push(problem);
    }
    app.metrics.plugins(&app.plugins.catalogue.installed());
    problems
}

/// Keeps the loaded plugins in sync with the uploads in the registry. `broken` holds the error messages of
/// the plugins that have failed to load so far.
pub(super) async fn follow_uploads(
    app: Arc<App>,
    mut changes: watch::Receiver<u64>,
    mut broken: Vec<String>,
) {
    let mut pause = RETRY_PLUGINS;
    loop {
        let changed = changes.changed();
        if broken.is_empty() {
            pause = RETRY_PLUGINS;
            if changed.await.is_err() {
                return;
            }
        } else {
            // Retry even if the registry does not change, because the component may be on a member that was
            // unreachable.
            match tokio::time::timeout(pause, changed).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return,
                Err(_) => pause = (2 * pause).min(MAX_PLUGIN_RETRY_PAUSE),
            }
        }
        broken = sync_plugins(&app, &broken).await;
    }
}
