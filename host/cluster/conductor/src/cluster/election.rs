//! Decides when a member starts an election, and answers the Pre-Vote requests of other members.
//!
//! openraft's own timer starts an election without asking any peer. A member that was cut off would then
//! return with a higher term, and force a healthy leader to step down. So that timer is off, and this task
//! first asks the other members (Pre-Vote in the Raft thesis). A majority of the voters must also have lost
//! the leader, and their logs must not be ahead of this member's. As a result, the term rises only when a
//! candidate can win.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use inquisitor_peer::Class;
use tokio::time::{Instant, sleep, sleep_until};

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, PreVote, PreVoteReply};
use crate::cluster::node::{MemberStage, Node, Running, jitter};
use crate::raft::is_majority;

/// The election timeout is divided by this number to get the window over which members randomize their
/// elections. Two candidates that start within a few milliseconds split the vote and must try again. A wider
/// window makes that rarer, but leaves the cluster without a leader for longer.
const SPREAD: u32 = 4;

/// Answers another member's Pre-Vote request.
pub(crate) fn answer(
    node: &Node,
    running: &Running,
    links: &Links,
    from: u64,
    asked: &PreVote,
) -> PreVoteReply {
    let timeout = links.config.election_timeout;
    let has_leader =
        running.leads() || links.contacts.leader().is_some_and(|heard| heard.elapsed() < timeout);
    let is_ahead = running.raft.data_metrics().borrow().last_log > asked.last_log
        || node.histories.lacks_committed(asked.last_log);
    let is_member = running.membership().membership().get_node(&from).is_some();
    // Only a member that has a leader may report that the asking member was removed. Without a leader, this
    // member's view of the membership may be out of date.
    PreVoteReply { granted: !has_leader && !is_ahead, is_member: is_member || !has_leader }
}

/// Starts an election whenever there is no leader and a majority would vote for this member. Returns when
/// Raft stops.
pub(crate) async fn run(node: Arc<Node>, links: Arc<Links>) {
    let timeout = links.config.election_timeout;
    let Some(running) = node.running() else { return };
    let mut metrics = running.raft.server_metrics();
    let mut tried = Instant::now();
    let short = timeout / SPREAD;
    // Always wait a little longer than the timeout. If the leader has chosen a successor, that successor then
    // starts its election first (see [`stand_soon`]).
    let after_timeout = || short / 2 + jitter(short);
    let mut spread = after_timeout();
    // How long this member waits for a leader after its last election attempt. The only voter of a cluster
    // does not wait.
    let mut pause = if running.other_voters().is_empty() { Duration::ZERO } else { timeout + spread };
    // How long this member waits for votes before it starts another election. A new election discards the
    // votes received so far.
    let mut election = short;
    loop {
        let is_voter = running.membership().voter_ids().any(|id| id == running.id);
        if running.leads() || !is_voter {
            if metrics.changed().await.is_err() {
                return;
            }
            tried = Instant::now();
            continue;
        }
        let heard = links.contacts.leader().filter(|heard| *heard > tried);
        if heard.is_some() {
            (pause, election) = (timeout + spread, short);
        }
        let due = heard.unwrap_or(tried) + pause;
        if Instant::now() < due {
            if node.stage() == MemberStage::Removed && heard.is_some() {
                // The leader has made contact again, so the report that this member was removed was wrong.
                node.set_stage(MemberStage::Member);
            }
            tokio::select! {
                () = sleep_until(due) => {}
                changed = metrics.changed() => if changed.is_err() { return },
            }
            continue;
        }
        tried = Instant::now();
        // A pre-vote does not raise the term, so it may be repeated soon.
        spread = after_timeout();
        pause = short + jitter(short);
        match would_win(&node, running, &links).await {
            Some(true) => {
                tracing::info!("no leader is heard; this member stands for election");
                if running.raft.trigger().elect().await.is_err() {
                    return;
                }
                pause = election + jitter(election);
                election = (2 * election).min(timeout);
            }
            // This member is behind or cut off, or another member is about to become the leader.
            Some(false) => {}
            None => node.set_stage(MemberStage::Removed),
        }
    }
}

/// Starts an election as soon as a majority would vote for this member. This is called when the leader has
/// chosen this member as its successor and has stopped its heartbeats.
pub(crate) async fn stand_soon(node: Arc<Node>, links: Arc<Links>) {
    let timeout = links.config.election_timeout;
    let Some(running) = node.running() else { return };
    let begun = Instant::now();
    while begun.elapsed() < 2 * timeout && !running.leads() {
        if would_win(&node, running, &links).await == Some(true) {
            // An error means that Raft has stopped.
            let _ = running.raft.trigger().elect().await;
            return;
        }
        sleep(timeout / 50).await;
    }
}

/// Asks the other voters whether this member would win an election. Returns `None` if a voter reports that
/// this member was removed from the cluster.
async fn would_win(node: &Node, running: &Running, links: &Links) -> Option<bool> {
    let membership = running.membership();
    let mut granted = BTreeSet::from([running.id]);
    let asked = PreVote { last_log: running.raft.data_metrics().borrow().last_log };
    node.histories.first_round.wait().await;
    // A member that must not lead still asks, because the answers tell it whether it was removed.
    let may_lead = !node.histories.is_apart() && !node.histories.lacks_committed(asked.last_log);
    let question = Question::new(wire::PRE_VOTE, &asked, links.config.election_timeout);
    let others = running.other_voters();
    let mut replies: FuturesUnordered<_> = others
        .iter()
        .map(|other| async {
            let reply = links.ask::<PreVoteReply>(running.id, other, Class::Consensus, &question).await;
            (other.id, reply)
        })
        .collect();
    loop {
        if is_majority(membership.membership(), &granted) {
            // A majority would vote for this member. An election is only needed if the member has not become
            // the leader meanwhile.
            return Some(may_lead && !running.leads());
        }
        match replies.next().await {
            Some((id, Ok(reply))) if reply.granted => {
                granted.insert(id);
            }
            Some((_, Ok(reply))) if !reply.is_member => return None,
            Some(_) => {}
            None => return Some(false),
        }
    }
}
