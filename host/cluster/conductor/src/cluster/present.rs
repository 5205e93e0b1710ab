//! Gets the present finding and the present values of watches from the leader, which drives them.

use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::Present;
use inquisitor_journal::present_values::{ValuesRequest, WatchValues};
use inquisitor_peer::Class;
use inquisitor_resources::blocking::spawn_blocking;
use inquisitor_values::{InquiryId, Timestamp};

use crate::cluster::network::links::Question;
use crate::cluster::network::wire;
use crate::cluster::node::Node;
use crate::command::change::MAX_COMMAND_BYTES;

/// How long a reader waits for the present finding, before it takes the stored one.
const DEADLINE: Duration = Duration::from_secs(10);

/// A scrape of Prometheus gives up after ten seconds, and should get the reason before that.
const VALUES_DEADLINE: Duration = Duration::from_secs(5);
/// The present values of a million series fit.
const MAX_VALUES_BYTES: u64 = 256 << 20;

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

/// Returns `None` if there is no leader, or it does not answer.
pub(crate) async fn ask_values(node: &Node, request: ValuesRequest) -> Option<Vec<WatchValues>> {
    let running = node.running()?;
    let Some(links) = &node.links else { return answer_values(node, request).await };
    let leader = running.leader()?;
    if leader.id == running.id {
        return answer_values(node, request).await;
    }
    let question = Question {
        max_reply_bytes: Some(MAX_VALUES_BYTES),
        ..Question::new(wire::PRESENT_VALUES, &request, VALUES_DEADLINE)
    };
    links.exchange(running.id, &leader, Class::Request, &question).await.ok()?
}

pub(crate) async fn answer_values(node: &Node, request: ValuesRequest) -> Option<Vec<WatchValues>> {
    let source = node.present_source.get()?.upgrade()?;
    spawn_blocking(move || source.values(&request)).await.ok()
}
