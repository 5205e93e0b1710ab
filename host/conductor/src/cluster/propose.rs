//! Group commit: commands that arrive while one batch is being committed go together into the next.

use std::sync::Arc;

use bytes::Bytes;
use inquisitor_journal::Applied;
use openraft::error::ClientWriteError;
use openraft::raft::ClientWriteResponse;
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};
use tokio::task::JoinHandle;

use crate::cluster::network::wire::ProposeReply;
use crate::command::logged::is_round;
use crate::raft::{Batch, COMMAND_FORMAT, Member, Raft, TypeConfig};

/// Commands in the queue for the next batch. When it is full, callers wait; this bounds memory under load.
const MAX_WAITING: usize = 4096;
/// Commands in one batch. They share the latency of one transaction.
const MAX_BATCH: usize = 512;
/// Bytes from which a batch is full; the command that reaches this size still goes in. Keeps log entries small enough to
/// send quickly.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// Drivers propose the rounds of all inquiries at the same moments. A batch that begins with a round waits until no command has
/// arrived for this long, and at most five times as long.
const LINGER: std::time::Duration = std::time::Duration::from_millis(2);

/// What became of a committed command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Committed {
    /// Index of its log entry.
    pub(crate) index: u64,
    pub(crate) applied: Applied,
}

/// Why a command got no answer. It may be committed all the same.
type NotNow = String;
/// Where the answer of one command goes.
type ReplySender = oneshot::Sender<Result<Committed, NotNow>>;

struct Command {
    change: Bytes,
    answer: ReplySender,
}

/// Takes commands in and commits them in batches.
pub(crate) struct Proposer {
    /// Held while a batch is being committed. Only one at a time: two would compete for the disk and the processors, and
    /// each command costs less in a larger batch.
    gate: Arc<Mutex<()>>,
    queue: parking_lot::Mutex<Option<mpsc::Sender<Command>>>,
    task: parking_lot::Mutex<Option<JoinHandle<()>>>,
}

impl Proposer {
    pub(crate) fn start(raft: Raft) -> Self {
        let (queue, waiting) = mpsc::channel(MAX_WAITING);
        let gate = Arc::new(Mutex::new(()));
        let task = tokio::spawn(run(raft, waiting, gate.clone()));
        Self { gate, queue: parking_lot::Mutex::new(Some(queue)), task: parking_lot::Mutex::new(Some(task)) }
    }

    /// Commits an encoded change and returns its result. A caller that stops waiting before the change is in a batch
    /// withdraws it.
    pub(crate) async fn propose(&self, change: Bytes) -> Result<Committed, NotNow> {
        let queue = self.queue.lock().clone();
        let closed = || "the conductor is shut down".to_owned();
        let (answer, answered) = oneshot::channel();
        queue.ok_or_else(closed)?.send(Command { change, answer }).await.map_err(|_| closed())?;
        answered.await.map_err(|_| closed())?
    }

    /// Commits a change for another member.
    pub(crate) async fn propose_for(&self, change: Bytes) -> ProposeReply {
        match self.propose(change).await {
            Ok(committed) => ProposeReply::committed(committed.index, &committed.applied),
            Err(problem) => ProposeReply::NotNow(problem),
        }
    }

    /// Waits until no batch is under way, and lets no other begin until the guard is dropped. Commands wait meanwhile.
    pub(crate) async fn hold(&self) -> MutexGuard<'_, ()> {
        self.gate.lock().await
    }

    /// Takes no more commands, and waits until all that were taken are answered.
    pub(crate) async fn stop(&self) {
        drop(self.queue.lock().take());
        let task = self.task.lock().take();
        if let Some(task) = task
            && let Err(error) = task.await
        {
            tracing::error!(%error, "the task that commits batches failed");
        }
    }
}

async fn run(raft: Raft, mut waiting: mpsc::Receiver<Command>, gate: Arc<Mutex<()>>) {
    while let Some(first) = waiting.recv().await {
        let (mut seen, began) = (None, tokio::time::Instant::now());
        while is_round(&first.change)
            && waiting.len() < MAX_BATCH
            && seen.replace(waiting.len()) != Some(waiting.len())
            && began.elapsed() < 5 * LINGER
        {
            tokio::time::sleep(LINGER).await;
        }
        let _turn = gate.lock().await;
        // Lets callers that were woken together add their commands before the batch is closed.
        tokio::task::yield_now().await;
        let (mut bytes, mut commands) = (first.change.len(), vec![first]);
        while commands.len() < MAX_BATCH
            && bytes < MAX_BATCH_BYTES
            && let Ok(command) = waiting.try_recv()
        {
            bytes += command.change.len();
            commands.push(command);
        }
        commands.retain(|command| !command.answer.is_closed());
        if commands.is_empty() {
            continue;
        }
        let (changes, answers): (_, Vec<ReplySender>) =
            commands.into_iter().map(|command| (command.change, command.answer)).unzip();
        let committed = commit(&raft, Batch { format: COMMAND_FORMAT, changes }).await;
        let mut applied = committed.map(|written| (written.log_id.index, written.data.0.into_iter()));
        for answer in answers {
            let committed = match &mut applied {
                Ok((index, applied)) => match applied.next() {
                    Some(applied) => Ok(Committed { index: *index, applied }),
                    None => Err("it is committed without an answer".to_owned()),
                },
                Err(problem) => Err(problem.clone()),
            };
            // A receiver that has gone no longer wants its answer.
            let _ = answer.send(committed);
        }
    }
}

/// Commits one log entry.
pub(crate) async fn commit(raft: &Raft, batch: Batch) -> Result<ClientWriteResponse<TypeConfig>, NotNow> {
    let mut office = raft.server_metrics();
    let vote = office.borrow_and_update().vote;
    let written = raft.client_write_ff(batch).await;
    let mut written = written.map_err(|error| format!("this member has stopped: {error}"))?;
    tokio::select! {
        biased;
        result = &mut written => match result {
            Ok(result) => result.map_err(|error| describe(&error)),
            Err(_) => Err("this member has stopped".to_owned()),
        },
        // openraft may never answer for an entry that a later leader has overwritten.
        _ = office.wait_for(|office| office.vote != vote) => {
            // It complains if nobody receives an answer that comes after all.
            tokio::spawn(written);
            Err("the leader has changed".to_owned())
        }
    }
}

/// The error in words, with what to do.
fn describe(error: &ClientWriteError<u64, Member>) -> String {
    match error {
        ClientWriteError::ForwardToLeader(to) => match (&to.leader_id, &to.leader_node) {
            (Some(id), Some(member)) => format!("the leader is `{}` ({id:016x}); ask there", member.name),
            _ => "there is no leader now; try again".to_owned(),
        },
        error => error.to_string(),
    }
}
