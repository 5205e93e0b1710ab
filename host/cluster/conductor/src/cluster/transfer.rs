//! Transfers the leadership to another member.
//!
//! openraft can do this only through an election, and a member refuses to vote for a new candidate within an
//! election timeout of hearing from its leader. The leader itself hears from no other leader, so it can vote
//! once an election timeout has passed since its own election.
//!
//! With up to three voters, the votes of the leader and the successor are a majority, and the transfer takes
//! two round trips. In a larger cluster the leader stops its heartbeats. The successor then starts an
//! election as soon as the other members may vote, which is before they would start one themselves.
//!
//! Nothing is proposed during the transfer, because the successor must have the whole log.

use std::time::Duration;

use inquisitor_peer::Class;
use openraft::ServerState;
use tokio::sync::MutexGuard;
use tokio::time::{sleep, timeout};

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, Target};
use crate::cluster::node::{Node, Running};
use crate::raft::Raft;

/// The timeout for a transfer of leadership.
const DEADLINE: Duration = Duration::from_secs(5);
/// The extra time that the leader waits beyond the election timeout, to be sure that it is allowed to vote
/// for its successor.
const MARGIN: Duration = Duration::from_millis(20);
/// The most voters for which the leader and its successor together are a majority.
const SMALL_CLUSTER: usize = 3;

/// The outcome of a transfer of leadership.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Handed {
    /// The chosen successor became the leader.
    Over,
    /// A member other than the chosen successor became the leader, because it started an election at the same
    /// moment.
    Elsewhere,
}

/// Transfers leadership to the voter named `to`, or to the voter with the longest log if `to` is `None`.
/// Waits until another member is the leader.
pub(crate) async fn transfer(node: &Node, running: &Running, to: Option<&str>) -> Result<Handed, String> {
    let links = node.links().map_err(|error| error.to_string())?;
    if to == Some(links.local.name().as_str()) {
        return Ok(Handed::Over);
    }
    // Use a timeout, because without a majority another membership change would hold this lock for ever.
    let Ok(_changing) = timeout(DEADLINE, node.changing_members.lock()).await else {
        return Err("another change of the members is under way; try again later".to_owned());
    };
    let target = successor(running, to)?;
    let handed_over = timeout(DEADLINE, async {
        let _held = running.proposer.hold().await;
        hand_over(links, running, &target).await
    });
    handed_over.await.unwrap_or_else(|_| Err(format!("{target} did not come to lead within {DEADLINE:?}")))
}

fn successor(running: &Running, to: Option<&str>) -> Result<Target, String> {
    let metrics = running.metrics();
    let matched = |voter: &Target| metrics.replication.as_ref().and_then(|all| *all.get(&voter.id)?);
    let voters = running.other_voters();
    match to {
        Some(name) => {
            let named = voters.into_iter().find(|voter| voter.member.name == name);
            named.ok_or_else(|| format!("`{name}` is no other voter of the cluster"))
        }
        None => voters.into_iter().max_by_key(matched).ok_or_else(|| "there is no other voter".to_owned()),
    }
}

/// A guard that stops the leader's heartbeats until it is dropped, however the transfer ends. Reads wait too,
/// because followers would treat the leader's read confirmation as a heartbeat.
struct Silence<'r> {
    raft: &'r Raft,
    _reads: MutexGuard<'r, ()>,
}

impl<'r> Silence<'r> {
    async fn begin(running: &'r Running) -> Self {
        let reads = running.rounds.hold().await;
        running.raft.runtime_config().heartbeat(false);
        Self { raft: &running.raft, _reads: reads }
    }
}

impl Drop for Silence<'_> {
    fn drop(&mut self) {
        self.raft.runtime_config().heartbeat(true);
    }
}

async fn hand_over(links: &Links, running: &Running, target: &Target) -> Result<Handed, String> {
    let timeout = links.config.election_timeout;
    let mut metrics = running.raft.metrics();
    let stopped = |_| "this member has stopped".to_owned();
    let caught_up = metrics.wait_for(|metrics| {
        let matched = metrics.replication.as_ref().and_then(|all| *all.get(&target.id)?);
        metrics.state != ServerState::Leader || matched.map(|id| id.index) >= metrics.last_log_index
    });
    caught_up.await.map_err(stopped)?;
    let at_once = running.membership().voter_ids().count() <= SMALL_CLUSTER;
    let _silence = if at_once { None } else { Some(Silence::begin(running).await) };
    if at_once {
        let elected = running.raft.with_raft_state(openraft::RaftState::vote_last_modified).await;
        let elected = elected.map_err(|error| error.to_string())?;
        let left =
            elected.map_or(Duration::ZERO, |elected| (timeout + MARGIN).saturating_sub(elected.elapsed()));
        sleep(left).await;
    }
    let elect = wire::Elect { at_once };
    let question = Question::new(wire::ELECT, &elect, timeout);
    let told = links.ask::<()>(running.id, target, Class::Consensus, &question).await;
    told.map_err(|error| error.to_string())?;
    let led =
        metrics.wait_for(|metrics| metrics.state != ServerState::Leader && metrics.current_leader.is_some());
    let leader = led.await.map_err(stopped)?.current_leader;
    Ok(if leader == Some(target.id) { Handed::Over } else { Handed::Elsewhere })
}
