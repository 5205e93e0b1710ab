//! The `belief` section, which asks which state a system was in over time.

use std::collections::BTreeMap;

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use crate::declare::{Declared, TextRule, duration, list_of, map_of, number_above, probability};

/// The maximum number of states in a belief. The cost of each time step grows with the square of the number
/// of states.
const MAX_STATES: usize = 32;

/// A model that gives the probability of the system's state over time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Belief {
    /// The names of the states. The inquiry asserts that the system was in the first state.
    pub states: Vec<String>,
    /// The quantity that tells the states apart.
    pub quantity: String,
    /// The range of the quantity for each state that has one.
    pub ranges: BTreeMap<String, StateRange>,
    /// The probability of going from one state (the outer key) to another state (the inner key) within the
    /// time `per`. The probability of staying in a state is 1 minus the sum of its probabilities of leaving.
    pub transition: BTreeMap<String, BTreeMap<String, f64>>,
    /// The time span that the probabilities in `transition` refer to.
    #[serde(default = "default_transition_time")]
    pub per: TimeSpan,
    /// The probability at which a state counts as decided. It is above 0.5 and at most 1.
    pub decide_at: f64,
    /// The longest loss of data that is tolerated. `None` tolerates no loss.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_loss: Option<TimeSpan>,
}

/// The default of `belief.per`, which is one hour.
pub const DEFAULT_TRANSITION_TIME: TimeSpan = TimeSpan::HOUR;

fn default_transition_time() -> TimeSpan {
    DEFAULT_TRANSITION_TIME
}

/// A model that gives the probability of the system's state over time.
#[derive(Declared)]
#[object(name = "belief")]
pub(crate) struct WrittenBelief {
    /// The names of the states. The inquiry asserts that the system was in the first state.
    #[field(value = list_of(TextRule::Name, 2..=MAX_STATES), placeholder)]
    states: Vec<String>,
    /// The quantity to observe, and its range in each state. At most one state may have no range.
    observe: Observe,
    /// Probability of going from one state to another within `per`.
    #[field(value = map_of(map_of(probability(), MAX_STATES), MAX_STATES), default)]
    transition: BTreeMap<String, BTreeMap<String, f64>>,
    /// The time span that the probabilities in `transition` refer to. The default is 1 h.
    #[field(value = duration(), default = DEFAULT_TRANSITION_TIME)]
    per: TimeSpan,
    /// The probability at which a state counts as decided. The default is 0.95.
    #[field(value = number_above(0.5, 1.0), default = 0.95)]
    decide_at: f64,
    /// The longest loss of data that is tolerated. By default, any loss prevents VERIFIED.
    #[field(value = duration())]
    max_loss: Option<TimeSpan>,
}

/// The quantity to observe, and its range in each state.
#[derive(Declared)]
pub(crate) struct Observe {
    /// The quantity that tells the states apart.
    #[field(value = TextRule::Name)]
    quantity: String,
    #[field(rest = StateRange)]
    ranges: BTreeMap<String, StateRange>,
}

impl WrittenBelief {
    pub(super) fn into_belief(self) -> Belief {
        let Self { states, observe: Observe { quantity, ranges }, transition, per, decide_at, max_loss } =
            self;
        Belief { states, quantity, ranges, transition, per, decide_at, max_loss }
    }
}

/// The range of the quantity in a state.
///
/// Both ends are inclusive.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[object(one_of(min, max))]
pub struct StateRange {
    /// Smallest value.
    pub min: Option<f64>,
    /// Largest value.
    pub max: Option<f64>,
    /// The unit, as a UCUM code. The default is the unit of the reading.
    #[field(value = TextRule::Unit)]
    pub unit: Option<String>,
}
