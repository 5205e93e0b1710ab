//! What is asked of the readings: axioms, arbitration, requirements, derived quantities, states.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::monitoring::AlarmRule;

/// Axioms that readings must satisfy.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Falsification {
    /// In the order of the manifest.
    pub axioms: Vec<Axiom>,
}

/// One axiom.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(tag = "axiom", rename_all = "snake_case")]
pub enum Axiom {
    /// The value lies within bounds, both inclusive.
    Bounds {
        /// The quantity it speaks of.
        quantity: String,
        /// UCUM code of the bounds' unit; `None` is the reading's own.
        unit: Option<String>,
        /// Lower bound.
        min: Option<f64>,
        /// Upper bound.
        max: Option<f64>,
    },
    /// Readings of one instrument do not change faster than this.
    Rate {
        /// The quantity it speaks of.
        quantity: String,
        /// UCUM code of the rate's numerator; `None` is the reading's own.
        unit: Option<String>,
        /// Largest change within `per`.
        max_rate: f64,
        /// Nanoseconds.
        per: u64,
    },
    /// Instruments agree with each other.
    Agreement {
        /// The quantity it speaks of.
        quantity: String,
        /// UCUM code of the distance; `None` is the reading's own.
        unit: Option<String>,
        /// Largest distance from the centre.
        agree_within: f64,
        /// What the centre is.
        of: Center,
    },
    /// A sensor whose value does not change for longer than this is dead.
    Frozen {
        /// The quantity it speaks of.
        quantity: String,
        /// Nanoseconds.
        longest: u64,
    },
    /// A CEL expression over the reading and its neighbours is true.
    Expression {
        /// The expression.
        expression: String,
    },
}

impl Axiom {
    /// The quantity that it speaks of. An expression may speak of any.
    pub fn quantity(&self) -> Option<&str> {
        match self {
            Self::Bounds { quantity, .. }
            | Self::Rate { quantity, .. }
            | Self::Frozen { quantity, .. }
            | Self::Agreement { quantity, .. } => Some(quantity),
            Self::Expression { .. } => None,
        }
    }
}

/// The centre from which disagreement is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Center {
    /// Median of the instruments.
    Median,
    /// Mean of the instruments.
    Mean,
}

/// How readings are combined.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Arbitration {
    /// The method.
    pub method: Method,
    /// How many instruments may be silent, excluded or wrong (f).
    pub max_faulty: u32,
    /// Readings below this confidence do not count, 0 to 1.
    pub minimum_confidence: f64,
}

impl Default for Arbitration {
    fn default() -> Self {
        Self { method: Method::default(), max_faulty: 0, minimum_confidence: 0.0 }
    }
}

/// A method of arbitration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Method {
    #[default]
    /// Random effects after Mandel and Paule, with the interval of Hartung and Knapp.
    MandelPaule,
    /// Inverse-variance weights, or confidence where no uncertainty is given.
    WeightedMean,
    /// Median.
    Median,
    /// Huber's M-estimator.
    Huber,
    /// Random effects after DerSimonian and Laird.
    DersimonianLaird,
    /// Marzullo's interval intersection.
    Marzullo,
    /// Brooks and Iyengar's hybrid of agreement and fusion.
    BrooksIyengar,
}

/// What must hold of a quantity over a period: the question of an inquiry.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Requirement {
    /// Unique in the manifest.
    pub id: String,
    /// The quantity it speaks of.
    pub quantity: String,
    /// UCUM code of its limits; `None` is the readings' own unit.
    pub unit: Option<String>,
    /// Smallest value that conforms.
    pub min: Option<f64>,
    /// Largest value that conforms.
    pub max: Option<f64>,
    /// Largest mean kinetic temperature of the whole period that conforms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_mkt: Option<f64>,
    /// Inner limits, beyond which the present state is a warning. No verdict depends on them, so older members may ignore them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<WarningLimits>,
    /// When its alarms open and close.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm: Option<AlarmRule>,
    /// Whether it must hold at each instrument or for their consensus. `None` only if a single instrument measures
    /// the quantity.
    pub of: Option<Subject>,
    /// Ids of the instruments it speaks of; empty means all that measure the quantity.
    pub instruments: Vec<String>,
    /// Beginning of the period, nanoseconds since the Unix epoch; `None` is the first reading.
    pub from: Option<i64>,
    /// End of the period. `None` is the last reading; in a continuous inquiry, the present.
    pub until: Option<i64>,
    /// Where the period begins and ends if `from` or `until` is missing.
    #[serde(default, skip_serializing_if = "Extent::is_whole")]
    pub period: Extent,
    /// Longest time between two readings that leaves no gap in the record, in nanoseconds. `None` derives it from the
    /// sampling interval.
    pub max_gap: Option<u64>,
    /// The longest loss of data that is tolerated, in nanoseconds. `None` tolerates no loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<u64>,
    /// Excursions that are permitted.
    pub allow: Vec<Allowance>,
    /// How measurement uncertainty enters the decision.
    pub decision: DecisionRule,
}

/// The inner limits of a requirement, in its unit.
#[derive(Debug, Clone, Copy, PartialEq, Default, Serialize, Deserialize)]
pub struct WarningLimits {
    /// Smallest value without a warning.
    pub min: Option<f64>,
    /// Largest value without a warning.
    pub max: Option<f64>,
}

/// The period of a requirement that states no `from` or `until`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Extent {
    /// From the first reading of any instrument to the last. Every instrument must cover all of it.
    #[default]
    Whole,
    /// Each instrument's own record. For a consensus, the time that all records have in common.
    Recorded,
}

impl Extent {
    /// Whether this is the default.
    pub fn is_whole(&self) -> bool {
        *self == Self::Whole
    }
}

/// What a requirement applies to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// Every single instrument: they stand at different places.
    EachInstrument,
    /// The consensus of the instruments: they measure the same.
    Consensus,
}

/// A permitted excursion. Without `up_to` and `down_to`, it may reach any value beyond either limit.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Allowance {
    /// Largest value during the excursion, above the requirement's `max`.
    pub up_to: Option<f64>,
    /// Smallest value during the excursion, below the requirement's `min`.
    pub down_to: Option<f64>,
    /// The manifest's `for`, in nanoseconds. It may mean either of the next two fields.
    pub longest: Option<u64>,
    /// Longest duration of each excursion, in nanoseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_excursion: Option<u64>,
    /// Longest duration of all excursions together, in nanoseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub in_total: Option<u64>,
    /// Bound of the mean kinetic temperature.
    pub kinetic: Option<KineticBound>,
}

/// A bound of the mean kinetic temperature.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct KineticBound {
    /// Largest mean kinetic temperature, in the requirement's unit.
    pub max: f64,
    /// Over every period of this many nanoseconds.
    pub window: u64,
}

/// How measurement uncertainty enters a decision (JCGM 106:2012).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(tag = "rule", rename_all = "snake_case")]
pub enum DecisionRule {
    /// A requirement is called met or violated only if the probability that this is false is at most `risk`.
    GuardBand {
        /// Above 0, below 0.5.
        risk: f64,
    },
    /// Readings are taken as exact.
    SimpleAcceptance,
}

/// Risk of a false statement where the manifest does not say.
pub const DEFAULT_RISK: f64 = 0.05;

/// A quantity that is calculated from others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Derived {
    /// Its name.
    pub quantity: String,
    /// UCUM code of the result.
    pub unit: String,
    /// Formula over the names of other quantities.
    pub expression: String,
}

/// A question of state over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Belief {
    /// The states; the first is the one that the inquiry asserts.
    pub states: Vec<String>,
    /// The quantity that tells the states apart.
    pub quantity: String,
    /// The range of the quantity for each state that has one.
    pub ranges: BTreeMap<String, StateRange>,
    /// Probability of going from one state to another within `per`. The rest of each row up to 1 is the probability to stay.
    pub transition: BTreeMap<String, BTreeMap<String, f64>>,
    /// The time for which `transition` holds, in nanoseconds.
    #[serde(default = "default_transition_time")]
    pub per: u64,
    /// Probability from which a state counts as decided, above 0.5 and up to 1.
    pub decide_at: f64,
    /// The longest loss of data that is tolerated, in nanoseconds. `None` tolerates no loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<u64>,
}

/// `belief.per` where the manifest does not say: an hour.
pub const DEFAULT_TRANSITION_TIME: u64 = 3_600_000_000_000;

fn default_transition_time() -> u64 {
    DEFAULT_TRANSITION_TIME
}

/// The range of a quantity in a state, both ends inclusive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StateRange {
    /// Lower end.
    pub min: Option<f64>,
    /// Upper end.
    pub max: Option<f64>,
    /// UCUM code of the range's unit; `None` is the readings' own.
    pub unit: Option<String>,
}
