//! Compares this member's history with that of each other voter.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_ledger::Hash;
use inquisitor_peer::Class;
use tokio::time::sleep;

use crate::cluster::histories::{Comparison, Position};
use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, CompareReply, Target};
use crate::cluster::node::{Node, Running};
use crate::error::Result;
use crate::state::read;
use crate::storage::blocking::blocking;

/// The time between two comparisons.
const INTERVAL: Duration = Duration::from_secs(2);

/// Says what a member is told whose history no majority shares.
pub(crate) const APART: &str = "this member's ledger differs from another member's, because a member was started from an older \
    copy of its data; stop it, save its data with `inquisitor backup create FILE --data-dir DIRECTORY`, and start it with an empty data directory";

/// Compares for as long as the member runs.
pub(crate) async fn run(node: Arc<Node>, links: Arc<Links>) {
    let running = node.started().await;
    loop {
        let others = running.other_voters();
        let results = join_all(others.iter().map(|other| compare(&node, running, &links, other))).await;
        let was_apart = node.histories.is_apart();
        node.histories.note(
            running.id,
            running.membership().membership(),
            results.into_iter().flatten().collect(),
        );
        if node.histories.is_apart() && !was_apart {
            tracing::error!("{APART}");
        }
        // This fails only if it is set already.
        let _ = node.histories.first_round.set(());
        sleep(INTERVAL).await;
    }
}

/// Returns `None` if the member does not answer, or is of a release that does not compare.
async fn compare(node: &Node, running: &Running, links: &Links, other: &Target) -> Option<(u64, Comparison)> {
    let own = position(node).await.ok()?;
    let question = Question::new(wire::COMPARE, &own.ledger.size, links.config.election_timeout);
    let reply: CompareReply = links.exchange(running.id, other, Class::Request, &question).await.ok()?;
    let theirs = reply.position;
    let index = |position: &Position| position.applied.map(|id| id.index);
    let agrees = if index(&own) <= index(&theirs) {
        own.leads_to(&theirs, reply.root)
    } else {
        theirs.leads_to(&own, root_at(node, &own, theirs.ledger.size).await.ok()?)
    };
    Some((other.id, if agrees { Comparison::Agrees(theirs.applied) } else { Comparison::Differs }))
}

/// Answers a member whose ledger has this size.
pub(crate) async fn answer(node: &Node, size: u64) -> Result<CompareReply> {
    let position = position(node).await?;
    Ok(CompareReply { root: root_at(node, &position, size).await?, position })
}

async fn position(node: &Node) -> Result<Position> {
    let store = node.state.clone();
    let head = blocking(move || read::head(&store)).await?;
    Ok(Position { applied: head.applied, ledger: head.ledger()?.checkpoint() })
}

/// Returns the root of this member's ledger at a size, unless it is smaller at `position`.
async fn root_at(node: &Node, position: &Position, size: u64) -> Result<Option<Hash>> {
    if size > position.ledger.size {
        return Ok(None);
    }
    let store = node.state.clone();
    Ok(Some(blocking(move || read::checkpoint_at(&store, size)).await?.root))
}
