//! Small values that the cluster keeps for a tenant, by kind and name. They need data format 9.
//!
//! The state stores them as JSON. They may hold secrets, so neither they nor their digests enter the ledger.

use inquisitor_findings::finding::Verdict;
use inquisitor_values::{InquiryId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The most values of one kind that a tenant has.
pub const MAX_SAVED: usize = 1000;
/// The most bytes of a value.
pub const MAX_SAVED_BYTES: usize = 32 << 10;

/// What a value is. The log stores the position of the variant, and the state its name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SavedKind {
    /// See [`SavedSecret`].
    Secret,
    /// A named receiver.
    Receiver,
    /// An invitation that nobody has accepted.
    Invitation,
    /// See [`VerdictNotice`].
    Verdict,
    /// A receiver that takes no notices now.
    Failure,
    /// A time in which no host watched.
    Outage,
    /// A sensor that somebody is adding.
    Draft,
    /// A message of such a sensor.
    Sample,
}

impl SavedKind {
    /// The name in the plural.
    pub fn name(self) -> &'static str {
        match self {
            Self::Secret => "saved secrets",
            Self::Receiver => "receivers",
            Self::Invitation => "invitations",
            Self::Verdict => "notices of verdicts",
            Self::Failure => "failing receivers",
            Self::Outage => "outages",
            Self::Draft => "drafts of sensors",
            Self::Sample => "samples",
        }
    }
}

/// A type whose values can be saved.
pub trait Savable: Serialize + DeserializeOwned {
    /// The kind under which they are saved.
    const KIND: SavedKind;
}

/// A value with its place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Saved<T> {
    /// Its owner.
    pub tenant: String,
    /// Unique among the tenant's values of this kind.
    pub name: String,
    /// When it was saved, in nanoseconds since the Unix epoch.
    pub at: Timestamp,
    /// The value.
    pub value: T,
}

/// A secret that was typed into a form. It never changes: another password gets another name.
#[derive(Serialize, Deserialize)]
pub struct SavedSecret {
    /// The secret itself.
    pub text: String,
    /// Its only permitted use.
    pub holder: SecretHolder,
}

/// Who may get a saved secret.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecretHolder {
    /// The server at this `host:port`.
    Server(String),
    /// The plugin of this name.
    Plugin(String),
}

impl Savable for SavedSecret {
    const KIND: SavedKind = SavedKind::Secret;
}

/// A verdict that one webhook has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerdictNotice {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// The position of the webhook in the manifest's `notify`.
    pub webhook: usize,
    /// The verdict and its time. `None` stands for the verdict with which the inquiry ends.
    pub interim: Option<(Verdict, Timestamp)>,
    /// The verdict before it.
    pub before: Option<Verdict>,
}

impl Savable for VerdictNotice {
    const KIND: SavedKind = SavedKind::Verdict;
}
