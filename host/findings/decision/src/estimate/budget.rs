//! The breakdown of an estimate: the contribution of each instrument, and the uncertainty budget.

use inquisitor_model::finding::{BudgetLine, BudgetSource, Contribution, Source};
use inquisitor_statistics::arbitration::{self, Combined, Input};
use inquisitor_statistics::arithmetic::{self, Squared};
use inquisitor_statistics::budget::budget_line;
use inquisitor_statistics::coverage::Uncertainty;

use super::estimator::{Errors, Estimator};
use crate::trace::Trace;

/// The maximum number of instruments that an uncertainty budget lists individually.
const MAX_BUDGET: usize = 20;

impl Estimator<'_, '_> {
    pub(super) fn contributions(
        &self,
        traces: &[Trace<'_>],
        inputs: &[Input],
        combined: &Combined,
    ) -> Vec<Contribution> {
        let differences = arbitration::differences(inputs, combined);
        traces
            .iter()
            .zip(inputs)
            .zip(combined.weights.iter().zip(differences))
            .map(|((trace, input), (weight, difference))| {
                let shared = Uncertainty::known(input.shared.map_or(0.0, |(_, shared)| shared));
                let own = input.uncertainty.map(|own| own.and(shared));
                let is_compared = inputs.len() > 1 && input.uncertainty.is_some();
                let score = difference.score();
                Contribution {
                    instrument: self.table.instruments[trace.instrument as usize].to_owned(),
                    value: input.value,
                    standard_uncertainty: own.map(|own| own.standard),
                    expanded_uncertainty: own.map(Uncertainty::expanded),
                    states_accuracy: input.states_accuracy,
                    weight: *weight,
                    readings: trace.points().len(),
                    difference: difference.value,
                    difference_uncertainty: is_compared.then(|| difference.uncertainty.expanded()),
                    score: is_compared.then_some(score).filter(|score| score.is_finite()),
                    agrees: !is_compared || score <= 1.0,
                }
            })
            .collect()
    }

    pub(super) fn budget(
        &self,
        traces: &[Trace<'_>],
        errors: &[Errors],
        inputs: &[Input],
        combined: &Combined,
        rounding: f64,
    ) -> Vec<BudgetLine> {
        let mut lines = Vec::new();
        let weights = &combined.weights;
        for (((trace, errors), input), weight) in traces.iter().zip(errors).zip(inputs).zip(weights) {
            let id = self.table.instruments[trace.instrument as usize];
            let stated = errors.stated.unwrap_or(0.0);
            lines.push(budget_line(
                BudgetSource::Accuracy { instrument: id.to_owned() },
                Source::Other,
                Uncertainty::known(weight * stated),
            ));
            if let Some(own) = input.uncertainty {
                let scatter = (own.standard.squared() - stated.squared()).max(0.0).sqrt();
                // Recover the scatter's degrees of freedom by solving the Welch–Satterthwaite formula. This
                // is possible because the scatter is the only component with finite degrees of freedom.
                let share = if own.standard > 0.0 { scatter / own.standard } else { 0.0 };
                let degrees_of_freedom = own.degrees_of_freedom * share.squared().squared();
                let scatter = Uncertainty { standard: weight * scatter, degrees_of_freedom };
                let source = BudgetSource::Scatter { instrument: id.to_owned() };
                lines.push(budget_line(source, Source::Readings, scatter));
            }
        }
        if lines.len() > 2 * MAX_BUDGET {
            let others =
                lines.drain(2 * MAX_BUDGET..).map(|line| Uncertainty::known(line.standard_uncertainty));
            let others = Uncertainty::combined(others);
            lines.push(budget_line(BudgetSource::OtherInstruments, Source::Other, others));
        }
        let of_instruments = lines.len();
        for (reference, name) in (0..).zip(&self.calibrations.references) {
            let part = inputs.iter().zip(weights).filter_map(|(input, weight)| {
                input.shared.filter(|(of, _)| *of == reference).map(|(_, shared)| weight * shared)
            });
            let part = Uncertainty::known(arithmetic::sum(part));
            let source = BudgetSource::Reference { name: (*name).to_owned() };
            lines.push(budget_line(source, Source::Other, part));
        }
        let unexplained = |lines: &[BudgetLine]| {
            combined.uncertainty.standard.squared()
                - arithmetic::sum(lines.iter().map(|line| line.standard_uncertainty.squared()))
        };
        if unexplained(&lines) < -1e-9 * combined.uncertainty.standard.squared() {
            // With few instruments, the scatter between them gave the wider interval and replaced their own
            // uncertainties. Remove the lines for those uncertainties.
            lines.drain(..of_instruments);
        }
        let rest = unexplained(&lines).max(0.0).sqrt();
        if rest > 1e-6 * combined.uncertainty.standard && inputs.len() > 1 {
            let rest = Uncertainty { standard: rest, ..combined.uncertainty };
            lines.push(budget_line(BudgetSource::DifferencesBetweenInstruments, Source::Readings, rest));
        }
        let rounded = with_rounding(combined.uncertainty, rounding).standard;
        if rounded > combined.uncertainty.standard {
            let rest = (rounded.squared() - combined.uncertainty.standard.squared()).sqrt();
            lines.push(budget_line(BudgetSource::DisplayStep, Source::Other, Uncertainty::known(rest)));
        }
        lines
    }
}

/// Widens an uncertainty to at least the display's rounding uncertainty. An uncertainty of zero stays zero.
pub(super) fn with_rounding(uncertainty: Uncertainty, rounding: f64) -> Uncertainty {
    if uncertainty.standard > 0.0 { uncertainty.wider(Uncertainty::known(rounding)) } else { uncertainty }
}
