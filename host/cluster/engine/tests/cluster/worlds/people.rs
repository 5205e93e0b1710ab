//! Runs the host's real notices in simulated time, and lets a person acknowledge alarms.

use std::path::Path;
use std::sync::Arc;

use inquisitor_engine::Engine;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Journal as _, LineageStore as _};
use inquisitor_manifest::spec::{Receiver, ReceiverKind};
use inquisitor_model::alarm::Signature;
use inquisitor_values::{TimeSpan, Timestamp};

use super::manifest::MONITOR;
use super::surroundings::Surroundings;
use super::world::END;
use crate::bridge::Bridge;
use crate::simulation::{Environment as _, Notices, TICK, save_receiver};

/// Saves the receiver of heartbeats.
pub(super) async fn add_monitor(journal: &Bridge) {
    let receiver =
        Receiver { kind: ReceiverKind::Heartbeat, url: format!("http://{MONITOR}/"), ..Receiver::default() };
    save_receiver(journal, "monitor", receiver).await;
}

/// Sends notices for as long as this engine's process lives. Never returns.
pub(super) async fn notify(
    surroundings: &Arc<Surroundings>,
    journal: &Bridge,
    engine: &Engine,
    folder: &Path,
) {
    if surroundings.world.people.is_none() {
        return std::future::pending().await;
    }
    let mut notices = Notices::new(journal, engine, surroundings, folder);
    for time in (surroundings.time() + 1..).step_by(TICK) {
        surroundings.until(time).await;
        notices.step().await;
    }
}

/// Acknowledges the open alarms some time after each message, until the world ends.
pub(super) async fn acknowledge(surroundings: &Surroundings, journal: &Bridge) {
    let Some((after, cover)) = surroundings.world.people.as_ref().and_then(|people| people.acknowledges)
    else {
        return;
    };
    for time in (5..END).step_by(TICK) {
        surroundings.until(time).await;
        let last_message = surroundings.heard.lock().unwrap().messages.last().map(|(at, _)| *at);
        if !last_message.is_some_and(|at| (at + after..at + after + TICK as i64).contains(&time)) {
            continue;
        }
        let inquiry = surroundings.newest.lock().unwrap().clone();
        let at = surroundings.calendar();
        let (alarms, _) = journal.log(&inquiry, Timestamp::MIN, Timestamp::MAX).await.unwrap();
        for alarm in alarms.iter().filter(|alarm| alarm.closing.is_none() && alarm.acknowledgement.is_none())
        {
            let signature = Signature { key: "k".into(), name: "Ada".into(), reason: "a door".into(), at };
            let cover = TimeSpan::from_secs(cover as u64);
            let change = LineageChange::AcknowledgeFor { alarm: alarm.id, signature, cover };
            journal.propose(Command::Lineage { inquiry: inquiry.clone(), change, at }).await.unwrap();
            surroundings.heard.lock().unwrap().acknowledgements.push((time, alarm.incident.limit.is_some()));
        }
    }
}
