//! Decides whether the leader may report an entry to openraft as appended before the entry is on disk. This
//! module does no I/O.
//!
//! openraft sends entries to followers only once they are on the leader's disk, so a commit would wait for
//! two disk writes in sequence. To avoid that, the leader's entries count as appended at once, provided that
//! every majority needs another member. They are then written and sent at the same time. A follower's
//! acknowledgement is passed to openraft only once the entries are on the leader's own disk too
//! ([`crate::cluster::network`]). So every committed entry is on the disks of a majority that includes the
//! leader.
//!
//! Without this optimization, three members accepted a fifth fewer submissions per second from 1 and from 16
//! clients. With 128 clients there was no difference.
//!
//! A leader that crashes may therefore lose entries of its term that followers already have. It must never
//! create different entries in that term. So after a restart it does not resume leading, although openraft
//! would let it ([`crate::log::RaftLog::act_as`]).

use std::collections::BTreeSet;

use crate::raft::{LogId, Membership, Vote, is_majority};

/// The data that the log needs to decide whether this member's entries count as appended before they are on
/// disk.
#[derive(Default)]
pub(crate) struct Leading {
    /// This member's id in the cluster, or `None` for a single member.
    id: Option<u64>,
    /// The latest membership known since the last vote was saved.
    membership: Option<Known>,
}

#[derive(Clone, Copy)]
struct Known {
    index: Option<u64>,
    /// Whether this member is not a majority by itself, so that every commit needs another member.
    needs_others: bool,
}

impl Leading {
    /// Records that this member takes part in a cluster under `id`.
    pub(crate) fn act_as(&mut self, id: u64) {
        self.id = Some(id);
    }

    /// Called when a new vote was saved. Forgets the membership, because a follower may have to discard the
    /// log entry that the membership came from.
    pub(crate) fn voted(&mut self) {
        self.membership = None;
    }

    /// Records a membership, unless a later one is already known. A membership takes effect as soon as it is
    /// appended to the log.
    pub(crate) fn learn(&mut self, index: Option<u64>, membership: &Membership) {
        let Some(id) = self.id else { return };
        if self.membership.is_none_or(|known| known.index <= index) {
            let needs_others = !is_majority(membership, &BTreeSet::from([id]));
            self.membership = Some(Known { index, needs_others });
        }
    }

    /// Returns whether an entry counts as appended before it is on disk. This is the case if this member is
    /// the leader under `vote`, created the entry under that vote, and cannot commit anything without another
    /// member.
    pub(crate) fn counts_at_once(&self, vote: Option<&Vote>, entry: &LogId) -> bool {
        let (Some(id), Some(vote)) = (self.id, vote) else { return false };
        let made_by = entry.leader_id;
        let leads = vote.is_committed() && vote.leader_id.node_id == id;
        let made_here = (made_by.term, made_by.node_id) == (vote.leader_id.term, id);
        leads && made_here && self.membership.is_some_and(|known| known.needs_others)
    }
}

#[cfg(test)]
mod tests {
    use openraft::CommittedLeaderId;

    use super::*;

    const SELF: u64 = 7;

    fn membership(sets: &[&[u64]]) -> Membership {
        Membership::new(sets.iter().map(|set| set.iter().copied().collect()).collect(), ())
    }

    fn entry(term: u64, by: u64) -> LogId {
        LogId::new(CommittedLeaderId::new(term, by), 20)
    }

    fn leading(sets: &[&[u64]]) -> Leading {
        let mut leading = Leading::default();
        leading.act_as(SELF);
        leading.learn(Some(1), &membership(sets));
        leading
    }

    #[test]
    fn only_what_this_leader_made_under_its_vote_counts_at_once() {
        let leading = leading(&[&[7, 8, 9]]);
        let counts = |vote: Vote, entry: LogId| leading.counts_at_once(Some(&vote), &entry);
        assert!(counts(Vote::new_committed(3, SELF), entry(3, SELF)));
        assert!(!counts(Vote::new(3, SELF), entry(3, SELF)), "not elected yet");
        assert!(!counts(Vote::new_committed(3, SELF), entry(2, SELF)), "of an earlier term");
        assert!(!counts(Vote::new_committed(3, SELF), entry(3, 8)), "of another leader");
        assert!(!counts(Vote::new_committed(4, 8), entry(3, SELF)), "sent back by the next leader");
        assert!(!leading.counts_at_once(None, &entry(3, SELF)));
    }

    #[test]
    fn nothing_counts_at_once_where_this_member_is_a_majority_or_it_is_not_known() {
        let vote = Vote::new_committed(3, SELF);
        let counts = |leading: &Leading| leading.counts_at_once(Some(&vote), &entry(3, SELF));
        assert!(!counts(&leading(&[&[7]])));
        assert!(counts(&leading(&[&[7], &[7, 8]])), "both of two sets must agree");
        assert!(counts(&leading(&[&[8, 9]])), "it leads others without a vote of its own");
        let mut leading = leading(&[&[7, 8, 9]]);
        leading.learn(Some(5), &membership(&[&[7]]));
        assert!(!counts(&leading));
        leading.learn(Some(4), &membership(&[&[7, 8, 9]]));
        assert!(!counts(&leading), "an earlier membership changes nothing");
        leading.learn(Some(6), &membership(&[&[7, 8, 9]]));
        assert!(counts(&leading));
        leading.voted();
        assert!(!counts(&leading));
        let mut alone = Leading::default();
        alone.learn(Some(1), &membership(&[&[7, 8, 9]]));
        assert!(!counts(&alone));
    }
}
