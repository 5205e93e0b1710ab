//! A quantity that was calculated from others.

mod formula_error;

use inquisitor_values::TimeSpan;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use self::formula_error::FormulaError;
use super::detail;
use super::estimate::{BudgetLine, NoInterval};

/// A quantity that was calculated from others.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DerivedFinding {
    /// Its name.
    pub quantity: String,
    /// UCUM code of every figure here.
    pub unit: String,
    /// The formula.
    pub expression: String,
    /// Why there is no result; then `result` is `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// `refused` as a code with fields.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Option::is_none")]
    pub refused_detail: Option<NoResult>,
    /// The result.
    pub result: Option<DerivedResult>,
}

/// A derived quantity in figures.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct DerivedResult {
    /// The value.
    pub value: f64,
    /// Standard uncertainty (k = 1): by the law of propagation if Monte Carlo agrees with it, else by Monte Carlo.
    pub standard_uncertainty: f64,
    /// Effective degrees of freedom; `None` if they are infinite.
    pub degrees_of_freedom: Option<f64>,
    /// Coverage factor for 95 %.
    pub coverage_factor: f64,
    /// Expanded uncertainty.
    pub expanded_uncertainty: f64,
    /// The result by Monte Carlo.
    pub monte_carlo: MonteCarlo,
    /// What the uncertainty is made of, the largest part first.
    pub budget: Vec<BudgetLine>,
    /// Remarks on how units were treated, and on the time that the result covers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Each of `notes` as a code with fields.
    #[serde(default, deserialize_with = "detail::or_default", skip_serializing_if = "Vec::is_empty")]
    pub notes_details: Vec<DerivedNote>,
}

/// Propagation of distributions (JCGM 101:2008).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct MonteCarlo {
    /// Trials made.
    pub trials: usize,
    /// Mean of the results.
    pub value: f64,
    /// Their median.
    #[serde(default)]
    pub median: f64,
    /// Their standard deviation.
    pub standard_uncertainty: f64,
    /// The interval of the middle 95 % of the results.
    pub interval: (f64, f64),
    /// Whether the formula is linear enough for the law of propagation, to two digits of the uncertainty (JCGM 101, 8).
    pub agrees: bool,
}

/// Why a derived quantity has no result.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum NoResult {
    /// Its formula cannot be used.
    InvalidFormula {
        /// What is wrong with it.
        error: FormulaError,
    },
    /// A quantity of the formula has no value.
    InputUndetermined {
        /// Name of that quantity.
        quantity: String,
    },
    /// A quantity of the formula has no uncertainty.
    InputWithoutInterval {
        /// Name of that quantity.
        quantity: String,
        /// Why not; `None` if it has only scatter, and that leaves the result without any uncertainty.
        cause: Option<NoInterval>,
    },
    /// The quantities of the formula were read at different times.
    NotReadTogether {
        /// Their names.
        quantities: Vec<String>,
    },
    /// The record is too short to tell the scatter of the results from slow errors.
    RecordTooShort,
    /// The formula has no value at the estimates of its quantities.
    UndefinedAtEstimates,
    /// The formula has no value somewhere within the uncertainties of its quantities.
    UndefinedWithinUncertainty,
    /// The results have no mean, because a divisor may be zero.
    NoMean,
}

impl From<FormulaError> for NoResult {
    fn from(error: FormulaError) -> Self {
        Self::InvalidFormula { error }
    }
}

/// A remark on how a derived quantity was calculated.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "code", rename_all = "snake_case")]
pub enum DerivedNote {
    /// The units of the terms do not fit together, so each quantity is taken as the number in its own unit.
    PlainNumbers {
        /// The quantities of the formula.
        terms: Vec<FormulaTerm>,
    },
    /// Temperatures count from absolute zero, and that changes the result.
    AbsoluteTemperatures {
        /// Name of the derived quantity.
        quantity: String,
        /// The result if degrees were taken as plain numbers.
        plain_value: f64,
        /// UCUM code of that result.
        unit: String,
    },
    /// A percentage enters the formula as a share of 1.
    PercentAsShare {
        /// Name of the derived quantity.
        quantity: String,
    },
    /// The value covers the whole record, although a requirement has a shorter period.
    WholeRecord {
        /// Name of the derived quantity.
        quantity: String,
    },
    /// The value covers only the time in which all quantities of the formula were read.
    PartOfRecord {
        /// Name of the derived quantity.
        quantity: String,
        /// That time.
        covered: TimeSpan,
        /// The time from the first to the last reading of any of them.
        whole: TimeSpan,
    },
    /// The value is the median of Monte Carlo's results, because a few extreme ones would decide their mean.
    Median {
        /// Name of the derived quantity.
        quantity: String,
    },
}

/// A quantity that a formula uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct FormulaTerm {
    /// Its name.
    pub quantity: String,
    /// UCUM code of its unit.
    pub unit: String,
}
