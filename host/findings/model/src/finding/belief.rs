//! The probabilities of the states over time.

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::estimate::TooFewInstruments;
use super::unjudged::Unjudged;
use crate::loss::LostData;
use crate::units::UnitError;

/// The probabilities of the states over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BeliefFinding {
    /// The state that the model decided on, or `None` if it reached no decision.
    pub decision: Option<String>,
    /// The state that the inquiry asserts.
    pub asserted: String,
    /// Probability that the asserted state held at every moment of the record.
    pub held_throughout: f64,
    /// Probability of each state at the last moment, in the manifest's order.
    pub final_probabilities: Vec<(String, f64)>,
    /// The time intervals in which the model decided on a state other than the asserted one.
    pub departures: Vec<Departure>,
    /// The number of moments that the model used.
    pub moments: usize,
    /// The time without usable readings, in nanoseconds. If it is above zero, the asserted state cannot be
    /// decided.
    #[serde(default)]
    pub unassessed: TimeSpan,
}

/// A time interval in a state other than the asserted one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Departure {
    /// The state.
    pub state: String,
    /// The time of the interval's first moment, in nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// The time of the interval's last moment.
    pub until: Timestamp,
    /// The largest probability of the state in the interval.
    pub probability: f64,
    /// The most extreme estimate in the interval.
    pub extreme: f64,
}

/// Why the model of a belief cannot be used.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum InvalidBelief {
    /// The model has no states, or too many.
    StateCount {
        /// The number of states in the model.
        states: usize,
        /// The maximum number of states.
        limit: usize,
    },
    /// A transition probability of a state is not between 0 and 1.
    NotProbabilities {
        /// The state.
        state: String,
    },
    /// The probabilities to leave a state add up to more than 1.
    LeavingAboveOne {
        /// The state.
        state: String,
        /// The sum of the probabilities of leaving the state.
        sum: f64,
    },
    /// The unit of a state's range cannot be converted to the quantity's unit.
    RangeInWrongUnit {
        /// The state.
        state: String,
        /// The conversion error.
        error: UnitError,
    },
    /// A bound of a state's range cannot be expressed in the quantity's unit.
    RangeWithoutCounterpart {
        /// The state.
        state: String,
        /// UCUM code of the quantity's unit.
        unit: String,
    },
}

/// The reason why the belief makes no decision, whatever the probabilities of its states are.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Withheld {
    /// An instrument that contributes to the result states no accuracy.
    NoAccuracy {
        /// Name of the quantity.
        quantity: String,
    },
    /// Too few instruments measure the quantity to outvote the faulty ones.
    TooFewInstruments(TooFewInstruments),
    /// More than `max_faulty` instruments gave no usable reading.
    Silent {
        /// The ids of the instruments without a usable reading.
        instruments: Vec<String>,
    },
    /// Some data could not be judged.
    Unjudged {
        /// The data that could not be judged, and the reason.
        cause: Unjudged,
    },
    /// More than `max_faulty` instruments lost data.
    Lost {
        /// The id of one of the instruments that lost data.
        instrument: String,
        /// The first of that instrument's losses that exceeds the belief's `max_loss`.
        lost: LostData,
        /// The `max_loss` that would tolerate all losses, or `None` if no value would.
        max_loss: Option<TimeSpan>,
    },
    /// Instruments read values outside of the asserted state's range, and were not outvoted.
    Dissent {
        /// The first out-of-range reading of each dissenting instrument. Only the first few instruments are
        /// listed.
        readings: Vec<DissentingReading>,
        /// How many instruments dissent.
        instruments: usize,
        /// Whether enough other instruments contradict every out-of-range reading. If true, the decision is
        /// withheld because more than `max_faulty` instruments dissent.
        all_contradicted: bool,
        /// The number of faulty instruments that are tolerated.
        max_faulty: usize,
        /// UCUM code of the values.
        unit: String,
    },
    /// A reading outside of the asserted state's range was excluded, but the reading may be correct, and no
    /// other instrument contradicts it.
    ExcludedMayBeTrue {
        /// The time of the excluded reading.
        time: Timestamp,
        /// The value of the excluded reading.
        value: f64,
        /// UCUM code of the value.
        unit: String,
    },
}

/// A reading outside of the asserted state's range.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DissentingReading {
    /// Id of the instrument.
    pub instrument: String,
    /// The time of the reading.
    pub time: Timestamp,
    /// The value of the reading.
    pub value: f64,
}
