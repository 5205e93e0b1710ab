//! The records that the notice queue [saves](inquisitor_journal::saved) for tenants. The JSON form of these
//! types is part of the stored data format.

use std::collections::BTreeSet;

use inquisitor_api_types::receivers::FailingReceiver;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_manifest::spec::Receiver;
use inquisitor_values::{Digest, Timestamp};
use serde::{Deserialize, Serialize};

/// A saved receiver that manifests refer to by name. Its strings are literal values rather than secret
/// references, so they may contain secrets.
#[derive(Serialize, Deserialize)]
pub struct NamedReceiver {
    /// The receiver's settings.
    pub receiver: Receiver,
    /// The URL under which the user's browser reached this host when it saved the receiver. Links use this
    /// URL if the host has no external URL.
    pub origin: Option<String>,
    /// Whether this host is a site, and has got the receiver from its centre.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_from_centre: bool,
    /// Whether no key decrypts the saved receiver. The other fields are then empty.
    #[serde(skip)]
    pub is_locked: bool,
}

impl NamedReceiver {
    /// A receiver whose settings are known.
    pub fn new(receiver: Receiver, origin: Option<String>) -> Self {
        Self { receiver, origin, is_from_centre: false, is_locked: false }
    }
}

/// The record of a receiver whose latest delivery attempt failed.
#[derive(PartialEq, Serialize, Deserialize)]
pub struct Failure {
    /// A description of the receiver, for display.
    pub receiver: String,
    /// Why the latest attempt has failed.
    pub why: String,
    /// When the attempts began to fail.
    pub since: Timestamp,
    /// The alarms whose notices are waiting for this receiver.
    pub alarms: Vec<u64>,
}

impl From<&Failure> for FailingReceiver {
    fn from(failure: &Failure) -> Self {
        Self { receiver: failure.receiver.clone(), why: failure.why.clone(), since: Rfc3339(failure.since) }
    }
}

/// A watch that the host could not move to its own builds of the built-in plugins. Its name is the id of the watch's lineage.
#[derive(PartialEq, Serialize, Deserialize)]
pub struct OutdatedWatch {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The builds that it should get.
    pub builds: BTreeSet<NewBuild>,
    /// How often it has gone back from these builds.
    pub failed_trials: u32,
    /// Why the last move has failed.
    pub problem: String,
}

/// The host's build of a plugin, with the older one that a watch runs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct NewBuild {
    /// The name of the plugin.
    pub plugin: String,
    /// The watch's component.
    pub old: Digest,
    /// The host's component.
    pub new: Digest,
}

impl OutdatedWatch {
    /// Returns how often the watch has gone back from these builds. The builds of another release begin at zero.
    pub fn failed_trials_of(&self, builds: &BTreeSet<NewBuild>) -> u32 {
        if self.builds == *builds { self.failed_trials } else { 0 }
    }

    /// Returns the names of the plugins, as a list for people.
    pub(crate) fn plugins(&self) -> String {
        Vec::from_iter(self.builds.iter().map(|build| format!("`{}`", build.plugin))).join(", ")
    }

    /// Returns a clause that follows the watch's name.
    pub fn in_words(&self) -> String {
        format!("stays on an older build of {}: {}", self.plugins(), self.problem)
    }
}

impl Savable for OutdatedWatch {
    const KIND: SavedKind = SavedKind::OutdatedWatch;
}

impl Savable for NamedReceiver {
    const KIND: SavedKind = SavedKind::Receiver;

    fn locked() -> Option<Self> {
        Some(Self { is_locked: true, ..Self::new(Receiver::default(), None) })
    }
}

impl Savable for Failure {
    const KIND: SavedKind = SavedKind::Failure;
}
