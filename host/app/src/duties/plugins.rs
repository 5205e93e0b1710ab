//! Loads the plugins that ship with the host and the uploaded ones, and tries again with those that fail.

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
/// The longest of these pauses.
const MAX_PLUGIN_RETRY_PAUSE: Duration = Duration::from_secs(300);

/// Load the plugins that come with the host.
pub(super) async fn load_plugins(app: &App, plugins: &PluginFiles) -> Result<(), StartError> {
    let uploaded = app.conductor.registry().plugins().count();
    let told = Cell::new(Instant::now());
    let tell = move |loaded, of| {
        app.readiness.loaded(loaded, of + uploaded);
        // Loading takes milliseconds, unless a plugin has to be compiled.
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

/// Load the plugins that ship with the host again and again, until none is missing.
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

/// Load the uploaded plugins of the registry, whichever member accepted them, and drop removed ones. Returns what is wrong
/// with those that cannot be loaded. Problems in `known` are not logged again.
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

/// Keeps the uploaded plugins as the registry has them. `broken` has the problems of those that could not be loaded so far.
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
            // The component may be on a member that could not be reached yet.
            match tokio::time::timeout(pause, changed).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return,
                Err(_) => pause = (2 * pause).min(MAX_PLUGIN_RETRY_PAUSE),
            }
        }
        broken = sync_plugins(&app, &broken).await;
    }
}
