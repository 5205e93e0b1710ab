//! Switches a cluster to a later data format.
//!
//! In the handshake of every connection, a member announces the newest format that it reads, in the form of
//! its newest protocol version. Before a switch, the leader asks every member, including learners, which format
//! it reads. The answers are never stored, so they always reflect the release that a member runs now, even after
//! a rollback. If all members read the format, the leader commits the switch, which is a log entry with the
//! format's number and no commands.
//!
//! This program writes only the newest format. So a member does no work in an older cluster, and tries the switch
//! until the last member is upgraded.
//!
//! A member can still be rolled back between its answer and the switch. Its older release stops at the switch
//! entry, so it never applies a command that it would misread. Members that have switched refuse its requests
//! and do not connect to it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_journal::JournalError;
use inquisitor_peer::{Class, ErrorKind, PeerIdentity, Refusal};
use inquisitor_values::DataFormat;
use tokio::time::{Instant, sleep, timeout};

use crate::cluster::commit::{COMMIT_TIMEOUT, LEADER_TIMEOUT, PAUSE};
use crate::cluster::network::links::{AskError, Links, Question};
use crate::cluster::network::wire::{self, SwitchError, SwitchReply, Target};
use crate::cluster::node::{Node, Running};
use crate::cluster::pending_switch::PendingSwitch;
use crate::cluster::propose;
use crate::raft::{Batch, StoredMembership};
use crate::storage::format::{LOG_ENTRY, PROTOCOL};

/// The time that a member has to report which data format it reads.
const ANSWER_DEADLINE: Duration = Duration::from_secs(3);
/// The time between two tries of the switch.
const INTERVAL: Duration = Duration::from_secs(2);

impl Node {
    /// Returns the cluster's data format according to the log entries that this member has applied.
    pub(crate) fn format(&self) -> DataFormat {
        *self.published.format.borrow()
    }

    /// Returns whether the cluster has a data format that this program writes.
    pub(crate) fn has_writable_format(&self) -> bool {
        self.format() >= DataFormat::NEWEST
    }

    /// The newest format that this member reads.
    pub(crate) fn newest_format(&self) -> DataFormat {
        self.links.as_ref().map_or(DataFormat::NEWEST, |links| links.config.newest_format)
    }

    /// Switches the cluster to the format that this program writes, unless it has that format.
    ///
    /// # Errors
    /// [`JournalError::Unavailable`] while the cluster is being upgraded. Clients retry an unavailable host, and so lose no data.
    pub(crate) async fn require_writable_format(&self) -> Result<(), JournalError> {
        self.switch_to(DataFormat::NEWEST).await.map_err(|error| match error {
            SwitchError::TooEarly(obstacles) => JournalError::Unavailable(format!(
                "it waits until all members are upgraded and running: {}",
                obstacles.join("; ")
            )),
            SwitchError::NotNow(problem) => JournalError::Unavailable(problem),
        })
    }

    /// Asks the leader to switch the cluster to `format`, unless the cluster already uses that format or a
    /// later one.
    pub(crate) async fn switch_to(&self, format: DataFormat) -> SwitchReply {
        if self.format() >= format {
            return Ok(());
        }
        let wait = Instant::now() + LEADER_TIMEOUT;
        let running = self.running_by(wait).await.map_err(|error| SwitchError::NotNow(error.to_string()))?;
        let mut problem = "there is no leader".to_owned();
        while let Some(leader) = running.leader_by(wait).await {
            let reply = match &self.links {
                Some(links) if leader.id != running.id => ask_leader(links, running, &leader, format).await,
                _ => switch(self, running, format).await,
            };
            match reply {
                Err(SwitchError::NotNow(why)) => problem = why,
                settled => return settled,
            }
            if Instant::now() + PAUSE >= wait {
                break;
            }
            sleep(PAUSE).await;
        }
        Err(SwitchError::NotNow(problem))
    }
}

/// Tries the switch to the newest format again and again. Returns when the cluster has that format.
pub(crate) async fn follow(node: &Node) {
    node.started().await;
    // A new cluster has its format before it has its id.
    let _ = node.published.cluster.subscribe().wait_for(Option::is_some).await;
    let newest = node.newest_format();
    let mut formats = node.published.format.subscribe();
    while *formats.borrow_and_update() < newest {
        if let Err(SwitchError::TooEarly(obstacles)) = node.switch_to(newest).await {
            note_pending(node, PendingSwitch { format: newest, obstacles });
        }
        let _ = timeout(INTERVAL, formats.changed()).await;
    }
}

fn note_pending(node: &Node, pending: PendingSwitch) {
    let mut known = node.pending_switch.lock();
    if known.as_ref() != Some(&pending) {
        let obstacles = pending.obstacles.join("; ");
        tracing::warn!(obstacles, "this member does no work until all members are upgraded and running");
        *known = Some(pending);
    }
}

/// Tries the switch to the newest format once.
///
/// # Errors
/// [`JournalError::TooEarly`] if a member is not known to read the format.
pub(crate) async fn switch_now(node: &Node) -> Result<(), JournalError> {
    let format = node.newest_format();
    match node.switch_to(format).await {
        // The caller reads the new format from this member.
        Ok(()) => Ok(node.linearize().await?),
        Err(SwitchError::TooEarly(obstacles)) => Err(JournalError::TooEarly(format!(
            "the cluster cannot switch to data format {format} yet: {}",
            obstacles.join("; ")
        ))),
        Err(SwitchError::NotNow(problem)) => Err(JournalError::Unavailable(problem)),
    }
}

async fn ask_leader(links: &Links, running: &Running, leader: &Target, format: DataFormat) -> SwitchReply {
    let question = Question::new(wire::SWITCH_FORMAT, &format, COMMIT_TIMEOUT);
    links.exchange(running.id, leader, Class::Request, &question).await.unwrap_or_else(|error| match error {
        // A leader that does not know this request runs a release whose newest data format is 2.
        AskError::Peer(error)
            if matches!(error.kind(), ErrorKind::Remote { refusal: Refusal::UnknownPath, .. }) =>
        {
            Err(SwitchError::TooEarly(vec![too_old(&leader.member.name, DataFormat::UNNAMED)]))
        }
        error => Err(SwitchError::NotNow(error.to_string())),
    })
}

/// Commits the switch to `format` if every member reads that format. Runs on the leader.
pub(crate) async fn switch(node: &Node, running: &Running, format: DataFormat) -> SwitchReply {
    let not_now = |why: &str| SwitchError::NotNow(why.to_owned());
    // Catch up first. A new leader may not have applied an earlier switch yet, and that switch is valid even
    // if some members do not answer now.
    node.linearize().await.map_err(|error| not_now(&error.to_string()))?;
    if node.format() >= format {
        return Ok(());
    }
    let asked = running.membership();
    let members = members_of(&asked);
    let obstacles = join_all(members.iter().map(|member| obstacle(node, running, member, format))).await;
    let obstacles: Vec<String> = obstacles.into_iter().flatten().collect();
    if !obstacles.is_empty() {
        return Err(SwitchError::TooEarly(obstacles));
    }
    let commit = async {
        let _changing = node.changing_members.lock().await;
        if running.membership() != asked {
            return Err(not_now("the members have changed"));
        }
        commit_switch(node, running, format).await.map_err(SwitchError::NotNow)
    };
    let committed = timeout(COMMIT_TIMEOUT, commit).await;
    committed.unwrap_or_else(|_| Err(not_now("a majority of the members does not answer")))
}

/// Commits the switch to `format` without asking the other members. Runs on the leader.
pub(crate) async fn commit_switch(node: &Node, running: &Running, format: DataFormat) -> Result<(), String> {
    let _turn = running.proposer.hold().await;
    if node.format() < format {
        let entry = Batch { format: LOG_ENTRY.number(format), changes: Vec::new() };
        propose::commit(&running.raft, entry).await?;
    }
    Ok(())
}

/// Returns all members, including learners.
fn members_of(membership: &StoredMembership) -> Vec<Target> {
    membership.nodes().map(|(id, member)| Target { id: *id, member: member.clone() }).collect()
}

/// Returns why `member` prevents the switch to `format`, and what to do about it. Returns `None` if `member`
/// reads the format.
async fn obstacle(node: &Node, running: &Running, member: &Target, format: DataFormat) -> Option<String> {
    let newest = match &node.links {
        Some(links) if member.id != running.id => {
            links.reach(running.id, member, ANSWER_DEADLINE).await.map(|peer| announced(&peer))
        }
        _ => Ok(node.newest_format()),
    };
    let name = &member.member.name;
    match newest {
        Ok(newest) => (newest < format).then(|| too_old(name, newest)),
        Err(error) => Some(format!(
            "member `{name}` does not say which formats it reads ({error}), so start it or remove it with \
             `inquisitor raft remove {name}`"
        )),
    }
}

fn too_old(name: &str, newest: DataFormat) -> String {
    format!("member `{name}` reads formats up to {newest}, so upgrade it first")
}

/// The newest format that a peer reads.
pub(crate) fn announced(peer: &PeerIdentity) -> DataFormat {
    PROTOCOL.format(peer.newest_protocol)
}

/// Returns the reason for refusing a peer's requests if the peer cannot read the cluster's data format.
pub(crate) fn refusal(node: &Node, peer: &PeerIdentity) -> Option<String> {
    let format = node.format();
    let newest = announced(peer);
    (newest < format)
        .then(|| format!("the cluster has data format {format}; {}", too_old(peer.name.as_str(), newest)))
}

/// Prevents this member from connecting to members that cannot read the cluster's format. Such an outdated
/// member then hears from no leader, is not ready, and reports the [`refusal`]. Never returns.
pub(crate) async fn shun_older(node: Arc<Node>, links: Arc<Links>) {
    let mut format = node.published.format.subscribe();
    loop {
        links.local.dial_from_version(PROTOCOL.number(*format.borrow_and_update()));
        if format.changed().await.is_err() {
            return;
        }
    }
}
