//! The cluster and its members.

use inquisitor_values::DataFormat;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Who is to lead.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Transfer {
    /// Name of the member. If left out, the member that gets this request hands over, if it leads, to the one with the
    /// longest log.
    #[schema(max_length = 253)]
    pub to: Option<String>,
}

/// What a member says of itself.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Raft {
    /// Name for people.
    pub name: String,
    /// Id in the cluster, 16 hexadecimal digits.
    pub node_id: String,
    /// The cluster's id; empty before there is one.
    pub cluster: String,
    /// `leader`, `follower`, `candidate`, `learner`, `shutdown`, or `joining` before it has found the others. A leader that has
    /// lost contact with its majority is a `candidate`.
    #[schema(example = "leader")]
    pub role: String,
    /// Whether there is a leader that this member has heard lately.
    pub has_leader: bool,
    /// Milliseconds since this member heard its leader or, if it leads itself, a majority.
    pub last_contact_ms: Option<u64>,
    /// All members, by name.
    pub members: Vec<Member>,
    /// What keeps this member from working; empty if all is well.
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
    /// Hash over everything that was ever written to the state up to `applied_index`: two members with equal indexes and
    /// different hashes have drifted apart.
    pub state_hash: String,
    /// The cluster's data format. A member can be rolled back to any release that reads it.
    #[serde(default = "unannounced_format")]
    pub data_format: u16,
    /// The newest data format that this member reads.
    #[serde(default = "unannounced_format")]
    pub newest_format: u16,
}

/// The format of a host whose status names none.
fn unannounced_format() -> u16 {
    DataFormat::V2.0
}

/// A member of the cluster as another one sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Member {
    /// Its name.
    pub name: String,
    /// Its id, 16 hexadecimal digits; changes with its disk.
    pub node_id: String,
    /// Its address for other members; empty for a single member.
    pub address: String,
    /// Whether it votes. A learner receives the log and does not vote.
    pub voter: bool,
    /// Whether it leads, as far as is known.
    pub leader: bool,
    /// Index of the last log entry that it is known to hold. Only the leader knows this of others.
    pub matched_index: Option<u64>,
    /// How many entries it is behind. Only the leader knows this.
    pub lag: Option<u64>,
    /// Milliseconds since it last answered the member that was asked, if it ever did.
    pub last_contact_ms: Option<u64>,
    /// Why it has not answered since.
    pub problem: Option<String>,
    /// The newest data format that it reads, if the member that was asked is connected to it. The leader connects to all.
    pub newest_format: Option<u16>,
}
