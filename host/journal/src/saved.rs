//! Small values that the cluster keeps for a tenant, by kind and name. They need data format 9.
//!
//! The state stores them as JSON. They may hold secrets, so neither they nor their digests enter the ledger.

use inquisitor_findings::finding::Verdict;
use inquisitor_values::{InquiryId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The maximum number of values of one kind per tenant.
pub const MAX_SAVED: usize = 1000;
/// The maximum size of a value, in bytes.
pub const MAX_SAVED_BYTES: usize = 32 << 10;

/// The kind of a saved value. The log stores the index of the variant, and the state stores its name.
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
    /// A receiver that is currently failing to accept notices.
    Failure,
    /// An interval during which no host was monitoring.
    Outage,
    /// The draft settings of a sensor that a user is still adding.
    Draft,
    /// A sample message from a sensor that is being added.
    Sample,
    /// See [`FailedCleanup`]. It needs data format 10.
    FailedCleanup,
    /// The troubles and calibrations that a recipient has been told of. It needs data format 10.
    Bulletins,
}

impl SavedKind {
    /// Returns the name of this kind of value, in the plural.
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
            Self::FailedCleanup => "failed cleanups",
            Self::Bulletins => "bulletins",
        }
    }
}

/// A type whose values can be saved.
pub trait Savable: Serialize + DeserializeOwned {
    /// The kind under which values of this type are saved.
    const KIND: SavedKind;
}

/// A saved value with its tenant, name and time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Saved<T> {
    /// The tenant that owns the value.
    pub tenant: String,
    /// The value's name, which is unique among the tenant's values of this kind.
    pub name: String,
    /// When it was saved.
    pub at: Timestamp,
    /// The value.
    pub value: T,
}

/// A secret that was typed into a form. It never changes, because a new password is saved under a new name.
#[derive(Serialize, Deserialize)]
pub struct SavedSecret {
    /// The secret itself.
    pub text: String,
    /// The only party that may receive the secret.
    pub holder: SecretHolder,
}

/// The party that may receive a saved secret.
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

/// A pending notice of a verdict, which one webhook has not accepted yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerdictNotice {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// The position of the webhook in the manifest's `notify`.
    pub webhook: usize,
    /// The interim verdict and its time. `None` means that the notice is about the inquiry's final verdict.
    pub interim: Option<(Verdict, Timestamp)>,
    /// The previous verdict.
    pub before: Option<Verdict>,
}

impl Savable for VerdictNotice {
    const KIND: SavedKind = SavedKind::Verdict;
}

/// A cleanup step that failed, so that a device may still be on. It is kept until the same cleanup succeeds in a
/// later inquiry, or a person says that the device is safe.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FailedCleanup {
    /// The inquiry.
    pub inquiry: InquiryId,
    /// The name of the inquiry's manifest.
    pub manifest: String,
    /// The name of the step.
    pub step: String,
    /// The id of the step's instrument.
    pub instrument: String,
    /// Why the step failed.
    pub failure: String,
}

impl Savable for FailedCleanup {
    const KIND: SavedKind = SavedKind::FailedCleanup;
}
