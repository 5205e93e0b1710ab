//! Why a quantity has no estimate, or its estimate has no interval.

use inquisitor_manifest::spec::Method;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Why a quantity has no estimate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum NoEstimate {
    /// All its readings were excluded.
    AllExcluded {
        /// How many there were.
        readings: usize,
    },
    /// It has usable readings, but none within the period of its requirements.
    NoneInPeriod,
    /// No instrument gave a reading of it.
    NoReading {
        /// Measuring steps that failed, and might have given one.
        failed_steps: usize,
    },
    /// The values of its instruments could not be combined.
    NotCombined {
        /// Why not.
        refusal: Refusal,
    },
}

/// Why the values of instruments cannot be combined.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum Refusal {
    /// Nothing to combine.
    Nothing,
    /// Fewer instruments than the method's guarantee needs.
    TooFew {
        /// The method.
        #[schemars(with = "String")]
        method: Method,
        /// Instruments that measure the quantity.
        instruments: usize,
        /// Faulty instruments to tolerate.
        max_faulty: usize,
        /// Instruments needed.
        needed: usize,
    },
    /// More instruments are silent or excluded than may be faulty.
    LostQuorum {
        /// Instruments that measure the quantity.
        instruments: usize,
        /// Those without a usable reading.
        missing: usize,
        /// Faulty instruments to tolerate.
        max_faulty: usize,
    },
    /// The method weighs by uncertainty and an input has none, or zero.
    UncertaintyNeeded {
        /// The method.
        #[schemars(with = "String")]
        method: Method,
    },
    /// The method assumes that the interval of an honest instrument holds the true value. Scatter alone does not ensure it.
    AccuracyNeeded {
        /// The method.
        #[schemars(with = "String")]
        method: Method,
    },
    /// Nothing tells how uncertain the value is.
    NoUncertainty,
    /// No point lies in as many intervals as there must be honest instruments.
    NoOverlap {
        /// Intervals, one for each instrument.
        intervals: usize,
        /// Faulty instruments to tolerate.
        max_faulty: usize,
        /// Intervals that must share a point.
        needed: usize,
    },
    /// The result is not a finite number.
    OutOfRange,
}

/// Why an estimate has a value, but no interval.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum NoInterval {
    /// No accuracy is stated, and nothing else makes the mean of a record uncertain.
    NoAccuracy,
    /// No accuracy is stated, and the readings show no scatter.
    NoUncertainty,
    /// The record is too short to tell scatter from slow errors.
    RecordTooShort,
}

/// A consensus of too few instruments to outvote the faulty ones.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TooFewInstruments {
    /// Name of the quantity.
    pub quantity: String,
    /// Instruments that measure it.
    pub instruments: usize,
    /// Faulty instruments to tolerate.
    pub max_faulty: u32,
    /// Instruments that the method needs for that.
    pub needed: u64,
}
