//! Readings that were excluded.

mod expression_error;
mod notes;
mod rule;

use inquisitor_values::Timestamp;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub use self::expression_error::ExpressionError;
pub use self::notes::{NotApplied, OverdueCalibration};
pub use self::rule::Rule;
use crate::detail::Detail;
use crate::units::UnitError;

/// A reading that an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Exclusion {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the step.
    pub step: String,
    /// The position of the reading in the step's observation. Single readings are counted first, then the
    /// rows of each series.
    pub index: usize,
    /// Name of the quantity.
    pub quantity: String,
    /// The reading's value, in `unit`; `None` if it is not a number.
    pub value: Option<f64>,
    /// UCUM code of the reading's unit.
    pub unit: String,
    /// The time of the reading, in nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// The position of the axiom in the manifest, from 0. `None` for a built-in rule of the host, such as
    /// `minimum_confidence`.
    pub axiom: Option<usize>,
    /// The rule in words, such as `temperature within [-273.15, 100] °C`.
    pub rule: String,
    /// The rule in machine-readable form, if it is a built-in rule of the host. An axiom may be long, so its
    /// machine-readable form is not repeated for each reading. Look it up in the [`ExclusionCount`] with the
    /// same `axiom`.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub rule_detail: Option<Rule>,
    /// Why the rule could not be evaluated for this reading; `None` if the reading violated it.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub error_detail: Option<EvaluationError>,
    /// The amount by which the reading violates the rule, in the axiom's unit. `None` if the rule has no
    /// numeric distance.
    pub margin: Option<f64>,
}

/// How many readings of an instrument an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ExclusionCount {
    /// Id of the instrument.
    pub instrument: String,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule in words.
    pub rule: String,
    /// The content of `rule`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub rule_detail: Option<Rule>,
    /// The number of excluded readings.
    pub readings: usize,
}

/// The number of readings that one rule excluded, summed over all instruments.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RuleCount {
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule.
    pub rule: Rule,
    /// The number of excluded readings.
    pub readings: usize,
    /// The first evaluation error, if the rule could not be evaluated for some of the readings.
    pub error: Option<EvaluationError>,
}

/// Why a rule could not be evaluated for a reading. The reading is then excluded, because the rule was not shown to hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum EvaluationError {
    /// The value cannot be expressed in the axiom's unit. For example, a negative number cannot be converted
    /// to decibels.
    NoCounterpart,
    /// The reading's unit is not a UCUM code, or cannot be converted to the axiom's unit.
    InvalidUnit {
        /// What is wrong.
        error: UnitError,
    },
    /// The reading's unit is a UCUM code, but does not fit its quantity.
    OtherUnit {
        /// The reading's unit.
        unit: String,
    },
    /// The expression cannot be used for any reading.
    InvalidExpression {
        /// What is wrong.
        error: ExpressionError,
    },
    /// The result of the expression is not true or false.
    NotBoolean {
        /// The CEL type of the result.
        result_type: String,
    },
    /// Evaluating the expression for this reading takes too many interpreter steps.
    TooManySteps {
        /// The maximum number of interpreter steps for one reading.
        limit: u64,
    },
    /// All expressions of a finding share one budget of interpreter steps, and that budget is used up.
    StepsUsedUp {
        /// The maximum total number of steps for one finding.
        limit: u64,
    },
    /// The expression ended in an error.
    Interpreter {
        /// The interpreter's message.
        message: String,
    },
    /// A placeholder for an error that was not kept, because the finding has too many distinct errors.
    Other,
}
