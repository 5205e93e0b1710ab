//! A worker: a host without Raft and without data. It passes requests on to the members, and runs steps for their leader.
//!
//! This file starts and stops the worker. `routes` has the few routes that the worker answers itself, `proxy`
//! passes on all others, and `tunnels` holds its connections to the members' API.

mod proxy;
mod routes;
mod tunnels;

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use inquisitor_app::config::ServerConfig;
use inquisitor_app::duties::{CLOSING, addresses};
use inquisitor_app::metrics::WorkerMetrics;
use inquisitor_app::start::StartError;
use inquisitor_executor::{ExecutorConfig, LeaseWorker, LocalExecutor};
use inquisitor_leases::STATUS_EVERY;
use inquisitor_leases::worker::{LeaderStore, Members, take_steps};
use inquisitor_os::service;
use inquisitor_peer::{Address, Credentials, MemberName};
use inquisitor_runtime::Runtime;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::AbortOnDropHandle;

use self::routes::Worker;
use crate::error::ServerError;
use crate::listen::{self, Tls};
use crate::yielding::Yielding;

/// The parts of a worker.
pub struct WorkerParts {
    /// The worker's name.
    pub name: MemberName,
    /// The credentials with which the worker authenticates to members.
    pub credentials: Credentials,
    /// The names of some members, with the addresses of their Raft ports. The worker discovers the other
    /// members through them.
    pub members: Vec<(MemberName, Address)>,
    /// The sandbox.
    pub runtime: Runtime,
    /// Settings of the executor. The worker fills in the executor's threads and the folder for file sources.
    pub executor: ExecutorConfig,
    /// Called with the address once the worker listens.
    pub on_listening: Box<dyn FnOnce(SocketAddr) + Send>,
}

/// Runs a worker until `shutdown` completes. The worker then finishes its requests and steps within
/// [`ServerConfig::shutdown_timeout`], and returns any unfinished steps to the leader.
///
/// # Errors
/// If the configuration cannot be used, or the address is not free.
pub fn serve_worker(
    config: ServerConfig,
    parts: WorkerParts,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<(), ServerError>> {
    Box::pin(async move {
        let WorkerParts { name, credentials, members, runtime, mut executor, on_listening } = parts;
        let listening = listen::bind(&config).await?;
        let yielding = Yielding::start().map_err(ServerError::Threads)?;
        executor.low_priority = yielding.handle();
        executor.substrate_root = config.base_dir().map(Path::to_owned);
        let store = Arc::<LeaderStore>::default();
        // The catalogue is empty: each plugin is fetched by its digest when a step needs it.
        let executor = Arc::new(LocalExecutor::new(store.clone(), runtime, Arc::default(), executor));
        let metrics = WorkerMetrics::new().map_err(StartError::Metrics)?;
        let worker = Arc::new(Worker {
            proxy: proxy::Proxy::new(Members::new(name, credentials, members)),
            leased: LeaseWorker::new(executor.clone(), metrics.common.clone()),
            executor,
            metrics,
        });
        worker.leased.open();

        let address = listening.address;
        let tls = listening.tls.clone();
        let (stop, stopping) = watch::channel(false);
        let (_, no_tunnels) = mpsc::channel(1);
        let server = AbortOnDropHandle::new(tokio::spawn(listen::run(
            listening,
            no_tunnels,
            routes::service(worker.clone()),
            stopping,
        )));
        let _duties =
            AbortOnDropHandle::new(tokio::spawn(duties(worker.clone(), config.own_names.clone(), tls)));
        let mut steps =
            AbortOnDropHandle::new(tokio::spawn(steps(worker.clone(), store, worker.proxy.stopping.clone())));
        on_listening(address);
        service::notify(service::State::Ready);

        shutdown.await;
        let patience = config.shutdown_timeout.saturating_sub(CLOSING);
        tracing::info!(patience_s = patience.as_secs_f64(), steps = worker.leased.running(), "stopping");
        service::notify(service::State::Stopping);
        worker.proxy.stopping.cancel();
        stop.send_replace(true);
        let (served, finished) = tokio::join!(timeout(patience, server), timeout(patience, &mut steps));
        if served.is_err() {
            tracing::warn!("requests were under way for longer than the time to stop, and were cut off");
        }
        if finished.is_err() {
            worker.leased.stop(Duration::ZERO).await;
            // Wait briefly while the unfinished steps are returned to the leader. If the leader is not
            // notified in time, it treats those steps as lost.
            let _ = timeout(CLOSING, steps).await;
        }
        let _ = timeout(CLOSING, worker.executor.shut_down()).await;
        Ok(())
    })
}

async fn steps(worker: Arc<Worker>, store: Arc<LeaderStore>, stop: CancellationToken) {
    take_steps(&worker.proxy.members, &store, worker.leased.clone(), &stop).await;
}

/// Runs the worker's background tasks. Never returns.
async fn duties(worker: Arc<Worker>, own_names: Vec<String>, tls: Option<Arc<Tls>>) {
    let members = &worker.proxy.members;
    let known = || members.known().iter().map(|(_, address)| address.to_string()).collect();
    let certificates = async {
        if let Some(tls) = tls {
            tls.follow(&worker.metrics.common).await;
        }
    };
    tokio::join!(
        members.follow(),
        addresses::follow(worker.executor.host().egress.networks(), &own_names, known),
        follow_reports(&worker),
        certificates,
        service::feed_watchdog(),
    );
}

/// Adopts the leader's plugin labels for the metrics, and logs whenever the worker's readiness changes.
async fn follow_reports(worker: &Worker) {
    let mut was_ready = false;
    loop {
        if let Some(leader) = worker.proxy.members.leader() {
            worker.metrics.label_plugins(&leader.report.plugins);
        }
        let reasons = worker.obstacles();
        match (std::mem::replace(&mut was_ready, reasons.is_empty()), reasons.is_empty()) {
            (false, true) => tracing::info!("ready"),
            (true, false) => tracing::info!(reasons = reasons.join("; "), "requests should go elsewhere"),
            _ => {}
        }
        sleep(if was_ready { STATUS_EVERY } else { STATUS_EVERY / 10 }).await;
    }
}
