//! How the readings of several instruments are combined.

use serde::{Deserialize, Serialize};

use super::MAX_INSTRUMENTS;
use crate::declare::{Declared, integer, probability};

/// How readings are combined.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Arbitration {
    /// The method that combines the readings. The default is `mandel_paule`.
    #[field(default)]
    pub method: Method,
    /// How many instruments may be silent, excluded or wrong. The default is 0.
    #[field(value = integer(0..=MAX_INSTRUMENTS as u32), default)]
    pub max_faulty: u32,
    /// Readings with a lower confidence are excluded. The default is 0.
    #[field(value = probability(), default)]
    pub minimum_confidence: f64,
}

/// How readings are combined.
#[derive(Declared)]
#[object(name = "arbitration")]
pub(crate) struct WrittenArbitration {
    #[field(flatten)]
    arbitration: Arbitration,
    /// Another way to select the default `method`.
    engine: Option<Engine>,
    /// How the finding is committed. The host always uses Raft, so you can omit this field.
    consensus: Option<Consensus>,
}

#[derive(Declared)]
#[words(what = "engine")]
pub(crate) enum Engine {
    Hermeneutic,
}

#[derive(Declared)]
#[words(what = "consensus")]
enum Consensus {
    Raft,
}

impl WrittenArbitration {
    pub(super) fn into_arbitration(self) -> Arbitration {
        // `engine` and `consensus` each have only one valid value, which describes what the host always does.
        // Both can be ignored.
        let Self {
            arbitration,
            engine: None | Some(Engine::Hermeneutic),
            consensus: None | Some(Consensus::Raft),
        } = self;
        arbitration
    }
}

/// A method of arbitration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, Declared)]
#[words(what = "method")]
#[serde(rename_all = "snake_case")]
pub enum Method {
    #[default]
    /// The Mandel-Paule random-effects model, with the Hartung-Knapp interval.
    MandelPaule,
    /// The mean, weighted by inverse variance, or by confidence if no uncertainty is given.
    WeightedMean,
    /// Median.
    Median,
    /// Huber's M-estimator.
    Huber,
    /// The DerSimonian-Laird random-effects model.
    DersimonianLaird,
    /// Marzullo's interval intersection.
    Marzullo,
    /// Brooks and Iyengar's hybrid of agreement and fusion.
    BrooksIyengar,
}
