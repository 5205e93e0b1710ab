//! The configuration of a conductor.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_ledger::Signer;
use inquisitor_peer::{Credentials, MemberName, Resolver, SystemResolver};
use inquisitor_values::DataFormat;
use openraft::SnapshotPolicy;

use crate::cluster::peers::PeerList;
use crate::error::{ConductorError, Result};

/// The default number of log entries between snapshots. In practice, the log's size in bytes triggers a
/// snapshot much earlier ([`crate::log::compact`]).
const SNAPSHOT_EVERY: u64 = 1_000_000;
/// A new member becomes a voter only when it lags by at most this many log entries.
pub(crate) const CAUGHT_UP: u64 = 1_000;

/// The settings with which a conductor is opened.
#[derive(Clone)]
pub struct ConductorConfig {
    /// The directory that holds the log, the state, snapshots and blobs. Only the conductor may use this
    /// directory.
    pub data_dir: PathBuf,
    /// Whether this process has already run on the directory. A member without peers then never creates it anew, because it
    /// may only have been moved or unmounted.
    pub is_restart: bool,
    /// The member's name. In a cluster it must be one of the listed names; a single member may have any.
    pub node_name: String,
    /// The most log entries between two snapshots. At most this many entries stay in the log after a
    /// snapshot.
    pub snapshot_every: u64,
    /// The cluster that the member belongs to. `None` for a single member, which does not listen for peers.
    pub cluster: Option<ClusterConfig>,
    /// The keys that sign checkpoints. If `None`, the conductor uses the key in the data directory, which is
    /// created at the first start.
    pub signer: Option<Arc<Signer>>,
    /// The keys that encrypt saved secrets, which must be the same on all members. Without any, the cluster makes its own.
    pub vault: Arc<crate::Vault>,
}

/// The settings of a member that is part of a cluster.
#[derive(Clone)]
pub struct ClusterConfig {
    /// All members that form the cluster, including this one. The members' lists must be equal only while the
    /// cluster forms. A member that joins later finds the cluster through any member on its list.
    pub peers: PeerList,
    /// The address on which to listen for other members. Port 0 selects a free port, which
    /// [`crate::Conductor::peer_address`] returns.
    pub listen: SocketAddr,
    /// The credentials with which members authenticate to each other.
    pub credentials: Credentials,
    /// Interval of the leader's heartbeats.
    pub heartbeat: Duration,
    /// How long a member waits for a silent leader. When this timeout expires, the member starts an election
    /// after a random delay of up to 3/8 of the timeout. The timeout must be at least three heartbeat
    /// intervals.
    pub election_timeout: Duration,
    /// How long a new member waits for all listed members before it forms the cluster with a majority of them.
    pub forming_grace: Duration,
    /// Whether a host that starts on the disk of a removed member clears that disk and joins under a new
    /// identity.
    pub rejoins: bool,
    /// Resolves the host names in `peers`.
    pub resolver: Arc<dyn Resolver>,
    /// The newest data format that this member announces. Tests lower it to simulate an older release.
    pub newest_format: DataFormat,
}

impl ClusterConfig {
    /// Creates the default settings: a heartbeat every 100 ms, an election after about 600 ms without a
    /// leader, and 15 s to wait for all members when the cluster forms.
    pub fn new(peers: PeerList, listen: SocketAddr, credentials: Credentials) -> Self {
        Self {
            peers,
            listen,
            credentials,
            heartbeat: Duration::from_millis(100),
            election_timeout: Duration::from_millis(500),
            forming_grace: Duration::from_secs(15),
            rejoins: false,
            resolver: Arc::new(SystemResolver),
            newest_format: DataFormat::NEWEST,
        }
    }
}

impl ConductorConfig {
    /// Returns the default settings for a single member without a cluster.
    pub fn new(data_dir: impl Into<PathBuf>, node_name: impl Into<String>) -> Self {
        Self {
            data_dir: data_dir.into(),
            node_name: node_name.into(),
            snapshot_every: SNAPSHOT_EVERY,
            cluster: None,
            is_restart: false,
            signer: None,
            vault: Arc::default(),
        }
    }

    /// Parses this member's name, and checks that the peer list contains it.
    pub(crate) fn member_name(&self, cluster: &ClusterConfig) -> Result<MemberName> {
        let name: MemberName = self
            .node_name
            .parse()
            .map_err(|error: inquisitor_peer::PeerError| ConductorError::Peers(error.to_string()))?;
        if cluster.peers.address(&name).is_none() {
            return Err(ConductorError::Peers(format!(
                "this member, `{name}`, is not in it; it has {}",
                cluster.peers
            )));
        }
        Ok(name)
    }

    pub(crate) fn raft(&self, cluster: &str) -> Result<openraft::Config> {
        let millis = |duration: Duration| u64::try_from(duration.as_millis()).unwrap_or(u64::MAX);
        let base = openraft::Config {
            cluster_name: cluster.to_owned(),
            snapshot_policy: SnapshotPolicy::LogsSinceLast(self.snapshot_every),
            max_in_snapshot_log_to_keep: self.snapshot_every,
            replication_lag_threshold: CAUGHT_UP,
            ..openraft::Config::default()
        };
        let config = match &self.cluster {
            None => openraft::Config {
                heartbeat_interval: 50,
                election_timeout_min: 150,
                election_timeout_max: 300,
                ..base
            },
            Some(cluster) => {
                if cluster.heartbeat.is_zero() || cluster.election_timeout < 3 * cluster.heartbeat {
                    return Err(ConductorError::Peers(format!(
                        "heartbeats each {:?} do not fit elections after {:?}; three heartbeats must fit in",
                        cluster.heartbeat, cluster.election_timeout
                    )));
                }
                // For one election timeout after hearing from a leader, members refuse to vote for another
                // candidate. openraft's own election timer is off, because `crate::cluster::election` decides
                // when a member starts an election.
                openraft::Config {
                    heartbeat_interval: millis(cluster.heartbeat),
                    election_timeout_min: millis(cluster.election_timeout) - 1,
                    election_timeout_max: millis(cluster.election_timeout),
                    enable_elect: false,
                    ..base
                }
            }
        };
        config.validate().map_err(|error| ConductorError::Consensus(error.to_string()))
    }
}
