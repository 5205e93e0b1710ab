//! Handles requests from other members.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use inquisitor_peer::{Handler, Payload, PeerIdentity, Refusal, Request, Response, WorkerHandler};
use inquisitor_values::Timestamp;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, VoteRequest};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::cluster::histories::contradicts;
use crate::cluster::identity::show_id;
use crate::cluster::network::links::Links;
use crate::cluster::network::wire::{self, ProposeReply, SnapshotPiece, SnapshotReply};
use crate::cluster::node::{Node, Running};
use crate::cluster::receiving::Receiver;
use crate::cluster::{compare, fetch, present, relief, steps, switch};
use crate::command::logged::Logged;
use crate::raft::TypeConfig;

const DIFFERS: &str = "the two members have different ledgers";

/// The request handler of a cluster member.
pub(crate) struct Service {
    node: Arc<Node>,
    links: Arc<Links>,
    snapshots: Arc<Receiver>,
}

/// The result of a request: the body of the answer, or a refusal.
type HandlerResult = Result<Payload, Response>;

impl Service {
    pub(crate) fn new(node: Arc<Node>, links: Arc<Links>, snapshots: Receiver) -> Self {
        Self { node, links, snapshots: Arc::new(snapshots) }
    }

    async fn answer(&self, peer: &PeerIdentity, request: Request) -> HandlerResult {
        let path = request.path;
        // Refuse requests from a peer that cannot read the cluster's data format. Its hello is still
        // answered, so that the refusal comes at the join request. A new member shows its operator why a join
        // was refused, but not why a hello failed.
        if path != wire::HELLO
            && let Some(problem) = switch::refusal(&self.node, peer)
        {
            return Err(invalid(&problem));
        }
        if let Some((what, rest)) = fetch::split(&path) {
            return self.node.answer_blob(peer, what, rest, request.body).await.map(Payload::from);
        }
        let bytes = request.body.bytes().await?;
        if path == wire::HELLO {
            let hello = message(head(&bytes)?.1)?;
            let reply = crate::cluster::forming::answer(&self.node, &self.links, peer, &hello).await;
            return reply.map_err(|error| failed(&error)).and_then(|reply| encode(&reply));
        }
        let (from, rest) = self.sender(peer, &path, &bytes).await?;
        let running = self.node.running().ok_or_else(|| busy("this member has not joined yet"))?;
        if path == wire::COMPARE {
            return encode(
                &compare::answer(&self.node, message(rest)?).await.map_err(|error| failed(&error))?,
            );
        }
        // A starting member must know whose history it shares before it takes entries or gives a vote.
        self.node.histories.first_round.wait().await;
        if self.node.histories.differs_from(from) {
            return Err(busy(DIFFERS));
        }
        match path.as_str() {
            wire::APPEND => {
                self.snapshots.forget_stalled();
                self.append(running, message(rest)?).await
            }
            wire::VOTE => {
                let request: VoteRequest<u64> = message(rest)?;
                if self.node.histories.lacks_committed(request.last_log_id) {
                    return Err(busy("the candidate lacks entries that are committed"));
                }
                encode(&running.raft.vote(request).await.map_err(|error| failed(&error))?)
            }
            wire::PRE_VOTE => encode(&crate::cluster::election::answer(
                &self.node,
                running,
                &self.links,
                from,
                &message(rest)?,
            )),
            wire::SNAPSHOT => self.snapshot(running, rest).await,
            wire::ELECT => {
                if running.leader().is_some_and(|leader| leader.id != from) {
                    return Err(Response::refuse(Refusal::Invalid, "only the leader hands leadership over"));
                }
                let elect: wire::Elect = message(rest)?;
                if elect.at_once {
                    running.raft.trigger().elect().await.map_err(|error| failed(&error))?;
                } else {
                    tokio::spawn(crate::cluster::election::stand_soon(self.node.clone(), self.links.clone()));
                }
                encode(&())
            }
            wire::PROPOSE => {
                let commands: Vec<Bytes> = message(rest)?;
                encode(
                    &join_all(commands.into_iter().map(|command| propose(&self.node, running, command)))
                        .await,
                )
            }
            // Only the leader answers. A follower would forward the request, possibly in a circle.
            wire::READ_INDEX if running.leads() => encode(&running.rounds.index().await),
            wire::READ_INDEX => encode(&wire::ReadIndexReply::Err("the leader has changed".to_owned())),
            // Run the join in its own task. A membership change takes several steps, and must continue even
            // if the requesting member stops waiting.
            wire::JOIN => {
                let (node, join): (_, wire::Join) = (self.node.clone(), message(rest)?);
                if !crate::cluster::members::is_own(peer, from, &join) {
                    return Err(Response::refuse(Refusal::Invalid, "a member joins for itself only"));
                }
                whole(async move { crate::cluster::members::admit(&node, &join).await }).await
            }
            wire::CHANGE_MEMBERS => {
                let (node, change): (_, wire::MemberChange) = (self.node.clone(), message(rest)?);
                whole(async move { crate::cluster::members::change_here(&node, &change).await }).await
            }
            wire::SWITCH_FORMAT => encode(&switch::switch(&self.node, running, message(rest)?).await),
            wire::BACKFILL => encode(&crate::cluster::members::fetch_missing(&self.node).await),
            wire::CLOCK => encode(&Timestamp::now()),
            wire::CAN_LEAD => encode(&relief::can_lead(&self.node)),
            wire::PRESENT => encode(&present::answer(&self.node, &message(rest)?).await),
            wire::PRESENT_VALUES => encode(&present::answer_values(&self.node, message(rest)?).await),
            wire::STEP_OFFER => encode(&steps::answer::offer(&self.node, running, from)),
            wire::STEP_PORTS => encode(&steps::answer::serial_ports(&self.node)),
            wire::STEP_RUN => steps::answer::begin(&self.node, running, from, message(rest)?),
            _ => Err(Response::refuse(Refusal::UnknownPath, format!("nothing answers to {path} here"))),
        }
    }

    /// Checks sender and receiver of a request. Returns the sender's id and the message.
    async fn sender<'b>(
        &self,
        peer: &PeerIdentity,
        path: &str,
        bytes: &'b [u8],
    ) -> Result<(u64, &'b [u8]), Response> {
        let (head, rest) = head(bytes)?;
        let id = self.node.identity().node_id;
        if head.to != id {
            let name = self.links.local.name();
            let asked = show_id(head.to);
            let ours = show_id(id);
            return Err(busy(format!("this is member `{name}` with the id {ours}, not {asked}")));
        }
        match (head.cluster, self.links.local.cluster()) {
            (Some(theirs), Some(ours)) if theirs != ours => {
                let problem = format!("this member belongs to the cluster {ours}, not to {theirs}");
                return Err(Response::refuse(Refusal::Invalid, problem));
            }
            // A sender without a cluster id is accepted if it is a member or asks to join. A member may not
            // know the id yet, because a new leader must first commit it.
            (None, Some(ours)) if path != wire::JOIN && !self.is_member(head.from) => {
                let problem = format!("`{}` is no member of the cluster {ours}", peer.name);
                return Err(Response::refuse(Refusal::Invalid, problem));
            }
            // Until this member knows its cluster's id, it accepts requests only from members on its
            // configured peer list.
            (_, None) if self.links.config.peers.address(&peer.name).is_none() => {
                let problem =
                    format!("`{}` is not in this member's list, {}", peer.name, self.links.config.peers);
                return Err(Response::refuse(Refusal::Invalid, problem));
            }
            _ => {}
        }
        if !self.links.owns(peer, head.from).await.map_err(|error| failed(&error))? {
            let problem = format!(
                "the disk of `{}` has no right to the id {}; it belongs to one that had the name before",
                peer.name,
                show_id(head.from)
            );
            tracing::warn!("{problem}");
            return Err(Response::refuse(Refusal::Invalid, problem));
        }
        Ok((head.from, rest))
    }

    fn is_member(&self, id: u64) -> bool {
        let running = self.node.running();
        running.is_some_and(|running| running.membership().membership().get_node(&id).is_some())
    }

    async fn append(&self, running: &Running, request: AppendEntriesRequest<TypeConfig>) -> HandlerResult {
        // openraft would pass over such entries, and apply the following ones to a state of another history.
        let applied = running.raft.data_metrics().borrow().last_applied;
        let mut ids = request.entries.iter().map(|entry| entry.log_id).chain(request.prev_log_id);
        if ids.any(|id| contradicts(id, applied)) {
            return Err(busy(DIFFERS));
        }
        let reply = running.raft.append_entries(request).await.map_err(|error| failed(&error))?;
        if !matches!(reply, AppendEntriesResponse::HigherVote(_)) {
            self.links.contacts.heard_leader();
        }
        encode(&reply)
    }

    async fn snapshot(&self, running: &Running, bytes: &[u8]) -> HandlerResult {
        let (piece, data): (SnapshotPiece, _) =
            postcard::take_from_bytes(bytes).map_err(|error| invalid(&error.to_string()))?;
        let raft = running.raft.clone();
        let snapshots = self.snapshots.clone();
        let data = data.to_vec();
        // Run this in its own task, so that no other snapshot replaces this one before it is installed.
        let taken = tokio::spawn(async move { snapshots.take(&raft, piece, data).await });
        let vote = taken.await.map_err(|error| failed(&error))?.map_err(|error| failed(&error))?;
        self.links.contacts.heard_leader();
        encode(&SnapshotReply::Taken(vote))
    }
}

impl Handler for Service {
    fn max_body_bytes(&self, path: &str) -> Option<u64> {
        wire::max_body_bytes(path)
    }

    async fn handle(&self, peer: &PeerIdentity, request: Request) -> Response {
        match self.answer(peer, request).await {
            Ok(body) => Response::ok(body),
            Err(refusal) => refusal,
        }
    }

    fn workers(&self) -> Option<Arc<dyn WorkerHandler>> {
        self.node.worker_handler.get()?.upgrade()
    }
}

/// Commits a command that another member has forwarded.
async fn propose(node: &Node, running: &Running, command: Bytes) -> ProposeReply {
    // Validate the command before proposing it, because every member will apply whatever the leader accepts.
    match Logged::decode(&command).and_then(|logged| logged.check().map(|()| logged.proposal.space_need())) {
        Ok(need) if let Some(obstacle) = node.blobs.refusal(need) => ProposeReply::NotNow(obstacle),
        Ok(_) => running.proposer.propose_for(command).await,
        Err(error) => ProposeReply::Invalid(error.to_string()),
    }
}

/// Runs the work in its own task, so that it completes even if the requesting member stops waiting.
async fn whole<T: Serialize + Send + 'static>(
    work: impl Future<Output = T> + Send + 'static,
) -> HandlerResult {
    encode(&tokio::spawn(work).await.map_err(|error| failed(&error))?)
}

fn head(bytes: &[u8]) -> Result<(wire::Envelope, &[u8]), Response> {
    wire::head(bytes).map_err(|problem| invalid(&problem))
}

fn message<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, Response> {
    wire::message(bytes).map_err(|problem| invalid(&problem))
}

fn encode(reply: &impl Serialize) -> HandlerResult {
    postcard::to_stdvec(reply).map(Payload::from).map_err(|error| failed(&error))
}

fn invalid(problem: &str) -> Response {
    Response::refuse(Refusal::Invalid, problem)
}

fn busy(problem: impl Into<String>) -> Response {
    Response::refuse(Refusal::Busy, problem)
}

fn failed(error: &dyn std::error::Error) -> Response {
    Response::refuse(Refusal::Failed, crate::error::chain(error))
}
