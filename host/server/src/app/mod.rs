//! The state of a running host, which requests and background duties share.
//!
//! Each part owns its state, and none of them knows [`App`]. The modules that combine parts (`queries`, `admission`, `duties`,
//! `api`) are functions over it.

mod backups;
mod budgets;
pub(crate) mod caches;
pub(crate) mod declared;

use std::collections::VecDeque;
use std::sync::Arc;

use caches::Caches;
use declared::Declared;
use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_engine::dispatch::Dispatcher;
use inquisitor_executor::{LeaseWorker, LocalExecutor};
use inquisitor_resources::blocking::spawn_blocking;
use tokio_util::task::AbortOnDropHandle;

use crate::config::ServerConfig;
use crate::gate::{Gate, Principal};
use crate::hub::Hub;
use crate::metrics::Metrics;
use crate::plugins::Plugins;
use crate::problem::{Problem, Result};
use crate::quota::Quotas;
use crate::ready::Readiness;
use crate::workers::Workers;

pub(crate) use backups::Backups;
pub(crate) use budgets::Budgets;

/// The parts of a running host. Handlers get it as axum's state, behind an [`Arc`].
pub(crate) struct App {
    pub(crate) config: ServerConfig,
    pub(crate) conductor: Arc<Conductor>,
    pub(crate) gate: Gate,
    pub(crate) quotas: Arc<Quotas>,
    pub(crate) plugins: Plugins,
    pub(crate) execution: Execution,
    pub(crate) hub: Arc<Hub>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) readiness: Arc<Readiness>,
    pub(crate) budgets: Budgets,
    pub(crate) caches: Caches,
    pub(crate) declared: Declared,
    pub(crate) backups: Backups,
    /// The tasks that listen to brokers for sensors that are being added, the newest first.
    pub(crate) listeners: parking_lot::Mutex<VecDeque<AbortOnDropHandle<()>>>,
}

/// The parts that run inquiries.
pub(crate) struct Execution {
    pub(crate) engine: Arc<Engine>,
    pub(crate) executor: Arc<LocalExecutor>,
    pub(crate) dispatcher: Dispatcher,
    /// Attempts that run here for the leader.
    pub(crate) leased: Arc<LeaseWorker>,
    pub(crate) workers: Workers,
}

/// What to tell users while [`Engine::step_slots`] is zero.
pub(crate) const NO_SLOTS: &str = "no host takes steps; start a worker, or raise MAX_STEPS on the members";

impl App {
    /// Do long work on threads of low priority, when it is the tenant's turn. The slot stays taken until the work is done, even
    /// if the client has gone.
    pub(crate) async fn in_turn<T: Send + 'static>(
        &self,
        principal: &Principal,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T> {
        let slot = self.budgets.computing.wait(principal.sees(), 1).await;
        let work = move || {
            let _held = slot;
            work()
        };
        self.execution
            .executor
            .host()
            .threads
            .spawn_blocking(work)
            .await
            .map_err(|error| Problem::internal(&error))
    }
}

/// Run blocking work on a thread of its own.
pub(crate) async fn off_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    spawn_blocking(work).await.map_err(|error| Problem::internal(&error))
}
