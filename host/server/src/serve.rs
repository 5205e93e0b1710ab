//! How a host starts, and how it stops.
//!
//! Start:
//! 1. Listen, so that the address is known and `/health` answers.
//! 2. Load the plugins of the host's folders, which may have to be compiled, and the uploaded ones.
//! 3. Continue unfinished inquiries, and follow the declared manifests.
//! 4. Become ready.
//!
//! Stop, within [`ServerConfig::shutdown_timeout`]: stop being ready, take nothing new, end the streams of events, let
//! requests and steps finish, close the stores.

use std::cell::Cell;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::future::BoxFuture;
use inquisitor_conductor::{Conductor, ConductorError, MIN_SWEEP_AGE};
use inquisitor_engine::Engine;
use inquisitor_engine::dispatch::{DispatchConfig, Dispatcher};
use inquisitor_executor::catalogue::{Catalogue, PluginFiles};
use inquisitor_executor::{ExecutorConfig, LeaseWorker, LocalExecutor};
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::execution::Worker;
use inquisitor_peer::Tunnel;
use inquisitor_policy::PluginRecord;
use inquisitor_runtime::Runtime;
use sd_notify::NotifyState;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::app::caches::Caches;
use crate::app::declared::Declared;
use crate::app::{App, Backups, Budgets, Execution};
use crate::config::ServerConfig;
use crate::duties::{addresses, declared, expiry, leadership, readiness, retention};
use crate::error::ServerError;
use crate::gate::{self, Gate};
use crate::hub::Hub;
use crate::listen::{self, Tls};
use crate::metrics::Metrics;
use crate::plugins::{Plugins, Uploads};
use crate::quota::{self, Quotas};
use crate::ready::Readiness;
use crate::systemd::{self, notify};
use crate::workers::{MemberParts, Workers};
use crate::yielding::Yielding;
use crate::{api, notices, pages};

type Result<T, E = ServerError> = std::result::Result<T, E>;

/// How often unused blobs are deleted. Each sweep writes the state to its file.
const SWEEP_EVERY: Duration = Duration::from_secs(300);
/// Tunnels of workers that may wait for the accept loop.
const WAITING_TUNNELS: usize = 1024;
/// Pause before a plugin that could not be loaded is tried again. Doubles each time, up to [`MAX_PLUGIN_RETRY_PAUSE`].
const RETRY_PLUGINS: Duration = Duration::from_secs(1);
/// The longest of these pauses.
const MAX_PLUGIN_RETRY_PAUSE: Duration = Duration::from_secs(300);
/// The part of the time to stop that is kept for closing the ledger and the stores.
pub(crate) const CLOSING: Duration = Duration::from_secs(2);

/// The parts of a host. The server takes them over: it drives the inquiries, and closes the conductor when it stops.
pub struct Parts {
    /// The opened conductor.
    pub conductor: Arc<Conductor>,
    /// The sandbox.
    pub runtime: Runtime,
    /// The plugins that ship with the host. It already listens while they are loaded. Uploaded ones are added.
    pub plugins: PluginFiles,
    /// Settings of the executor. The server sets its folders, its storage and its threads.
    pub executor: ExecutorConfig,
    /// The data directory that the conductor was opened on. Incoming uploads are written below it. So are reports that
    /// manifests write to files, unless [`ServerConfig::artifact_dir`] is set.
    pub data_dir: PathBuf,
    /// Called with the address once the host listens. For port 0 it has the port that the system chose.
    pub on_listening: Option<Box<dyn FnOnce(SocketAddr) + Send>>,
}

/// The folder for incoming uploads, in the data directory. It is emptied when a host starts.
pub const INCOMING: &str = "incoming";

/// Serve until `shutdown` is done, then stop in good order and close the conductor.
///
/// # Errors
/// If the configuration cannot be used, the address is not free, or a plugin of [`PluginFiles::files`] cannot be loaded. A
/// host that is ready ends only by `shutdown`, or if consensus ends ([`ServerError::Stopped`]).
pub fn serve(
    config: ServerConfig,
    parts: Parts,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<()>> {
    Box::pin(async move {
        let conductor = parts.conductor.clone();
        let served = run(config, parts, shutdown).await;
        conductor.shutdown().await;
        served
    })
}

async fn run(config: ServerConfig, mut parts: Parts, shutdown: BoxFuture<'static, ()>) -> Result<()> {
    if config.api_key.is_none() && !config.http_listen.ip().is_loopback() {
        return Err(ServerError::OpenToStrangers { address: config.http_listen });
    }
    if config.api_key.is_none() && config.worker_credentials.is_some() {
        return Err(ServerError::WorkersWithoutKey);
    }
    config.warnings().iter().for_each(|warning| tracing::warn!("{warning}"));
    let listening = listen::bind(&config).await?;
    let (address, tls) = (listening.address, listening.tls.clone());
    let on_listening = parts.on_listening.take();
    let plugins = std::mem::take(&mut parts.plugins);
    let yielding = Yielding::start().map_err(ServerError::Threads)?;
    parts.executor.low_priority = yielding.handle();
    let (new_tunnels, tunnels) = mpsc::channel(WAITING_TUNNELS);
    // With port 0, links need the port that the system chose.
    let app = build(ServerConfig { http_listen: address, ..config }, parts, new_tunnels)?;

    let (stop, stopping) = watch::channel(false);
    let server = tokio::spawn(listen::run(
        listening,
        tunnels,
        api::service(app.clone(), pages::routes(&app)),
        stopping,
    ));
    tracing::info!("the pages are at {}", app.config.link("/"));
    if let Some(tell) = on_listening {
        tell(address);
    }

    let host = Host { app, server, stop, ended: CancellationToken::new(), tasks: TaskTracker::new() };
    host.follow(tls);
    let conductor = host.app.conductor.clone();
    let served = async {
        host.begin(&plugins).await?;
        // Without consensus nothing can be recorded, so the host does not wait for what is under way.
        Err(ServerError::Stopped(conductor.failed().await))
    };
    let ended = tokio::select! {
        ended = served => ended,
        () = shutdown => Ok(()),
    };
    let patience =
        if matches!(ended, Err(ServerError::Stopped(_))) { Duration::ZERO } else { host.patience() };
    host.finish(patience).await;
    ended
}

fn build(config: ServerConfig, parts: Parts, tunnels: mpsc::Sender<Tunnel>) -> Result<Arc<App>> {
    let Parts { conductor, runtime, plugins: _, mut executor, data_dir, on_listening: _ } = parts;
    let catalogue = Arc::new(Catalogue::default());
    let incoming = data_dir.join(INCOMING);
    let uploads =
        Uploads::new(incoming.clone()).map_err(|error| ServerError::Folder { path: incoming, error })?;
    // Without this root, manifests could write wherever this process may.
    let artifacts = config.artifact_dir.clone().unwrap_or_else(|| data_dir.join("artifacts"));
    std::fs::create_dir_all(&artifacts)
        .map_err(|error| ServerError::Folder { path: artifacts.clone(), error })?;
    executor.running_dir = Some(data_dir.join("running"));
    executor.substrate_root = config.base_dir().map(Path::to_owned);
    let quotas = Arc::new(Quotas::new(conductor.clone(), data_dir.clone()));
    executor.storage = Some(quotas.clone());

    let metrics = Metrics::new().map_err(ServerError::Metrics)?;
    let budgets = Budgets::new(config.max_requests, runtime.memory().whole());
    let hub = Hub::new(config.max_event_streams, budgets.responses.clone());
    let executor =
        Arc::new(LocalExecutor::new(conductor.clone(), runtime.clone(), catalogue.clone(), executor));
    let engine = Arc::new(Engine::new(conductor.clone(), executor.clone(), Some(artifacts)));
    let observer = Arc::new(Observers { metrics: metrics.clone(), hub: hub.clone() });
    let leased = LeaseWorker::new(executor.clone(), metrics.clone());
    let worker: Arc<dyn Worker> = leased.clone();
    conductor.run_steps_with(&worker);
    let max_body_bytes = config.max_body_bytes.min(listen::largest_body(&budgets.bodies));
    let config = ServerConfig { max_body_bytes, ..config };
    let dispatch = DispatchConfig { max_running: config.max_running, ..DispatchConfig::default() };
    let dispatcher = Dispatcher::new(engine.clone(), observer, dispatch);
    let readiness = Arc::<Readiness>::default();
    let for_workers = MemberParts {
        conductor: conductor.clone(),
        pool: engine.pool().clone(),
        quotas: quotas.clone(),
        readiness: readiness.clone(),
        metrics: metrics.clone(),
        tunnels,
        asked: Default::default(),
    };
    let workers = Workers::new(config.worker_credentials.clone(), for_workers);
    Ok(Arc::new(App {
        gate: Gate::new(&config, conductor.clone(), metrics.clone()),
        plugins: Plugins::new(catalogue, runtime, uploads, readiness.clone()),
        execution: Execution { engine, executor, dispatcher, leased, workers },
        caches: Caches::default(),
        listeners: Default::default(),
        declared: Declared::default(),
        backups: Backups::new(&data_dir),
        config,
        conductor,
        quotas,
        hub,
        metrics,
        readiness,
        budgets,
    }))
}

struct Observers {
    metrics: Arc<Metrics>,
    hub: Arc<Hub>,
}

impl Observer for Observers {
    fn event(&self, inquiry: &str, event: Event) {
        self.metrics.event(inquiry, event.clone());
        self.hub.event(inquiry, event);
    }
}

struct Host {
    app: Arc<App>,
    server: tokio::task::JoinHandle<()>,
    /// `true`: the server takes nothing new.
    stop: watch::Sender<bool>,
    /// Cancelled to end the tasks that run beside the server.
    ended: CancellationToken,
    tasks: TaskTracker,
}

impl Host {
    /// Start the tasks that run beside the server from the beginning.
    fn follow(&self, tls: Option<Arc<Tls>>) {
        let app = &self.app;
        self.spawn(app.hub.clone().follow(app.conductor.clone()));
        self.spawn(every(gate::WINDOW, app.clone(), async |app| app.gate.flush().await));
        self.spawn(every(gate::LEARNS_KEYS_EVERY, app.clone(), async |app| app.gate.learn_keys().await));
        self.spawn(follow_members(app.clone()));
        self.spawn(retention::follow(app.clone()));
        self.spawn(every(quota::EVERY, app.clone(), async |app| app.quotas.measure().await));
        self.spawn(every(SWEEP_EVERY, app.clone(), async |app| sweep(&app.conductor).await));
        self.spawn(every(SWEEP_EVERY, app.clone(), async |app| expiry::run(app).await));
        if let Some(tls) = tls {
            let metrics = app.metrics.clone();
            self.spawn(async move { tls.follow(&metrics).await });
        }
        self.spawn(systemd::feed_watchdog());
    }

    /// Load the plugins, continue unfinished inquiries, and become ready.
    async fn begin(&self, plugins: &PluginFiles) -> Result<()> {
        let app = &self.app;
        let mut changes = app.hub.registry_changes();
        load_plugins(app, plugins).await?;
        if lacks_plugins(app) {
            self.spawn(load_missing(app.clone(), plugins.clone()));
        }
        let mut broken = sync_plugins(app, &[]).await;
        let following = app.clone();
        self.spawn(async move {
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
                broken = sync_plugins(&following, &broken).await;
            }
        });
        // Created keys are not accepted before.
        app.gate.learn_keys().await;
        // Measure before instruments bring more: a tenant may have no room.
        app.quotas.measure().await;
        app.execution.leased.open();
        self.spawn(leadership::follow(app.clone()));
        app.readiness.serving();
        // No manifest is validated before the host serves.
        self.spawn(declared::follow(app.clone()));
        notify(&[NotifyState::Ready]);
        self.spawn(readiness::follow(app.clone()));
        Ok(())
    }

    /// How long requests and steps may take to finish when the host is told to stop.
    fn patience(&self) -> Duration {
        self.app.config.shutdown_timeout.saturating_sub(CLOSING)
    }

    async fn finish(self, patience: Duration) {
        let (Self { app, server, stop, ended, tasks }, began) = (self, Instant::now());
        tracing::info!(patience_s = patience.as_secs_f64(), "stopping");
        notify(&[NotifyState::Stopping]);
        app.readiness.stopping();
        app.hub.close();
        let abort = server.abort_handle();
        let drained = async {
            app.execution.workers.until_told().await;
            stop.send_replace(true);
            server.await
        };
        let (served, (), ()) = tokio::join!(
            tokio::time::timeout(patience, drained),
            app.execution.dispatcher.stop(patience),
            app.execution.leased.stop(patience)
        );
        if served.is_err() {
            // Aborting the accept loop ends its connections.
            abort.abort();
            tracing::warn!("requests were under way for longer than the time to stop, and were cut off");
        }
        ended.cancel();
        tasks.close();
        if tokio::time::timeout(CLOSING, tasks.wait()).await.is_err() {
            tracing::warn!("something that runs beside the server did not end in time");
        }
        if app.conductor.leads_in().is_some() {
            let left = patience.saturating_sub(began.elapsed());
            notices::send_verdicts(app.conductor.clone(), &app.execution.engine, left.min(CLOSING)).await;
        }
        if tokio::time::timeout(CLOSING, app.gate.flush()).await.is_err() {
            tracing::warn!("the last refusals could not be recorded");
        }
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        let ended = self.ended.clone();
        self.tasks.spawn(async move {
            tokio::select! {
                () = task => {}
                () = ended.cancelled() => {}
            }
        });
    }
}

/// Do something every `period`, the first time after one `period`.
async fn every(period: Duration, app: Arc<App>, work: impl AsyncFn(&App)) {
    loop {
        tokio::time::sleep(period).await;
        work(&app).await;
    }
}

/// Load the plugins that come with the host.
async fn load_plugins(app: &App, plugins: &PluginFiles) -> Result<()> {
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
        // A plugin that was named must not be replaced by another without notice.
        if let Some(path) = plugins.files.iter().find(|path| broken.source.path() == Some(path.as_path())) {
            return Err(ServerError::Plugin { path: path.clone(), message: broken.message });
        }
        tracing::warn!(plugin = broken.name, "a plugin is left out: {}", broken.message);
    }
    Ok(())
}

/// Whether plugins that ship with the host could not be loaded. The host is not ready then.
fn lacks_plugins(app: &App) -> bool {
    let missing = app.plugins.catalogue.broken().into_iter().filter(|broken| broken.of_host);
    let missing: Vec<String> = missing.map(|broken| broken.name).collect();
    let lacks = !missing.is_empty();
    app.readiness.lacks(missing);
    lacks
}

/// Load the plugins that ship with the host again and again, until none is missing.
async fn load_missing(app: Arc<App>, plugins: PluginFiles) {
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
async fn sync_plugins(app: &App, known: &[String]) -> Vec<String> {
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

async fn follow_members(app: Arc<App>) {
    let members = || app.conductor.members().into_iter().map(|member| member.address).collect();
    addresses::follow(app.execution.executor.host().egress.networks(), &app.config.own_names, members).await;
}

async fn sweep(conductor: &Conductor) {
    match conductor.sweep_blobs(MIN_SWEEP_AGE).await {
        Ok(swept) if swept.deleted > 0 => {
            tracing::info!(
                blobs = swept.deleted,
                bytes = swept.bytes,
                "blobs that nothing names were deleted"
            );
        }
        // The member is behind, or makes a backup: the next sweep does the work.
        Ok(_) | Err(ConductorError::Sweep(_)) => {}
        Err(error) => {
            let error = &error as &dyn std::error::Error;
            tracing::warn!(error, "blobs that nothing names could not be looked for");
        }
    }
}
