//! The statistical tests of the manifest's analysis section, run on the readings that were not excluded.
//!
//! Each test is a pure function from numbers to figures, in a module of its own. This module selects the
//! numbers: the quantity, the instruments and the pairs. A test that cannot be run is refused with a reason.
//! That never changes the verdict, because tests are supplementary and are not part of what the inquiry
//! asserts.

pub mod anova;
pub mod correlation;
pub mod equivalence;
pub mod mean_comparison;
mod paired;
mod parameters;
pub mod regression;
mod sample;
pub mod t_test;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{StatisticalTest, TestKind};

use self::parameters::TestParameters;
use self::sample::Samples;
use crate::arithmetic::{self, Squared};
use crate::coverage::Uncertainty;
use crate::distributions::{self, student};
use crate::estimate::Estimated;
use crate::finding::{TestConclusion, TestRefusal, TestResult, TestedValues};
use crate::groups::Group;
use crate::requirements::Evidence;
use crate::series::{self, TooShort};

/// The significance level of a test that does not specify `alpha`.
pub const DEFAULT_ALPHA: f64 = 0.05;

/// The maximum number of groups in a test. There is a limit because all pairs of groups are compared too.
pub const MAX_GROUPS: usize = 1000;

/// The figures and the conclusion of a statistical test.
#[derive(Debug, Clone, PartialEq)]
pub struct TestFigures {
    /// The figures with their conventional names, in the order in which they are usually reported.
    pub figures: Vec<(String, f64)>,
    /// The conclusion that follows from the figures.
    pub conclusion: TestConclusion,
}

pub(crate) fn run_all(
    evidence: &Evidence<'_, '_>,
    groups: &[Group],
    estimated: &[Estimated],
) -> Vec<TestResult> {
    evidence.plan.analysis.statistical.iter().map(|test| run(evidence, groups, estimated, test)).collect()
}

fn run(
    evidence: &Evidence<'_, '_>,
    groups: &[Group],
    estimated: &[Estimated],
    test: &StatisticalTest,
) -> TestResult {
    let Evidence { plan, table, units, pairing, .. } = *evidence;
    let name = name(test.test);
    let mut result = TestResult {
        test: name.to_owned(),
        quantity: String::new(),
        groups: test.groups.clone(),
        figures: Vec::new(),
        refused: None,
        refused_detail: None,
        conclusion: String::new(),
        conclusion_detail: Some(TestConclusion::NotRun),
    };
    let calculated = (|| -> Result<TestFigures, TestRefusal> {
        let given = TestParameters::new(name, &test.parameters, known(test.test))?;
        let quantity = sample::quantity(plan, table, groups, given.text("quantity")?);
        let default = quantity.as_ref().ok().map(|number| table.quantities[*number as usize]);
        if let Some(figures) = paired::of_calculated(plan, pairing, test, &given, default, &mut result)? {
            return Ok(figures);
        }
        let quantity = quantity?;
        table.quantities[quantity as usize].clone_into(&mut result.quantity);
        let samples = Samples::of(table, pairing, groups, quantity, units[quantity as usize], &test.groups)?;
        result.groups = samples.names();
        let alpha = given.alpha()?;
        match test.test {
            TestKind::MeanComparison => mean_comparison::compare(&samples.named_values(), alpha),
            TestKind::TTest => t_test(&samples, &given, alpha),
            TestKind::Anova => anova::one_way(&samples.named_values(), alpha),
            TestKind::Correlation => {
                let (x, y) = samples.correlated(given.text("with")?)?;
                correlation::pearson(&x, &y, samples.in_time(), alpha)
            }
            TestKind::Regression => {
                let (x, y, regressor) = samples.regressed(&given)?;
                regression::line(&x, &y, samples.in_time(), regressor, alpha)
            }
            TestKind::Equivalence => {
                let name = table.quantities[quantity as usize];
                let reference = given.text("reference")?;
                if let Some(figures) = paired::equivalence(pairing, name, &result.groups, reference)? {
                    return Ok(figures);
                }
                let estimate = estimated.iter().find(|one| one.estimate.quantity == name);
                let estimate =
                    estimate.ok_or_else(|| TestRefusal::NoEstimate { quantity: name.to_owned() })?;
                equivalence::compare(estimate, reference, &test.groups)
            }
        }
    })();
    match calculated {
        Ok(TestFigures { figures, conclusion }) if figures.iter().all(|(_, figure)| figure.is_finite()) => {
            result.figures = figures;
            result.conclusion_detail = Some(conclusion);
        }
        Ok(_) => result.refused_detail = Some(TestRefusal::NotFinite),
        Err(refusal) => result.refused_detail = Some(refusal),
    }
    result
}

fn t_test(
    samples: &Samples<'_, '_>,
    given: &TestParameters<'_>,
    alpha: f64,
) -> Result<TestFigures, TestRefusal> {
    let paired = given.boolean("paired")?.unwrap_or(false);
    let equal_variance = given.boolean("equal_variance")?;
    let mu = given.number("mu")?;
    let values = samples.named_values();
    match (values.as_slice(), paired) {
        ([_, _], true) => {
            if equal_variance.is_some() {
                return Err(TestRefusal::EqualVarianceOfPairs);
            }
            let (a, b) = samples.pairs()?;
            t_test::paired(&a, &b, samples.in_time(), mu.unwrap_or(0.0), alpha)
        }
        ([a, b], false) => {
            t_test::two_samples(a, b, mu.unwrap_or(0.0), equal_variance.unwrap_or(false), alpha)
        }
        ([one], false) => {
            if equal_variance.is_some() {
                return Err(TestRefusal::EqualVarianceOfOneGroup);
            }
            let mu = mu.ok_or(TestRefusal::MuNeeded)?;
            t_test::one_sample(one, mu, alpha)
        }
        (groups, _) => Err(TestRefusal::WrongGroupsForTTest { groups: groups.len() }),
    }
}

/// Returns the test's name as it is written in manifests.
pub fn name(test: TestKind) -> &'static str {
    match test {
        TestKind::MeanComparison => "mean_comparison",
        TestKind::TTest => "t_test",
        TestKind::Anova => "anova",
        TestKind::Correlation => "correlation",
        TestKind::Regression => "regression",
        TestKind::Equivalence => "equivalence",
    }
}

/// Returns a problem for each parameter of a test that is unknown or has the wrong type. The pointers are
/// relative to the test's object.
pub fn check_parameters(test: &StatisticalTest) -> Vec<ParameterProblem> {
    TestParameters::problems(name(test.test), &test.parameters, known(test.test))
        .into_iter()
        .map(|(parameter, error)| ParameterProblem {
            pointer: format!("/parameters/{parameter}"),
            message: error.to_string(),
        })
        .collect()
}

/// Returns the names of the parameters that a test accepts.
pub fn known(test: TestKind) -> &'static [&'static str] {
    match test {
        TestKind::MeanComparison | TestKind::Anova => &["quantity", "alpha"],
        TestKind::TTest => &["quantity", "alpha", "mu", "equal_variance", "paired"],
        TestKind::Correlation => &["quantity", "alpha", "with"],
        TestKind::Equivalence => &["quantity", "reference"],
        TestKind::Regression => &["quantity", "alpha", "x", "x_quantity", "x_instrument", "x_attribute"],
    }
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
