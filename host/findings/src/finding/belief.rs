//! The probabilities of the states over time.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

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
    /// Stretches of time in which a state other than the asserted one is decided.
    pub departures: Vec<Departure>,
    /// Moments that were used.
    pub moments: usize,
    /// Nanoseconds without usable readings. If there are any, the asserted state cannot be decided.
    #[serde(default)]
    pub unassessed: u64,
}

/// A stretch of time in another state than the asserted one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Departure {
    /// The state.
    pub state: String,
    /// First moment, nanoseconds since the Unix epoch.
    pub from: i64,
    /// Last moment.
    pub until: i64,
    /// Largest probability of the state in the stretch.
    pub probability: f64,
    /// The most extreme estimate in the stretch.
    pub extreme: f64,
}
