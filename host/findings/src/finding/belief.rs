//! The probabilities of the states over time.

use inquisitor_values::{TimeSpan, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::estimate::TooFewInstruments;
use super::unjudged::Unjudged;
use crate::loss::LostData;
use crate::units::UnitError;

/// The probabilities of the states over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct BeliefFinding {
    /// The decided state; `None` if no state is decided.
    pub decision: Option<String>,
    /// The state that the inquiry asserts.
    pub asserted: String,
    /// Probability that the asserted state held at every moment of the record.
    pub held_throughout: f64,
    /// Probability of each state at the last moment, in the manifest's order.
    pub final_probabilities: Vec<(String, f64)>,
    /// The time intervals in which a state other than the asserted one is decided.
    pub departures: Vec<Departure>,
    /// Moments that were used.
    pub moments: usize,
    /// Nanoseconds without usable readings. If there are any, the asserted state cannot be decided.
    #[serde(default)]
    pub unassessed: TimeSpan,
}

/// A time interval in a state other than the asserted one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Departure {
    /// The state.
    pub state: String,
    /// First moment, nanoseconds since the Unix epoch.
    pub from: Timestamp,
    /// Last moment.
    pub until: Timestamp,
    /// The largest probability of the state in the interval.
    pub probability: f64,
    /// The most extreme estimate in the interval.
    pub extreme: f64,
}

/// Why the model of a belief cannot be used.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum InvalidBelief {
    /// It has no state, or too many.
    StateCount {
        /// Its states.
        states: usize,
        /// Most states allowed.
        limit: usize,
    },
    /// A transition from a state does not lie between 0 and 1.
    NotProbabilities {
        /// The state.
        state: String,
    },
    /// The probabilities to leave a state add up to more than 1.
    LeavingAboveOne {
        /// The state.
        state: String,
        /// Their sum.
        sum: f64,
    },
    /// The unit of a state's range does not convert to that of the quantity.
    RangeInWrongUnit {
        /// The state.
        state: String,
        /// Why it does not convert.
        error: UnitError,
    },
    /// An end of a state's range has no counterpart in the unit of the quantity.
    RangeWithoutCounterpart {
        /// The state.
        state: String,
        /// UCUM code of the quantity's unit.
        unit: String,
    },
}

/// Why no state is decided, whatever the probabilities say.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Withheld {
    /// An instrument that counts states no accuracy.
    NoAccuracy {
        /// Name of the quantity.
        quantity: String,
    },
    /// Too few instruments measure the quantity to outvote the faulty ones.
    TooFewInstruments(TooFewInstruments),
    /// More instruments gave no usable reading than may be faulty.
    Silent {
        /// Their ids.
        instruments: Vec<String>,
    },
    /// Some data could not be judged.
    Unjudged {
        /// Which data, and why not.
        cause: Unjudged,
    },
    /// More instruments lost data than may be faulty.
    Lost {
        /// Id of one of them.
        instrument: String,
        /// Its first loss that the belief does not tolerate.
        lost: LostData,
        /// The `max_loss` that would tolerate all losses; `None` if there is none.
        max_loss: Option<TimeSpan>,
    },
    /// Instruments read values outside of the asserted state's range, and were not outvoted.
    Dissent {
        /// The first such reading of the first few instruments.
        readings: Vec<DissentingReading>,
        /// How many instruments dissent.
        instruments: usize,
        /// Whether enough others contradict each such reading. If so, more instruments dissent than may be faulty.
        all_contradicted: bool,
        /// Faulty instruments to tolerate.
        max_faulty: usize,
        /// UCUM code of the values.
        unit: String,
    },
    /// An excluded reading outside of the asserted state's range may be true, and no other instrument contradicts it.
    ExcludedMayBeTrue {
        /// Its time.
        time: Timestamp,
        /// Its value.
        value: f64,
        /// UCUM code of the value.
        unit: String,
    },
}

/// A reading outside of the asserted state's range.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DissentingReading {
    /// Id of the instrument.
    pub instrument: String,
    /// Its time.
    pub time: Timestamp,
    /// Its value.
    pub value: f64,
}
