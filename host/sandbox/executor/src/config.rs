//! The settings of an executor.

use std::path::PathBuf;
use std::sync::Arc;

use inquisitor_attempts::execution::{Propagation, Untraced};
use inquisitor_manifest::spec::FileGrant;
use inquisitor_net::networks::Networks;
use inquisitor_net::secrets::Secrets;
use inquisitor_net::serial::Ports;
use inquisitor_runtime::request::Limits;

use crate::breaker::BreakerPolicy;
use crate::disk::Storage;
use crate::secrets::AllowedSecrets;

/// The settings of an executor. They do not change while it runs.
pub struct ExecutorConfig {
    /// The name that identifies this executor in leases.
    pub name: String,
    /// The limits of a call. A manifest can lower any limit. It can raise only the time limit, to at most ten
    /// minutes.
    pub limits: Limits,
    /// The maximum number of concurrent calls, across all inquiries.
    pub max_calls: usize,
    /// Whether this host accepts ordinary steps. If false, it runs only the attempts that no other host can
    /// run.
    pub takes_steps: bool,
    /// When the circuit breaker of an instrument opens.
    pub breaker: BreakerPolicy,
    /// Where secrets are looked up.
    pub secrets: Arc<dyn Secrets>,
    /// The folder for the files of inquiries that were submitted with an API key. `None` means the folder
    /// that was recorded with the inquiry.
    pub substrate_root: Option<PathBuf>,
    /// The folders that may be granted to instruments, each with everything inside it. Other folders can be
    /// granted only by inquiries from the local command line.
    pub grantable_folders: Vec<FileGrant>,
    /// The networks that this executor is allowed to reach.
    pub networks: Arc<Networks>,
    /// The serial ports of this host. The executor opens no other device, even if a plan names one.
    pub serial_ports: Ports,
    /// Propagates trace context between hosts.
    pub traces: Arc<dyn Propagation>,
    /// The folder in which the [`CrashGuard`](crate::CrashGuard) marks running work. `None` if nothing
    /// restarts this host after a crash.
    pub running_dir: Option<PathBuf>,
    /// Decides whether there is room to store results. `None` means no limit.
    pub storage: Option<Arc<dyn Storage>>,
    /// The Tokio runtime for low-priority work: instruments, sources and findings. `None` means the caller's
    /// runtime.
    pub low_priority: Option<tokio::runtime::Handle>,
}

impl ExecutorConfig {
    /// The defaults: the sandbox's limits, 100 calls at once, no secrets and no grantable folders.
    pub fn new(name: impl Into<String>) -> Self {
        Self {
            name: name.into(),
            limits: Limits::default(),
            max_calls: 100,
            takes_steps: true,
            breaker: BreakerPolicy::default(),
            secrets: Arc::new(AllowedSecrets::default()),
            substrate_root: None,
            grantable_folders: Vec::new(),
            networks: Arc::default(),
            serial_ports: Ports::default(),
            traces: Arc::new(Untraced),
            running_dir: None,
            storage: None,
            low_priority: None,
        }
    }
}
