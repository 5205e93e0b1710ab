//! The statistical tests of the manifest's analysis section, run on the readings that were not excluded.
//!
//! Each test is a pure function in [`inquisitor_statistics::hypothesis`]. This module selects the
//! numbers: the quantity, the instruments and the pairs. A test that cannot be run is refused with a reason.
//! That never changes the verdict, because tests are supplementary and are not part of what the inquiry
//! asserts.

mod equivalence;
mod paired;
mod parameters;
mod sample;

use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::spec::{StatisticalTest, TestKind};
use inquisitor_model::finding::{TestConclusion, TestRefusal, TestResult};
use inquisitor_statistics::hypothesis::{
    TestFigures, anova, correlation, mean_comparison, regression, t_test,
};

use self::parameters::TestParameters;
use self::sample::Samples;
use crate::estimate::Estimated;
use crate::groups::Group;
use crate::requirements::Evidence;

/// The significance level of a test that does not specify `alpha`.
pub const DEFAULT_ALPHA: f64 = 0.05;

/// The maximum number of groups in a test. There is a limit because all pairs of groups are compared too.
pub const MAX_GROUPS: usize = 1000;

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
