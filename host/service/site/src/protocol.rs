//! The messages between a site and its centre. Both ends ignore fields that they do not know, so that they may run
//! different releases. A new field must therefore have a default, and a new variant of an enum may be sent only one
//! release after the first that reads it.

use std::collections::BTreeMap;
use std::io;

use inquisitor_codec::decompress;
use inquisitor_codec::forwarded::Forwarded;
use inquisitor_journal::saved::SavedSecret;
use inquisitor_journal::sites::{PeerAlarms, SiteProblem};
use inquisitor_manifest::spec::Calibration;
use inquisitor_model::alarm::Pause;
use inquisitor_model::loss::Loss;
use inquisitor_values::{Digest, InquiryId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The largest body of a request. With its defaults, nginx refuses a body above 1 MiB.
pub const MAX_BODY: usize = 1 << 20;
/// The largest message after it is unpacked.
const MAX_UNPACKED: usize = 16 << 20;

/// The recent pauses of each watch, by the id of its manifest. Their times are those of the centre's clock.
pub type Pauses = BTreeMap<String, Vec<Pause>>;

/// A computer's request to become a site. It alone is sent as plain JSON, because its sender has no key yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Join {
    /// The code that an administrator got.
    pub code: String,
    /// The digest of the key that the computer has made.
    pub key: Digest,
}

/// What a site says about itself every few seconds.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Report {
    /// The site's release.
    pub version: String,
    /// The site's clock.
    pub time: Timestamp,
    /// The time at the centre up to which the centre has accepted everything, if the site knows it.
    pub complete_until: Option<Timestamp>,
    /// The number of readings that the site has yet to forward.
    pub backlog_readings: u64,
    /// The bytes that those take in the site's store.
    pub backlog_bytes: u64,
    /// The revisions of the watches that the site has got, or `None` if it has got nothing since its start.
    pub revisions: Option<Vec<InquiryId>>,
    /// What keeps the site from running them.
    pub problems: Vec<SiteProblem>,
    /// The names of the receivers that the site tells itself.
    pub receivers: Vec<String>,
    /// The site's recent alarms, with times by the centre's clock. `None` if the centre has them.
    pub alarms: Option<PeerAlarms>,
    /// The [`fingerprint`] of the centre's alarms that the site has got.
    pub known_alarms: Option<Digest>,
    /// The site's pauses. `None` until the site knows the centre's time.
    pub pauses: Option<Pauses>,
    /// What the site has newly found out about the devices that it was asked to try.
    pub answers: Vec<DeviceAnswer>,
}

/// The centre's answer to a [`Report`].
#[derive(Clone, Serialize, Deserialize)]
pub struct Instructions {
    /// The centre's clock.
    pub time: Timestamp,
    /// The site's next delivery must have a higher number than this.
    pub last_delivery: u64,
    /// Whether the site may begin to send its backlog. Otherwise, it sends only its newest readings.
    pub takes_backlog: bool,
    /// All watches of the site, unless it has exactly these revisions already.
    pub watches: Option<Vec<Assignment>>,
    /// The centre's recent alarms of those watches, unless the site has them.
    pub alarms: Option<PeerAlarms>,
    /// The pauses of those watches.
    pub pauses: Pauses,
    /// The devices that people are adding in the centre's forms.
    pub questions: Vec<DeviceQuestion>,
    /// The passwords that were typed into the forms for these watches and devices, by name.
    pub secrets: BTreeMap<String, SavedSecret>,
}

/// A request to try a device.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DeviceQuestion {
    /// The name of the sensor's draft.
    pub name: String,
    /// The draft.
    pub draft: serde_json::Value,
}

/// What a site has found out about a device.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DeviceAnswer {
    /// The name of the sensor's draft.
    pub name: String,
    /// The draft as the device has completed it, and its samples. An error says why the device could not be read.
    pub found: Result<(serde_json::Value, Vec<serde_json::Value>), String>,
}

/// A watch that a site runs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Assignment {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The inquiry that runs the watch at the centre.
    pub revision: InquiryId,
    /// The manifest for the site.
    pub manifest: serde_json::Value,
    /// The plugin of each instrument, in the manifest's order.
    pub plugins: Vec<AssignedPlugin>,
    /// The calibrations that the centre has read from files, by path.
    pub certificates: BTreeMap<String, Calibration>,
}

/// A plugin that a site needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignedPlugin {
    /// Its name.
    pub name: String,
    /// The digest of its component.
    pub digest: Digest,
    /// Whether it came with the centre. A site then uses its own plugin of that name, if it has one.
    pub is_shipped: bool,
}

/// Readings that a site forwards. It sends the same delivery again until the centre has accepted it.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Delivery {
    /// Each delivery has a higher number than the one before.
    pub number: u64,
    /// Whether it is a large part of a backlog, which waits for its turn at the centre.
    pub is_backlog: bool,
    /// The rounds of each step.
    pub steps: Vec<DeliveredStep>,
    /// The times for which the site has lost the readings of all its watches.
    pub lost: Vec<Loss>,
    /// The seals of the windows that are complete with this delivery.
    pub seals: Vec<Seal>,
    /// The key that verifies them, if there are any.
    pub key: String,
}

/// A site's signature of a [statement](inquisitor_codec::seal::statement).
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Seal {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The start of the window.
    pub from: Timestamp,
    /// The signature line of the signed note.
    pub signature: String,
}

/// The rounds of one step in a [`Delivery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DeliveredStep {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The [revision](Assignment::revision) that took the readings.
    pub revision: InquiryId,
    /// The name of the step.
    pub step: String,
    /// The readings.
    pub row: Forwarded,
}

/// Returns a digest by which the two ends tell whether alarms have changed.
pub fn fingerprint(alarms: &PeerAlarms) -> Digest {
    Digest::of(serde_json::json!(alarms).to_string())
}

/// Returns a value as compressed JSON.
///
/// # Errors
/// If the value cannot be written as JSON.
pub fn pack(value: &impl Serialize) -> io::Result<Vec<u8>> {
    zstd::encode_all(serde_json::to_vec(value)?.as_slice(), 0)
}

/// Reverses [`pack`].
///
/// # Errors
/// If the bytes are damaged, or unpack to too many.
pub fn unpack<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    Ok(serde_json::from_slice(&decompress(bytes, MAX_UNPACKED)?)?)
}
