//! Measures how far the clocks of the other members are from the leader's.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_peer::Class;
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::{Instant, sleep};

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, Target};
use crate::cluster::node::Node;

/// The time between two measurements.
const INTERVAL: Duration = Duration::from_secs(5);
/// The time that a member has to answer. A measurement is wrong by at most half of the time that the answer took.
const DEADLINE: Duration = Duration::from_secs(1);

/// Asks the other voters for their time while this member leads. Never returns.
pub(crate) async fn compare(node: Arc<Node>, links: Arc<Links>) {
    loop {
        sleep(INTERVAL).await;
        let mut offsets = Vec::new();
        if let Some(running) = node.running().filter(|running| running.leads()) {
            let others = running.other_voters();
            offsets = join_all(others.iter().map(|other| offset(&links, running.id, other))).await;
        }
        links.contacts.set_clock_offsets(offsets.into_iter().flatten().collect());
    }
}

/// Returns a member's id, and how many milliseconds its clock is ahead. Returns `None` if the member does not answer.
async fn offset(links: &Links, own: u64, other: &Target) -> Option<(u64, i64)> {
    let question = Question::new(wire::CLOCK, &(), DEADLINE);
    let asked = Instant::now();
    let theirs: Timestamp = links.exchange(own, other, Class::Request, &question).await.ok()?;
    let ours = Timestamp::now() - TimeSpan::from(asked.elapsed() / 2);
    Some((other.id, theirs.as_nanos().saturating_sub(ours.as_nanos()) / 1_000_000))
}
