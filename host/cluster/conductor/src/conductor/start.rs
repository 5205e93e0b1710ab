//! Starts Raft and its background tasks, for a single member and for a member of a cluster.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt as _;
use openraft::error::{InitializeError, RaftError};
use tokio::task::JoinSet;

use crate::cluster::forward::Forwarder;
use crate::cluster::network::Network;
use crate::cluster::node::{Node, Running};
use crate::cluster::propose::Proposer;
use crate::cluster::read_index::ReadIndex;
use crate::error::{ConductorError, Result, chain};
use crate::log::{RaftLog, compact};
use crate::raft::{Member, Raft};
use crate::state::machine::StateMachine;
use crate::state::store::StateStore;
use crate::storage::blocking::blocking;
use crate::storage::database::LITTLE;
use crate::storage::volume::Volume;

/// The number of log bytes that may be kept for lagging members when the state is small. A larger state
/// raises the limit to its own size (see [`most_kept`]).
const KEPT_LOG_BYTES: u64 = 64 << 20;

/// The configuration and stores that are needed to start Raft.
pub(super) struct Parts {
    pub(super) config: Arc<openraft::Config>,
    pub(super) log_store: RaftLog,
    pub(super) machine: StateMachine,
    /// The directory in which snapshots are received.
    pub(super) snapshots: PathBuf,
}

impl Parts {
    /// Starts Raft with this disk's node id.
    pub(super) async fn start(self, node: &Node) -> Result<()> {
        let id = node.identity().node_id;
        if node.links.is_some() {
            self.log_store.act_as(id);
            let log_store = self.log_store.clone();
            blocking(move || log_store.remember_commits()).await?;
        }
        let log = self.log_store.shared();
        let network = Network { id, links: node.links.clone(), log: log.clone() };
        let raft = Raft::new(id, self.config, network, self.log_store, self.machine)
            .await
            .map_err(|error| ConductorError::Consensus(format!("cannot start: {error}")))?;
        let mut tasks = JoinSet::new();
        let state = node.state.clone();
        tasks.spawn(relieve_volume(state.clone()));
        let shortening = compact::keep_short(raft.clone(), log.clone(), move || most_kept(&state));
        tasks.spawn(shortening.map(drop));
        let proposer = Proposer::start(raft.clone());
        let rounds = ReadIndex::start(id, raft.clone(), node.links.clone());
        let forwarder = node.links.clone().map(|links| Forwarder::start(id, links));
        node.start(Running { id, raft, proposer, rounds, forwarder, _tasks: tasks }, log);
        Ok(())
    }
}

/// Initializes Raft with the cluster's first membership.
pub(super) async fn initialize(raft: &Raft, members: BTreeMap<u64, Member>) -> Result<()> {
    match raft.initialize(members).await {
        // `NotAllowed` means that the cluster was initialized in the meantime, which is just as good.
        Ok(()) | Err(RaftError::APIError(InitializeError::NotAllowed(_))) => Ok(()),
        Err(error) => Err(ConductorError::Consensus(format!("cannot begin the cluster: {error}"))),
    }
}

/// Returns the maximum number of log bytes to keep for lagging members. Keeping more than the size of the
/// state is pointless, because a snapshot would then be smaller to send. The result is also capped at an
/// eighth of the free space, so that the log does not fill a small volume.
fn most_kept(state: &StateStore) -> u64 {
    let room = Volume::of(state.file().path()).map_or(u64::MAX, |volume| volume.free / 8);
    state.file().size().unwrap_or(0).max(KEPT_LOG_BYTES).min(room)
}

/// Compacts the state file while the volume is too full for new work, to free the space of removed rows. Only
/// a small state is compacted, because compaction blocks all reads. Never returns.
async fn relieve_volume(state: Arc<StateStore>) {
    const MOVED_ONLINE: u64 = 64 << 20;
    loop {
        tokio::time::sleep(Duration::from_secs(10)).await;
        let state = state.clone();
        let relieve = move || {
            let volume = Volume::of(state.file().path())?;
            // Flush only if there is room, because a write that does not fit would stop this member.
            if volume.obstacle().is_some() && volume.free >= LITTLE + state.unflushed_bytes() as u64 {
                state.flush()?;
                if state.row_bytes()?.all <= MOVED_ONLINE {
                    state.compact_if_wasteful()?;
                }
            }
            Ok(())
        };
        if let Err(error) = blocking(relieve).await {
            tracing::warn!(error = chain(&error), "free space of the state could not be given back");
        }
    }
}
