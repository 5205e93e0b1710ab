//! Hands the leadership over if the leader cannot work and another member can. A leader cannot work if it is short of disk
//! space, or if it was upgraded in a cluster with an old data format. Otherwise one member would stop the whole cluster.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_peer::Class;
use tokio::time::sleep;

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire;
use crate::cluster::node::{Node, Running};
use crate::cluster::transfer::transfer;
use crate::storage::volume::SpaceNeed;

/// The time between two checks.
const INTERVAL: Duration = Duration::from_secs(2);
/// The time that a member has to answer.
const DEADLINE: Duration = Duration::from_secs(1);

/// Returns whether this member could accept all kinds of work as the leader.
pub(crate) fn can_lead(node: &Node) -> bool {
    node.blobs.refusal(SpaceNeed::NewWork).is_none() && node.has_writable_format()
}

/// Checks this member while it leads. Never returns.
pub(crate) async fn run(node: Arc<Node>, links: Arc<Links>) {
    loop {
        sleep(INTERVAL).await;
        if let Some(running) = node.running()
            && running.leads()
            && !can_lead(&node)
        {
            hand_over(&node, running, &links).await;
        }
    }
}

async fn hand_over(node: &Node, running: &Running, links: &Links) {
    let reason = if node.has_writable_format() {
        "is short of disk space"
    } else {
        "waits for the upgrade of other members"
    };
    for other in running.other_voters() {
        let question = Question::new(wire::CAN_LEAD, &(), DEADLINE);
        if !links.exchange(running.id, &other, Class::Request, &question).await.unwrap_or(false) {
            continue;
        }
        let to = other.member.name.as_str();
        match transfer(node, running, Some(to)).await {
            Ok(_) => {
                return tracing::warn!(to, "leadership was handed over, as this member {reason}");
            }
            Err(problem) => {
                tracing::warn!(to, problem, "this leader {reason}, and could not hand over");
            }
        }
    }
}
