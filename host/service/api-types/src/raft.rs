//! The cluster and its members.

use inquisitor_values::DataFormat;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A request to transfer leadership to another member.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Transfer {
    /// Name of the new leader. If the name is left out and the member that receives this request is the
    /// leader, that member hands over to the member with the longest log.
    #[schema(max_length = 253)]
    pub to: Option<String>,
}

/// A member's own report of its Raft status.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Raft {
    /// The member's human-readable name.
    pub name: String,
    /// Id in the cluster, 16 hexadecimal digits.
    pub node_id: String,
    /// The cluster's id; empty until the cluster has been formed.
    pub cluster: String,
    /// The member's role: `leader`, `follower`, `candidate`, `learner`, `shutdown`, or `joining` until it has
    /// found the other members. A leader that has lost contact with the majority is reported as a
    /// `candidate`.
    #[schema(example = "leader")]
    pub role: String,
    /// Whether this member has heard from a leader recently.
    pub has_leader: bool,
    /// Milliseconds since this member last heard from the leader. On the leader, milliseconds since it last
    /// heard from a majority.
    pub last_contact_ms: Option<u64>,
    /// All members, by name.
    pub members: Vec<Member>,
    /// The problems that keep this member from working; empty if there are none.
    pub obstacles: Vec<String>,
    /// The current term.
    pub term: u64,
    /// Id of the leader, if one is known.
    pub leader: Option<String>,
    /// Index of the last log entry.
    pub last_log_index: Option<u64>,
    /// Index of the last log entry applied.
    pub applied_index: Option<u64>,
    /// Index of the last log entry in the last snapshot.
    pub snapshot_index: Option<u64>,
    /// Index of the last log entry purged.
    pub purged_index: Option<u64>,
    /// A hash of all writes to the state up to `applied_index`. If two members have the same index but
    /// different hashes, their states have diverged.
    pub state_hash: String,
    /// The cluster's data format. A member can be rolled back to any release that can read this format.
    #[serde(default = "unannounced_format")]
    pub data_format: u16,
    /// The newest data format that this member reads.
    #[serde(default = "unannounced_format")]
    pub newest_format: u16,
    /// The next switch of the data format; `null` if the cluster has the newest format, and while this member starts.
    pub format_switch: Option<FormatSwitch>,
}

/// A switch of the data format that an upgraded cluster has yet to make.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct FormatSwitch {
    /// The format that the cluster will switch to.
    pub format: u16,
    /// The members that prevent the switch, each with what to do about it.
    pub obstacles: Vec<String>,
}

/// Returns the data format to assume for a host whose status does not name one.
fn unannounced_format() -> u16 {
    DataFormat::UNNAMED.0
}

/// A member of the cluster as another one sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Member {
    /// Its name.
    pub name: String,
    /// The member's id, 16 hexadecimal digits. A member with a new disk gets a new id.
    pub node_id: String,
    /// The address at which other members reach this member; empty in a cluster of one member.
    pub address: String,
    /// Whether it votes. A learner receives the log and does not vote.
    pub voter: bool,
    /// Whether it leads, as far as is known.
    pub leader: bool,
    /// Index of the last log entry that the member is known to hold. Only the leader knows this index for
    /// other members.
    pub matched_index: Option<u64>,
    /// Number of log entries by which the member is behind the leader. Only the leader knows this.
    pub lag: Option<u64>,
    /// Milliseconds since the member that serves this request last got an answer from this member; `null` if
    /// it never got one.
    pub last_contact_ms: Option<u64>,
    /// Why the member has not answered since the last contact.
    pub problem: Option<String>,
    /// The newest data format that this member can read. Known only if the member that serves this request is
    /// connected to this member. The leader connects to all members.
    pub newest_format: Option<u16>,
    /// How many milliseconds the member's clock is ahead of the leader's. It is negative if the clock is behind.
    /// Only the leader knows this, and only about the other voters.
    pub clock_offset_ms: Option<i64>,
}
