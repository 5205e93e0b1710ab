//! Holds back the notices of a value that keeps crossing its limit. ISA-18.2 calls such an alarm chattering.
//!
//! A person's last message about that value then stays one that says that it is out. The all-clear follows once the
//! value has calmed down.

use std::collections::BTreeMap;
use std::time::Duration;

use inquisitor_conductor::Unsettled;
use inquisitor_findings::alarm::{AlarmCause, Topic};
use inquisitor_journal::lineage::Notice;
use inquisitor_values::InquiryId;
use tokio::time::Instant;

use super::deliveries;
use super::due::Situation;
use super::item::Item;
use crate::recipient::Recipient;

/// A topic chatters if it has had this many alarms within `WINDOW`.
const ALARMS: usize = 3;
const WINDOW: Duration = Duration::from_secs(3600);
/// It stops chattering once no alarm has opened or closed for this long.
const CALM: Duration = Duration::from_secs(15 * 60);

/// The recent alarms of each topic, by lineage. A new leader counts anew.
#[derive(Default)]
pub(crate) struct Chatter(BTreeMap<(InquiryId, Topic), Recent>);

struct Recent {
    /// When each alarm was first seen.
    openings: Vec<Instant>,
    /// The id of the latest alarm, and whether it has closed.
    latest: (u64, bool),
    changed: Instant,
}

fn key(one: &Unsettled) -> (InquiryId, Topic) {
    (one.stored.lineage.clone(), one.stored.alarm.incident.topic.clone())
}

/// Returns how far an alarm's readings have gone, with larger numbers for worse readings.
fn reach(one: &Unsettled) -> f64 {
    let alarm = &one.stored.alarm;
    let peak = alarm.readings().map_or(0.0, |readings| readings.peak);
    if alarm.incident.topic.cause == AlarmCause::Below { -peak } else { peak }
}

impl Chatter {
    /// Notes the alarms that have opened or closed since the last call. `alarms` are oldest first.
    pub(crate) fn note(&mut self, alarms: &[Unsettled]) {
        let now = Instant::now();
        for one in alarms {
            let state = (one.stored.alarm.id, one.stored.alarm.closing.is_some());
            let recent =
                self.0.entry(key(one)).or_insert(Recent { openings: vec![now], latest: state, changed: now });
            if recent.latest < state {
                if recent.latest.0 < state.0 {
                    recent.openings.push(now);
                }
                recent.latest = state;
                recent.changed = now;
            }
        }
        self.0.retain(|_, recent| {
            recent.openings.retain(|opened| opened.elapsed() < WINDOW);
            recent.changed.elapsed() < WINDOW
        });
    }

    /// Removes those notices of an item that would only tell of another crossing. `alarms` are those of its watch.
    pub(crate) fn hold_back(
        &self,
        item: &mut Item,
        to: &Recipient,
        alarms: &[Unsettled],
        situation: &Situation<'_>,
    ) {
        let recent = self.0.get(&key(&item.one));
        item.chatters =
            recent.is_some_and(|recent| recent.openings.len() >= ALARMS && recent.changed.elapsed() < CALM);
        if !item.chatters || !situation.is_running {
            return;
        }
        item.notices.retain(|notice| *notice != Notice::Closed);

        let of_topic =
            alarms.iter().filter(|other| other.stored.alarm.incident.topic == item.alarm().incident.topic);
        let told = of_topic.filter_map(|other| Some((other, deliveries::told(other, &to.key)?.delivery)));
        let left_open = Vec::from_iter(told.filter(|(_, delivery)| !delivery.is_closed));
        let knows = left_open.last().is_some_and(|(last, delivery)| {
            last.stored.alarm.acknowledgement.is_none()
                && situation.ages.of(delivery.last, situation.now) < situation.remind
        });
        let is_worse = left_open.iter().all(|(other, _)| reach(other) < reach(&item.one));
        if knows && !is_worse {
            item.notices.retain(|notice| *notice != Notice::Opened);
        }
    }
}
