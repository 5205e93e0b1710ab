//! The values that the server [saves](inquisitor_journal::saved) for tenants. Their JSON belongs to the data format.

use std::collections::BTreeMap;

use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_policy::{Access, KeyRecord};
use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};

/// Its name is the hash of the code in its link.
#[derive(Serialize, Deserialize)]
pub struct Invitation {
    /// The key that accepting creates. Its id can be taken only once.
    pub key: KeyRecord,
    /// The decision that allowed the invitation.
    pub(crate) access: Access,
    /// When the link stops working.
    pub expires: Timestamp,
}

/// A sensor between the pages that add it.
#[derive(Clone, Serialize, Deserialize)]
pub struct SensorDraft {
    /// The id and the name of its manifest.
    pub watch: (String, String),
    /// The entry for `instruments`, without a name and the choice of a value.
    pub instrument: serde_json::Value,
    /// The sensor whose place it takes.
    pub replaces: Option<String>,
    /// The address at which the browser reached the host.
    pub origin: String,
    /// Until when messages become samples.
    pub listens_until: Timestamp,
    /// What the names of its samples begin with. Drafts that listen to the same messages share it.
    pub channel: String,
}

/// One row of a sensor's message.
#[derive(Default, Serialize, Deserialize)]
pub struct Sample {
    /// The topic of the message, if it came from a broker.
    pub topic: Option<String>,
    /// Names and texts.
    pub cells: Vec<(String, String)>,
    /// If a plugin gave the cells: the unit of each, and whether it has an uncertainty.
    pub measured: BTreeMap<String, (String, bool)>,
}

impl Savable for Invitation {
    const KIND: SavedKind = SavedKind::Invitation;
}

impl Savable for SensorDraft {
    const KIND: SavedKind = SavedKind::Draft;
}

impl Savable for Sample {
    const KIND: SavedKind = SavedKind::Sample;
}
