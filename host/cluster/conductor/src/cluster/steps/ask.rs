//! The leader's side of running steps on other members: asks them to run attempts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use futures::future::{join, join_all};
use inquisitor_journal::Answer;
use inquisitor_journal::execution::{Assignment, Executor, Executors, Lost, Offer, OnMessage, is_worker};
use inquisitor_leases::{MAX_GIVEN, STEP_LEASE, stream};
use inquisitor_ledger::Hash;
use inquisitor_peer::{Call, Class};
use tokio::time::sleep;

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, OfferReply, StepOrder, Target};
use crate::cluster::node::{Node, Running};

/// The interval at which the leader asks each member how many attempts it accepts.
const ASK_EVERY: Duration = Duration::from_secs(1);
/// The polling interval while some members accept no attempts. It is shorter because members do not all learn
/// of a new leader at once.
const ASK_SOON: Duration = Duration::from_millis(250);
/// How long a member may take to answer.
const OFFER_DEADLINE: Duration = Duration::from_secs(1);

/// Keeps the pool up to date with the other voters that accept attempts. Never returns. Dropping the future
/// removes those voters from the pool.
pub(crate) async fn follow(node: &Arc<Node>, pool: &dyn Executors) {
    let (Some(links), Some(_)) = (node.links.clone(), node.running()) else {
        return std::future::pending().await;
    };
    let _empties = Empties(pool);
    loop {
        let others = node.running().map(Running::other_voters).unwrap_or_default();
        let names: BTreeSet<&str> = others.iter().map(|other| other.member.name.as_str()).collect();
        pool.retain(&|name| names.contains(name) || is_worker(name));
        let asked = others.iter().map(|other| async {
            let name = other.member.name.as_str();
            let (offered, ports) = join(offer(node, &links, other), serial_ports(node, &links, other)).await;
            if let Some(ports) = ports {
                pool.set_serial_ports(name, ports);
            }
            match offered {
                Ok(offer) => {
                    let member = Member { node: node.clone(), links: links.clone(), target: other.clone() };
                    pool.offer(name, Arc::new(member), offer);
                    true
                }
                Err(why) => {
                    tracing::debug!(member = name, why, "a member takes no steps now");
                    pool.withdraw(name);
                    false
                }
            }
        });
        let all = join_all(asked).await.into_iter().all(|offers| offers);
        sleep(if all { ASK_EVERY } else { ASK_SOON }).await;
    }
}

struct Empties<'a>(&'a dyn Executors);

impl Drop for Empties<'_> {
    fn drop(&mut self) {
        self.0.retain(&is_worker);
    }
}

async fn offer(node: &Node, links: &Links, other: &Target) -> Result<Offer, String> {
    let Some(running) = node.running() else { return Err("this member has stopped".to_owned()) };
    let question = Question::new(wire::STEP_OFFER, &(), OFFER_DEADLINE);
    let reply: OfferReply = links
        .exchange(running.id, other, Class::Request, &question)
        .await
        .map_err(|error| error.to_string())?;
    reply.map(|offer| Offer { slots: offer.slots.min(MAX_GIVEN), ..offer })
}

/// Asks a member for the names of its serial ports. Returns `None` if the member does not report them.
async fn serial_ports(node: &Node, links: &Links, other: &Target) -> Option<Vec<String>> {
    let from = node.running()?.id;
    let question = Question::new(wire::STEP_PORTS, &(), OFFER_DEADLINE);
    let reply: Result<Option<Vec<String>>, _> = links.exchange(from, other, Class::Request, &question).await;
    reply.ok().flatten()
}

/// An executor that runs attempts on another member.
struct Member {
    node: Arc<Node>,
    links: Arc<Links>,
    target: Target,
}

#[async_trait]
impl Executor for Member {
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost> {
        let lost = |error: &dyn std::fmt::Display| Lost::unstarted(error.to_string());
        let running = self.node.running().ok_or_else(|| Lost::unstarted("this member has stopped"))?;
        // The leader has already applied the log entry with the lease. So the log up to its `applied` index
        // contains everything that the attempt needs.
        let order = StepOrder {
            assignment: assignment.clone(),
            applied: *self.node.published.applied.borrow(),
            predecessor: assignment.predecessor.clone(),
            readings: if assignment.readings.is_empty() {
                None
            } else {
                Some(serde_json::json!(assignment.readings).to_string())
            },
        };
        let head = self.links.head(running.id, self.target.id);
        let body = wire::encode(&head, &order, &[]).map_err(|error| lost(&error))?;
        // The response streams for as long as the attempt runs, so its total size is not limited. Each frame
        // has a size limit.
        let call = Call::new(wire::STEP_RUN).body(body).deadline(STEP_LEASE).max_reply_bytes(u64::MAX);
        let channel = self.links.channel(&self.target.member).map_err(|error| lost(&error))?;
        let mut reply = channel.open(Class::Request, call).await.map_err(|error| {
            if error.certainly_not_processed() { lost(&error) } else { Lost::silently(error.to_string()) }
        })?;
        let (answer, _) = stream::receive(&mut reply.body, &on_message).await?;
        self.confirm(&answer);
        Ok(answer)
    }
}

impl Member {
    /// Notes that a majority holds the blobs that `answer` refers to. The member that ran the attempt has
    /// already replicated them, so the command that refers to them need not check again.
    fn confirm(&self, answer: &Answer) {
        for digest in answer.blobs().filter_map(|digest| digest.parse::<Hash>().ok()) {
            self.node.transfers.confirmed.note(digest);
        }
    }
}
