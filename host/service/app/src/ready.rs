//! Decides whether this host is ready for requests, and gives the reasons if it is not.

use std::time::{Duration, Instant};

use inquisitor_conductor::Conductor;
use parking_lot::{Mutex, MutexGuard};

/// How long the result of a successful round trip to the cluster is reused.
const FRESH: Duration = Duration::from_secs(1);
/// How long a round trip may take.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The host's stage in its life cycle.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum HostState {
    /// Loading the plugins of the host's folders, then the uploaded ones.
    Loading {
        loaded: usize,
        of: usize,
    },
    Serving,
    Stopping,
}

/// Tracks the host's stage in its life cycle, and when the cluster last answered.
pub(crate) struct Readiness {
    pub(crate) started: Instant,
    stage: Mutex<HostState>,
    /// Names of the plugins that ship with the host and failed to load. The cause may lie in the host rather
    /// than in the plugin.
    lacks: Mutex<Vec<String>>,
    /// When the cluster last answered. The lock is held during the round trip, so that concurrent probes
    /// share one round trip.
    answered: tokio::sync::Mutex<Option<Instant>>,
    /// The result of the last periodic check.
    checked: Mutex<Checked>,
}

/// The result of a check of readiness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Checked {
    Ready,
    /// The host cannot work yet, but reports itself as ready so that Kubernetes creates its peers.
    LacksPeers,
    NotReady,
}

impl Default for Readiness {
    fn default() -> Self {
        Self {
            started: Instant::now(),
            stage: Mutex::new(HostState::Loading { loaded: 0, of: 0 }),
            lacks: Mutex::default(),
            answered: tokio::sync::Mutex::default(),
            checked: Mutex::new(Checked::NotReady),
        }
    }
}

impl Readiness {
    /// Records that `loaded` plugins out of a total of `of` are loaded. Has no effect once the host has
    /// finished starting.
    pub(crate) fn loaded(&self, loaded: usize, of: usize) {
        if let stage @ HostState::Loading { .. } = &mut *self.stage() {
            *stage = HostState::Loading { loaded, of };
        }
    }

    /// Returns the progress of loading plugins while the host starts, and `None` afterwards.
    pub(crate) fn loading(&self) -> Option<String> {
        match *self.stage() {
            HostState::Loading { loaded, of } => Some(format!("plugins are loading: {loaded} of {of}")),
            HostState::Serving | HostState::Stopping => None,
        }
    }

    /// Records which plugins could not be loaded.
    pub(crate) fn lacks(&self, plugins: Vec<String>) {
        *self.lacks.lock() = plugins;
    }

    pub(crate) fn serving(&self) {
        self.set(HostState::Serving);
    }

    pub(crate) fn stopping(&self) {
        self.set(HostState::Stopping);
    }

    fn set(&self, stage: HostState) {
        let mut current = self.stage();
        // A stopping host stays in that state, even if its plugins finish loading afterwards.
        if *current != HostState::Stopping {
            *current = stage;
        }
    }

    pub(crate) fn set_checked(&self, checked: Checked) {
        *self.checked.lock() = checked;
    }

    /// Returns the result of the last periodic check, or `NotReady` if the host is not serving or lacks
    /// plugins. This is cheap.
    pub(crate) fn checked(&self) -> Checked {
        let is_fit = *self.stage() == HostState::Serving && self.lacks.lock().is_empty();
        if is_fit { *self.checked.lock() } else { Checked::NotReady }
    }

    /// Returns the reasons why the host is not ready for requests. The list is empty if the host is ready.
    pub(crate) async fn reasons(&self, conductor: &Conductor) -> Vec<String> {
        let mut reasons = Vec::new();
        let stage = *self.stage();
        reasons.extend(self.loading());
        if stage == HostState::Stopping {
            reasons.push("stopping".to_owned());
        }
        let lacks = self.lacks.lock().join(", ");
        if !lacks.is_empty() {
            reasons.push(format!(
                "these plugins could not be loaded, and are tried again: {lacks}; the log says why"
            ));
        }
        reasons.extend(conductor.obstacles());
        // Ask the cluster only if there is no other reason, because any other reason is more informative.
        if stage != HostState::Stopping
            && reasons.is_empty()
            && let Err(reason) = self.can_commit(conductor).await
        {
            reasons.push(reason);
        }
        // An old cluster can switch only while all members run, so the next member must not be stopped before the first try.
        // If that try fails, this member is ready although it does no work. Otherwise Kubernetes would upgrade no other.
        if reasons.is_empty() && !conductor.has_writable_format() && conductor.pending_switch().is_none() {
            reasons.push("the cluster is switching its data format".to_owned());
        }
        reasons
    }

    async fn can_commit(&self, conductor: &Conductor) -> Result<(), String> {
        let mut answered = self.answered.lock().await;
        if answered.is_some_and(|at| at.elapsed() < FRESH) {
            return Ok(());
        }
        match tokio::time::timeout(TIMEOUT, conductor.linearize()).await {
            Ok(Ok(())) => {
                *answered = Some(Instant::now());
                Ok(())
            }
            Ok(Err(error)) => Err(error.to_string()),
            Err(_) => Err(format!("the cluster did not answer within {} s", TIMEOUT.as_secs())),
        }
    }

    fn stage(&self) -> MutexGuard<'_, HostState> {
        self.stage.lock()
    }
}
