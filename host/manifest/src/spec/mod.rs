//! What an inquiry asks for, as typed values: the one internal form of both spellings of a manifest.
//!
//! These types hold only what has been checked; [`crate::parse`] is the way in.

mod access;
mod monitoring;
mod questions;
mod receivers;
mod reports;
mod serial;
mod sources;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub use self::access::*;
pub use self::monitoring::*;
pub use self::questions::*;
pub use self::receivers::*;
pub use self::reports::*;
pub use self::serial::*;
pub use self::sources::*;

/// Steps of a plan. A step that runs on every instrument counts once for each.
pub const MAX_STEPS: usize = 20_000;

/// Instruments of a manifest.
pub const MAX_INSTRUMENTS: usize = 1000;

/// Files of one source, and files that are sent with one submission.
pub const MAX_FILES: usize = 1000;

/// Parameters of an instrument, a step, a source: a JSON object whose schema belongs to its consumer.
pub type Parameters = Map<String, Value>;

/// A checked manifest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Manifest {
    /// Schema version as written, `X.Y` or `X.Y.Z`.
    pub version: String,
    /// Identifier, unique among a tenant's manifests.
    pub id: String,
    /// Name for people.
    pub name: String,
    /// The tenant named in the manifest, if any.
    pub tenant: Option<String>,
    /// The type of inquiry (`COMPLIANCE`, …) that a tenant's policy allows or not.
    pub kind: Option<String>,
    /// Author, time, description, tags.
    pub metadata: Metadata,
    /// What to do, in which order.
    pub protocol: Protocol,
    /// The source of every instrument that has none of its own.
    pub substrate: Option<Substrate>,
    /// The instruments; at least one, ids unique.
    pub instruments: Vec<Instrument>,
    /// Concurrency, retries, time limits.
    pub execution: Execution,
    /// Checks before the first step.
    pub preflight: Vec<PreflightCheck>,
    /// Axioms that readings must satisfy.
    pub falsification: Falsification,
    /// How readings are combined.
    pub arbitration: Arbitration,
    /// What must hold of the quantities, in the order of the manifest.
    pub requirements: Vec<Requirement>,
    /// Quantities that are calculated from others, in the order of the manifest.
    pub derived: Vec<Derived>,
    /// The question of state over time, if one is asked.
    pub belief: Option<Belief>,
    /// Statistical tests and charts.
    pub analysis: Analysis,
    /// Artifacts to write.
    pub reporting: Reporting,
    /// Who is told of the verdict.
    pub notify: Vec<Notice>,
    /// Alarms and periods, if the manifest asks for either.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub monitoring: Option<Monitoring>,
    /// Limits of each call of an instrument.
    pub limits: Limits,
    /// Access that the inquiry asks for on behalf of its instruments.
    pub capabilities: Capabilities,
}

impl Manifest {
    /// The source that an instrument reads: its own, or else the substrate.
    pub fn source_of<'a>(&'a self, instrument: &'a Instrument) -> Option<&'a Substrate> {
        instrument.source.as_ref().or(self.substrate.as_ref())
    }

    /// Every source as written: the substrate, then those of the instruments.
    pub fn sources(&self) -> impl Iterator<Item = &Substrate> {
        self.substrate.iter().chain(self.instruments.iter().filter_map(|one| one.source.as_ref()))
    }
}

/// Who made the manifest and what for.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Metadata {
    /// Author; empty if the manifest names none.
    pub author: String,
    /// RFC 3339 time of creation, as written.
    pub created: Option<String>,
    /// What the inquiry is for.
    pub description: Option<String>,
    /// Tags for search.
    pub tags: Vec<String>,
    /// Labels of the Kubernetes spelling.
    pub labels: BTreeMap<String, String>,
}

/// The order of work.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Protocol {
    /// How phases and steps are ordered.
    #[serde(rename = "type")]
    pub kind: ProtocolKind,
    /// Phases in the order of the manifest; at least one.
    pub phases: Vec<Phase>,
}

/// How phases and steps are ordered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ProtocolKind {
    /// Phases in order, steps in order.
    Sequential,
    /// All steps at once, except where `depends_on` orders them.
    Parallel,
    /// Only `depends_on` orders the steps.
    Dag,
    /// Phases in order. The steps of a phase run at once, except where `depends_on` orders them.
    Hybrid,
}

/// A phase: a plain name, or a name with steps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Phase {
    /// The phase's name.
    pub name: String,
    /// Its steps. `None` for a phase given as a plain name; then the name says what the phase does.
    pub steps: Option<Vec<Step>>,
}

/// A step of a phase.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Step {
    /// Unique in the manifest.
    pub name: String,
    /// `measurement`, `diagnostic`, `calibration`, `analysis`, `reporting`, or a word of the author's own.
    #[serde(rename = "type")]
    pub kind: String,
    /// Id of the instrument. `None` means every declared one, for steps that observe.
    pub instrument: Option<String>,
    /// Parameters of the step.
    pub parameters: Parameters,
    /// Names of steps that must be done before.
    pub depends_on: Vec<String>,
    /// Whether the failure of this step ends the inquiry.
    pub break_on_failure: bool,
    /// Whether the step says `repeatable: false`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub at_most_once: bool,
}

/// An instrument as declared.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Instrument {
    /// `name`, `name@version` or `name@sha256:…` of an installed plugin.
    #[serde(rename = "type")]
    pub kind: String,
    /// Unique in the manifest.
    pub id: String,
    /// Where the plugin comes from; `internal` is the host's own catalogue.
    pub provider: String,
    /// Its own source, which replaces [`Manifest::substrate`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Substrate>,
    /// Parameters of the session.
    pub parameters: Parameters,
    /// Interval in nanoseconds at which a continuous inquiry observes it.
    pub probe_interval: Option<u64>,
    /// What is known of its measurement errors; at most one entry for each quantity.
    pub calibrations: Vec<Calibration>,
    /// What only this instrument may reach, beside what every instrument may. Never has files.
    pub capabilities: Capabilities,
}

/// The calibration of an instrument for one quantity. Figures are in `unit`.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Calibration {
    /// The quantity it is for; `None` is every quantity of the instrument.
    pub quantity: Option<String>,
    /// UCUM code of the points, the drift and the resolution; `None` is the readings' own unit.
    pub unit: Option<String>,
    /// Number of the certificate.
    pub certificate: Option<String>,
    /// Serial number of the instrument.
    pub serial: Option<String>,
    /// When it was calibrated, nanoseconds since the Unix epoch.
    pub date: Option<i64>,
    /// When the next calibration is due, nanoseconds since the Unix epoch.
    pub due: Option<i64>,
    /// Corrections by reading, ascending.
    pub points: Vec<CalibrationPoint>,
    /// What is added to every reading.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset: Option<f64>,
    /// Largest change of the error in a year.
    pub drift_per_year: Option<f64>,
    /// The step of the instrument's display.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolution: Option<f64>,
    /// The reference that it was calibrated against. Instruments that name the same one share its error.
    pub shared: Option<String>,
}

/// One line of a calibration certificate.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct CalibrationPoint {
    /// What the instrument showed.
    pub at: f64,
    /// What must be added to the reading.
    pub correction: f64,
    /// Expanded uncertainty of the correction.
    pub expanded_uncertainty: f64,
    /// Its coverage factor.
    pub coverage_factor: f64,
}

/// How steps are run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Execution {
    /// How many steps run at once, 1 to [`MAX_WORKERS`].
    pub max_workers: u32,
    /// Attempts for a step, 1 to 10.
    pub max_attempts: u32,
    /// Attempt `n + 1` waits `backoff_factor · 2^(n-1)` seconds, 0.1 to 10.
    pub backoff_factor: f64,
    /// Time limit of one attempt in seconds.
    pub attempt_timeout: Option<u64>,
    /// Time limit of the whole inquiry in seconds.
    pub timeout: Option<u64>,
    /// How many observations of each step a continuous inquiry keeps and weighs, 1 to [`MAX_HISTORY`]. Of older ones,
    /// only the digests stay in the ledger.
    pub history: u32,
}

/// The largest `execution.concurrency.max_workers`.
pub const MAX_WORKERS: u32 = 100;
/// The largest `execution.history`.
pub const MAX_HISTORY: u32 = 10_000;
/// After this many later readings, no axiom except `frozen` can exclude a reading any more. Only then may it leave
/// the history of a continuous inquiry.
pub const SETTLING_ROUNDS: u32 = 8;
/// `execution.history` where the manifest does not say.
pub const DEFAULT_HISTORY: u32 = 256;

impl Default for Execution {
    fn default() -> Self {
        Self {
            max_workers: 1,
            max_attempts: 1,
            backoff_factor: 1.0,
            attempt_timeout: None,
            timeout: None,
            history: DEFAULT_HISTORY,
        }
    }
}

/// A check before the first step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PreflightCheck {
    /// Every instrument's plugin loads and opens.
    InstrumentAvailability,
    /// The substrate opens and gives its columns.
    SubstrateAccessibility,
    /// The host has capacity for the inquiry now.
    RateLimitCapacity,
}
