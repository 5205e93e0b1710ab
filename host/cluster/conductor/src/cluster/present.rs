//! Gets the present finding of a running inquiry from the leader, which drives the inquiry and holds its history.

use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::Present;
use inquisitor_peer::Class;
use inquisitor_values::{InquiryId, Timestamp};

use crate::cluster::network::links::Question;
use crate::cluster::network::wire;
use crate::cluster::node::Node;
use crate::command::change::MAX_COMMAND_BYTES;

/// How long a reader waits for the present finding, before it takes the stored one.
const DEADLINE: Duration = Duration::from_secs(10);

/// The finding as JSON, and its time.
type Reply = Option<(Bytes, Timestamp)>;

/// Returns `None` if the leader does not answer, or has no such finding.
pub(crate) async fn ask(node: &Node, id: &InquiryId) -> Option<Present> {
    let running = node.running()?;
    let reply: Reply = match (&node.links, running.leader()) {
        (Some(links), Some(leader)) if leader.id != running.id => {
            let question = Question {
                max_reply_bytes: Some(MAX_COMMAND_BYTES as u64),
                ..Question::new(wire::PRESENT, id, DEADLINE)
            };
            links.exchange(running.id, &leader, Class::Request, &question).await.ok()?
        }
        _ => answer(node, id).await,
    };
    reply.map(|(json, at)| Present { json, at })
}

pub(crate) async fn answer(node: &Node, id: &InquiryId) -> Reply {
    let source = node.present_source.get()?.upgrade()?;
    let present = tokio::time::timeout(DEADLINE, source.present(id)).await.ok()??;
    Some((present.json, present.at))
}
