//! Readings as instruments give them, before any axiom is applied.

use std::collections::BTreeMap;

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::Subject;
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp, impl_json};
use serde::{Deserialize, Serialize};

/// Whether a value is ±9.9E37, which meters send for an input beyond their range (SCPI-1999, volume 1,
/// 7.2.1.4). The comparison is approximate, because the value may have been rounded to a 32-bit float.
pub fn is_overload(value: f64) -> bool {
    (value.abs() / 9.9e37 - 1.0).abs() < 1e-6
}

/// The attribute of a waveform that holds the seconds between two samples. It is more exact than their times.
pub const SAMPLE_INTERVAL: &str = "sample_interval";

/// The memory in bytes that one reading needs while a finding is computed. This estimate is large enough for
/// any plan.
const READING: usize = 256;
/// The memory in bytes that one row of a series needs while a finding is computed, if the plan only checks
/// one instrument's readings against limits.
const PLAIN_ROW: usize = 72;

/// One typed value.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Value {
    /// A finite real number.
    Number(f64),
    /// An integer.
    Integer(i64),
    /// Text.
    Text(String),
    /// True or false.
    Boolean(bool),
    /// Bytes.
    Bytes(Vec<u8>),
}

impl Value {
    /// The value as a real number; `None` if it is not a number. Integers are converted, exactly up to 2^53.
    pub fn as_f64(&self) -> Option<f64> {
        match self {
            Self::Number(number) => Some(*number),
            #[allow(clippy::cast_precision_loss)]
            Self::Integer(integer) => Some(*integer as f64),
            Self::Text(_) | Self::Boolean(_) | Self::Bytes(_) => None,
        }
    }
}

/// One reading of one quantity by an instrument.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Reading {
    /// Name of the quantity.
    pub quantity: String,
    /// The measured value.
    pub value: Value,
    /// UCUM code; `1` if the value has no unit.
    pub unit: String,
    /// Standard uncertainty (k = 1) in the reading's unit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncertainty: Option<f64>,
    /// How much the instrument trusts the reading, from 0 to 1.
    pub confidence: f64,
    /// The time of the reading, in nanoseconds since the Unix epoch. `None` means the time of the step.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<Timestamp>,
    /// Further values that describe the reading, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, Value>,
}

/// Numeric readings of one quantity, in columns.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Series {
    /// Name of the quantity.
    pub quantity: String,
    /// UCUM code.
    pub unit: String,
    /// The times in nanoseconds since the Unix epoch. The list is either empty or has one time for each
    /// value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub times: Vec<Timestamp>,
    /// Finite values.
    pub values: Vec<f64>,
    /// The standard uncertainties. The list is empty, has one entry that applies to all values, or has one
    /// entry for each value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub uncertainties: Vec<f64>,
    /// How much the instrument trusts the readings, from 0 to 1.
    pub confidence: f64,
    /// Further values that describe every reading of the series, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub attributes: BTreeMap<String, Value>,
}

/// The readings of one observation.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Observation {
    /// Individual readings.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub readings: Vec<Reading>,
    /// Readings in columns.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub series: Vec<Series>,
}

impl_json!(Observation);

impl Observation {
    /// Returns whether all numbers are finite. JSON cannot hold any other number.
    pub fn is_finite(&self) -> bool {
        let is_finite = |value: &Value| value.as_f64().is_none_or(f64::is_finite);
        let has_finite_readings = self.readings.iter().all(|reading| {
            reading.confidence.is_finite()
                && reading.uncertainty.is_none_or(f64::is_finite)
                && reading.attributes.values().chain([&reading.value]).all(is_finite)
        });
        let has_finite_series = self.series.iter().all(|series| {
            series.confidence.is_finite()
                && series.values.iter().chain(&series.uncertainties).all(|number| number.is_finite())
                && series.attributes.values().all(is_finite)
        });
        has_finite_readings && has_finite_series
    }

    /// How many readings there are, counting each row of each series.
    pub fn len(&self) -> usize {
        self.readings.len() + self.series.iter().map(|series| series.values.len()).sum::<usize>()
    }

    /// Returns an estimate of the bytes that the readings take while a finding is computed from them.
    pub fn memory(&self) -> usize {
        let text = |value: &Value| match value {
            Value::Text(text) => text.len(),
            Value::Bytes(bytes) => bytes.len(),
            Value::Number(_) | Value::Integer(_) | Value::Boolean(_) => 0,
        };
        let described = |attributes: &BTreeMap<String, Value>| -> usize {
            attributes.iter().map(|(name, value)| READING / 4 + name.len() + text(value)).sum()
        };
        let readings = self.readings.iter().map(|one| text(&one.value) + described(&one.attributes));
        let series = self.series.iter().map(|one| described(&one.attributes));
        READING * self.len() + readings.chain(series).sum::<usize>()
    }

    /// Returns the bytes that the readings take while no finding is being computed. A row of a series then
    /// takes at most three numbers (time, value and uncertainty).
    pub fn memory_at_rest(&self) -> usize {
        self.memory()
            - self.series.iter().map(|one| one.values.len().saturating_sub(1) * (READING - 24)).sum::<usize>()
    }

    /// Like [`Self::memory`], but more accurate, because it takes the plan into account.
    pub fn memory_under(&self, plan: &Plan) -> usize {
        let is_plain = plan.instruments.len() == 1
            && plan.instruments.values().all(|planned| planned.calibrations.is_empty())
            && plan.requirements.iter().all(|asked| asked.of != Some(Subject::Consensus))
            && plan.falsification.axioms.is_empty()
            && plan.belief.is_none()
            && plan.derived.is_empty()
            && plan.analysis.statistical.is_empty();
        let plain = self.series.iter().filter(|series| is_plain && series.uncertainties.len() <= 1);
        self.memory() - (READING - PLAIN_ROW) * plain.map(|series| series.values.len()).sum::<usize>()
    }

    /// Whether there are no readings.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// An observation, together with the instrument, step and time that it comes from. These values are the input
/// for computing a finding.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Observed {
    /// Id of the instrument in the manifest.
    pub instrument: InstrumentId,
    /// Name of the step.
    pub step: String,
    /// When the step ran, in nanoseconds since the Unix epoch. Readings without their own time use this time.
    pub time: Timestamp,
    /// The readings.
    pub observation: Observation,
}

impl Observed {
    /// Returns the times of the readings. A series without times contributes the time of the step, once.
    pub fn times(&self) -> impl Iterator<Item = Timestamp> {
        let Observation { readings, series } = &self.observation;
        let untimed = series.iter().filter(|one| one.times.len() < one.values.len()).map(|_| self.time);
        let timed = series.iter().flat_map(|one| one.times.iter().copied());
        readings.iter().map(|one| one.time.unwrap_or(self.time)).chain(untimed).chain(timed)
    }
}

/// The name of the attribute that says when a record began, if its first rows have no values.
pub const RECORD_FROM: &str = "record_from";
/// The name of the attribute that says when such a record ended.
pub const RECORD_UNTIL: &str = "record_until";

/// How far a clock may be off and still count as correct.
pub const CLOCK_TOLERANCE: TimeSpan = TimeSpan::from_secs(5);

/// A step that ended without the readings that the finding would have used, or without setting its device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StepFailure {
    /// Id of the instrument in the manifest. It is empty for a question to the operator.
    pub instrument: InstrumentId,
    /// Name of the step.
    pub step: String,
    /// The message that describes how the step ended.
    pub message: String,
}

impl StepFailure {
    /// Returns whether the step's readings would have counted.
    pub fn is_of_measurement(&self, plan: &Plan) -> bool {
        let step = plan.steps.iter().find(|step| step.name == self.step);
        step.is_none_or(|step| matches!(step.action, Action::Observe { counts: true, .. }))
    }
}
