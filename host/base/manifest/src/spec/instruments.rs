//! Instruments and their calibrations.

use inquisitor_values::{Labels, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::Parameters;
use super::access::Capabilities;
use super::grants::Network;
use super::labels::labels;
use super::sources::{Substrate, source};
use super::targets::Targets;
use crate::declare::{
    Declared, TextRule, ValueKind, converted, date, declared, drift, duration_at_least, list, list_of,
    not_negative, one_or_many, positive,
};

/// The shortest interval at which a continuous inquiry may observe an instrument (10 ms). The interval is
/// limited because every observation stays in the ledger forever.
pub const MIN_PROBE_INTERVAL: TimeSpan = TimeSpan::from_millis(10);

const MAX_CALIBRATION_POINTS: usize = 1000;
/// The maximum number of quantities for which one instrument can have calibrations.
const MAX_CALIBRATIONS: usize = 64;
/// The maximum number of an instrument's quantities that a manifest can mark as counters.
const MAX_COUNTERS: usize = 256;

/// An instrument that takes readings.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
pub struct Instrument {
    /// An installed plugin: `name`, `name@version` or `name@sha256:…`.
    #[field(name = "type", value = TextRule::Plugin, placeholder)]
    #[serde(rename = "type")]
    pub kind: String,
    /// An id that is unique in the manifest. The default is the name of the instrument's source file, or else
    /// of its plugin.
    ///
    /// `defaults.rs` fills in the default.
    #[field(value = TextRule::Name, default)]
    pub id: String,
    /// The name that pages and messages show instead of the id. Changing it keeps the instrument's record.
    #[field(value = TextRule::Name)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// Your own words for the instrument, such as `room: kitchen`. It also has the manifest's labels.
    #[field(value = labels(), default)]
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// The quantities that only count up, such as `energy`. Prometheus gets them as counters.
    #[field(value = list_of(TextRule::Name, 0..=MAX_COUNTERS), default)]
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub counters: Vec<String>,
    /// A list, or the path of a CSV file. The entry stands for one instrument for each row, and `{{address}}` stands for
    /// the row's column `address`.
    #[field(default)]
    #[serde(skip)]
    pub targets: Targets,
    /// Where the plugin comes from. The default is `internal`.
    #[field(value = TextRule::Provider, default = "internal".to_owned(), after = source)]
    pub provider: String,
    /// The instrument's own data source, which it reads instead of `substrate.source`.
    #[field(value = source())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub source: Option<Substrate>,
    /// The parameters that the instrument is opened with. They are checked against the plugin's schema.
    #[field(default)]
    pub parameters: Parameters,
    /// Makes the inquiry continuous: the instrument is observed at this interval until the inquiry is stopped.
    #[field(name = "probeInterval", value = duration_at_least(MIN_PROBE_INTERVAL))]
    pub probe_interval: Option<TimeSpan>,
    /// The data from the instrument's calibration certificate. Use a list if it measures several quantities.
    #[field(name = "calibration", value = one_or_many(declared(), MAX_CALIBRATIONS), default)]
    pub calibrations: Vec<Calibration>,
    /// Access that only this instrument gets.
    ///
    /// It never includes files.
    #[field(value = converted(Network::into_capabilities), default)]
    pub capabilities: Capabilities,
}

impl Instrument {
    /// Returns the name of the plugin, without a version or a digest.
    pub(crate) fn plugin_name(&self) -> &str {
        self.kind.split_once('@').map_or(&self.kind, |(name, _)| name)
    }
}

/// The calibration of an instrument for a quantity.
///
/// Figures are in `unit`.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Calibration {
    /// The path of a calibration certificate that Inquisitor wrote. The calibration's data come from this file.
    #[field(value = TextRule::Location)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// The quantity that the calibration applies to. By default, it applies to all quantities of the
    /// instrument.
    #[field(value = TextRule::Name)]
    pub quantity: Option<String>,
    /// The unit of the offset, the points, the drift and the resolution, as a UCUM code. The default is the
    /// unit of the reading.
    #[field(value = TextRule::Unit)]
    pub unit: Option<String>,
    /// Number of the certificate.
    #[field(value = TextRule::Name)]
    pub certificate: Option<String>,
    /// Serial number of the instrument.
    #[field(value = TextRule::Name)]
    pub serial: Option<String>,
    /// The date of the calibration.
    #[field(value = date())]
    pub date: Option<Timestamp>,
    /// When the next calibration is due.
    #[field(value = date())]
    pub due: Option<Timestamp>,
    /// The certificate's corrections, each for one displayed value.
    ///
    /// They are sorted by `at`, in ascending order.
    #[field(value = list(0..=MAX_CALIBRATION_POINTS).map(ascending), default)]
    pub points: Vec<CalibrationPoint>,
    /// A constant that is added to every reading, in addition to the corrections from `points`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offset: Option<f64>,
    /// How fast the error may change after the calibration, such as `0.05/a` for 0.05 a year.
    ///
    /// The stored value is the change per year.
    #[field(name = "drift", value = drift())]
    pub drift_per_year: Option<f64>,
    /// The resolution of the display, if the stated accuracy does not include it.
    #[field(value = positive())]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolution: Option<f64>,
    /// The reference standard of the calibration. Instruments that name the same standard share its error.
    #[field(value = TextRule::Name)]
    pub shared: Option<String>,
    /// The digest of `file` and its chain of references. The compiler sets this field.
    #[field(skip)]
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<CertificateOrigin>,
}

/// The file that a calibration was read from, and the references that the file names.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateOrigin {
    /// The SHA-256 of the file, in lower-case hex.
    pub sha256: String,
    /// The description of the calibrated item.
    pub item: String,
    /// The laboratory that issued the certificate.
    pub laboratory: String,
    /// The reference of the calibration, then the reference of that reference, and so on.
    pub references: Vec<ReferenceStandard>,
}

/// One link in a chain of calibrations: a reference with its own certificate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReferenceStandard {
    /// The description of the reference.
    pub name: String,
    /// The serial number of the reference.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub serial: Option<String>,
    /// The number of the reference's certificate.
    pub certificate: String,
    /// The day of the reference's calibration, such as `2026-03-11`.
    pub date: String,
    /// The laboratory that issued the reference's certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub laboratory: Option<String>,
    /// The SHA-256 of the reference's certificate, if the calibration read it from a file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sha256: Option<String>,
}

/// One line of a calibration certificate.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, Declared)]
pub struct CalibrationPoint {
    /// What the instrument showed.
    pub at: f64,
    /// What must be added to the reading.
    pub correction: f64,
    /// Expanded uncertainty of the correction.
    #[field(name = "U", value = not_negative())]
    pub expanded_uncertainty: f64,
    /// The coverage factor of `U`. The default is 2.
    #[field(name = "k", value = positive(), default = 2.0)]
    pub coverage_factor: f64,
}

fn ascending(mut points: Vec<CalibrationPoint>) -> Vec<CalibrationPoint> {
    points.sort_by(|a, b| a.at.total_cmp(&b.at));
    points
}
