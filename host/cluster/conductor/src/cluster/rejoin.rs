//! Lets a host that starts on the disk of a removed member join the cluster again.
//!
//! The id of a removed member is never reused, so the disk must get a new identity, and its log and state are
//! deleted. That happens only at startup, and only if a leader with a majority confirms that the member was
//! removed. A member that is removed while it runs stays out, because otherwise no removal would last. Blobs
//! are kept, since they are checked against their digests.
//!
//! A member whose log or state is damaged beyond repair joins as a new disk too. It keeps the damaged files until the
//! cluster has accepted it, because the other members may have lost theirs.

use std::sync::Arc;
use std::time::Duration;

use inquisitor_os::file::sync_dir;
use inquisitor_peer::Class;
use tokio::time::sleep;

use crate::cluster::identity::Layout;
use crate::cluster::network::links::{Links, Question};
use crate::cluster::network::wire::{self, Hello, HelloReply, ReadIndexReply, Target};
use crate::cluster::node::{Node, Running};
use crate::error::{ConductorError, Result};
use crate::raft::Member;
use crate::storage::blocking::blocking;
use crate::storage::database::Store;
use crate::storage::files::none_if_missing;
use crate::storage::pages::parity_path;

/// How long a member may take to answer.
const DEADLINE: Duration = Duration::from_secs(2);
/// The pause between two rounds of requests to the other members.
const PAUSE: Duration = Duration::from_millis(500);

/// Polls the cluster until it is known whether this member still belongs to it. If the member was removed,
/// marks the disk for clearing and signals that the conductor must be reopened.
///
/// # Errors
/// If the disk cannot be marked.
pub(crate) async fn check(node: &Arc<Node>, links: &Links, layout: Layout) -> Result<()> {
    let running = node.started().await;
    loop {
        match is_listed(node, running, links).await {
            Some(true) => return Ok(()),
            Some(false) => break,
            None => sleep(PAUSE).await,
        }
    }
    let mark =
        move || std::fs::File::create(&layout.rejoin).map_err(ConductorError::io("write", &layout.rejoin));
    blocking(mark).await?;
    // This fails only if the flag is already set.
    let _ = node.must_rejoin.set(());
    Ok(())
}

/// Returns whether the leader's membership includes this member. Returns `None` if no leader of this member's
/// cluster was found.
async fn is_listed(node: &Node, running: &Running, links: &Links) -> Option<bool> {
    // Having heard from a leader proves membership, because a leader sends its log only to members.
    if links.contacts.leader().is_some() || (running.leads() && node.linearize().await.is_ok()) {
        return Some(true);
    }
    for (name, address) in links.config.peers.iter().filter(|(name, _)| *name != links.local.name()) {
        let member = Member { name: name.to_string(), address: address.to_string() };
        if let Some(members) = members_of_leader(running, links, member).await {
            return Some(members.iter().any(|member| member.id == running.id));
        }
    }
    None
}

/// Returns the membership that `other` reports, but only if `other` is the confirmed leader of this member's
/// cluster.
async fn members_of_leader(running: &Running, links: &Links, other: Member) -> Option<Vec<Target>> {
    let cluster = links.local.cluster()?;
    let hello = Hello { list: links.config.peers.to_string() };
    let (hello, unknown) = (Question::new(wire::HELLO, &hello, DEADLINE), Target { id: 0, member: other });
    let members = async || {
        let reply: HelloReply = links.exchange(0, &unknown, Class::Request, &hello).await.ok()?;
        Some(reply.established.filter(|known| known.cluster == Some(cluster))?.members)
    };
    let id = members().await?.into_iter().find(|member| member.member.name == unknown.member.name)?.id;
    // Only a leader that a majority confirms can return a read index. After that confirmation, ask for its
    // members again, because they are now known to be current.
    let (leader, question) =
        (Target { id, ..unknown.clone() }, Question::new(wire::READ_INDEX, &(), DEADLINE));
    links.exchange::<ReadIndexReply>(running.id, &leader, Class::Request, &question).await.ok()?.ok()?;
    members().await
}

/// Moves the log and the state into the folder for damaged files. This is safe to repeat after an interruption. Blocking.
pub(crate) fn set_aside(layout: &Layout) -> Result<()> {
    let move_files = || {
        std::fs::create_dir_all(&layout.damaged)?;
        sync_dir(&layout.dir)?;
        for file in [&layout.log, &layout.state, &parity_path(&layout.log), &parity_path(&layout.state)] {
            let aside = layout.damaged.join(file.file_name().unwrap_or_default());
            if aside.exists() {
                none_if_missing(std::fs::remove_file(file))?;
            } else {
                none_if_missing(std::fs::rename(file, aside))?;
            }
        }
        sync_dir(&layout.dir)
    };
    move_files().map_err(ConductorError::io("move the damaged files to", &layout.damaged))
}

/// Deletes the log, the state and the snapshots if the `rejoin` marker file exists. This is safe to repeat
/// after an interruption. Blocking.
pub(crate) fn clear_if_marked(layout: &Layout) -> Result<()> {
    let dir = &layout.dir;
    if !layout.rejoin.exists() {
        return Ok(());
    }
    let clear = || {
        // Sync first, so that the marker is durable before any file is deleted.
        sync_dir(dir)?;
        Store::remove(&layout.log)?;
        Store::remove(&layout.state)?;
        std::fs::remove_dir_all(&layout.snapshots)?;
        std::fs::create_dir(&layout.snapshots)?;
        sync_dir(dir)?;
        std::fs::remove_file(&layout.rejoin)?;
        sync_dir(dir)
    };
    clear().map_err(ConductorError::io("clear the removed member's data in", dir))
}
