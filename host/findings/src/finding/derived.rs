//! A quantity that was calculated from others.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::estimate::BudgetLine;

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
