//! Readings that were excluded.

mod expression_error;
mod notes;
mod rule;

use inquisitor_values::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::expression_error::ExpressionError;
pub use self::notes::{NotApplied, OverdueCalibration};
pub use self::rule::Rule;
use super::detail;
use crate::units::UnitError;

/// A reading that an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Exclusion {
    /// Id of the instrument.
    pub instrument: String,
    /// Name of the step.
    pub step: String,
    /// Position of the reading in the step's observation: readings first, then the rows of each series.
    pub index: usize,
    /// Name of the quantity.
    pub quantity: String,
    /// The reading's value, in `unit`; `None` if it is not a number.
    pub value: Option<f64>,
    /// UCUM code of the reading's unit.
    pub unit: String,
    /// Nanoseconds since the Unix epoch.
    pub time: Timestamp,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host, such as `minimum_confidence`.
    pub axiom: Option<usize>,
    /// The rule in words, such as `temperature within [-273.15, 100] °C`.
    pub rule: String,
    /// A rule of the host as a code with fields. An axiom may be long, so it stands only in the [`ExclusionCount`] with the
    /// same `axiom`.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Option::is_none")]
    pub rule_detail: Option<Rule>,
    /// Why the rule could not be evaluated for this reading; `None` if the reading violated it.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Option::is_none")]
    pub error_detail: Option<EvaluationError>,
    /// How far beyond the rule the reading lies, in the axiom's unit; `None` if the rule has no distance.
    pub margin: Option<f64>,
}

/// How many readings of an instrument an axiom excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct ExclusionCount {
    /// Id of the instrument.
    pub instrument: String,
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule in words.
    pub rule: String,
    /// `rule` as a code with fields.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Option::is_none")]
    pub rule_detail: Option<Rule>,
    /// Readings excluded.
    pub readings: usize,
}

/// How many readings of all instruments a rule excluded.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct RuleCount {
    /// Position of the axiom in the manifest, from 0; `None` for a rule of the host.
    pub axiom: Option<usize>,
    /// The rule.
    pub rule: Rule,
    /// Readings excluded.
    pub readings: usize,
    /// If the rule could not be evaluated for some of them, the error of the first.
    pub error: Option<EvaluationError>,
}

/// Why a rule could not be evaluated for a reading. The reading is then excluded, because the rule was not shown to hold.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum EvaluationError {
    /// The value has no counterpart in the axiom's unit, such as a negative number in decibels.
    NoCounterpart,
    /// The reading's unit is no UCUM code, or does not convert to the axiom's.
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
        /// Its type in CEL.
        result_type: String,
    },
    /// The expression takes too many steps for this reading.
    TooManySteps {
        /// Most steps allowed for one reading.
        limit: u64,
    },
    /// The expressions of the finding have taken all steps that they may take together.
    StepsUsedUp {
        /// These steps.
        limit: u64,
    },
    /// The expression ended in an error.
    Interpreter {
        /// The interpreter's message.
        message: String,
    },
    /// The finding has too many distinct errors to keep this one.
    Other,
}
