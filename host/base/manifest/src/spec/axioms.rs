//! Axioms, which exclude readings that cannot be true.

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};

use super::MAX_DECLARATIONS;
use crate::declare::{Declared, TextRule, duration, list, positive};

/// Axioms that readings must satisfy.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize, Declared)]
pub struct Falsification {
    /// Axioms.
    #[field(value = list(0..=MAX_DECLARATIONS), default)]
    pub axioms: Vec<Axiom>,
}

/// One axiom.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Declared)]
#[forms(what = "an axiom", precedence(Expression, Rate, Agreement, Frozen, Bounds))]
#[serde(tag = "axiom", rename_all = "snake_case")]
pub enum Axiom {
    /// The value lies within bounds.
    ///
    /// Both bounds are inclusive.
    #[object(name = "bounds-axiom", one_of(min, max))]
    Bounds {
        /// The quantity that the axiom applies to.
        #[field(value = TextRule::Name)]
        quantity: String,
        /// The unit, as a UCUM code. The default is the unit of the reading.
        #[field(value = TextRule::Unit)]
        unit: Option<String>,
        /// Smallest value.
        #[field(sign)]
        min: Option<f64>,
        /// Largest value.
        #[field(sign)]
        max: Option<f64>,
    },
    /// The readings of one instrument do not change faster than a given rate.
    #[object(name = "rate-axiom")]
    Rate {
        /// The quantity that the axiom applies to.
        #[field(value = TextRule::Name)]
        quantity: String,
        /// The unit, as a UCUM code. The default is the unit in which the finding reports the quantity.
        #[field(value = TextRule::Unit)]
        unit: Option<String>,
        /// The largest change allowed within the time `per`.
        #[field(value = positive(), sign)]
        max_rate: f64,
        /// The time span that `max_rate` refers to.
        #[field(value = duration())]
        per: TimeSpan,
    },
    /// Instruments agree with each other.
    #[object(name = "agreement-axiom")]
    Agreement {
        /// The quantity that the axiom applies to.
        #[field(value = TextRule::Name)]
        quantity: String,
        /// The unit, as a UCUM code. The default is the unit in which the finding reports the quantity.
        #[field(value = TextRule::Unit)]
        unit: Option<String>,
        /// The largest distance allowed from the centre that `of` selects.
        #[field(value = positive(), sign)]
        agree_within: f64,
        /// How the centre of the instruments' values is calculated. The default is `median`.
        #[field(default = Center::Median)]
        of: Center,
    },
    /// The value changes within a given time. Otherwise the sensor counts as dead.
    #[object(name = "frozen-axiom")]
    Frozen {
        /// The quantity that the axiom applies to.
        #[field(value = TextRule::Name)]
        quantity: String,
        /// The longest time without a change.
        #[field(name = "frozen", value = duration(), sign)]
        longest: TimeSpan,
    },
    /// A CEL expression is true.
    #[object(name = "expression-axiom")]
    Expression {
        /// The expression, which can refer to the reading and its neighbours.
        #[field(value = TextRule::Expression, sign)]
        expression: String,
    },
}

impl Axiom {
    /// Returns the quantity that the axiom applies to. Returns `None` for an expression, which may use any
    /// quantity.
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
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, Declared)]
#[words(what = "centre")]
#[serde(rename_all = "snake_case")]
pub enum Center {
    /// Median of the instruments.
    Median,
    /// Mean of the instruments.
    Mean,
}
