//! The messages between a site and its centre.
//!
//! In a report and its answer, both ends ignore fields that they do not know, so that they may run different releases. A new
//! field must therefore have a default. Any other change needs a new [`VERSION`].

use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

use inquisitor_codec::decompress;
use inquisitor_journal::log::{Position, Positions};
use inquisitor_journal::saved::SavedSecret;
use inquisitor_journal::site_log::Deletion;
use inquisitor_journal::sites::{PeerAlarms, Run, SealMark, SiteProblem};
use inquisitor_manifest::spec::{Calibration, Receiver};
use inquisitor_model::alarm::Pause;
use inquisitor_values::{Digest, InquiryId, Timestamp};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The header in which a site names its [`VERSION`].
pub const VERSION_HEADER: &str = "inquisitor-link";
/// A centre takes only requests of its own version.
pub const VERSION: &str = "2";
/// The largest body of a request. With its defaults, nginx refuses a body above 1 MiB.
pub const MAX_BODY: usize = 1 << 20;
/// The largest message after it is unpacked.
const MAX_UNPACKED: usize = 16 << 20;

/// The recent pauses of each watch, by the id of its manifest. Their times are those of the centre's clock.
pub type Pauses = BTreeMap<String, Vec<Pause>>;

/// Receivers by name.
pub type GivenReceivers = BTreeMap<String, Receiver>;

/// A computer's request to become a site. It alone is sent as plain JSON, because its sender has no key yet.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Join {
    /// The code that an administrator got.
    pub code: String,
    /// The digest of the key that the computer has made.
    pub key: Digest,
}

/// The centre's answer to a [`Join`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Joined {
    /// The [key](Join::key) that the site has now.
    pub key: Digest,
}

/// What a site says about itself every few seconds.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Report {
    /// A random number. Only an answer that repeats it is the centre's answer to this request.
    pub nonce: u64,
    /// The latest runs of the site's host, oldest first.
    pub runs: Vec<Run>,
    /// The end of the site's log.
    pub end: Position,
    /// For each watch in the log, the rounds that the centre lacked at its last answer.
    pub unsent: BTreeMap<String, Option<Unsent>>,
    /// How far the log went when the site last tried to deliver all of it.
    pub mark: Option<Mark>,
    /// The site's release.
    pub version: String,
    /// The site's clock.
    pub time: Timestamp,
    /// The number of readings that the site has yet to send.
    pub backlog_readings: u64,
    /// The bytes that those take in the site's log.
    pub backlog_bytes: u64,
    /// The revisions of the watches that the site has got, or `None` if it has got nothing since its start.
    pub revisions: Option<Vec<InquiryId>>,
    /// What keeps the site from running them, or from delivering their readings.
    pub problems: Vec<SiteProblem>,
    /// The names of the receivers that the site tells itself.
    pub receivers: Vec<String>,
    /// The site's recent alarms, with times by the centre's clock. `None` if the centre has them.
    pub alarms: Option<PeerAlarms>,
    /// The [`fingerprint`] of the centre's alarms that the site has got.
    pub known_alarms: Option<Digest>,
    /// The fingerprint of the centre's receivers that the site has saved.
    #[serde(default)]
    pub known_receivers: Option<Digest>,
    /// The site's pauses. `None` until the site knows the centre's time.
    pub pauses: Option<Pauses>,
    /// What the site has newly found out about the devices that it was asked to try.
    pub answers: Vec<DeviceAnswer>,
}

/// Rounds of one watch that the centre lacks.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unsent {
    /// The number of their readings.
    pub readings: u64,
    /// When the first and the last have ended, by the centre's clock.
    pub arrival: (Timestamp, Timestamp),
    /// The end of the last one.
    pub end: Position,
}

/// The state of a site's log at one moment. A watch is complete up to that moment once the centre has its positions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The moment, by the centre's clock.
    pub time: Timestamp,
    /// The end of each watch's rounds.
    pub ends: BTreeMap<String, Position>,
}

/// What a centre has of each watch of a site, by the id of its manifest. There is no other receipt.
pub type Holdings = BTreeMap<String, Holding>;

/// What a centre has of one watch in one computer's log.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Holding {
    /// The positions.
    pub positions: Positions,
    /// The seals.
    pub seals: SealMark,
    /// Whether the centre takes more. It does while the watch runs there.
    pub takes_more: bool,
}

/// The centre's answer to a [`Report`].
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Instructions {
    /// The [nonce](Report::nonce) of the report.
    pub nonce: u64,
    /// The centre's clock.
    pub time: Timestamp,
    /// What the centre has of the watches in the report, and of those that run.
    pub holdings: Holdings,
    /// Whether another computer serves the site now. This one then gets nothing else, and only hands in its backlog.
    pub is_replaced: bool,
    /// All watches of the site, unless it has exactly these revisions already.
    pub watches: Option<Vec<Assignment>>,
    /// The centre's recent alarms of those watches, unless the site has them.
    pub alarms: Option<PeerAlarms>,
    /// The receivers that an administrator has given to the site, by name, unless the site has them.
    #[serde(default)]
    pub receivers: Option<GivenReceivers>,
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

/// Parts of a site's log. This message is sent as postcard.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Delivery {
    /// As in a [report](Report::nonce).
    pub nonce: u64,
    /// The id of the site's present run.
    pub run: u64,
    /// Newest first.
    pub pieces: Vec<Piece>,
    /// Seals for readings that were delivered before.
    pub seals: Option<NewSeals>,
}

/// All rounds of one watch within some positions.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Piece {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The [revision](Assignment::revision) that took the rounds.
    pub revision: InquiryId,
    /// The positions.
    pub positions: Range<Position>,
    /// The rounds.
    pub content: Content,
}

/// The rounds of a [`Piece`]. Their times are those of the centre's clock.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Content {
    /// An encoded [`Block`](inquisitor_log::Block).
    Rounds(Vec<u8>),
    /// The site no longer has them. The last one had ended at this time.
    Deleted(Deletion, Timestamp),
}

/// A site's signatures of [statements](inquisitor_codec::seal::statement) about one watch.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct NewSeals {
    /// The id of the watch's manifest.
    pub watch: String,
    /// The key that verifies them.
    pub key: String,
    /// The start of each window, with the signature line of its signed note.
    pub signatures: Vec<(Timestamp, String)>,
    /// How far the centre has the seals with these.
    pub mark: SealMark,
}

/// The centre's answer to a [`Delivery`].
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Receipt {
    /// The [nonce](Delivery::nonce) of the delivery.
    pub nonce: u64,
    /// What the centre has of the watches in the delivery.
    pub holdings: Holdings,
    /// Why it has not taken all pieces of a watch.
    pub refusals: BTreeMap<String, String>,
}

impl Delivery {
    /// Returns the body of a request.
    ///
    /// # Errors
    /// If the memory is lacking.
    pub fn encode(&self) -> io::Result<Vec<u8>> {
        postcard::to_stdvec(self).map_err(io::Error::other)
    }

    /// Reverses [`Self::encode`].
    ///
    /// # Errors
    /// If the bytes are malformed.
    pub fn decode(bytes: &[u8]) -> io::Result<Self> {
        postcard::from_bytes(bytes).map_err(io::Error::other)
    }
}

/// Returns a digest by which the two ends tell whether a value has changed.
pub fn fingerprint(value: &impl Serialize) -> Digest {
    Digest::of(serde_json::json!(value).to_string())
}

/// Returns a value as compressed JSON.
///
/// # Errors
/// If the value cannot be written as JSON.
pub fn pack(value: &impl Serialize) -> io::Result<Vec<u8>> {
    zstd::bulk::compress(&serde_json::to_vec(value)?, 0)
}

/// Reverses [`pack`].
///
/// # Errors
/// If the bytes are damaged, or unpack to too many.
pub fn unpack<T: DeserializeOwned>(bytes: &[u8]) -> io::Result<T> {
    Ok(serde_json::from_slice(&decompress(bytes, MAX_UNPACKED)?)?)
}
