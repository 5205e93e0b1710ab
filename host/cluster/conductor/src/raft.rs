//! The types that openraft is set up with.

use std::collections::BTreeSet;

use bytes::Bytes;
use inquisitor_journal::Applied;
use inquisitor_values::DataFormat;
use serde::{Deserialize, Serialize};

use crate::storage::format::LOG_ENTRY;

/// The format number of log entries that carry commands. It is the same in every data format. An entry with a
/// higher number switches the cluster to a later data format ([`crate::cluster::switch`]).
pub(crate) const COMMAND_FORMAT: u16 = LOG_ENTRY.number(DataFormat::UNNAMED);

/// Commands that are committed together, as one log entry. openraft 0.9 writes each entry to disk before it
/// accepts the next one. So commands must be batched before they reach openraft.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Batch {
    /// The format of the changes. A member that does not know this format stops, because it must not skip
    /// changes that other members apply.
    pub(crate) format: u16,
    /// The commands, each an encoded [`crate::command::logged::Logged`].
    pub(crate) changes: Vec<Bytes>,
}

/// The results of a batch's commands, in order. Empty for an entry without commands.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Answers(pub(crate) Vec<Applied>);

/// The name and address of a member, as stored in the cluster's membership.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub(crate) struct Member {
    /// The member's name. When the member's disk is replaced, the name stays the same and the id changes.
    pub(crate) name: String,
    /// The `host:port` at which the member listens for Raft traffic. Empty for a single member.
    pub(crate) address: String,
}

/// Writes the bytes of a snapshot. Blocking.
pub(crate) type WriteSnapshot =
    Box<dyn FnOnce(&mut dyn std::io::Write) -> crate::error::Result<()> + Send + Sync>;

/// The location of a snapshot's rows.
pub(crate) enum SnapshotData {
    /// The rows are in the state's file of the member that made the snapshot.
    Rows(WriteSnapshot),
    /// The rows are in the snapshot file that this member has received.
    Received,
}

openraft::declare_raft_types!(
    /// The openraft type configuration of the conductor.
    pub(crate) TypeConfig:
        D = Batch,
        R = Answers,
        NodeId = u64,
        Node = Member,
        Entry = openraft::Entry<TypeConfig>,
        SnapshotData = SnapshotData,
);

pub(crate) type Entry = openraft::Entry<TypeConfig>;
pub(crate) type LogId = openraft::LogId<u64>;
pub(crate) type Vote = openraft::Vote<u64>;
pub(crate) type StorageError = openraft::StorageError<u64>;
pub(crate) type StoredMembership = openraft::StoredMembership<u64, Member>;
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<u64, Member>;
pub(crate) type Snapshot = openraft::Snapshot<TypeConfig>;
pub(crate) type Raft = openraft::Raft<TypeConfig>;
pub(crate) type Metrics = openraft::RaftMetrics<u64, Member>;
pub(crate) type ServerMetrics = openraft::metrics::RaftServerMetrics<u64, Member>;
pub(crate) type Membership = openraft::Membership<u64, Member>;

/// Returns whether these members are a majority of the voters. In joint consensus, they must be a majority of
/// both the old and the new voters.
pub(crate) fn is_majority(membership: &Membership, ids: &BTreeSet<u64>) -> bool {
    let sets = membership.get_joint_config();
    !sets.is_empty() && sets.iter().all(|voters| 2 * voters.intersection(ids).count() > voters.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_majority_is_one_of_the_old_and_of_the_new_voters() {
        let set = |ids: &[u64]| ids.iter().copied().collect::<BTreeSet<u64>>();
        let plain = Membership::new(vec![set(&[1, 2, 3])], ());
        assert!(is_majority(&plain, &set(&[1, 3])) && !is_majority(&plain, &set(&[1, 4, 5])));
        let joint = Membership::new(vec![set(&[1, 2, 3]), set(&[1, 2, 4])], ());
        assert!(is_majority(&joint, &set(&[1, 2])) && !is_majority(&joint, &set(&[1, 3])));
        assert!(!is_majority(&Membership::new(vec![], ()), &set(&[1])));
    }
}
