//! The alarms that the two ends of a link tell each other about.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_model::alarm::{Alarm, AlarmCause, Signature, Topic};
use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::lineage::{Receipt, StoredAlarm};
use crate::saved::{Savable, SavedKind};

/// How far apart the starts of one silence may be at the two ends of a link.
const SAME_SILENCE: TimeSpan = TimeSpan::MINUTE;

/// The recent alarms at the other end of a link. Both ends judge the same readings, so they raise the same alarms.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct PeerAlarms {
    /// The alarms, newest first.
    pub alarms: Vec<PeerAlarm>,
    /// Whether the other end has stopped answering. Only a site notes this.
    #[serde(default)]
    pub is_unreachable: bool,
    /// The names of the receivers that the other end tells, by watch. Only a site notes these.
    #[serde(default)]
    pub receivers: BTreeMap<String, BTreeSet<String>>,
}

impl PeerAlarms {
    /// The name under which a site saves the alarms of its centre. A centre uses the name of the site, which cannot
    /// have spaces.
    pub const OF_CENTRE: &str = "the centre";

    /// Returns the alarms that are about the same incident as one at this end.
    pub fn same_as<'a>(&'a self, own: &'a StoredAlarm) -> impl Iterator<Item = &'a PeerAlarm> {
        self.alarms.iter().filter(|other| other.watch == own.manifest_id && other.is_same_as(&own.alarm))
    }

    /// Adds `nanoseconds` to each time, to convert it to the other end's clock.
    #[must_use]
    pub fn shifted(mut self, nanoseconds: i64) -> Self {
        for alarm in &mut self.alarms {
            let signed = alarm.acknowledgement.iter_mut().map(|(signature, _)| &mut signature.at);
            let told = alarm.receipts.iter_mut().map(|receipt| &mut receipt.at);
            for time in [&mut alarm.since, &mut alarm.until].into_iter().chain(signed).chain(told) {
                *time = time.shifted(nanoseconds);
            }
        }
        self
    }
}

/// An alarm at the other end of a link.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PeerAlarm {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The requirement, the subject and the cause.
    pub topic: Topic,
    /// When the excursion or the silence began.
    pub since: Timestamp,
    /// When it ended, or else when the alarm was last seen open.
    pub until: Timestamp,
    /// The acknowledgement, with the time that it covers.
    pub acknowledgement: Option<(Signature, TimeSpan)>,
    /// The notices that receivers have accepted.
    pub receipts: Vec<Receipt>,
}

impl PeerAlarm {
    /// Returns the start and the end of an alarm's incident. An open one lasts until `now`.
    pub fn span(alarm: &Alarm, now: Timestamp) -> (Timestamp, Timestamp) {
        match &alarm.beyond {
            Some(beyond) if alarm.closing.is_some() => (beyond.from, beyond.until),
            _ => (alarm.incident.since, alarm.closing.map_or(now, |closing| closing.until)),
        }
    }

    /// Returns whether an alarm of the same watch at this end is about the same incident.
    fn is_same_as(&self, own: &Alarm) -> bool {
        let (since, until) = Self::span(own, Timestamp::MAX);
        // The centre also finds each sensor silent while the link is down.
        let has_same_start =
            self.topic.cause != AlarmCause::NoData || self.since.abs_diff(since) <= SAME_SILENCE;
        self.topic == own.incident.topic && has_same_start && self.since <= until && since <= self.until
    }
}

impl Savable for PeerAlarms {
    const KIND: SavedKind = SavedKind::PeerAlarms;
}
