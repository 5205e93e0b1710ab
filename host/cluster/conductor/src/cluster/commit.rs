//! Commits a command from any member.
//!
//! A follower forwards the command to the leader. It can then wait until the command is applied locally too,
//! so that the client can read the result. A command that gets no answer is sent again, which is harmless.
//! Either the state shows that the command was already applied, or the command carries a request id under
//! which the state keeps the first answer ([`crate::state::apply`]).

use std::time::Duration;

use bytes::Bytes;
use inquisitor_journal::JournalError;
use inquisitor_peer::{ErrorKind, Refusal};
use tokio::time::{Instant, interval, sleep};
use uuid::Uuid;

use crate::cluster::network::links::AskError;
use crate::cluster::network::wire::{ProposeReply, Target};
use crate::cluster::node::{Node, Running};
use crate::cluster::propose::Committed;
use crate::command::logged;

type Result<T, E = JournalError> = std::result::Result<T, E>;

/// The total time that a command waits for a leader.
pub const LEADER_TIMEOUT: Duration = Duration::from_secs(5);
/// The total time that a command may take in a cluster. The limit is needed because a leader without a
/// majority would never answer.
pub const COMMIT_TIMEOUT: Duration = Duration::from_secs(15);
/// How often a waiting leader checks that it still has a majority.
const LOOK: Duration = Duration::from_millis(500);
/// The pause between two attempts to commit a command.
pub(crate) const PAUSE: Duration = Duration::from_millis(30);

/// The reason why an attempt to commit a command failed.
enum Failure {
    /// Another attempt may succeed.
    Again(String),
    /// No attempt can succeed.
    Never(JournalError),
}

impl Node {
    /// Commits an encoded command. Set `needs_request_id` if applying the command twice would do harm. In a
    /// cluster, such a command gets a unique id, so that a retry is not applied again.
    ///
    /// # Errors
    /// [`JournalError::Unavailable`] if no leader or majority answered in time. The command may still be
    /// committed later.
    pub(crate) async fn commit(&self, command: Bytes, needs_request_id: bool) -> Result<Committed> {
        let begun = Instant::now();
        let wait = begun + LEADER_TIMEOUT;
        let running = self.running_by(wait).await?;
        if self.links.is_none() {
            // A single member has no peer to retry with, so it waits for its disk without a timeout.
            return running.proposer.propose(command).await.map_err(JournalError::Unavailable);
        }
        let command = match needs_request_id {
            true => logged::once(Uuid::new_v4().as_bytes(), &command),
            false => command,
        };
        let deadline = begun + COMMIT_TIMEOUT;
        let mut problem = "there is no leader".to_owned();
        while let Some(leader) = running.leader_by(wait).await {
            match self.attempt(running, &leader, &command, deadline).await {
                Ok(committed) => return Ok(committed),
                Err(Failure::Again(why)) => problem = why,
                Err(Failure::Never(error)) => return Err(error),
            }
            // Stop retrying after `LEADER_TIMEOUT`. This limit also applies if a leader is known but does not
            // answer.
            if Instant::now() + PAUSE >= wait {
                break;
            }
            sleep(PAUSE).await;
        }
        Err(JournalError::Unavailable(problem))
    }

    /// Waits until a committed command is applied on this member.
    ///
    /// # Errors
    /// [`JournalError::Unavailable`] if this member lags far behind. The command is still committed.
    pub(crate) async fn applied(&self, committed: &Committed) -> Result<()> {
        let deadline = Instant::now() + COMMIT_TIMEOUT;
        let running = self.running_by(deadline).await?;
        match running.applied_by(&self.published, Some(committed.index), deadline).await {
            true => Ok(()),
            false => {
                Err(JournalError::Unavailable("it is committed, and this member lags behind".to_owned()))
            }
        }
    }

    async fn attempt(
        &self,
        running: &Running,
        leader: &Target,
        command: &Bytes,
        deadline: Instant,
    ) -> Result<Committed, Failure> {
        if leader.id == running.id {
            return tokio::select! {
                answer = running.proposer.propose(command.clone()) => answer.map_err(Failure::Again),
                () = without_majority(running, deadline) => {
                    Err(Failure::Again("a majority of the members does not answer".to_owned()))
                }
            };
        }
        let forwarder = running.forwarder().map_err(Failure::Again)?;
        let mut metrics = running.raft.server_metrics();
        let reply = tokio::select! {
            reply = forwarder.forward(leader.clone(), command.clone(), deadline) => {
                reply.ok_or_else(|| Failure::Again("this member is stopping".to_owned()))?
            }
            // Stop waiting when the leader changes, because the old leader may never answer.
            _ = metrics.wait_for(|metrics| metrics.current_leader.is_some_and(|id| id != leader.id)) => {
                return Err(Failure::Again("the leader has changed".to_owned()));
            }
        };
        match reply {
            Ok(ProposeReply::Committed { index, applied }) => match serde_json::from_slice(&applied) {
                Ok(applied) => Ok(Committed { index, applied }),
                Err(error) => Err(Failure::Never(JournalError::Storage(format!(
                    "the answer of {leader} makes no sense: {error}"
                )))),
            },
            Ok(ProposeReply::NotNow(problem)) => Err(Failure::Again(problem)),
            Ok(ProposeReply::Invalid(problem)) => Err(Failure::Never(JournalError::Invalid(problem))),
            Err(AskError::Peer(error))
                if matches!(error.kind(), ErrorKind::Remote { refusal: Refusal::TooLarge, .. }) =>
            {
                Err(Failure::Never(JournalError::Invalid(error.to_string())))
            }
            Err(error) => Err(Failure::Again(error.to_string())),
        }
    }
}

/// Waits until this leader has had no acknowledgement from a majority for [`LEADER_TIMEOUT`], or until the
/// deadline passes.
async fn without_majority(running: &Running, deadline: Instant) {
    let mut looks = interval(LOOK);
    while Instant::now() < deadline {
        looks.tick().await;
        let quiet = running.raft.metrics().borrow().millis_since_quorum_ack;
        if quiet.is_some_and(|quiet| u128::from(quiet) >= LEADER_TIMEOUT.as_millis()) {
            return;
        }
    }
}
