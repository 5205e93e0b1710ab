//! The values that the server [saves](inquisitor_journal::saved) for tenants. Their JSON belongs to the data format.

use std::collections::BTreeMap;

use inquisitor_findings::alarm::{Alarm, AlarmCause};
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_manifest::spec::Receiver;
use inquisitor_policy::{Access, KeyRecord};
use serde::{Deserialize, Serialize};

use crate::clock::MINUTE;

/// A receiver that manifests refer to by its name. Its texts are literal, and may be secret.
#[derive(Serialize, Deserialize)]
pub(crate) struct NamedReceiver {
    pub(crate) receiver: Receiver,
    /// The address at which a browser reached the host when it saved this. Links use it if the host has no external URL.
    pub(crate) origin: Option<String>,
}

/// A receiver whose latest attempt has failed.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct Failure {
    /// The receiver in words.
    pub(crate) receiver: String,
    pub(crate) why: String,
    pub(crate) since: i64,
    /// The alarms whose notices wait for it.
    pub(crate) alarms: Vec<u64>,
}

/// A time in which no host watched, and which was long enough for alarms.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Outage {
    /// When a host began to watch again.
    pub(crate) until: i64,
}

impl Outage {
    /// Whether an alarm is of a silence that became too long during the outage, and was found at its end.
    pub(crate) fn explains(self, alarm: &Alarm) -> bool {
        alarm.incident.topic.cause == AlarmCause::NoData
            && alarm.incident.raised <= self.until
            && (self.until..self.until + 10 * MINUTE).contains(&alarm.opened)
    }
}

/// Its name is the hash of the code in its link.
#[derive(Serialize, Deserialize)]
pub(crate) struct Invitation {
    /// The key that accepting creates. Its id can be taken only once.
    pub(crate) key: KeyRecord,
    /// The decision that allowed the invitation.
    pub(crate) access: Access,
    pub(crate) expires: i64,
}

/// A sensor between the pages that add it.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SensorDraft {
    /// The id and the name of its manifest.
    pub(crate) watch: (String, String),
    /// The entry for `instruments`, without a name and the choice of a value.
    pub(crate) instrument: serde_json::Value,
    /// The sensor whose place it takes.
    pub(crate) replaces: Option<String>,
    /// The address at which the browser reached the host.
    pub(crate) origin: String,
    /// Until when messages become samples.
    pub(crate) listens_until: i64,
    /// What the names of its samples begin with. Drafts that listen to the same messages share it.
    pub(crate) channel: String,
}

/// One row of a sensor's message.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Sample {
    pub(crate) topic: Option<String>,
    /// Names and texts.
    pub(crate) cells: Vec<(String, String)>,
    /// If a plugin gave the cells: the unit of each, and whether it has an uncertainty.
    pub(crate) measured: BTreeMap<String, (String, bool)>,
}

macro_rules! savable {
    ($($name:ty => $kind:ident),+) => { $(impl Savable for $name { const KIND: SavedKind = SavedKind::$kind; })+ };
}
savable!(NamedReceiver => Receiver, Failure => Failure, Outage => Outage, Invitation => Invitation, SensorDraft => Draft, Sample => Sample);
