//! Forwards commands to the leader. Commands that arrive while requests are in flight are batched into the
//! next request.
//!
//! A request costs both members more than most commands do. So only a few requests are in flight at a time,
//! and each carries all waiting commands.

use std::sync::Arc;

use bytes::Bytes;
use futures::future::join_all;
use inquisitor_peer::Class;
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::Instant;

use crate::cluster::network::links::{AskError, Links, Question};
use crate::cluster::network::wire::{self, MAX_PROPOSE_BYTES, ProposeReply, Target};

/// The most requests in flight. The leader commits one batch at a time, while the other requests or their
/// replies are in transit.
const MAX_UNDER_WAY: usize = 4;
/// The capacity of the command queue. When the queue is full, callers wait.
const MAX_WAITING: usize = 1024;

/// The leader's answer to a command.
type ForwardResult = Result<ProposeReply, AskError>;

struct Forwarded {
    to: Target,
    command: Bytes,
    deadline: Instant,
    answer: oneshot::Sender<ForwardResult>,
}

/// A handle that queues commands for forwarding to the leader. Queued commands are sent even after the handle
/// is dropped.
pub(crate) struct Forwarder(mpsc::Sender<Forwarded>);

impl Forwarder {
    /// Starts the task that forwards commands on behalf of this member.
    pub(crate) fn start(id: u64, links: Arc<Links>) -> Self {
        let (queue, waiting) = mpsc::channel(MAX_WAITING);
        tokio::spawn(run(id, links, waiting));
        Self(queue)
    }

    /// Hands a command to the leader and returns the answer; `None` if this member is stopping.
    pub(crate) async fn forward(
        &self,
        to: Target,
        command: Bytes,
        deadline: Instant,
    ) -> Option<ForwardResult> {
        let (answer, answered) = oneshot::channel();
        self.0.send(Forwarded { to, command, deadline, answer }).await.ok()?;
        answered.await.ok()
    }
}

async fn run(id: u64, links: Arc<Links>, mut waiting: mpsc::Receiver<Forwarded>) {
    let places = Arc::new(Semaphore::new(MAX_UNDER_WAY));
    // A command that did not fit into the last request.
    let mut left = None;
    loop {
        // The semaphore is never closed.
        let Ok(place) = places.clone().acquire_owned().await else { return };
        let first = match left.take() {
            Some(first) => first,
            None => match waiting.recv().await {
                Some(first) => first,
                None => return,
            },
        };
        let mut bytes = first.command.len();
        let mut together = vec![first];
        while let Ok(next) = waiting.try_recv() {
            bytes += next.command.len();
            if next.to != together[0].to || bytes > MAX_PROPOSE_BYTES {
                left = Some(next);
                break;
            }
            together.push(next);
        }
        let links = links.clone();
        tokio::spawn(async move {
            send(id, &links, together).await;
            drop(place);
        });
    }
}

async fn send(id: u64, links: &Links, mut together: Vec<Forwarded>) {
    // Drop commands whose callers have stopped waiting.
    together.retain(|one| !one.answer.is_closed());
    let Some(last) = together.iter().map(|one| one.deadline).max() else { return };
    let commands: Vec<Bytes> = together.iter().map(|one| one.command.clone()).collect();
    let question = Question::new(wire::PROPOSE, &commands, last.saturating_duration_since(Instant::now()));
    let replies: Result<Vec<ProposeReply>, AskError> = {
        let to = together[0].to.clone();
        let all_gone = join_all(together.iter_mut().map(|one| one.answer.closed()));
        tokio::select! {
            replies = links.ask(id, &to, Class::Request, &question) => replies,
            // All callers have given up on this leader. It may never answer, so drop the request to free its
            // slot.
            _ = all_gone => return,
        }
    };
    match replies {
        Ok(replies) if replies.len() == together.len() => {
            for (one, reply) in together.into_iter().zip(replies) {
                let _ = one.answer.send(Ok(reply));
            }
        }
        replies => {
            let error = replies.err().unwrap_or_else(|| AskError::Malformed {
                name: together[0].to.member.name.clone(),
                problem: "it answers another number of commands".to_owned(),
            });
            for one in together {
                let _ = one.answer.send(Err(error.clone()));
            }
        }
    }
}
