//! What a centre keeps about its sites. A site is a host that dials this one, and runs the watches that name it.

mod alarms;
mod computers;
mod seals;
mod templates;

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_values::labels::SITE_LABEL;
use inquisitor_values::{Digest, Labels, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

pub use self::alarms::{PeerAlarm, PeerAlarms};
pub use self::computers::{Computer, Computers, Copied, MAX_RUNS, Run, Twin};
pub use self::seals::{SealMark, Seals, SiteSeals};
pub use self::templates::{SavedTemplate, TemplateState};
use crate::log::Position;
use crate::saved::{Savable, SavedKind};

/// What people have decided about a site. It is saved under the site's name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Site {
    /// The digest of the site's key. `None` until a computer has joined, and after the key was revoked.
    pub key: Option<Digest>,
    /// How long a period waits for the site's readings.
    pub wait: TimeSpan,
    /// Nothing waits for readings from before this time, at which the site was added or a person gave them up.
    pub waits_from: Timestamp,
    /// The labels by which templates, roles and reports select the site and its watches.
    #[serde(default)]
    pub labels: Labels,
    /// The values for the placeholders of templates.
    #[serde(default)]
    pub values: BTreeMap<String, String>,
    /// The names of the centre's receivers that the site gets.
    #[serde(default)]
    pub receivers: BTreeSet<String>,
}

impl Site {
    /// Returns a site that nobody has joined yet.
    pub fn new(wait: TimeSpan, now: Timestamp) -> Self {
        Self {
            key: None,
            wait,
            waits_from: now,
            labels: Labels::default(),
            values: BTreeMap::new(),
            receivers: BTreeSet::new(),
        }
    }

    /// Returns the site's labels, with its name as the label `site`.
    pub fn labels_with_name(&self, name: &str) -> Labels {
        let mut labels = self.labels.clone();
        labels.0.insert(SITE_LABEL.to_owned(), name.to_owned());
        labels
    }

    /// Returns the time up to which readings have arrived, or are no longer waited for. They are `complete` up to that time.
    pub fn settled_until(&self, complete: Option<Timestamp>, now: Timestamp) -> Timestamp {
        complete.unwrap_or(Timestamp::MIN).max(self.waits_from).max(now - self.wait).min(now)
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
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct SiteStatus {
    /// When the site said it.
    pub contact: Timestamp,
    /// The reports before and after the last time in which the site was out of contact.
    #[serde(default)]
    pub last_outage: Option<(Timestamp, Timestamp)>,
    /// The centre has everything that the site had recorded by this time, except for the watches that are `behind`.
    pub complete_until: Timestamp,
    /// The watches that are complete only up to an earlier time, by the id of their manifest.
    #[serde(default)]
    pub behind: BTreeMap<String, Timestamp>,
    /// The end of the site's log.
    #[serde(default)]
    pub end: Position,
    /// The number of readings that the site has yet to send.
    pub backlog_readings: u64,
    /// The bytes that those take in the site's log.
    pub backlog_bytes: u64,
    /// How far the site's clock is ahead of the centre's, in milliseconds.
    pub clock_offset_ms: i64,
    /// The site's release.
    pub version: String,
    /// The names of the receivers that the site tells itself.
    pub receivers: Vec<String>,
    /// What keeps the site from running its watches as they are written, or from delivering their readings.
    pub problems: Vec<SiteProblem>,
}

impl SiteStatus {
    /// How often the centre saves a status that says nothing new.
    pub const SAVED_EVERY: TimeSpan = TimeSpan::from_secs(10);

    /// Returns whether the site has reported lately.
    pub fn is_in_contact(&self, now: Timestamp) -> bool {
        now.since(self.contact) < Self::SAVED_EVERY * 3
    }

    /// Returns the time up to which the centre has everything of one watch.
    pub fn complete_of(&self, watch: &str) -> Timestamp {
        self.behind.get(watch).copied().unwrap_or(self.complete_until)
    }

    /// Returns the time up to which the centre has everything of all watches.
    pub fn complete_of_all(&self) -> Timestamp {
        self.behind.values().copied().fold(self.complete_until, Timestamp::min)
    }
}

/// Something that is wrong at a site.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SiteProblem {
    /// The id of the watch's manifest. It is empty if the problem concerns the whole site.
    pub watch: String,
    /// The problem, with the commands that would remove it at the site.
    pub message: String,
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
