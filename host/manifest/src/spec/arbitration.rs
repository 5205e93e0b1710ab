//! How the readings of several instruments are combined.

use serde::{Deserialize, Serialize};

use super::MAX_INSTRUMENTS;
use crate::declare::{Declared, integer, probability};

/// How readings are combined.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Arbitration {
    /// The method; mandel_paule.
    #[field(default)]
    pub method: Method,
    /// How many instruments may be silent, excluded or wrong; 0.
    #[field(value = integer(0..=MAX_INSTRUMENTS as u32), default)]
    pub max_faulty: u32,
    /// Readings below it do not count; 0.
    #[field(value = probability(), default)]
    pub minimum_confidence: f64,
}

/// How readings are combined.
#[derive(Declared)]
#[object(name = "arbitration")]
pub(crate) struct WrittenArbitration {
    #[field(flatten)]
    arbitration: Arbitration,
    /// A synonym of the default method.
    engine: Option<Engine>,
    /// The finding is committed through the cluster; always so.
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
