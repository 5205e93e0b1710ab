//! The records that the notice queue [saves](inquisitor_journal::saved) for tenants. The JSON form of these
//! types is part of the stored data format.

use inquisitor_api_types::receivers::FailingReceiver;
use inquisitor_api_types::time::Rfc3339;
use inquisitor_journal::saved::{Savable, SavedKind};
use inquisitor_manifest::spec::Receiver;
use inquisitor_values::Timestamp;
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
    /// Whether no key decrypts the saved receiver. The other fields are then empty.
    #[serde(skip)]
    pub is_locked: bool,
}

impl NamedReceiver {
    /// A receiver whose settings are known.
    pub fn new(receiver: Receiver, origin: Option<String>) -> Self {
        Self { receiver, origin, is_locked: false }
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

impl Savable for NamedReceiver {
    const KIND: SavedKind = SavedKind::Receiver;

    fn locked() -> Option<Self> {
        Some(Self { receiver: Receiver::default(), origin: None, is_locked: true })
    }
}

impl Savable for Failure {
    const KIND: SavedKind = SavedKind::Failure;
}
