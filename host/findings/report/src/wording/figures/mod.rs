//! The wording of estimates, derived quantities, exclusions, belief and statistical tests.

mod belief;
mod derived;
mod estimate;
mod exclusion;
mod parameters;
mod statistics;

use inquisitor_model::finding::{BudgetLine, DerivedFinding, Estimate, Finding, TestResult};

pub use self::belief::{invalid_belief, withheld};
pub use self::derived::{derived_note, no_result};
pub use self::estimate::{EQUIVALENCE, no_estimate, no_interval, too_few_instruments};
use self::estimate::{budget_source, tau_squared_by};
pub use self::exclusion::{axiom, evaluation_error, not_applied, overdue_calibration, rule};
use self::statistics::{test_conclusion, test_refusal};
use crate::wording::reader::Reader;

/// Fills in the text fields of a newly computed finding's figures, such as its estimates. Each text is worded
/// from the matching `_detail` field.
pub fn fill(finding: &mut Finding) {
    for estimate in &mut finding.estimates {
        fill_estimate(estimate);
    }
    for undetermined in &mut finding.undetermined {
        if let Some(why) = &undetermined.reason_detail {
            undetermined.reason = no_estimate(why, Reader::STORED);
        }
    }
    for requirement in &mut finding.requirements {
        for subject in &mut requirement.subjects {
            fill_budget(&mut subject.budget);
        }
    }
    for derived in &mut finding.derived {
        fill_derived(derived);
    }
    fill_exclusions(finding);
    for test in &mut finding.tests {
        fill_test(test);
    }
}

fn fill_estimate(estimate: &mut Estimate) {
    if estimate.no_interval_detail.is_some() {
        estimate.no_interval = Some(no_interval(estimate.no_interval_detail, Reader::STORED));
    }
    if let Some(heterogeneity) = &mut estimate.heterogeneity
        && let Some(by) = heterogeneity.tau_squared_by_detail
    {
        heterogeneity.tau_squared_by = Some(tau_squared_by(by).to_owned());
    }
    fill_budget(&mut estimate.budget);
}

fn fill_budget(budget: &mut [BudgetLine]) {
    for line in budget {
        let Some(source) = &line.source_detail else { continue };
        line.source = budget_source(source);
        if line.share < 0.0 {
            line.source.push_str(" (subtracted)");
        }
    }
}

fn fill_derived(derived: &mut DerivedFinding) {
    if let Some(why) = &derived.refused_detail {
        derived.refused = Some(no_result(why, Reader::STORED));
    }
    let Some(result) = &mut derived.result else { return };
    if !result.notes_details.is_empty() {
        result.notes = result.notes_details.iter().map(derived_note).collect();
    }
    fill_budget(&mut result.budget);
}

fn fill_exclusions(finding: &mut Finding) {
    for count in &mut finding.exclusion_counts {
        if let Some(detail) = &count.rule_detail {
            count.rule = rule(detail, Reader::STORED);
        }
    }
    for exclusion in &mut finding.exclusions {
        let detail = match exclusion.axiom {
            None => exclusion.rule_detail.as_ref(),
            // The details of an axiom are stored only in `exclusion_counts`, so look them up there.
            axiom => {
                let count = finding.exclusion_counts.iter().find(|count| count.axiom == axiom);
                count.and_then(|count| count.rule_detail.as_ref())
            }
        };
        let Some(detail) = detail else { continue };
        let rule = rule(detail, Reader::STORED);
        exclusion.rule = match &exclusion.error_detail {
            Some(error) => format!("{rule}; could not be evaluated: {}", evaluation_error(error)),
            None => rule,
        };
    }
}

fn fill_test(test: &mut TestResult) {
    if let Some(refusal) = &test.refused_detail {
        let why = test_refusal(refusal);
        test.conclusion = format!("{} was not run: {why}", test.test);
        test.refused = Some(why);
    } else if let Some(conclusion) = &test.conclusion_detail {
        test.conclusion = test_conclusion(conclusion);
    }
}

#[cfg(test)]
mod tests;
