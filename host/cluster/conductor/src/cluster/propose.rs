//! Group commit: commands that arrive while one batch is being committed go together into the next.

use std::sync::Arc;

use bytes::Bytes;
use inquisitor_journal::Applied;
use openraft::error::ClientWriteError;
use openraft::raft::ClientWriteResponse;
use tokio::sync::{Mutex, MutexGuard, mpsc, oneshot};
use tokio::task::JoinHandle;

use crate::cluster::network::wire::ProposeReply;
use crate::command::logged::has_rounds;
use crate::raft::{Batch, COMMAND_FORMAT, Member, Raft, TypeConfig};

/// The most commands that are queued for the next batch. When the queue is full, callers wait, which bounds
/// memory under load.
const MAX_WAITING: usize = 4096;
/// The most commands in one batch. They are all committed in one transaction.
const MAX_BATCH: usize = 512;
/// The size in bytes at which a batch is full. The command that reaches this size is still included. The
/// limit keeps log entries small enough to send quickly.
const MAX_BATCH_BYTES: usize = 4 << 20;

/// How long a batch waits for more commands if its first command records rounds of a continuous inquiry. The
/// rounds of all inquiries are proposed at the same moments, so waiting collects them into one batch. The
/// wait ends when no command has arrived for this long, or after five times this long in total.
const LINGER: std::time::Duration = std::time::Duration::from_millis(2);

/// The result of a committed command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Committed {
    /// The index of the log entry that holds the command.
    pub(crate) index: u64,
    pub(crate) applied: Applied,
}

/// The reason why a command got no result. The command may still be committed.
type NotNow = String;
/// The channel that returns a command's result to its caller.
type ReplySender = oneshot::Sender<Result<Committed, NotNow>>;

struct Command {
    change: Bytes,
    answer: ReplySender,
}

/// Takes commands in and commits them in batches.
pub(crate) struct Proposer {
    /// Held while a batch is being committed. Only one batch is committed at a time, because two would
    /// compete for the disk and the processors, and a larger batch costs less per command.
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

    /// Commits an encoded change and returns its result. If the caller stops waiting before the change is in
    /// a batch, the change is withdrawn.
    pub(crate) async fn propose(&self, change: Bytes) -> Result<Committed, NotNow> {
        let queue = self.queue.lock().clone();
        let closed = || "the conductor is shut down".to_owned();
        let (answer, answered) = oneshot::channel();
        queue.ok_or_else(closed)?.send(Command { change, answer }).await.map_err(|_| closed())?;
        answered.await.map_err(|_| closed())?
    }

    /// Commits a change that another member has forwarded.
    pub(crate) async fn propose_for(&self, change: Bytes) -> ProposeReply {
        match self.propose(change).await {
            Ok(committed) => ProposeReply::committed(committed.index, &committed.applied),
            Err(problem) => ProposeReply::NotNow(problem),
        }
    }

    /// Waits until no batch is being committed, and prevents new batches until the guard is dropped. Commands
    /// wait in the meantime.
    pub(crate) async fn hold(&self) -> MutexGuard<'_, ()> {
        self.gate.lock().await
    }

    /// Stops accepting commands, and waits until every accepted command is answered.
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
        let mut seen = None;
        let began = tokio::time::Instant::now();
        while has_rounds(&first.change)
            && waiting.len() < MAX_BATCH
            && seen.replace(waiting.len()) != Some(waiting.len())
            && began.elapsed() < 5 * LINGER
        {
            tokio::time::sleep(LINGER).await;
        }
        let _turn = gate.lock().await;
        // Lets callers that were woken together add their commands before the batch is closed.
        tokio::task::yield_now().await;
        let mut bytes = first.change.len();
        let mut commands = vec![first];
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
            // Sending fails only if the caller has stopped waiting.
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
        // Stop waiting if the vote changes, because openraft may never answer for an entry that a later
        // leader has overwritten.
        _ = office.wait_for(|office| office.vote != vote) => {
            // Keep the receiver alive, because openraft complains if a late answer has no receiver.
            tokio::spawn(written);
            Err("the leader has changed".to_owned())
        }
    }
}

/// Describes the error and says what to do about it.
fn describe(error: &ClientWriteError<u64, Member>) -> String {
    match error {
        ClientWriteError::ForwardToLeader(to) => match (&to.leader_id, &to.leader_node) {
            (Some(id), Some(member)) => format!("the leader is `{}` ({id:016x}); ask there", member.name),
            _ => "there is no leader now; try again".to_owned(),
        },
        error => error.to_string(),
    }
}
