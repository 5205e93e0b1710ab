//! Runs a plan: leases its steps, calls the instruments, retries, records, and draws the finding.
//!
//! The engine is no store and knows no consensus: whatever must survive a crash goes through the [`journal::Journal`]
//! trait, which a conductor implements. It is no sandbox either: [`inquisitor_runtime`] is. The process may be killed at any
//! moment; [`Engine::drive`] on the same journal then goes on after the last record.
//!
//! Start at [`Engine`]. Then:
//! - `drive.rs` is the life of one inquiry. `schedule.rs` orders its steps, `continuous/` observes again after the first
//!   round, `run.rs` and `standing.rs` hold what these share.
//! - `step.rs` is one step, `attempt/` one attempt at it, and [`placement`] decides where that runs.
//! - [`dispatch`] decides which inquiries run when.

mod attempt;
mod blocking;
pub mod breaker;
pub mod catalogue;
mod clock;
mod conclude;
pub mod confine;
mod continuous;
pub mod data;
mod deaths;
mod deliver;
pub mod dispatch;
mod drawing;
mod drive;
pub mod error;
mod first_run_memory;
mod history;
mod idle;
mod log_lines;
mod notify;
pub mod placement;
mod preflight;
mod run;
mod schedule;
pub mod secrets;
mod seed;
mod signed;
mod standing;
mod step;
mod submit;
mod suspects;
#[cfg(test)]
mod testing;
mod turns;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::execution::{Propagation, Untraced};
use inquisitor_journal::recent::RecentDigests;
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_manifest::spec::FileGrant;
use inquisitor_runtime::Runtime;
use inquisitor_runtime::network::Networks;
use inquisitor_runtime::request::Limits;
use inquisitor_runtime::shares::Shares;

use crate::breaker::{BreakerPolicy, Breakers, Use};
use crate::catalogue::Catalogue;
use crate::clock::Clock;
use crate::data::{Answers, Listeners};
use crate::deaths::Deaths;
use crate::first_run_memory::FirstRunMemory;
use crate::idle::Idle;
use crate::log_lines::LogLines;
use crate::placement::{InquiryCache, Pool};
use crate::secrets::{AllowedSecrets, Secrets};

pub use crate::conclude::outcomes;
pub use crate::drive::Drive;
pub use crate::error::EngineError;
pub use crate::step::next_attempt;
pub use crate::submit::{Submission, Submitted};
pub use inquisitor_report::media_type;

/// What the engine is made of, given once at start.
pub struct EngineConfig {
    /// This engine's name as an executor, as leases have it.
    pub executor: String,
    /// The most that a call may use. A manifest can lower these limits; only the time it can also raise, to ten minutes.
    pub limits: Limits,
    /// Calls of instruments that run at once, over all inquiries.
    pub max_calls: usize,
    /// When the circuit breaker of a plugin opens.
    pub breaker: BreakerPolicy,
    /// Where secret references are looked up.
    pub secrets: Arc<dyn Secrets>,
    /// Reports that manifests write to files go below this folder, those of each tenant to a folder of its own. `None` on a host
    /// of one user: its manifests write where they say. See [`confine`].
    pub artifact_root: Option<PathBuf>,
    /// Inquiries that were submitted with a key read their file substrates from below this folder. `None`: from below the folder
    /// that was recorded with the inquiry. See [`confine`].
    pub substrate_root: Option<PathBuf>,
    /// The only folders that may be granted to instruments, with all that lies in them. Does not limit the user's own inquiries.
    pub grantable_folders: Vec<FileGrant>,
    /// The networks that instruments may reach at all.
    pub networks: Arc<Networks>,
    /// Carries traces to other hosts that run attempts.
    pub traces: Arc<dyn Propagation>,
    /// A folder for notes on what runs, so that work which crashes the host is not retried for ever; see `deaths`.
    pub running_dir: Option<PathBuf>,
    /// Decides whether a tenant may store more. `None`: there is no limit.
    pub storage: Option<Arc<dyn Storage>>,
    /// Threads of low priority for instruments and findings, so that the rest of the host stays responsive.
    /// `None`: the threads of whoever drives.
    pub yielding: Option<tokio::runtime::Handle>,
}

impl EngineConfig {
    /// The usual settings: the limits of the runtime, 100 calls at once, no secrets, files where manifests say.
    pub fn new(executor: impl Into<String>) -> Self {
        Self {
            executor: executor.into(),
            limits: Limits::default(),
            max_calls: 100,
            breaker: BreakerPolicy::default(),
            secrets: Arc::new(AllowedSecrets::default()),
            artifact_root: None,
            substrate_root: None,
            grantable_folders: Vec::new(),
            networks: Arc::default(),
            traces: Arc::new(Untraced),
            running_dir: None,
            storage: None,
            yielding: None,
        }
    }
}

/// Decides whether there is room for the results of instruments.
pub trait Storage: Send + Sync {
    /// Whether the disk is so full that instruments must wait. The rest of it is reserved for ending and removing inquiries.
    fn is_full(&self) -> bool;

    /// Let a tenant store this many bytes more.
    ///
    /// # Errors
    /// Why it may not, in a sentence.
    fn admit(&self, tenant: &str, bytes: u64) -> Result<(), String>;
}

/// What continuous inquiries keep between two rounds has memory of its own: that of instruments, divided by this.
const BETWEEN_ROUNDS: usize = 8;

/// How often a full disk is looked at again.
const DISK_LOOK: Duration = Duration::from_secs(5);

/// Calls that each tenant can always have at once: those of others may hold all places for minutes.
const LEAST_CALLS: usize = 1;

/// Runs inquiries. Cheap to share behind an [`Arc`].
pub struct Engine {
    journal: Arc<dyn Journal>,
    runtime: Runtime,
    catalogue: Arc<Catalogue>,
    breakers: Breakers,
    /// Places for calls: how many run at once.
    calls: Shares,
    /// Processors, which calls take in turns.
    processors: Shares,
    /// Places for drawing findings. That work cannot be interrupted to let others go on.
    drawings: Shares,
    deaths: Deaths,
    first_run_memory: FirstRunMemory,
    /// Memory for what continuous inquiries keep between two rounds, in KiB: their histories, and sessions that stay open.
    between_rounds: Shares,
    idle: Arc<Idle>,
    fetched: Answers,
    listeners: Listeners,
    notices: Shares,
    stored: RecentDigests<String>,
    /// Locked while a component is put into the journal.
    keeping: tokio::sync::Mutex<()>,
    /// Other executors that attempts may run at.
    pool: Arc<Pool>,
    /// Inquiries of other drivers whose attempts run here.
    subjects: InquiryCache,
    clock: Clock,
    log_lines: LogLines,
    config: EngineConfig,
}

impl Engine {
    /// An engine that records in `journal` and takes plugins from `catalogue`.
    pub fn new(
        journal: Arc<dyn Journal>,
        runtime: Runtime,
        catalogue: Arc<Catalogue>,
        config: EngineConfig,
    ) -> Self {
        let processors = std::thread::available_parallelism().map_or(1, std::num::NonZero::get);
        // Fewer calls than the sandbox has slots, so that none waits for one. A quarter of the slots is left for idle sessions.
        let slots = runtime.max_sessions();
        let calls = config.max_calls.min(slots - slots / 4);
        Self {
            journal,
            catalogue,
            processors: Shares::new(processors),
            // A finding may take minutes, so each tenant can always draw one.
            drawings: Shares::with_least((2 * processors).max(4), 1),
            breakers: Breakers::new(config.breaker.clone()),
            calls: Shares::with_least(calls, LEAST_CALLS),
            idle: Idle::new(slots - calls),
            fetched: Answers::default(),
            listeners: Listeners::new((runtime.memory().whole() << 10) / BETWEEN_ROUNDS),
            notices: Shares::with_least(notify::MOST.min(runtime.files().whole() / 4), notify::LEAST),
            deaths: Deaths::new(config.running_dir.clone()),
            first_run_memory: FirstRunMemory::default(),
            // Not taken from the memory for instruments: histories are held for months, and instruments would have to wait.
            between_rounds: Shares::new((runtime.memory().whole() << 10) / BETWEEN_ROUNDS),
            stored: RecentDigests::default(),
            keeping: tokio::sync::Mutex::default(),
            pool: Arc::default(),
            subjects: InquiryCache::default(),
            clock: Clock::Wall,
            log_lines: LogLines::default(),
            runtime,
            config,
        }
    }

    /// The journal that this engine records in.
    pub fn journal(&self) -> &Arc<dyn Journal> {
        &self.journal
    }

    /// The plugins that it runs.
    pub fn catalogue(&self) -> &Arc<Catalogue> {
        &self.catalogue
    }

    /// Other executors that attempts of this engine's inquiries may run at. While it is empty, everything runs here.
    pub fn pool(&self) -> &Arc<Pool> {
        &self.pool
    }

    /// Whether this host lets manifests refer to a secret of this name at all.
    pub fn allows_secret(&self, name: &str) -> bool {
        self.config.secrets.allows(name)
    }

    /// Whether instruments may reach `host` at all. Only an IP address can be refused here; a name is judged at connecting.
    pub fn allows_host(&self, host: &str) -> bool {
        self.config.networks.allow(host)
    }

    /// The most calls of instruments that run here at once.
    pub fn max_calls(&self) -> usize {
        self.calls.whole()
    }

    /// Circuit breakers that are open, each for one plugin and tenant.
    pub fn open_breakers(&self) -> usize {
        self.breakers.count_open(std::time::Instant::now())
    }

    /// Whether this host calls no instrument now because its disk is almost full. Asks the file system.
    pub fn has_full_disk(&self) -> bool {
        self.config.storage.as_ref().is_some_and(|storage| storage.is_full())
    }

    /// Wait while the disk is full: no readings could be stored, and a record of each failure would fill it further.
    pub(crate) async fn wait_for_disk(&self) {
        if !self.has_full_disk() {
            return;
        }
        tracing::warn!("instruments wait, as the disk of this host is full; enlarge it, or remove inquiries");
        while self.has_full_disk() {
            tokio::time::sleep(DISK_LOOK).await;
        }
    }

    /// Returns once the disk is full.
    pub async fn disk_is_full(&self) {
        while !self.has_full_disk() {
            tokio::time::sleep(DISK_LOOK).await;
        }
    }

    /// Why an instrument is not called here now: its circuit breaker is open.
    pub fn open_breaker(&self, inquiry: &Inquiry, instrument: &str) -> Option<String> {
        let instrument = inquiry.plan.instruments.get(instrument)?;
        let of = Use::new(&inquiry.bounds.tenant, instrument);
        let wait = self.breakers.open_for(&of, std::time::Instant::now())?;
        Some(breaker::left_alone(instrument, wait))
    }

    /// Calls of instruments that are under way now, over all inquiries; at most [`Engine::max_calls`].
    pub fn calls_in_flight(&self) -> usize {
        self.calls.taken()
    }
}
