//! Knows which members have the same history as this one. This module does no I/O.
//!
//! Raft assumes that a member never forgets what it has acknowledged. A member that was put back from an older copy breaks
//! that rule. It may then help to elect a leader that lacks a committed entry, and the history forks.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_ledger::{Checkpoint, Hash};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::SetOnce;

use crate::raft::{LogId, Membership, is_majority};

/// How far a member has applied the log, and its ledger at that point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Position {
    pub(crate) applied: Option<LogId>,
    pub(crate) ledger: Checkpoint,
}

impl Position {
    /// Returns whether `later` can follow this position in one history. `root` is the root that the ledger of `later` had
    /// at this position's size, or `None` if that ledger is smaller.
    pub(crate) fn leads_to(&self, later: &Self, root: Option<Hash>) -> bool {
        let (Some(own), Some(theirs)) = (self.applied, later.applied) else { return self.applied.is_none() };
        let is_in_log = own == theirs || (own.index < theirs.index && own.leader_id <= theirs.leader_id);
        is_in_log && root == Some(self.ledger.root)
    }
}

/// Returns whether a leader's entry with this id cannot be in the history that ends with `applied`.
pub(crate) fn contradicts(entry: LogId, applied: Option<LogId>) -> bool {
    applied.is_some_and(|applied| entry.index <= applied.index && entry.leader_id > applied.leader_id)
}

/// The result of comparing with another member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Comparison {
    /// The member has the same history, and has applied it up to this entry.
    Agrees(Option<LogId>),
    Differs,
}

/// The latest comparison with each other voter.
#[derive(Default)]
pub(crate) struct Histories {
    state: Mutex<State>,
    /// Is set when this member has tried once to compare with the others.
    pub(crate) first_round: SetOnce<()>,
}

#[derive(Default)]
struct State {
    members: BTreeMap<u64, Comparison>,
    is_apart: bool,
}

impl Histories {
    /// Notes the results of one round. The result for a member that did not answer stays as it was.
    pub(crate) fn note(&self, own: u64, membership: &Membership, results: Vec<(u64, Comparison)>) {
        let mut state = self.state.lock();
        state.members.extend(results);
        state.members.retain(|id, _| membership.voter_ids().any(|voter| voter == *id));
        let mut agreeing = BTreeSet::from([own]);
        let mut has_fork = false;
        for (id, comparison) in &state.members {
            match comparison {
                Comparison::Agrees(_) => drop(agreeing.insert(*id)),
                Comparison::Differs => has_fork = true,
            }
        }
        state.is_apart = has_fork && !is_majority(membership, &agreeing);
    }

    /// Returns whether the history has forked, and no majority is known to be on this member's side.
    pub(crate) fn is_apart(&self) -> bool {
        self.state.lock().is_apart
    }

    pub(crate) fn differs_from(&self, id: u64) -> bool {
        self.state.lock().members.get(&id) == Some(&Comparison::Differs)
    }

    /// Returns whether a log that ends with `last` lacks an entry that another member has applied. In Raft, such a log
    /// cannot win an election. It could only do so with the vote of a member that has forgotten that entry.
    pub(crate) fn lacks_committed(&self, last: Option<LogId>) -> bool {
        let state = self.state.lock();
        state.members.values().any(|one| matches!(one, Comparison::Agrees(applied) if *applied > last))
    }
}

#[cfg(test)]
mod tests {
    use openraft::CommittedLeaderId;

    use super::*;

    fn id(term: u64, index: u64) -> LogId {
        LogId::new(CommittedLeaderId::new(term, 1), index)
    }

    #[test]
    fn a_history_goes_on_only_with_later_terms_and_the_same_ledger() {
        let root = Hash([1; 32]);
        let at =
            |term, index| Position { applied: Some(id(term, index)), ledger: Checkpoint { size: 4, root } };
        for (later, its_root, expected) in [
            (at(2, 10), Some(root), true),
            (at(3, 11), Some(root), true),
            (at(3, 10), Some(root), false),
            (at(1, 11), Some(root), false),
            (at(2, 11), Some(Hash([2; 32])), false),
            (at(3, 11), None, false),
        ] {
            assert_eq!(at(2, 10).leads_to(&later, its_root), expected, "{later:?}");
        }
        assert!(contradicts(id(3, 10), Some(id(2, 10))));
        assert!(!contradicts(id(1, 4), Some(id(2, 10))) && !contradicts(id(3, 11), Some(id(2, 10))));
    }

    #[test]
    fn after_a_fork_only_the_side_with_a_majority_goes_on() {
        let membership = Membership::new(vec![BTreeSet::from([1, 2, 3])], ());
        let histories = Histories::default();
        histories.note(1, &membership, Vec::new());
        assert!(!histories.is_apart());
        histories.note(1, &membership, vec![(2, Comparison::Differs)]);
        assert!(histories.is_apart());
        histories.note(1, &membership, vec![(3, Comparison::Agrees(Some(id(2, 10))))]);
        assert!(!histories.is_apart() && histories.differs_from(2));
        assert!(histories.lacks_committed(Some(id(2, 9))) && !histories.lacks_committed(Some(id(2, 10))));
    }
}
