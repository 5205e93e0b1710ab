//! Decides when an upgraded cluster switches its data format.
//!
//! A cluster with a format that this program does not write does no work. It switches to [`DataFormat::PREVIOUS`] as soon
//! as every member reads that format, which still allows a rollback to the previous release.
//!
//! The switch to the newest format rules out a rollback. So each member states its [`Consent`], and the leader switches
//! only when all have run the new release for long enough. Nothing about that is in the log, because the previous release
//! must be able to read the log until then.

use std::path::Path;
use std::time::Duration;

use futures::future::join_all;
use inquisitor_journal::JournalError;
use inquisitor_peer::Class;
use inquisitor_values::{DataFormat, TimeSpan, Timestamp};
use tokio::time::timeout;

use super::{ANSWER_DEADLINE, members_of, obstacle};
use crate::cluster::network::links::Question;
use crate::cluster::network::wire::{self, Consent, SwitchError, Target};
use crate::cluster::node::{Node, Running};
use crate::cluster::pending_switch::PendingSwitch;
use crate::storage::upgrade_age::{UpgradeAge, note_path};

/// The time between two surveys of the members while a switch is pending.
const INTERVAL: Duration = Duration::from_secs(2);

/// When this member agrees to the automatic switch.
pub struct SwitchPolicy<'a> {
    /// How long this member must have run a release that reads the newest format.
    pub delay: Duration,
    /// Whether the operator holds the automatic switch back.
    pub is_held: bool,
    /// Returns the names of the workers at this member that cannot read a format.
    pub workers_below: &'a (dyn Fn(DataFormat) -> Vec<String> + Sync),
}

/// Takes this member's part in the switches. Returns when the cluster has the newest format.
pub(crate) async fn follow(node: &Node, snapshots: &Path, policy: &SwitchPolicy<'_>) {
    let running = node.started().await;
    // A new cluster has its format before it has its id.
    let _ = node.published.cluster.subscribe().wait_for(Option::is_some).await;
    let newest = node.newest_format();
    let mut formats = node.published.format.subscribe();
    let mut upgrade = UpgradeAge::open(note_path(snapshots, newest), Timestamp::now()).await;
    if node.format() < newest {
        announce(newest, &upgrade, policy);
    }
    loop {
        if *formats.borrow_and_update() >= newest {
            return;
        }
        renew_consent(node, &mut upgrade, policy).await;
        if node.has_writable_format() {
            switch_if_due(node, running).await;
        } else {
            leave_old_format(node).await;
        }
        let _ = timeout(INTERVAL, formats.changed()).await;
    }
}

/// Tells the operator in the log how long a rollback stays possible.
fn announce(format: DataFormat, upgrade: &UpgradeAge, policy: &SwitchPolicy<'_>) {
    if policy.is_held {
        tracing::info!(%format, "the switch to this data format is held back until `inquisitor raft switch-format`");
    } else {
        let earliest =
            (Timestamp::now() + TimeSpan::from(policy.delay.saturating_sub(upgrade.age()))).to_jiff();
        tracing::info!(%format, %earliest, "the cluster will switch to this data format, which rules out a rollback");
    }
}

async fn renew_consent(node: &Node, upgrade: &mut UpgradeAge, policy: &SwitchPolicy<'_>) {
    let outdated_workers = (policy.workers_below)(node.newest_format());
    // Only the leader sees the workers. Its new day makes later leaders wait for them too.
    if !outdated_workers.is_empty() {
        upgrade.begin_anew();
    }
    if let Err(error) = upgrade.save(Timestamp::now()).await {
        tracing::debug!(%error, "a restart of this member will delay the switch of the data format");
    }
    let remaining = policy.delay.saturating_sub(upgrade.age());
    *node.consent.lock() = Some(Consent { remaining, is_held: policy.is_held, outdated_workers });
}

async fn leave_old_format(node: &Node) {
    let Err(SwitchError::TooEarly(obstacles)) = node.switch_to(DataFormat::PREVIOUS).await else { return };
    let pending = PendingSwitch::new(DataFormat::PREVIOUS, obstacles);
    let before = node.pending_switch.lock().replace(pending.clone());
    if before.as_ref() != Some(&pending) {
        let obstacles = pending.obstacles.join("; ");
        tracing::warn!(obstacles, "this member does no work until all members are upgraded and running");
    }
}

async fn switch_if_due(node: &Node, running: &Running) {
    let pending = survey(node, running).await;
    if pending.is_due()
        && running.leads()
        && let Err(error) = node.switch_to(pending.format).await
    {
        tracing::warn!(?error, "the data format could not be switched; trying again");
    }
    *node.pending_switch.lock() = Some(pending);
}

/// Switches to the newest format now, even if a member would wait longer or holds the automatic switch back.
///
/// # Errors
/// [`JournalError::TooEarly`] if a member or a worker is not known to read the format.
pub(crate) async fn switch_now(node: &Node) -> Result<(), JournalError> {
    let format = node.newest_format();
    node.linearize().await?;
    if node.format() >= format {
        return Ok(());
    }
    let pending = survey(node, node.joined()?).await;
    let switched = if pending.obstacles.is_empty() {
        node.switch_to(format).await
    } else {
        Err(SwitchError::TooEarly(pending.obstacles))
    };
    match switched {
        // The caller reads the new format from this member.
        Ok(()) => Ok(node.linearize().await?),
        Err(SwitchError::TooEarly(obstacles)) => Err(JournalError::TooEarly(format!(
            "the cluster cannot switch to data format {format} yet: {}",
            obstacles.join("; ")
        ))),
        Err(SwitchError::NotNow(problem)) => Err(JournalError::Unavailable(problem)),
    }
}

/// Asks all members about the switch to the newest format.
async fn survey(node: &Node, running: &Running) -> PendingSwitch {
    let format = node.newest_format();
    let members = members_of(&running.membership());
    let answers = join_all(members.iter().map(|member| ask(node, running, member, format))).await;
    let mut pending = PendingSwitch::new(format, Vec::new());
    for (member, answer) in members.iter().zip(answers) {
        match answer {
            Ok(consent) => pending.add(&member.member.name, &consent),
            Err(obstacle) => pending.obstacles.push(obstacle),
        }
    }
    pending
}

/// Returns a member's consent, or why the member prevents the switch.
async fn ask(node: &Node, running: &Running, member: &Target, format: DataFormat) -> Result<Consent, String> {
    if let Some(obstacle) = obstacle(node, running, member, format).await {
        return Err(obstacle);
    }
    let name = &member.member.name;
    let consent = match &node.links {
        Some(links) if member.id != running.id => {
            let question = Question::new(wire::FORMAT_CONSENT, &(), ANSWER_DEADLINE);
            let answer = links.exchange(running.id, member, Class::Request, &question).await;
            answer.map_err(|error| format!("member `{name}` does not answer ({error})"))?
        }
        _ => node.consent.lock().clone(),
    };
    consent.ok_or_else(|| format!("member `{name}` is still starting"))
}
