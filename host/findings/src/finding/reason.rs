//! The reasons for a verdict.

use inquisitor_values::TimeSpan;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::belief::{InvalidBelief, Withheld};
use super::exclusion::{EvaluationError, NotApplied, Rule};

/// How many reasons or remarks of one kind a finding gives one by one. The rest are counted.
pub const MAX_OF_ONE_KIND: usize = 20;

/// One reason for a verdict. A reason about another part of the finding gives that part's position in its list, from 0.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Reason {
    /// There are too many readings for one finding.
    TooManyReadings {
        /// The number of readings.
        readings: usize,
        /// The most that a finding takes in.
        max_readings: usize,
    },
    /// An instrument of a running inquiry has been silent for too long.
    SilentInstrument {
        /// Id of the instrument.
        instrument: String,
        /// Nanoseconds since its last reading; `None` if it gave none.
        silent_for: Option<TimeSpan>,
    },
    /// There is no reading.
    NoReading,
    /// A running inquiry had readings, but the rounds that it keeps have none.
    NoKeptReading,
    /// The answer to a requirement.
    Requirement {
        /// Position in `requirements`.
        requirement: usize,
    },
    /// The manifest's belief cannot be used.
    InvalidBelief {
        /// The belief's quantity.
        quantity: String,
        /// What is wrong.
        cause: InvalidBelief,
    },
    /// The asserted state held throughout.
    StateHeld {
        /// The belief's quantity.
        quantity: String,
        /// The probability from which a state is decided.
        decide_at: f64,
    },
    /// Another state than the asserted one is decided.
    StateDidNotHold {
        /// The belief's quantity.
        quantity: String,
        /// The number of departures from the asserted state, listed or not.
        departures: usize,
    },
    /// No state is decided, because the quantity has no estimate.
    StateWithoutEstimate {
        /// The belief's quantity.
        quantity: String,
    },
    /// No state is decided, whatever its probability.
    StateWithheld {
        /// What prevents a decision.
        cause: Withheld,
    },
    /// No state is probable enough, or a part of the time was not seen.
    StateUndecided {
        /// The probability from which a state is decided.
        decide_at: f64,
    },
    /// A setting that would settle an undecided requirement.
    Advice {
        /// Position in `requirements`.
        requirement: usize,
        /// Position in that requirement's `advice`.
        position: usize,
    },
    /// A quantity has no estimate.
    Undetermined {
        /// Position in `undetermined`.
        position: usize,
    },
    /// A quantity was estimated.
    Estimate {
        /// Position in `estimates`.
        estimate: usize,
        /// How many instruments gave readings of the quantity, including those whose readings were all excluded.
        instruments: usize,
        /// Whether the readings show a course over time.
        has_course: bool,
    },
    /// The interval of an estimate covers only scatter, because some instruments state no accuracy.
    ScatterOnly {
        /// Position in `estimates`.
        estimate: usize,
    },
    /// The instruments differ by more than their uncertainties explain.
    InstrumentsDiffer {
        /// Position in `estimates`.
        estimate: usize,
    },
    /// Some instruments are not compatible with an estimate.
    IncompatibleInstruments {
        /// Position in `estimates`.
        estimate: usize,
    },
    /// The course of an estimate lists only some of its moments.
    CourseThinned {
        /// Position in `estimates`.
        estimate: usize,
        /// The number of all moments.
        moments: usize,
    },
    /// Some moments are missing from the course of an estimate, because they had too few instruments or no uncertainty.
    MomentsWithoutEstimate {
        /// Position in `estimates`.
        estimate: usize,
        /// The number of these moments.
        moments: usize,
    },
    /// The result of a derived quantity, or why it has none.
    Derived {
        /// Position in `derived`.
        derived: usize,
    },
    /// The formula of a derived quantity is curved, so its uncertainty comes from Monte Carlo trials.
    CurvedFormula {
        /// Position in `derived`.
        derived: usize,
    },
    /// A note on a derived quantity.
    DerivedNote {
        /// Position in `derived`.
        derived: usize,
        /// Position in the `notes` of its result.
        position: usize,
    },
    /// A rule excluded readings.
    Excluded {
        /// How many readings it excluded.
        readings: usize,
        /// The number of all readings.
        total: usize,
        /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
        axiom: Option<usize>,
        /// The rule.
        rule: Rule,
        /// Set if readings were excluded because the rule could not be evaluated.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        error: Option<EvaluationError>,
    },
    /// A measuring step brought no readings.
    StepFailed {
        /// Name of the step.
        step: String,
        /// Id of its instrument.
        instrument: String,
        /// The beginning of the step's message.
        message: String,
    },
    /// A remark, repeated among the reasons.
    Remark {
        /// Position in `remarks`.
        position: usize,
    },
    /// An axiom or a calibration was not applied.
    NotApplied {
        /// Which one, and why.
        cause: NotApplied,
    },
    /// Readings were taken, but none is a number.
    NoNumbers {
        /// The number of readings.
        readings: usize,
    },
    /// A list is longer than the finding shows.
    More {
        /// The list.
        list: ShortenedList,
        /// How many items are left out.
        count: usize,
    },
    /// A reason that was stored only as a sentence. This variant is never written.
    #[serde(skip)]
    Sentence {
        /// The sentence.
        text: String,
        /// What it is about.
        kind: ReasonKind,
    },
}

/// A list of which a finding gives only the first items.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum ShortenedList {
    /// Silent instruments.
    SilentInstruments,
    /// Departures from the asserted state.
    Departures,
    /// Quantities without an estimate.
    Undetermined,
    /// Quantities with an estimate.
    Estimates,
    /// Rules that excluded readings.
    Rules,
    /// Steps that brought no readings.
    FailedSteps,
}

/// What a reason is about, as far as that decides where a report shows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReasonKind {
    /// Silent instruments.
    Silence,
    /// The answer to a requirement.
    Requirement,
    /// A setting that would settle a requirement.
    Advice,
    /// A remark.
    Remark,
    /// The estimate of a quantity that has a requirement.
    RequiredEstimate,
    /// The number of readings that a rule excluded, and nothing else.
    ExclusionCount,
    /// Anything else.
    Other,
}
