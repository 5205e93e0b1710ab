//! This member's view of the cluster, and the membership changes that an operator can make.

use std::time::Duration;

use futures::future::{BoxFuture, join_all};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::Conductor;
use crate::cluster::compare::APART;
use crate::cluster::identity::show_id;
use crate::cluster::network::contacts::{Contact, Contacts};
use crate::cluster::network::links::BLOCKED;
use crate::cluster::network::wire::{MemberChange, Target};
use crate::cluster::node::{MemberStage, Running};
use crate::cluster::switch;
use crate::error::Result;

/// The time that a member has to answer [`Conductor::probe_members`].
const PROBE_DEADLINE: Duration = Duration::from_secs(2);

/// The status of a cluster member, as seen by the member that reports it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberStatus {
    /// The member's name.
    pub name: String,
    /// The member's id, as 16 hexadecimal digits. The id changes when the member's disk is replaced.
    pub node_id: String,
    /// The address at which other members reach this member. Empty for a single member.
    pub address: String,
    /// Whether the member is a voter. Otherwise it is a learner, which receives the log and does not vote.
    pub voter: bool,
    /// Whether the member is the leader, as far as the reporting member knows.
    pub leader: bool,
    /// The index of the last log entry that the member is known to hold. Only the leader knows this about
    /// other members.
    pub matched_index: Option<u64>,
    /// The number of log entries by which the member is behind the leader. Only the leader knows this.
    pub lag: Option<u64>,
    /// Milliseconds since this member last answered the member that reports the status. `None` if it never
    /// did.
    pub last_contact_ms: Option<u64>,
    /// The reason why the member has not answered since its last contact.
    pub problem: Option<String>,
    /// The newest data format that the member reads. Known only if the reporting member is connected to it.
    /// The leader connects to all members.
    pub newest_format: Option<u16>,
    /// How many milliseconds the member's clock is ahead of the leader's. It is negative if the clock is behind.
    /// Only the leader knows this, and only about the other voters.
    pub clock_offset_ms: Option<i64>,
}

/// Describes how far out of date a read of this member's local state may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Staleness {
    /// Milliseconds since this member last heard from its leader or, if it is the leader, from a majority.
    /// `None` if it never did.
    pub last_contact_ms: Option<u64>,
    /// Index of the last log entry applied here.
    pub applied_index: Option<u64>,
}

impl Conductor {
    /// Waits until this member has applied every entry that was committed before the call. Reads that follow
    /// are then linearizable, on any member. The call commits nothing, and concurrent calls share the work.
    ///
    /// # Errors
    /// When no leader with a majority answered within five seconds.
    pub fn linearize(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.node.linearize())
    }

    /// Returns how far out of date a read of this member's local state may be.
    pub fn staleness(&self) -> Staleness {
        let applied_index = *self.node.published.applied.borrow();
        let last_contact_ms = self.node.running().and_then(|running| self.last_contact(running));
        Staleness { last_contact_ms, applied_index }
    }

    /// Returns the milliseconds since this member last heard from its leader or, if it is the leader, from a
    /// majority.
    pub(super) fn last_contact(&self, running: &Running) -> Option<u64> {
        let metrics = running.metrics();
        if running.leads() {
            let is_alone = running.other_voters().is_empty();
            return if is_alone { Some(0) } else { metrics.millis_since_quorum_ack };
        }
        Some(millis(self.node.links.as_ref()?.contacts.leader()?.elapsed()))
    }

    /// Returns whether a leader is known and was in contact within two election timeouts.
    pub(super) fn has_leader(&self, running: &Running) -> bool {
        let patience =
            self.node.links.as_ref().map_or(Duration::MAX, |links| 2 * links.config.election_timeout);
        running.has_stopped().is_none()
            && running.leader().is_some()
            && self.last_contact(running).is_some_and(|contact| u128::from(contact) <= patience.as_millis())
    }

    /// Returns the id of the leader, for status reports. Returns `None` if Raft regards this member as the
    /// leader, but the member is cut off from the majority.
    pub(super) fn named_leader(&self, running: &Running) -> Option<u64> {
        running.leader().map(|leader| leader.id).filter(|id| *id != running.id || self.has_leader(running))
    }

    /// Returns the current term if this member is the leader and in contact with a majority.
    pub fn leads_in(&self) -> Option<u64> {
        let running = self.node.running().filter(|running| running.leads() && self.has_leader(running))?;
        Some(running.raft.server_metrics().borrow().vote.leader_id().get_term())
    }

    /// On the leader, returns the number of voters that answer, including the leader. Returns 0 on other
    /// members.
    pub fn reachable_voters(&self) -> usize {
        let Some(running) = self.node.running().filter(|_| self.leads_in().is_some()) else { return 0 };
        let answers = |id| self.node.links.as_ref().is_some_and(|links| links.answers(id));
        1 + running.other_voters().iter().filter(|other| answers(other.id)).count()
    }

    /// Returns whether this member has no leader because too few members exist yet. A member counts as not
    /// existing if its host name does not resolve.
    pub async fn lacks_peers(&self) -> bool {
        let Some(links) = &self.node.links else { return false };
        let is_leaderless = self
            .node
            .running()
            .is_none_or(|running| running.has_stopped().is_none() && !self.has_leader(running));
        is_leaderless && self.node.stage() != MemberStage::Removed && !links.majority_resolves().await
    }

    /// Returns whether this host runs as a single member, which is a cluster of one that no other host can
    /// join.
    pub fn is_alone(&self) -> bool {
        self.node.links.is_none()
    }

    /// Returns a watch channel that reports whether this member is the leader. Use it for work that only one
    /// member should do, such as driving inquiries. Two members may briefly both believe that they lead. The
    /// lease tokens then make the stale leader's commands fail.
    pub fn leads(&self) -> watch::Receiver<bool> {
        self.node.leads()
    }

    /// Returns readable descriptions of the problems that keep this member from working. The list is empty if
    /// all is well. The call is cheap.
    pub fn obstacles(&self) -> Vec<String> {
        let mut obstacles: Vec<String> = self.node.stage().obstacle().into_iter().collect();
        let Some(running) = self.node.running() else { return obstacles };
        if let Some(error) = running.has_stopped() {
            obstacles.push(format!("this member has stopped: {error}"));
        } else if let Some(problem) = self.differing_ledger() {
            obstacles.push(problem.to_owned());
        } else if self.node.stage() == MemberStage::Member && !self.has_leader(running) {
            obstacles.push(self.no_leader(running));
        }
        obstacles
    }

    /// Returns a message if this member's ledger differs from another member's, and no majority is known to have the same.
    /// Such a member signs nothing, and takes no part in the cluster.
    pub fn differing_ledger(&self) -> Option<&'static str> {
        self.node.histories.is_apart().then_some(APART)
    }

    /// Returns the names of the voters whose ledger differs from this member's.
    pub fn members_with_other_ledger(&self) -> Vec<String> {
        let mut others = self.node.running().map(Running::other_voters).unwrap_or_default();
        others.retain(|other| self.node.histories.differs_from(other.id));
        others.into_iter().map(|other| other.member.name).collect()
    }

    /// Returns whether this member has stopped only to join its cluster as a new disk.
    pub fn must_rejoin(&self) -> bool {
        self.node.must_rejoin.initialized()
    }

    /// Returns the message for a missing leader. It lists the problems with members that do not answer,
    /// because those are the cause.
    fn no_leader(&self, running: &Running) -> String {
        let Some(links) = &self.node.links else { return "there is no leader".to_owned() };
        let contacts: Vec<Contact> =
            running.other_voters().iter().map(|other| links.contacts.of(other.id)).collect();
        let advice = contacts.iter().any(|contact| contact.is_unreachable).then_some(BLOCKED);
        let mut problems: Vec<&str> =
            contacts.iter().filter_map(|contact| contact.problem.as_deref()).chain(advice).collect();
        if self.node.histories.lacks_committed(running.raft.data_metrics().borrow().last_log) {
            problems.push("this member lacks committed entries, and votes only for a member that has them");
        }
        match problems.is_empty() {
            true => "there is no leader".to_owned(),
            false => format!("there is no leader: {}", problems.join("; ")),
        }
    }

    /// Returns the members of the cluster as this member sees them, sorted by name. This call is cheap.
    pub fn members(&self) -> Vec<MemberStatus> {
        let Some(running) = self.node.running() else { return Vec::new() };
        let metrics = running.metrics();
        let membership = metrics.membership_config.membership();
        let status = |id: u64, member: &crate::raft::Member| {
            // A follower talks only to the leader, so its contact data for the other members are out of date.
            let contacts = self.node.links.as_ref().map(|links| &links.contacts);
            let contact = match metrics.current_leader {
                Some(leader) if leader != running.id => Contact {
                    heard: contacts.filter(|_| id == leader).and_then(Contacts::leader),
                    ..Contact::default()
                },
                _ => contacts.map(|contacts| contacts.of(id)).unwrap_or_default(),
            };
            let matched_index = match id == running.id && running.leads() {
                true => metrics.last_log_index,
                false => metrics.replication.as_ref().and_then(|all| *all.get(&id)?).map(|id| id.index),
            };
            let lag = running.leads().then(|| {
                // An index of `None` means an empty log.
                let next = |index: Option<u64>| index.map_or(0, |index| index + 1);
                next(metrics.last_log_index).saturating_sub(next(matched_index))
            });
            let newest_format = match &self.node.links {
                Some(links) if id != running.id => {
                    let peer = links.channel(member).ok().and_then(|channel| channel.peer());
                    peer.map(|peer| switch::announced(&peer))
                }
                _ => Some(self.node.newest_format()),
            };
            MemberStatus {
                name: member.name.clone(),
                node_id: show_id(id),
                address: member.address.clone(),
                voter: membership.voter_ids().any(|voter| voter == id),
                leader: self.named_leader(running) == Some(id),
                matched_index,
                lag,
                last_contact_ms: contact.heard.map(|heard| millis(heard.elapsed())),
                problem: contact.problem,
                newest_format: newest_format.map(|format| format.0),
                clock_offset_ms: contacts.and_then(|contacts| contacts.clock_offset(id)),
            }
        };
        let mut members: Vec<_> = membership.nodes().map(|(id, member)| status(*id, member)).collect();
        members.sort_by(|a, b| (&a.name, &a.node_id).cmp(&(&b.name, &b.node_id)));
        members
    }

    /// Like [`Self::members`], but also a member that does not lead knows which others answer, because it asks
    /// them now. This takes up to two seconds.
    pub fn probe_members(&self) -> BoxFuture<'_, Vec<MemberStatus>> {
        Box::pin(async move {
            let mut members = self.members();
            // The leader's heartbeats keep its view up to date.
            if self.leads_in().is_none() {
                join_all(members.iter_mut().map(|status| self.probe_member(status))).await;
            }
            members
        })
    }

    async fn probe_member(&self, status: &mut MemberStatus) {
        let Some(running) = self.node.running() else { return };
        let Some(links) = &self.node.links else { return };
        let stored = running.membership();
        let target = match stored.membership().nodes().find(|(id, _)| show_id(**id) == status.node_id) {
            Some((id, member)) if *id != running.id => Target { id: *id, member: member.clone() },
            _ => return,
        };
        match links.reach(running.id, &target, PROBE_DEADLINE).await {
            Ok(_) => {
                status.last_contact_ms = Some(0);
                status.problem = None;
            }
            Err(error) => status.problem = Some(error.to_string()),
        }
    }

    /// Removes a member from the cluster, whether or not the member is running. Data that only this member
    /// held are lost. To add a member, start it with a peer list that names other members of the cluster.
    ///
    /// # Errors
    /// When there is no such member, the member is the leader, or no leader with a majority answered.
    pub fn remove_member<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<()>> {
        Box::pin(self.node.change_members(MemberChange::Remove(name.to_owned())))
    }

    /// Transfers leadership to the member named `to`, or to the member with the longest log if `to` is
    /// `None`. Commands wait in the meantime, for up to about a second.
    ///
    /// # Errors
    /// When there is no such voter, the voter did not become the leader, or there is no leader.
    pub fn transfer_leader<'a>(&'a self, to: Option<&'a str>) -> BoxFuture<'a, Result<()>> {
        Box::pin(self.node.change_members(MemberChange::Transfer(to.map(str::to_owned))))
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}
