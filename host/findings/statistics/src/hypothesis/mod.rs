//! Statistical tests. Each is a pure function from numbers to figures, in a module of its own.

pub mod anova;
pub mod correlation;
pub mod mean_comparison;
pub mod regression;
pub mod t_test;

use inquisitor_model::finding::{TestConclusion, TestRefusal, TestedValues};

use crate::arithmetic::{self, Squared};
use crate::coverage::Uncertainty;
use crate::distributions::{self, student};
use crate::series::{self, TooShort};

/// The figures and the conclusion of a statistical test.
#[derive(Debug, Clone, PartialEq)]
pub struct TestFigures {
    /// The figures with their conventional names, in the order in which they are usually reported.
    pub figures: Vec<(String, f64)>,
    /// The conclusion that follows from the figures.
    pub conclusion: TestConclusion,
}

/// Values with the name of their group.
#[derive(Debug, Clone, PartialEq)]
pub struct NamedValues {
    /// Name of the group.
    pub name: String,
    /// The values of the group.
    pub values: Vec<f64>,
    /// Whether the values form a time series, in which each value may depend on the previous value.
    pub in_time: bool,
}

impl NamedValues {
    fn standard_error(&self) -> Result<Uncertainty, TestRefusal> {
        standard_error(&self.values, self.in_time, TestedValues::Group { group: self.name.clone() })
    }

    /// Whether the values count as independent of each other.
    fn is_independent(&self) -> bool {
        let free = self.values.len().saturating_sub(1);
        self.standard_error().is_ok_and(|error| error.degrees_of_freedom == arithmetic::count(free))
    }
}

/// Returns the uncertainty of a mean: s/√n, or more if the values are correlated in time. `of` identifies the
/// values in any error that is returned.
fn standard_error(values: &[f64], in_time: bool, of: TestedValues) -> Result<Uncertainty, TestRefusal> {
    match series::of_mean(values, in_time) {
        Ok(Some(error)) => Ok(error),
        Ok(None) => Err(TestRefusal::TooFewValues { of, values: values.len() }),
        Err(TooShort) => Err(TestRefusal::Autocorrelated { of }),
    }
}

/// Returns the factor by which autocorrelation widens the standard error of a slope, and the degrees of
/// freedom. Returns `None` if the residuals are independent. For xᵢ and residuals eᵢ in order of time, the
/// factor is based on the long-run variance of (xᵢ − x̄) eᵢ.
fn slope_error(x: &[f64], residuals: &[f64], in_time: bool) -> Result<Option<(f64, f64)>, TooShort> {
    let n = residuals.len();
    let rest = series::long_run(residuals, in_time)?;
    if !in_time || rest.is_none_or(|rest| rest.degrees_of_freedom == arithmetic::count(n - 1)) {
        return Ok(None);
    }
    let center = arithmetic::mean(x).unwrap_or(0.0);
    let scores: Vec<f64> = x.iter().zip(residuals).map(|(x, e)| (x - center) * e).collect();
    let Some(scores) = series::long_run(&scores, true)? else { return Ok(None) };
    let squares = arithmetic::sum(x.iter().map(|x| (x - center).squared()));
    let variance = arithmetic::sum(residuals.iter().map(|e| e * e)) / arithmetic::count(n - 2);
    let ratio = (arithmetic::count(n) * scores.variance / squares / variance).sqrt();
    Ok(Some((ratio.max(1.0), scores.degrees_of_freedom.min(arithmetic::count(n - 2)))))
}

/// Returns the two-sided p-value: the probability of a t at least this far from zero.
fn two_sided_t(t: f64, degrees_of_freedom: f64) -> Result<f64, TestRefusal> {
    Ok(2.0 * student::tail(t.abs(), checked(degrees_of_freedom)?))
}

/// Returns the two-sided critical value of Student's t: the value that |t| exceeds with probability `alpha`.
fn critical_t(alpha: f64, degrees_of_freedom: f64) -> Result<f64, TestRefusal> {
    Ok(student::quantile(1.0 - alpha / 2.0, checked(degrees_of_freedom)?))
}

/// Returns the degrees of freedom unchanged, or an error if they are not valid for a test.
fn checked(degrees_of_freedom: f64) -> Result<f64, TestRefusal> {
    if distributions::is_valid(degrees_of_freedom) {
        Ok(degrees_of_freedom)
    } else {
        Err(TestRefusal::NoDegreesOfFreedom)
    }
}
