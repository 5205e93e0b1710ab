//! Holds back the notices of a value that keeps crossing its limit. ISA-18.2 calls such an alarm chattering.
//!
//! A notice is held back only from a person whose last message says that the alarm keeps coming back, and only while
//! the new crossing is no worse than those told. The all-clear follows once the value has calmed down.

use std::collections::BTreeMap;
use std::time::Duration;

use inquisitor_conductor::Unsettled;
use inquisitor_journal::lineage::Notice;
use inquisitor_model::alarm::{AlarmCause, Topic};
use inquisitor_values::{InquiryId, TimeSpan};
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
    /// The id of each alarm, and when it was first seen.
    openings: Vec<(u64, Instant)>,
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

/// Returns how long an alarm was open, or has been so far.
fn length(one: &Unsettled, situation: &Situation<'_>) -> TimeSpan {
    let alarm = &one.stored.alarm;
    match alarm.closing {
        Some(closing) => closing.until.since(alarm.incident.raised),
        None => situation.ages.of(alarm.opened, situation.now),
    }
}

/// Returns whether an alarm has gone further than an earlier one, or has lasted twice as long.
fn is_worse(one: &Unsettled, earlier: &Unsettled, situation: &Situation<'_>) -> bool {
    reach(one) > reach(earlier) || length(one, situation) > length(earlier, situation) * 2
}

impl Chatter {
    /// Notes the alarms that have opened or closed since the last call. `alarms` are oldest first.
    pub(crate) fn note(&mut self, alarms: &[Unsettled]) {
        let now = Instant::now();
        for one in alarms {
            let state = (one.stored.alarm.id, one.stored.alarm.closing.is_some());
            let first = || Recent { openings: vec![(state.0, now)], latest: state, changed: now };
            let recent = self.0.entry(key(one)).or_insert_with(first);
            if recent.latest < state {
                if recent.latest.0 < state.0 {
                    recent.openings.push((state.0, now));
                }
                recent.latest = state;
                recent.changed = now;
            }
        }
        self.0.retain(|_, recent| {
            recent.openings.retain(|(_, opened)| opened.elapsed() < WINDOW);
            recent.changed.elapsed() < WINDOW
        });
    }

    /// Returns the id of the alarm with which this alarm's topic began to chatter, unless it is calm.
    pub(crate) fn first_chattering(&self, one: &Unsettled) -> Option<u64> {
        let recent = self.0.get(&key(one)).filter(|recent| recent.changed.elapsed() < CALM)?;
        recent.openings.get(ALARMS - 1).map(|(id, _)| *id)
    }

    /// Removes those notices of an item that would only tell of another crossing. `alarms` are those of its watch.
    pub(crate) fn hold_back(
        &self,
        item: &mut Item,
        to: &Recipient,
        alarms: &[Unsettled],
        situation: &Situation<'_>,
    ) {
        let Some(first_chattering) = self.first_chattering(&item.one) else { return };
        item.chatters = true;
        if !situation.is_running {
            return;
        }
        item.notices.retain(|notice| *notice != Notice::Closed);

        let topic = &item.alarm().incident.topic;
        let of_topic =
            Vec::from_iter(alarms.iter().filter(|other| other.stored.alarm.incident.topic == *topic));
        let mut left_open = Vec::new();
        for other in &of_topic {
            if let Some(told) = deliveries::told(other, &to.key).filter(|told| !told.delivery.is_closed) {
                left_open.push((*other, told.delivery.last));
            }
        }
        let Some((last, told_at)) = left_open.last() else { return };
        let since_told = last.stored.alarm.id..item.alarm().id;
        let is_acknowledged = of_topic.iter().any(|other| {
            since_told.contains(&other.stored.alarm.id) && other.stored.alarm.acknowledgement.is_some()
        });
        let knows = since_told.start >= first_chattering
            && !is_acknowledged
            && situation.ages.of(*told_at, situation.now) < situation.remind;
        if knows && !left_open.iter().all(|(earlier, _)| is_worse(&item.one, earlier, situation)) {
            item.notices.retain(|notice| *notice != Notice::Opened);
        }
    }
}
