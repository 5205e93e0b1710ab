//! Finds the log index that must be applied before a read, so that the read sees everything that was
//! committed before it began.
//!
//! The leader asks a majority to confirm that it still leads. If they do, every earlier commit is at or below
//! the index that the leader returns. Followers ask the leader for the index. On every member, readers that
//! arrive during one such round share the next round. So neither the number of rounds nor the number of
//! requests to the leader grows with the number of readers.

use std::sync::Arc;

use inquisitor_peer::Class;
use openraft::LogIdOptionExt;
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};

use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, ReadIndexReply, Target};
use crate::raft::Raft;

/// The most readers that are queued for the next round. Further readers wait for room in the queue.
const MAX_WAITING: usize = 4096;
/// The time that the leader has to answer, in election timeouts. Other readers wait until the current request
/// ends. The limit keeps an unreachable leader from blocking them until their own deadlines.
const ANSWER_WITHIN: u32 = 2;

/// Finds the log index that a linearizable read must wait for. One lookup serves all readers that are
/// waiting.
pub(crate) struct ReadIndex {
    waiting: mpsc::Sender<oneshot::Sender<ReadIndexReply>>,
    /// Held while this member asks a majority to confirm its leadership.
    gate: Arc<Mutex<()>>,
}

impl ReadIndex {
    /// Starts the background task, which ends when the returned value is dropped.
    pub(crate) fn start(id: u64, raft: Raft, links: Option<Arc<Links>>) -> Self {
        let (waiting, mut queue) = mpsc::channel::<oneshot::Sender<ReadIndexReply>>(MAX_WAITING);
        let gate = Arc::<Mutex<()>>::default();
        let own_gate = gate.clone();
        tokio::spawn(async move {
            let mut readers = Vec::new();
            while queue.recv_many(&mut readers, MAX_WAITING).await > 0 {
                let answer = round(id, &raft, links.as_deref(), &own_gate).await;
                for reader in readers.drain(..) {
                    // Sending fails only if the reader has stopped waiting.
                    let _ = reader.send(answer.clone());
                }
            }
        });
        Self { waiting, gate }
    }

    /// Pauses this member's leadership checks for reads, so that it does not contact the other members, until
    /// the guard is dropped. Readers wait in the meantime.
    pub(crate) async fn hold(&self) -> MutexGuard<'_, ()> {
        self.gate.lock().await
    }

    /// Returns the log index that this member must have applied before it serves a read.
    pub(crate) async fn index(&self) -> ReadIndexReply {
        let stopped = || "this member has stopped".to_owned();
        let (answer, answered) = oneshot::channel();
        self.waiting.send(answer).await.map_err(|_| stopped())?;
        answered.await.map_err(|_| stopped())?
    }
}

/// Performs one lookup of the read index. The leader asks a majority to confirm its leadership, and a
/// follower asks the leader.
async fn round(id: u64, raft: &Raft, links: Option<&Links>, gate: &Mutex<()>) -> ReadIndexReply {
    if let (Some(links), Some(leader)) = (links, Target::leader(raft).filter(|leader| leader.id != id)) {
        return ask(id, raft, links, &leader).await;
    }
    let _turn = gate.lock().await;
    let (index, _) = raft.get_read_log_id().await.map_err(|error| error.to_string())?;
    Ok(index.index())
}

/// Asks the leader for the read index. Gives up if the leader changes.
async fn ask(id: u64, raft: &Raft, links: &Links, leader: &Target) -> ReadIndexReply {
    let question = Question::new(wire::READ_INDEX, &(), ANSWER_WITHIN * links.config.election_timeout);
    let mut metrics = raft.server_metrics();
    let changed = metrics.wait_for(|metrics| metrics.current_leader != Some(leader.id));
    tokio::select! {
        answer = links.ask::<ReadIndexReply>(id, leader, Class::Request, &question) => {
            answer.unwrap_or_else(|error| Err(error.to_string()))
        }
        _ = changed => Err("the leader has changed".to_owned()),
    }
}
