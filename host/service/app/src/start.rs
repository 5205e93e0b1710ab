//! Builds the state of a host.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use inquisitor_access::gate::{Gate, GateConfig};
use inquisitor_access::provider::Provider;
use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_engine::dispatch::{DispatchConfig, Dispatcher};
use inquisitor_executor::catalogue::Catalogue;
use inquisitor_executor::{ExecutorConfig, LeaseWorker, LocalExecutor};
use inquisitor_journal::PresentSource;
use inquisitor_journal::events::{Event, Observer};
use inquisitor_journal::execution::Worker;
use inquisitor_peer::Tunnel;
use inquisitor_runtime::Runtime;
use inquisitor_values::InquiryId;
use tokio::sync::mpsc;

use crate::capacity::Capacity;
use crate::config::ServerConfig;
use crate::hub::Hub;
use crate::metrics::Metrics;
use crate::plugins::{Plugins, Uploads};
use crate::quota::Quotas;
use crate::ready::Readiness;
use crate::state::caches::Caches;
use crate::state::declared::Declared;
use crate::state::{App, Backups, Budgets, Execution, Previews, Uplink};
use crate::workers::{MemberParts, Workers};

/// The parts from which an [`App`] is built.
pub struct AppParts {
    /// The opened conductor.
    pub conductor: Arc<Conductor>,
    /// The sandbox.
    pub runtime: Runtime,
    /// Settings of the executor. [`build`] sets its folders and its storage.
    pub executor: ExecutorConfig,
    /// The data directory that the conductor was opened on.
    pub data_dir: PathBuf,
    /// The channel for new tunnels, which are the connections over which workers forward requests.
    pub tunnels: mpsc::Sender<Tunnel>,
}

/// Why the state of a host cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A folder cannot be used.
    #[error("{}: {error}", path.display())]
    Folder {
        /// The folder.
        path: PathBuf,
        /// What is wrong.
        error: std::io::Error,
    },
    /// A plugin file that the configuration names cannot be used.
    #[error("cannot use {} for plugins: {message}", path.display())]
    Plugin {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        message: String,
    },
    /// A metric is declared incorrectly, which is a bug.
    #[error("the metrics cannot be made: {0}")]
    Metrics(prometheus::Error),
}

/// The folder for incoming uploads, in the data directory. It is emptied when a host starts.
pub const INCOMING: &str = "incoming";

/// Puts the state of a host together. Nothing runs until its duties are started.
///
/// # Errors
/// If a folder cannot be used.
pub fn build(config: ServerConfig, parts: AppParts) -> Result<Arc<App>, StartError> {
    let AppParts { conductor, runtime, mut executor, data_dir, tunnels } = parts;
    let catalogue = Arc::new(Catalogue::default());
    let incoming = data_dir.join(INCOMING);
    let uploads =
        Uploads::new(incoming.clone()).map_err(|error| StartError::Folder { path: incoming, error })?;
    // Always set a root folder for reports. Otherwise a manifest could write its reports to any path that is
    // writable for this process.
    let artifacts = config.artifact_dir.clone().unwrap_or_else(|| data_dir.join("artifacts"));
    std::fs::create_dir_all(&artifacts)
        .map_err(|error| StartError::Folder { path: artifacts.clone(), error })?;
    executor.running_dir = Some(data_dir.join("running"));
    executor.substrate_root = config.base_dir().map(Path::to_owned);
    let quotas = Arc::new(Quotas::new(conductor.clone(), data_dir.clone()));
    executor.storage = Some(quotas.clone());

    let metrics = Metrics::new().map_err(StartError::Metrics)?;
    let budgets = Budgets::new(config.max_requests, runtime.memory().whole());
    let hub = Hub::new(config.max_event_streams, budgets.responses.clone());
    let executor =
        Arc::new(LocalExecutor::new(conductor.clone(), runtime.clone(), catalogue.clone(), executor));
    let engine = Arc::new(Engine::new(conductor.clone(), executor.clone(), Some(artifacts)));
    let present_source: Arc<dyn PresentSource> = engine.clone();
    conductor.serve_present_findings(&present_source);
    let observer = Arc::new(Observers { metrics: metrics.clone(), hub: hub.clone() });
    let leased = LeaseWorker::new(executor.clone(), metrics.clone());
    let worker: Arc<dyn Worker> = leased.clone();
    conductor.run_steps_with(&worker);
    let max_body_bytes = config.max_body_bytes.min(budgets.largest_body());
    if max_body_bytes < config.max_body_bytes {
        tracing::info!(
            max_body_bytes,
            "the host's memory limits request bodies to less than --max-body-size"
        );
    }
    let config = ServerConfig { max_body_bytes, ..config };
    let dispatch = DispatchConfig { max_running: config.max_running };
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
    let gate_config = GateConfig {
        api_key: config.api_key.clone(),
        previous_api_key: config.previous_api_key.clone(),
        provider: config.provider.clone().map(|provider| Provider::new(provider, executor.clone())),
    };
    let mib_of_watches = runtime.memory().whole() * 2 / 3;
    // The plan is at most a quarter of a small watch. Its driver shares it with the cache.
    conductor.cache_plans((mib_of_watches << 20) / 4);
    Ok(Arc::new(App {
        watch_locks: Default::default(),
        capacity: Capacity::new(mib_of_watches),
        gate: Gate::new(gate_config, conductor.clone(), metrics.denials.clone()),
        plugins: Plugins::new(catalogue, runtime, uploads, readiness.clone()),
        execution: Execution { engine, executor, dispatcher, leased, workers },
        caches: Caches::default(),
        previews: Previews::default(),
        declared: Declared::default(),
        uplink: Uplink::default(),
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
    fn event(&self, inquiry: &InquiryId, event: Event) {
        self.metrics.event(inquiry, event.clone());
        self.hub.event(inquiry, event);
    }
}
