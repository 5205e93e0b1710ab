//! A quantity that was calculated from others.

mod formula_error;

use inquisitor_values::TimeSpan;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::detail::Detail;

pub use self::formula_error::FormulaError;
use super::estimate::{BudgetLine, NoInterval};

/// A quantity that was calculated from others.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DerivedFinding {
    /// Its name.
    pub quantity: String,
    /// The UCUM code of the unit of all values in this result.
    pub unit: String,
    /// The formula.
    pub expression: String,
    /// The reason why there is no result. If this is set, `result` is `None`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
    /// The reason in `refused`, in machine-readable form.
    #[serde(
        default,
        deserialize_with = "crate::detail::or_default",
        skip_serializing_if = "Option::is_none"
    )]
    #[schema(value_type = Option<Detail>)]
    pub refused_detail: Option<NoResult>,
    /// The result.
    pub result: Option<DerivedResult>,
}

/// The value of a derived quantity and its uncertainty.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct DerivedResult {
    /// The value.
    pub value: f64,
    /// The standard uncertainty (k = 1). It comes from the law of propagation if Monte Carlo agrees with that
    /// law, and otherwise from Monte Carlo.
    pub standard_uncertainty: f64,
    /// Effective degrees of freedom; `None` if they are infinite.
    pub degrees_of_freedom: Option<f64>,
    /// Coverage factor for 95 %.
    pub coverage_factor: f64,
    /// Expanded uncertainty.
    pub expanded_uncertainty: f64,
    /// The result by Monte Carlo.
    pub monte_carlo: MonteCarlo,
    /// The components of the uncertainty, largest first.
    pub budget: Vec<BudgetLine>,
    /// Remarks on how units were treated, and on the time that the result covers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
    /// Each entry of `notes`, in machine-readable form.
    #[serde(default, deserialize_with = "crate::detail::or_default", skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Detail>)]
    pub notes_details: Vec<DerivedNote>,
}

/// The result of propagating the input distributions by Monte Carlo (JCGM 101:2008).
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct MonteCarlo {
    /// The number of trials.
    pub trials: usize,
    /// Mean of the results.
    pub value: f64,
    /// The median of the results.
    #[serde(default)]
    pub median: f64,
    /// The standard deviation of the results.
    pub standard_uncertainty: f64,
    /// The interval of the middle 95 % of the results.
    pub interval: (f64, f64),
    /// Whether the formula is linear enough for the law of propagation, to two digits of the uncertainty (JCGM 101, 8).
    pub agrees: bool,
}

/// Why a derived quantity has no result.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum NoResult {
    /// The formula is invalid.
    InvalidFormula {
        /// The error in the formula.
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
        /// The reason why the quantity has no uncertainty. It is `None` if the quantity's only uncertainty is
        /// scatter, so that the result would have no uncertainty at all.
        cause: Option<NoInterval>,
    },
    /// The quantities of the formula were read at different times.
    NotReadTogether {
        /// The names of the quantities.
        quantities: Vec<String>,
    },
    /// Nothing tells which readings of the formula's quantities belong together.
    NotPaired,
    /// No point or step has a usable value of every quantity of the formula.
    NoCompleteRow,
    /// A name means both a variable of `for_each` and a quantity that an instrument read.
    VariableIsMeasured {
        /// The name.
        quantity: String,
    },
    /// A number in the formula may repeat the conversion of its units.
    ScaledTwice {
        /// The factor by which the conversion multiplies.
        factor: f64,
    },
    /// A number in the formula has no unit, so the host makes no conversion, and the author may expect one.
    NotScaled {
        /// The factor by which the conversion would multiply.
        factor: f64,
    },
    /// The result is a temperature difference, and its limits are on a scale with another zero point.
    DifferenceOnOtherScale {
        /// The unit of the limits.
        unit: String,
    },
    /// The record is too short to distinguish the scatter of the results from slowly changing errors.
    RecordTooShort,
    /// The formula is undefined at the estimated values of its quantities.
    UndefinedAtEstimates,
    /// The formula is undefined for some values within the uncertainties of its quantities.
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
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, strum::VariantNames)]
#[serde(tag = "code", rename_all = "snake_case")]
#[strum(serialize_all = "snake_case")]
pub enum DerivedNote {
    /// The formula is not dimensionally consistent, so each quantity is used as a plain number in its own
    /// unit.
    PlainNumbers {
        /// The quantities of the formula.
        terms: Vec<FormulaTerm>,
    },
    /// Temperatures are measured from absolute zero in the formula, and this changes the result.
    AbsoluteTemperatures {
        /// Name of the derived quantity.
        quantity: String,
        /// The result that the formula would give if temperatures were taken as plain numbers of degrees.
        plain_value: f64,
        /// UCUM code of that result.
        unit: String,
    },
    /// The formula uses a percentage as a fraction of 1.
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
        /// The time in which all quantities were read.
        covered: TimeSpan,
        /// The time from the first to the last reading of any quantity of the formula.
        whole: TimeSpan,
    },
    /// The value is the mean of the results at several points or steps.
    MeanOfResults {
        /// Name of the derived quantity.
        quantity: String,
        /// The number of results.
        results: usize,
        /// The least result.
        least: f64,
        /// The greatest result.
        greatest: f64,
        /// UCUM code of the results.
        unit: String,
    },
    /// The value is the median of the Monte Carlo results, because a few extreme results would dominate their
    /// mean.
    Median {
        /// Name of the derived quantity.
        quantity: String,
    },
}

/// A quantity that a formula uses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormulaTerm {
    /// Its name.
    pub quantity: String,
    /// UCUM code of its unit.
    pub unit: String,
}
