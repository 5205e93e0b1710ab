//! The reasons for the answer at one subject of a requirement.

use inquisitor_values::{TimeSpan, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::derived::NoResult;
use super::estimate::TooFewInstruments;
use super::exclusion::Rule;
use super::unjudged::Unjudged;
use crate::loss::LostData;
use crate::units::UnitError;

/// One reason for the answer at a subject. Values are in the requirement's `unit`, times are nanoseconds since the Unix epoch, and
/// durations are nanoseconds. An optional time is `None` if the rows have no times.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum SubjectReason {
    /// A reading lies beyond all that is permitted, by more than its guard band.
    BeyondLimit {
        /// The readings beyond the limit.
        exceedance: Exceedance,
        /// The farthest value that an allowance covers, if there is one.
        permitted: Option<f64>,
    },
    /// Readings lie beyond a limit, but something else decides.
    Excursion {
        /// The readings beyond the limit.
        exceedance: Exceedance,
    },
    /// Readings lie beyond a limit, and allowances cover them.
    PermittedExcursion {
        /// The readings beyond the limit.
        exceedance: Exceedance,
    },
    /// A reading lies within the guard band of a limit.
    NearLimit {
        /// Which limit.
        side: Side,
        /// The limit, or the farthest value that an allowance covers.
        limit: f64,
        /// The reading.
        reading: JudgedReading,
        /// Width of the guard band.
        guard_band: f64,
    },
    /// Excursions lasted longer than an allowance permits.
    TooLong {
        /// What the allowance counts.
        counted: Counted,
        /// How long it permits.
        permitted: TimeSpan,
        /// How long the excursions lasted at least.
        lasted: TimeSpan,
        /// Whether they cannot have lasted longer than that.
        is_exact: bool,
    },
    /// Excursions may have lasted longer than an allowance permits.
    MayBeTooLong {
        /// What the allowance counts.
        counted: Counted,
        /// How long it permits.
        permitted: TimeSpan,
        /// How long the excursions lasted at least, and at most.
        lasted: (TimeSpan, TimeSpan),
        /// Whether a moment has several readings, so that nobody knows how long each lasted.
        has_repeated_moments: bool,
    },
    /// The duration of an allowance gives one answer per excursion, and another in total.
    AmbiguousAllowance {
        /// The duration.
        permitted: TimeSpan,
        /// How long the longest excursion lasted at least, and at most.
        longest: (TimeSpan, TimeSpan),
        /// The same for all excursions together.
        total: (TimeSpan, TimeSpan),
    },
    /// The mean kinetic temperature over the window of an allowance is above its limit, or within the guard band.
    WindowTooWarm {
        /// The highest mean kinetic temperature.
        reached: f64,
        /// The length of the window.
        window: TimeSpan,
        /// The limit.
        limit: f64,
        /// Whether it is above the limit by more than the guard band.
        is_certain: bool,
    },
    /// The mean kinetic temperature of the whole period is above its limit, or may be.
    MeanTooWarm {
        /// The mean kinetic temperature.
        reached: f64,
        /// The limit.
        limit: f64,
        /// Whether it is above the limit by more than the guard band, and all of the period was seen.
        is_certain: bool,
    },
    /// The readings have no duration, so no allowance for a time can cover them.
    NoDuration,
    /// No accuracy is stated for some readings, so there is no guard band.
    NoAccuracy,
    /// There is no usable reading.
    NoReading {
        /// Why, if that is known.
        cause: Option<NoReadingCause>,
        /// The rule that excluded the most readings.
        excluded_by: Option<ExcludedBy>,
    },
    /// A part of the period was not seen. The subject's `unassessed` and `gaps` say which.
    Unseen {
        /// The longest gap that counts as seen, if the subject has a single record.
        max_gap: Option<TimeSpan>,
        /// The rule that excluded the most readings.
        excluded_by: Option<ExcludedBy>,
    },
    /// An instrument was overloaded.
    Overloaded {
        /// When it first was.
        first: Option<Timestamp>,
        /// For how long, if the subject is a single instrument with a finished record.
        overload: Option<Overload>,
    },
    /// Excluded readings of a formula's inputs may be true. The subject's `contradicting` counts them.
    ExcludedInputs {
        /// The rule that excluded the most readings.
        excluded_by: Option<ExcludedBy>,
    },
    /// Excluded readings lie beyond the limits. The subject's `contradicting` counts them.
    ExcludedBeyondLimits {
        /// One of them.
        example: Option<JudgedReading>,
        /// Whether any of them may be true.
        may_be_true: bool,
    },
    /// The mean of repeated readings is within the limits, but one of the readings is not.
    HiddenInMean {
        /// Such a reading of each of the first instruments.
        readings: Vec<InstrumentReading>,
    },
    /// Instruments contradict the consensus, and too few others outvote them.
    Contradicted {
        /// Such a reading of each of the first instruments.
        readings: Vec<InstrumentReading>,
    },
    /// Instruments contradict the consensus, and were outvoted.
    Outvoted {
        /// Such a reading of each of the first instruments.
        readings: Vec<InstrumentReading>,
    },
    /// An input of a formula has two different rows for one moment.
    ConflictingRows {
        /// The moment.
        at: Timestamp,
    },
    /// Rows or messages could not be read.
    UnreadableRows {
        /// How many.
        rows: u64,
        /// The first of them, if the rows have times.
        first: Option<LostData>,
    },
    /// Data were lost for longer than the requirement tolerates.
    DataLost {
        /// The longest loss.
        lost: LostData,
    },
    /// Data were not judged.
    Unjudged {
        /// Which data, and why.
        cause: Unjudged,
    },
    /// So many instruments of a consensus fail alone that the consensus fails.
    InstrumentsFailAlone {
        /// How many fail.
        failing: usize,
        /// How many there are.
        instruments: usize,
    },
    /// Some of the subject's instruments gave no usable reading.
    SilentInstruments {
        /// These instruments.
        instruments: Vec<SilentInput>,
    },
    /// The limits cannot be expressed in the unit of the readings.
    WrongUnit {
        /// Why not.
        cause: UnitError,
    },
    /// The formula of a derived quantity cannot be used.
    InvalidFormula {
        /// Why not.
        cause: NoResult,
    },
    /// A consensus has too few instruments for `max_faulty`.
    TooFewInstruments(TooFewInstruments),
    /// The instrument reads the same data as another one.
    SameData {
        /// Id of the other instrument.
        original: String,
    },
    /// Several instruments measure an input of a formula, and the requirement does not say how to combine them.
    AmbiguousInput {
        /// Name of the input.
        quantity: String,
    },
    /// A reason that was stored only as a sentence. This variant is never written.
    #[serde(skip)]
    Sentence {
        /// The sentence.
        text: String,
    },
}

impl SubjectReason {
    /// Whether this reason alone means that the subject does not conform.
    pub fn is_failure(&self) -> bool {
        match self {
            Self::BeyondLimit { .. } | Self::TooLong { .. } | Self::InstrumentsFailAlone { .. } => true,
            Self::WindowTooWarm { is_certain, .. } | Self::MeanTooWarm { is_certain, .. } => *is_certain,
            _ => false,
        }
    }
}

/// The upper or the lower end of a range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Side {
    /// The upper end.
    Upper,
    /// The lower end.
    Lower,
}

/// What the duration of an allowance counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Counted {
    /// Each excursion by itself.
    PerExcursion,
    /// All excursions together.
    InTotal,
}

/// All readings beyond one limit.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Exceedance {
    /// Which limit.
    pub side: Side,
    /// The limit.
    pub limit: f64,
    /// The reading farthest beyond it.
    pub extreme: JudgedReading,
    /// Nanoseconds beyond the limit. Zero if the readings have no duration.
    pub duration: TimeSpan,
    /// The number of readings beyond the limit.
    pub readings: u64,
}

/// A value that a requirement was judged by.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct JudgedReading {
    /// The value, in the requirement's unit.
    pub value: f64,
    /// Nanoseconds since the Unix epoch; `None` if the rows have no times.
    pub at: Option<Timestamp>,
}

/// A reading that contradicts the value of its moment.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct InstrumentReading {
    /// Id of the instrument.
    pub instrument: String,
    /// The reading.
    #[serde(flatten)]
    pub reading: JudgedReading,
}

/// An instrument that should have contributed to a subject, and gave no usable reading.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct SilentInput {
    /// Id of the instrument.
    pub instrument: String,
    /// If the subject is a formula, the input that the instrument should have measured.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub quantity: Option<String>,
}

/// Why a subject has no usable reading.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum NoReadingCause {
    /// Some of its instruments gave none.
    SilentInstruments {
        /// These instruments.
        instruments: Vec<SilentInput>,
    },
    /// All readings are dated after the period.
    AllAfterPeriod,
    /// No reading lies in the period.
    NoneInPeriod,
    /// At no moment did enough instruments give a value.
    TooFewAtOnce,
}

/// The rule that excluded the most readings of a subject.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ExcludedBy {
    /// The axiom; `None` for a rule of the host.
    pub axiom: Option<NumberedAxiom>,
    /// How many readings it excluded.
    pub readings: u64,
    /// Whether the subject has no reading left.
    pub is_all: bool,
}

/// An axiom with its place in the manifest.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct NumberedAxiom {
    /// Its position, from 0.
    pub position: usize,
    /// What it says.
    pub rule: Rule,
}

/// The readings of an instrument that were beyond its measuring range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Overload {
    /// Which end of the range.
    pub side: Side,
    /// The number of these readings.
    pub readings: usize,
    /// The nanoseconds that they stand for; `None` if the instrument has no usual interval.
    pub duration: Option<TimeSpan>,
}
