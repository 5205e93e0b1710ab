//! What a centre keeps about its sites. A site is a host that dials this one, and forwards the readings of the watches
//! that name it.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_model::alarm::{Alarm, AlarmCause, Signature, Topic};
use inquisitor_values::{Digest, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use crate::lineage::{Receipt, StoredAlarm};
use crate::saved::{Savable, SavedKind};

/// How far apart the starts of one silence may be at the two ends of a link.
const SAME_SILENCE: TimeSpan = TimeSpan::MINUTE;

/// What people have decided about a site. It is saved under the site's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Site {
    /// The digest of the site's key. `None` until a computer has joined, and after the key was revoked.
    pub key: Option<Digest>,
    /// How long a period waits for the site's readings.
    pub wait: TimeSpan,
    /// Nothing waits for readings from before this time, at which the site was added or a person gave them up.
    pub waits_from: Timestamp,
}

impl Site {
    /// Returns the time up to which the site's readings have arrived, or are no longer waited for.
    pub fn settled_until(&self, status: Option<&SiteStatus>, now: Timestamp) -> Timestamp {
        let complete = status.map_or(Timestamp::MIN, |status| status.complete_until);
        complete.max(self.waits_from).max(now - self.wait).min(now)
    }
}

/// The code with which a computer becomes a site. It is saved under the site's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteCode {
    /// The digest of the code.
    pub digest: Digest,
    /// When the code stops working.
    pub expires: Timestamp,
}

/// What a site has last said about itself. It is saved under the site's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteStatus {
    /// When the site said it.
    pub contact: Timestamp,
    /// The centre has everything that the site had recorded by this time.
    pub complete_until: Timestamp,
    /// The number of readings that the site has yet to forward.
    pub backlog_readings: u64,
    /// The bytes that those take in the site's store.
    pub backlog_bytes: u64,
    /// How far the site's clock is ahead of the centre's, in milliseconds.
    pub clock_offset_ms: i64,
    /// The site's release.
    pub version: String,
    /// The names of the receivers that the site tells itself.
    pub receivers: Vec<String>,
    /// What keeps the site from running its watches as they are written.
    pub problems: Vec<SiteProblem>,
}

impl SiteStatus {
    /// How often the centre saves a status that says nothing new.
    pub const SAVED_EVERY: TimeSpan = TimeSpan::from_secs(10);

    /// Returns whether the site has reported lately.
    pub fn is_in_contact(&self, now: Timestamp) -> bool {
        now.since(self.contact) < Self::SAVED_EVERY * 3
    }
}

/// A reason why a site does not run a watch as it is written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteProblem {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The reason, with the commands that would remove it at the site.
    pub message: String,
}

/// The number of the last delivery that a watch has taken from a site. It is saved under the id of the watch's manifest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastDelivery(pub u64);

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

/// The seals of one watch in one day of UTC. A seal is a site's signature of its readings in a window of time.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Seals(pub Vec<SiteSeals>);

/// The seals that one computer has made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteSeals {
    /// The name of the site.
    pub site: String,
    /// The verifier key of the site's ledger.
    pub key: String,
    /// The start of each window, with the signature line of a signed note.
    pub signatures: Vec<(Timestamp, String)>,
}

impl Seals {
    /// Returns the name under which the seals of the day of `time` are saved.
    pub fn name(watch: &str, time: Timestamp) -> String {
        format!("{} {}", Digest::of(watch), time.round_down(TimeSpan::DAY).as_secs())
    }

    /// Adds a seal. Late readings give a window further seals. Its first one stays, because a period may have closed
    /// with it.
    pub fn add(&mut self, site: &str, key: &str, from: Timestamp, signature: String) {
        let known = self.0.iter().position(|one| one.site == site && one.key == key);
        let position = known.unwrap_or_else(|| {
            self.0.push(SiteSeals { site: site.to_owned(), key: key.to_owned(), signatures: Vec::new() });
            self.0.len() - 1
        });
        let signatures = &mut self.0[position].signatures;
        let new = (from, signature);
        if signatures.contains(&new) {
            return;
        }
        match signatures.iter_mut().filter(|(window, _)| *window == from).nth(1) {
            Some(second) => *second = new,
            None => signatures.push(new),
        }
    }
}

impl Savable for Seals {
    const KIND: SavedKind = SavedKind::Seals;
}

impl Savable for Site {
    const KIND: SavedKind = SavedKind::Site;
}

impl Savable for SiteCode {
    const KIND: SavedKind = SavedKind::SiteCode;
}

impl Savable for SiteStatus {
    const KIND: SavedKind = SavedKind::SiteStatus;
}

impl Savable for LastDelivery {
    const KIND: SavedKind = SavedKind::LastDelivery;
}

impl Savable for PeerAlarms {
    const KIND: SavedKind = SavedKind::PeerAlarms;
}
