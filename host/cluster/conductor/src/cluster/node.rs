//! The state that the parts of a running member share: its identity, its stores, its links to other members,
//! and the Raft instance once Raft has started.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use inquisitor_journal::PresentSource;
use inquisitor_peer::WorkerHandler;
use openraft::ServerState;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{SetOnce, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

use crate::cluster::forward::Forwarder;
use crate::cluster::histories::Histories;
use crate::cluster::identity::Identity;
use crate::cluster::network::links::Links;
use crate::cluster::network::wire::Target;
use crate::cluster::pending_switch::PendingSwitch;
use crate::cluster::propose::Proposer;
use crate::cluster::read_index::ReadIndex;
use crate::cluster::transfers::Transfers;
use crate::cluster::worker::Slot;
use crate::error::{ConductorError, Result};
use crate::log::Shared;
use crate::raft::{Metrics, Raft, StoredMembership};
use crate::state::machine::Published;
use crate::state::store::StateStore;
use crate::storage::blobs::Blobs;

/// This host's progress towards membership of a cluster.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum MemberStage {
    /// The host has a new disk and is looking for the other members.
    Forming(String),
    /// The host is asking an existing cluster to admit it.
    Joining(String),
    /// The host takes part in its cluster, or runs as a single member.
    Member,
    /// The cluster has removed this host.
    Removed,
}

impl MemberStage {
    /// Returns the reason why the member is not taking part in the cluster, or `None` if it is.
    pub(crate) fn obstacle(&self) -> Option<String> {
        match self {
            Self::Forming(what) => Some(format!("forming the cluster: {what}")),
            Self::Joining(what) => Some(format!("joining the cluster: {what}")),
            Self::Member => None,
            Self::Removed => Some(
                "this member was removed from the cluster; add it again with an empty data directory"
                    .to_owned(),
            ),
        }
    }
}

/// The parts of a member that exist once Raft has started.
pub(crate) struct Running {
    pub(crate) id: u64,
    pub(crate) raft: Raft,
    pub(crate) proposer: Proposer,
    /// Finds the log index that a read must wait for.
    pub(crate) rounds: ReadIndex,
    /// Sends commands to the leader. `None` for a single member.
    pub(crate) forwarder: Option<Forwarder>,
    /// Background tasks. Dropping the set aborts them, which releases the Raft handle and the log file that
    /// they hold.
    pub(crate) _tasks: JoinSet<()>,
}

/// A function that returns the bytes with a given digest, if it has them. It may block.
pub type Originals = Arc<dyn Fn(&str) -> Option<Vec<u8>> + Send + Sync>;

pub(crate) struct Node {
    identity: Mutex<Identity>,
    running: SetOnce<Running>,
    leads: watch::Sender<bool>,
    stage: watch::Sender<MemberStage>,
    pub(crate) state: Arc<StateStore>,
    pub(crate) blobs: Blobs,
    pub(crate) transfers: Transfers,
    pub(crate) published: Published,
    /// The links to the other members, or `None` for a single member.
    pub(crate) links: Option<Arc<Links>>,
    pub(crate) histories: Histories,
    /// Runs the attempts that the leader leases to this member.
    pub(crate) worker: Slot,
    /// Answers the workers that connect to this member.
    pub(crate) worker_handler: OnceLock<Weak<dyn WorkerHandler>>,
    /// Computes the present findings of the inquiries that this member drives.
    pub(crate) present_source: OnceLock<Weak<dyn PresentSource>>,
    /// Supplies the blobs that also exist outside the data directory, such as built-in plugins.
    pub(crate) originals: OnceLock<Originals>,
    /// Set when the conductor must be reopened, so that the member can rejoin its cluster with a cleared
    /// disk.
    pub(crate) must_rejoin: SetOnce<()>,
    /// Held during every change of the membership, so that changes do not overlap.
    pub(crate) changing_members: tokio::sync::Mutex<()>,
    /// The result of this member's last try to switch the data format.
    pub(crate) pending_switch: Mutex<Option<PendingSwitch>>,
    /// A lock that keeps blob sweeps and backups apart. A sweep takes the write lock. A backup takes a read
    /// lock, because it needs all blobs that its copy of the state refers to.
    pub(crate) sweeping: Arc<tokio::sync::RwLock<()>>,
}

impl Node {
    pub(crate) fn new(
        identity: Identity,
        state: Arc<StateStore>,
        blobs: Blobs,
        published: Published,
        links: Option<Arc<Links>>,
    ) -> Self {
        Self {
            identity: Mutex::new(identity),
            running: SetOnce::new(),
            leads: watch::Sender::new(false),
            stage: watch::Sender::new(MemberStage::Member),
            state,
            blobs,
            transfers: Transfers::default(),
            published,
            links,
            histories: Histories::default(),
            worker: Slot::default(),
            worker_handler: OnceLock::new(),
            present_source: OnceLock::new(),
            originals: OnceLock::new(),
            must_rejoin: SetOnce::new(),
            changing_members: tokio::sync::Mutex::default(),
            pending_switch: Mutex::default(),
            sweeping: Arc::default(),
        }
    }

    pub(crate) fn identity(&self) -> MutexGuard<'_, Identity> {
        self.identity.lock()
    }

    /// Returns the running Raft instance, or `None` if Raft has not started.
    pub(crate) fn running(&self) -> Option<&Running> {
        self.running.get()
    }

    /// Stores the running Raft instance, and spawns a task that tracks whether this member is the leader.
    /// Call this once, when Raft has started.
    pub(crate) fn start(&self, running: Running, log: Arc<Shared>) {
        let (leads, mut metrics) = (self.leads.clone(), running.raft.server_metrics());
        tokio::spawn(async move {
            loop {
                let state = {
                    let metrics = metrics.borrow_and_update();
                    log.observe(&metrics);
                    metrics.state
                };
                leads.send_if_modified(|there| {
                    let now = state == ServerState::Leader;
                    std::mem::replace(there, now) != now
                });
                // The channel closes when Raft stops.
                if metrics.changed().await.is_err() {
                    break;
                }
            }
            leads.send_replace(false);
        });
        if self.running.set(running).is_err() {
            tracing::error!("consensus was started twice");
        }
    }

    /// Waits until Raft has started.
    ///
    /// # Errors
    /// If Raft has not started by the deadline. The error gives the reason.
    pub(crate) async fn running_by(&self, deadline: Instant) -> Result<&Running> {
        let _ = timeout_at(deadline, self.running.wait()).await;
        self.joined()
    }

    /// Returns the running Raft instance.
    ///
    /// # Errors
    /// When Raft has not started. The error gives the reason.
    pub(crate) fn joined(&self) -> Result<&Running> {
        self.running().ok_or_else(|| {
            let obstacle = self.stage.borrow().obstacle();
            ConductorError::Cluster(obstacle.unwrap_or_else(|| "this member is still starting".to_owned()))
        })
    }

    /// Waits until Raft has started, without a timeout.
    pub(crate) async fn started(&self) -> &Running {
        self.running.wait().await
    }

    /// Returns a watch channel that reports whether this member is the leader.
    pub(crate) fn leads(&self) -> watch::Receiver<bool> {
        self.leads.subscribe()
    }

    pub(crate) fn stage(&self) -> MemberStage {
        self.stage.borrow().clone()
    }

    /// Sets the stage, and logs it if it has changed.
    pub(crate) fn set_stage(&self, stage: MemberStage) {
        self.stage.send_if_modified(|there| {
            let is_new = *there != stage;
            if is_new {
                match stage.obstacle() {
                    Some(obstacle) => tracing::info!("{obstacle}"),
                    None => tracing::info!("this member takes part in the cluster"),
                }
                *there = stage;
            }
            is_new
        });
    }

    /// Returns the links to the other members. Fails for a single member, which has none.
    pub(crate) fn links(&self) -> Result<&Arc<Links>> {
        self.links.as_ref().ok_or_else(|| {
            ConductorError::Cluster("this member is alone; start it with a list of members".to_owned())
        })
    }
}

impl Running {
    pub(crate) fn metrics(&self) -> Metrics {
        self.raft.metrics().borrow().clone()
    }

    // The following methods read openraft's server metrics, because their callers wait for changes of those
    // metrics. openraft has two other kinds of metrics and updates the three one after another, so the others
    // may briefly disagree.
    pub(crate) fn membership(&self) -> Arc<StoredMembership> {
        self.raft.server_metrics().borrow().membership_config.clone()
    }

    pub(crate) fn leads(&self) -> bool {
        self.has_stopped().is_none() && self.raft.server_metrics().borrow().state == ServerState::Leader
    }

    /// Why Raft has stopped, if it has.
    pub(crate) fn has_stopped(&self) -> Option<String> {
        self.raft.metrics().borrow().running_state.as_ref().err().map(ToString::to_string)
    }

    /// Waits until Raft stops by itself, and returns the reason.
    pub(crate) async fn failed(&self) -> String {
        let mut metrics = self.raft.metrics();
        // A closed channel also means that Raft has stopped.
        let _ = metrics.wait_for(|metrics| metrics.running_state.is_err()).await;
        self.has_stopped().unwrap_or_else(|| "consensus has ended".to_owned())
    }

    /// Returns the leader that this member currently knows of. That leader may have stopped in the meantime.
    pub(crate) fn leader(&self) -> Option<Target> {
        Target::leader(&self.raft)
    }

    /// Returns the forwarder that sends commands to the leader. Fails for a single member, which has no
    /// forwarder.
    pub(crate) fn forwarder(&self) -> Result<&Forwarder, String> {
        self.forwarder.as_ref().ok_or_else(|| "this member is alone and does not lead".to_owned())
    }

    /// Waits until a leader is known, and returns it. Returns `None` if the deadline passes first.
    pub(crate) async fn leader_by(&self, deadline: Instant) -> Option<Target> {
        let mut metrics = self.raft.server_metrics();
        loop {
            if let Some(leader) = self.leader() {
                return Some(leader);
            }
            match timeout_at(deadline, metrics.changed()).await {
                Ok(Ok(())) => {}
                Ok(Err(_)) | Err(_) => return None,
            }
        }
    }

    pub(crate) fn other_voters(&self) -> Vec<Target> {
        let membership = self.membership();
        let membership = membership.membership();
        let others = membership.voter_ids().filter(|id| *id != self.id);
        others.filter_map(|id| Some(Target { id, member: membership.get_node(&id)?.clone() })).collect()
    }

    /// Waits until the log is applied up to `index`. Returns false if the deadline passes first.
    pub(crate) async fn applied_by(
        &self,
        published: &Published,
        index: Option<u64>,
        deadline: Instant,
    ) -> bool {
        let mut applied = published.applied.subscribe();
        matches!(timeout_at(deadline, applied.wait_for(|applied| *applied >= index)).await, Ok(Ok(_)))
    }
}

/// Returns a random duration up to `upto`, so that members do not act at the same moment.
pub(crate) fn jitter(upto: Duration) -> Duration {
    // The first 32 bits of a random UUID are random enough for jitter.
    let random = uuid::Uuid::new_v4().as_u64_pair().0 >> 32;
    upto.mul_f64(random as f64 / 2_f64.powi(32))
}
