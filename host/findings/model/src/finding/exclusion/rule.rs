//! The rules that exclude readings: the axioms of the manifest, and the host's own checks.

use inquisitor_manifest::spec::{Axiom, Center};
use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

/// A rule that a reading must satisfy. `Bounds`, `Rate`, `Agreement`, `Frozen` and `Expression` are axioms of
/// the manifest. The other rules are built in, and the host always applies them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum Rule {
    /// The value lies within bounds, both inclusive.
    Bounds {
        /// Name of the quantity.
        quantity: String,
        /// The UCUM code of the bounds. If `None`, the bounds are in the reading's own unit.
        unit: Option<String>,
        /// Lower bound.
        min: Option<f64>,
        /// Upper bound.
        max: Option<f64>,
    },
    /// The readings of one instrument change by at most `max_rate` within `per`.
    Rate {
        /// Name of the quantity.
        quantity: String,
        /// The UCUM code of `max_rate`. If `None`, `max_rate` is in the quantity's unit.
        unit: Option<String>,
        /// Largest change within `per`.
        max_rate: f64,
        /// The time in which this change is allowed.
        per: TimeSpan,
    },
    /// The instruments agree with each other.
    Agreement {
        /// Name of the quantity.
        quantity: String,
        /// The UCUM code of `agree_within`. If `None`, `agree_within` is in the quantity's unit.
        unit: Option<String>,
        /// The largest allowed distance of a reading from the median or mean of the instruments (see `of`).
        agree_within: f64,
        /// Whether readings are compared with the `median` or the `mean` of the instruments.
        of: Center,
    },
    /// The value does not stay the same for too long.
    Frozen {
        /// Name of the quantity.
        quantity: String,
        /// The time within which the value must change.
        longest: TimeSpan,
    },
    /// An expression is true.
    Expression {
        /// The expression in CEL.
        expression: String,
    },
    /// The value is a finite number that arithmetic can handle.
    FiniteValue {
        /// The largest allowed absolute value.
        max_magnitude: f64,
    },
    /// The uncertainty is finite and not negative, and the lists of a series have the same length.
    ValidUncertainty,
    /// The confidence lies between 0 and 1.
    ValidConfidence,
    /// The value is not the special number that instruments use to report an overload.
    NoOverload,
    /// A temperature lies above absolute zero.
    PossibleTemperature,
    /// A relative humidity lies between 0 and 100 %.
    PossibleHumidity,
    /// The value is no code for a broken probe that would pass a one-sided limit.
    NoErrorCode,
    /// The time of the reading does not lie in the future.
    NotInFuture,
    /// The reading must have a unit, because the manifest specifies a unit for its quantity.
    HasUnit {
        /// UCUM code of the manifest's unit.
        unit: String,
    },
    /// The reading's unit can be converted to the unit that the manifest specifies for its quantity.
    ConvertsToDeclaredUnit {
        /// UCUM code of the manifest's unit.
        unit: String,
    },
    /// The reading's unit is a UCUM code.
    ValidUnit,
    /// The reading's unit can be converted to the unit in which its quantity is estimated.
    ConvertsToQuantityUnit {
        /// Name of the quantity.
        quantity: String,
        /// UCUM code of the quantity's unit.
        unit: String,
    },
    /// The value can be expressed in the unit of its quantity.
    ExpressibleInUnit {
        /// UCUM code of the quantity's unit.
        unit: String,
    },
    /// The confidence is at least the manifest's `minimum_confidence`.
    MinimumConfidence {
        /// The manifest's `minimum_confidence`.
        minimum: f64,
    },
    /// The confidence is above 0.
    SomeConfidence,
}

impl From<&Axiom> for Rule {
    fn from(axiom: &Axiom) -> Self {
        match axiom.clone() {
            Axiom::Bounds { quantity, unit, min, max } => Self::Bounds { quantity, unit, min, max },
            Axiom::Rate { quantity, unit, max_rate, per } => Self::Rate { quantity, unit, max_rate, per },
            Axiom::Agreement { quantity, unit, agree_within, of } => {
                Self::Agreement { quantity, unit, agree_within, of }
            }
            Axiom::Frozen { quantity, longest } => Self::Frozen { quantity, longest },
            Axiom::Expression { expression } => Self::Expression { expression },
        }
    }
}
