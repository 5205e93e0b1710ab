//! The leader's background duties: founding a new cluster, and finishing a membership change that an
//! earlier leader left half done.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;

use crate::cluster::network::links::Links;
use crate::cluster::node::{Node, Running};
use crate::cluster::switch;
use crate::command::change::Proposal;

/// Pause before a failed duty is tried again.
const PAUSE: Duration = Duration::from_millis(300);

/// Performs the duties whenever this member is the leader. Returns when Raft stops.
pub(crate) async fn run(node: Arc<Node>, links: Arc<Links>) {
    let Some(running) = node.running() else { return };
    let mut metrics = running.raft.server_metrics();
    loop {
        if running.leads() {
            let membership = running.membership();
            links.contacts.retain(|id| membership.membership().get_node(&id).is_some());
            if let Err(problem) = perform(&node, running).await {
                tracing::warn!(problem, "a leader's duty could not be done; trying again");
                sleep(PAUSE).await;
                continue;
            }
        }
        if metrics.changed().await.is_err() {
            return;
        }
    }
}

async fn perform(node: &Node, running: &Running) -> Result<(), String> {
    if node.published.cluster.borrow().is_none() {
        found(node, running).await?;
    }
    let _changing = node.changing_members.lock().await;
    let stored = running.membership();
    let sets = stored.membership().get_joint_config();
    if let [_, .., voters] = sets.as_slice() {
        let voters: BTreeSet<u64> = voters.clone();
        running.raft.change_membership(voters, false).await.map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Gives a new cluster the newest data format, and then proposes the random cluster id from this member's identity.
pub(crate) async fn found(node: &Node, running: &Running) -> Result<(), String> {
    // A new leader may not have applied the id of an existing cluster yet. That cluster must keep its format.
    node.linearize().await.map_err(|error| error.to_string())?;
    if node.published.cluster.borrow().is_some() {
        return Ok(());
    }
    switch::commit_switch(node, running, node.newest_format()).await?;
    let cluster = node.identity().cluster;
    let command = Proposal::SetClusterId(cluster).encode().map_err(|error| error.to_string())?;
    running.proposer.propose(command).await.map(drop)
}
