//! The state of a running host, which requests and background duties share.
//!
//! Each part owns its state, and no part depends on [`App`]. The modules that combine several parts
//! (`queries`, `admission`, `duties`) consist of functions that take the [`App`].

mod backups;
mod budgets;
pub mod caches;
pub(crate) mod declared;
mod plan_facts;
mod previews;
mod uplink;
mod watch_locks;

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Gate, Principal};
use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_engine::dispatch::Dispatcher;
use inquisitor_executor::{LeaseWorker, LocalExecutor};
use inquisitor_notices::{PagesAddress, Sender};
use inquisitor_resources::blocking::spawn_blocking;

use crate::capacity::Capacity;
use crate::config::ServerConfig;
use crate::hub::Hub;
use crate::metrics::Metrics;
use crate::plugins::Plugins;
use crate::quota::Quotas;
use crate::ready::Readiness;
use crate::workers::Workers;
pub(crate) use backups::Backups;
pub use budgets::BODY_WEIGHT;
pub(crate) use budgets::Budgets;
use caches::Caches;
pub(crate) use caches::SiteIndex;
use declared::Declared;
pub(crate) use plan_facts::PlanFacts;
pub(crate) use previews::Previews;
pub use uplink::LinkState;
pub(crate) use uplink::Uplink;
use watch_locks::WatchLocks;

/// The parts of a running host. Requests and duties share it behind an [`Arc`].
pub struct App {
    /// The settings.
    pub config: ServerConfig,
    /// The log, the state and the ledger.
    pub(crate) conductor: Arc<Conductor>,
    /// Authenticates and authorizes requests.
    pub gate: Gate,
    /// How much each tenant has stored.
    pub(crate) quotas: Arc<Quotas>,
    pub(crate) capacity: Capacity,
    /// The installed plugins, and uploads.
    pub plugins: Plugins,
    /// The parts that run inquiries.
    pub execution: Execution,
    /// Delivers ledger entries and live events to event streams.
    pub hub: Arc<Hub>,
    /// The metrics for Prometheus.
    pub metrics: Arc<Metrics>,
    pub(crate) readiness: Arc<Readiness>,
    /// The budgets of memory and slots for requests.
    pub budgets: Budgets,
    /// Responses that are reused.
    pub caches: Caches,
    pub(crate) declared: Declared,
    pub(crate) watch_locks: WatchLocks,
    pub(crate) uplink: Uplink,
    /// Lets one backup run at a time.
    pub backups: Backups,
    /// The tasks that listen to brokers for the first messages of sensors that users are adding.
    pub(crate) previews: Previews,
}

/// The parts that run inquiries.
pub struct Execution {
    /// Schedules steps and computes findings.
    pub(crate) engine: Arc<Engine>,
    /// Runs attempts on this host.
    pub executor: Arc<LocalExecutor>,
    pub(crate) dispatcher: Dispatcher,
    /// Runs the attempts that the leader has leased to this host.
    pub(crate) leased: Arc<LeaseWorker>,
    /// The workers that are connected to this member.
    pub(crate) workers: Workers,
}

impl App {
    /// Returns why no step can run in the whole cluster. Only the leader reports that, because only the leader knows how
    /// many steps the other hosts can run.
    pub(crate) fn why_no_step_runs(&self) -> Option<&'static str> {
        self.conductor.leads_in()?;
        if !self.conductor.has_writable_format() {
            return Some(
                "no step runs until all members are upgraded and running; see `inquisitor raft status`",
            );
        }
        if self.execution.engine.step_slots() == 0 {
            return Some("no host takes steps; start or upgrade a worker, or raise MAX_STEPS on the members");
        }
        None
    }

    /// Creates a sender whose notices link to this host's pages.
    pub(crate) fn notice_sender(&self) -> Sender {
        let pages = PagesAddress { url: self.config.link(""), is_stated: self.config.external_url.is_some() };
        Sender::new(self.conductor.clone(), &self.execution.engine, pages)
    }

    /// Waits for one of the tenant's computing slots, then runs long work on a low-priority thread. The slot
    /// stays taken until the work is done, even if the client has disconnected.
    pub async fn in_turn<T: Send + 'static>(
        &self,
        principal: &Principal,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T> {
        let slot = self.budgets.computing.wait(principal.tenant.as_deref(), 1).await;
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
            .map_err(|error| AppError::internal(&error))
    }
}

/// Runs blocking work on a thread that may block.
pub async fn off_thread<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    spawn_blocking(work).await.map_err(|error| AppError::internal(&error))
}
