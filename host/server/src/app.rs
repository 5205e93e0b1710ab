//! What every handler shares.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_conductor::Conductor;
use inquisitor_engine::Engine;
use inquisitor_engine::catalogue::Catalogue;
use inquisitor_engine::dispatch::Dispatcher;
use inquisitor_engine::journal::{Applied, Command, Journal as _};
use inquisitor_runtime::Runtime;
use inquisitor_runtime::network::Networks;
use inquisitor_runtime::shares::Shares;
use tokio::sync::Semaphore;

use crate::api::events::StepNames;
use crate::api::inquiries::EndedAnswers;
use crate::api::large::LargeAnswers;
use crate::api::measurements::Measurements;
use crate::api::uploads::Uploads;
use crate::config::ServerConfig;
use crate::declared::Declared;
use crate::gate::{Gate, Permit};
use crate::hub::Hub;
use crate::listen;
use crate::metrics::Metrics;
use crate::problem::{Kind, Problem, Result};
use crate::quota::Stored;
use crate::ready::Readiness;
use crate::worker::Leased;

/// How long a request waits for large plugins. If they were compiled before, they load within this time.
const COMPILED_CODE_LOADS: Duration = Duration::from_secs(3);

/// The parts of a running host. Handlers get it as axum's state, behind an [`Arc`].
pub(crate) struct App {
    pub(crate) config: ServerConfig,
    pub(crate) conductor: Arc<Conductor>,
    pub(crate) runtime: Runtime,
    pub(crate) catalogue: Arc<Catalogue>,
    pub(crate) engine: Arc<Engine>,
    pub(crate) dispatcher: Dispatcher,
    /// Attempts that run here for the leader.
    pub(crate) leased: Arc<Leased>,
    pub(crate) gate: Gate,
    pub(crate) hub: Arc<Hub>,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) readiness: Readiness,
    /// Places for requests that are answered at once.
    pub(crate) requests: Shares,
    /// Places to compile manifests that take long.
    pub(crate) compiling: Shares,
    /// Memory that bodies of requests may take, in KiB.
    pub(crate) bodies: Shares,
    /// Memory that answers may take.
    pub(crate) answers: listen::Answers,
    pub(crate) stored: Arc<Stored>,
    pub(crate) started: Instant,
    /// How the declared manifests stand; `declared::start` fills it.
    pub(crate) declared: Arc<Declared>,
    /// Uploads that are under way or that a client may ask about.
    pub(crate) uploads: Uploads,
    /// Cached answers about ended inquiries.
    pub(crate) ended: EndedAnswers,
    /// Cached answers with tenants' measurements.
    pub(crate) measurements: Measurements,
    /// Places for answers that hold much memory.
    pub(crate) large: LargeAnswers,
    /// Memory for large records while clients read them, in MiB. Separate from that of instruments, so that a slow reader
    /// holds up none of them.
    pub(crate) reading: Shares,
    /// Names of steps, for streams of events.
    pub(crate) step_names: StepNames,
    /// Lets one backup run at a time: each copies the state on the disk, and prevents the deletion of blobs.
    pub(crate) backups: Arc<Semaphore>,
    /// An empty file, dated when this member last finished a backup.
    pub(crate) last_backup: PathBuf,
    /// Where uploads are written while they come in; on the data directory's file system. Made by
    /// `api::install::prepare`.
    pub(crate) incoming: PathBuf,
    /// What instruments may reach.
    pub(crate) networks: Arc<Networks>,
}

impl App {
    /// The names of the files in a folder of this host that a tenant may read, for the patterns of its manifests.
    pub(crate) fn readable_files(&self, tenant: &str, folder: &str) -> Vec<String> {
        let registry = self.conductor.registry();
        let Some(tenant) = registry.tenant(tenant) else { return Vec::new() };
        inquisitor_engine::confine::readable_files(
            folder,
            self.config.base_dir(),
            &tenant.policy.substrate_files,
        )
    }

    /// The plugins.
    ///
    /// # Errors
    /// 503 while the host starts and still loads them. Otherwise a manifest would be told that a plugin does not exist.
    pub(crate) fn plugins(&self) -> Result<&Catalogue> {
        match self.readiness.loading() {
            None => Ok(&self.catalogue),
            Some(reason) => Err(Problem::new(Kind::Loading, reason).retry_after(1)),
        }
    }

    /// Load the large plugins that ship with the host, unless that is done. Loading continues when the request ends.
    ///
    /// # Errors
    /// 503 while one is being compiled, which takes a minute or two the first time.
    pub(crate) async fn load_large_plugins(&self) -> Result<()> {
        let unloaded = self.plugins()?.unloaded();
        if unloaded.is_empty() {
            return Ok(());
        }
        let (catalogue, runtime) = (self.catalogue.clone(), self.runtime.clone());
        let loading = tokio::spawn(async move { catalogue.load_large(&runtime).await });
        if tokio::time::timeout(COMPILED_CODE_LOADS, loading).await.is_ok() {
            return Ok(());
        }
        let names = unloaded.join(", ");
        let detail = format!("the host compiles {names}, which takes a minute or two the first time");
        Err(Problem::new(Kind::Loading, detail).retry_after(2))
    }

    /// Make a change that was permitted. The decision and the change become one entry of the log. If the state machine
    /// refuses, that becomes a [`Problem`].
    pub(crate) async fn change(&self, permit: Permit, command: Command) -> Result<Applied> {
        let command =
            Command::Authorized { access: Box::new(permit.into_access()), change: Box::new(command) };
        match self.conductor.propose(command).await? {
            Applied::Refused(refusal) => Err(refusal.into()),
            applied => Ok(applied),
        }
    }
}

/// Nanoseconds since the Unix epoch, now. Saturates in the year 2262.
pub(crate) fn now() -> i64 {
    i64::try_from(jiff::Timestamp::now().as_nanosecond()).unwrap_or(i64::MAX)
}
