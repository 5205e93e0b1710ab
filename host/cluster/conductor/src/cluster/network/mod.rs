//! The transport between members, on authenticated connections over one port.
//!
//! - this module: Raft's requests to other members.
//! - `links`: any request to any member; `contacts`: when each member last answered; `wire`: the messages.
//!
//! Every request carries the ids of its sender and its intended receiver. A member refuses a request that is
//! addressed to another id. A new disk can take over a member's name and address, and must not receive
//! requests that were meant for the old disk.

#![allow(clippy::result_large_err)] // The errors are openraft's.

pub(crate) mod contacts;
pub(crate) mod links;
pub(crate) mod wire;

use std::sync::Arc;
use std::time::Duration;

use inquisitor_peer::Class;
use openraft::error::{
    Fatal, NetworkError, RPCError, RaftError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{Backoff, RPCOption};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::{RPCTypes, RaftNetwork, RaftNetworkFactory};
use tokio::task::JoinHandle;

use crate::cluster::network::links::{AskError, Links, Question};
use crate::cluster::network::wire::{SnapshotPiece, SnapshotReply, Target};
use crate::error::chain;
use crate::log::Shared;
use crate::raft::{LogId, Member, Snapshot, SnapshotData, StorageError, TypeConfig, Vote};
use crate::storage::pieces::Pieces;

/// Appends of this many bytes or more may take longer to send than openraft waits for an answer.
const LARGE_APPEND_BYTES: usize = 256 << 10;
/// The timeout for sending large entries. A dead member is detected long before this timeout expires.
const LARGE_APPEND_DEADLINE: Duration = Duration::from_secs(60);
/// The timeout for sending one piece of a snapshot.
const PIECE_DEADLINE: Duration = Duration::from_secs(60);
/// How long a member may take to install a snapshot. The limit is very long, because a timeout would only
/// restart the installation, and a dead member is detected by its broken connection.
const INSTALL_DEADLINE: Duration = Duration::from_secs(24 * 3600);
/// The longest delay before a retry after a snapshot transfer failed.
const MAX_SNAPSHOT_PAUSE: Duration = Duration::from_secs(5);
/// How long to wait before retrying an unreachable member. This is well below an election timeout, so that a
/// returning member hears from its leader before it starts an election.
const BACKOFF: Duration = Duration::from_millis(150);
/// The number of consecutive unanswered requests after which a member counts as down. A busy member may miss
/// a few.
const AWAY_AFTER: u32 = 10;

type RpcError = RPCError<u64, Member, RaftError<u64>>;
type SnapshotError = StreamingError<TypeConfig, Fatal<u64>>;

/// Makes connections to peers. `links` is `None` for a single member, which has no peers.
pub(crate) struct Network {
    pub(crate) id: u64,
    pub(crate) links: Option<Arc<Links>>,
    pub(crate) log: Arc<Shared>,
}

pub(crate) struct Peer {
    from: u64,
    to: Target,
    links: Option<Arc<Links>>,
    /// This member's own log.
    log: Arc<Shared>,
    transfer: Option<Transfer>,
    /// The number of consecutive requests that the peer did not answer.
    unanswered: u32,
}

/// A transfer of large entries that is in progress. openraft abandons an append after one heartbeat interval
/// and sends it again. The transfer must continue meanwhile, or large entries would never get through a slow
/// network.
struct Transfer {
    vote: Vote,
    prev: Option<LogId>,
    /// The id of the last entry in this transfer.
    last: Option<LogId>,
    task: JoinHandle<Result<AppendEntriesResponse<u64>, AskError>>,
}

impl Drop for Transfer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[derive(Debug, thiserror::Error)]
#[error("this member is alone: it was started without a list of members")]
struct Alone;

#[derive(Debug, thiserror::Error)]
#[error("the entries are not on this member's own disk: {0}")]
struct NotDurable(String);

impl RaftNetworkFactory<TypeConfig> for Network {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, node: &Member) -> Peer {
        let to = Target { id: target, member: node.clone() };
        Peer {
            from: self.id,
            to,
            links: self.links.clone(),
            log: self.log.clone(),
            transfer: None,
            unanswered: 0,
        }
    }
}

impl Peer {
    fn links(&self) -> Result<Arc<Links>, Unreachable> {
        self.links.clone().ok_or_else(|| Unreachable::new(&Alone))
    }

    /// Sends a snapshot to the peer piece by piece. Returns the vote from the peer's last reply.
    async fn send_snapshot(&self, vote: Vote, snapshot: Snapshot) -> Result<Vote, SnapshotError> {
        let (links, Snapshot { meta, snapshot }) = (self.links()?, snapshot);
        let SnapshotData::Rows(write) = *snapshot else {
            return Err(ReplicationClosed::new("only the state's own rows are sent").into());
        };
        let mut piece = SnapshotPiece { vote, meta, offset: 0, done: false };
        // Send an empty piece first, so that no rows are read for a member that is down.
        let mut theirs = self.send_piece(&links, &piece, &[]).await?;
        let mut rows = Pieces::of(write);
        while !piece.done && theirs <= vote {
            let data = rows.next().await.map_err(StorageError::from)?.unwrap_or_default();
            piece.done = data.is_empty();
            theirs = self.send_piece(&links, &piece, &data).await?;
            piece.offset += data.len() as u64;
        }
        Ok(theirs)
    }

    async fn send_piece(
        &self,
        links: &Links,
        message: &SnapshotPiece,
        payload: &[u8],
    ) -> Result<Vote, Unreachable> {
        let deadline = if message.done { INSTALL_DEADLINE } else { PIECE_DEADLINE };
        let question = Question { payload, ..Question::new(wire::SNAPSHOT, message, deadline) };
        let answer = links.ask(self.from, &self.to, Class::Bulk, &question).await;
        answer.map(|SnapshotReply::Taken(vote)| vote).map_err(|error| Unreachable::new(&error))
    }

    /// Sends large entries in a background task that outlives this call's deadline. Until the entries have
    /// arrived, sends heartbeats to the peer.
    async fn append_large(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        ttl: Duration,
    ) -> Result<AppendEntriesResponse<u64>, RpcError> {
        let links = self.links()?;
        let (vote, prev) = (rpc.vote, rpc.prev_log_id);
        let heartbeat = AppendEntriesRequest::<TypeConfig> {
            vote,
            prev_log_id: prev,
            entries: Vec::new(),
            leader_commit: rpc.leader_commit,
        };
        let under_way =
            self.transfer.take().filter(|transfer| (transfer.vote, transfer.prev) == (vote, prev));
        // Keep the transfer in `self`, because openraft drops this call after `ttl` and the transfer must
        // continue.
        let transfer = self.transfer.insert(under_way.unwrap_or_else(|| {
            let last = rpc.entries.last().map(|entry| entry.log_id);
            let (links, from, to) = (links.clone(), self.from, self.to.clone());
            let task = tokio::spawn(async move {
                let question = Question::new(wire::APPEND, &rpc, LARGE_APPEND_DEADLINE);
                links.ask(from, &to, Class::Bulk, &question).await
            });
            Transfer { vote, prev, last, task }
        }));
        let question = Question::new(wire::APPEND, &heartbeat, ttl);
        let beat = links.ask::<AppendEntriesResponse<u64>>(self.from, &self.to, Class::Consensus, &question);
        let answer = tokio::select! {
            biased;
            arrived = &mut transfer.task => match arrived {
                Ok(Ok(AppendEntriesResponse::Success)) => {
                    Ok(AppendEntriesResponse::PartialSuccess(transfer.last))
                }
                Ok(Ok(answer)) => Ok(answer),
                Ok(Err(error)) => Err(failure(&error)),
                Err(error) => Err(NetworkError::new(&error).into()),
            },
            Ok(answer @ AppendEntriesResponse::HigherVote(_)) = beat => Ok(answer),
            () = tokio::time::sleep(ttl.mul_f32(0.9)) => {
                let (action, id, target) = (RPCTypes::AppendEntries, self.from, self.to.id);
                return Err(Timeout { action, id, target, timeout: ttl }.into());
            }
        };
        self.transfer = None;
        answer
    }
}

/// Converts an error for openraft. After `Unreachable`, openraft waits for [`BACKOFF`] before it contacts the
/// peer again.
fn failure(error: &AskError) -> RpcError {
    match error {
        AskError::Peer(peer) if !peer.certainly_not_processed() => NetworkError::new(error).into(),
        _ => Unreachable::new(error).into(),
    }
}

impl Peer {
    /// Logs one message when a member stops answering, and one when it answers again.
    fn tell(&mut self, answer: Result<&AppendEntriesResponse<u64>, &RpcError>) {
        let member = &self.to.member.name;
        match answer {
            Ok(_) => {
                if self.unanswered >= AWAY_AFTER {
                    tracing::info!(member, "the member answers again");
                }
                self.unanswered = 0;
            }
            // This timeout only means that large entries are still being sent.
            Err(RpcError::Timeout(_)) => {}
            Err(error) => {
                self.unanswered = self.unanswered.saturating_add(1);
                if self.unanswered == AWAY_AFTER {
                    tracing::warn!(
                        member,
                        error = chain(error),
                        "a member does not answer; the cluster goes on while a majority does"
                    );
                }
            }
        }
    }

    async fn append(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RpcError> {
        let last = rpc.entries.last().map(|entry| entry.log_id).or(rpc.prev_log_id);
        let size: usize = rpc
            .entries
            .iter()
            .map(|entry| match &entry.payload {
                openraft::EntryPayload::Normal(batch) => batch.changes.iter().map(bytes::Bytes::len).sum(),
                openraft::EntryPayload::Blank | openraft::EntryPayload::Membership(_) => 0,
            })
            .sum();
        let answer = if size >= LARGE_APPEND_BYTES {
            self.append_large(rpc, option.hard_ttl()).await?
        } else {
            let question = Question::new(wire::APPEND, &rpc, option.hard_ttl());
            let answer = self.links()?.ask(self.from, &self.to, Class::Consensus, &question).await;
            answer.map_err(|error| failure(&error))?
        };
        let acknowledged = match &answer {
            AppendEntriesResponse::Success => last,
            AppendEntriesResponse::PartialSuccess(upto) => *upto,
            AppendEntriesResponse::Conflict | AppendEntriesResponse::HigherVote(_) => None,
        };
        if let Some(upto) = acknowledged {
            // The peer has stored the entries. Wait until they are on this member's disk too, because
            // openraft assumes that the leader has already stored them.
            let durable = self.log.durable(upto.index).await;
            durable.map_err(|problem| NetworkError::new(&NotDurable(problem)))?;
        }
        Ok(answer)
    }
}

impl RaftNetwork<TypeConfig> for Peer {
    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<TypeConfig>,
        option: RPCOption,
    ) -> Result<AppendEntriesResponse<u64>, RpcError> {
        let answer = self.append(rpc, option).await;
        self.tell(answer.as_ref());
        answer
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<u64>, SnapshotError> {
        let sent = async {
            let began = tokio::time::Instant::now();
            let sent = self.send_snapshot(vote, snapshot).await;
            if sent.is_err() {
                // Back off, so that a member that fails every time, for example with a full disk, does not
                // keep its leader busy.
                tokio::time::sleep((began.elapsed() * 3).min(MAX_SNAPSHOT_PAUSE)).await;
            }
            sent
        };
        tokio::select! {
            closed = cancel => Err(closed.into()),
            theirs = sent => theirs.map(SnapshotResponse::new),
        }
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<u64>,
        option: RPCOption,
    ) -> Result<VoteResponse<u64>, RpcError> {
        let question = Question::new(wire::VOTE, &rpc, option.hard_ttl());
        let answer = self.links()?.ask(self.from, &self.to, Class::Consensus, &question).await;
        answer.map_err(|error| failure(&error))
    }

    fn backoff(&self) -> Backoff {
        Backoff::new(std::iter::repeat(BACKOFF))
    }
}
