//! Degrees of equivalence: how far each instrument lies from the consensus, or from a reference instrument.
//!
//! The results are the difference d ± U(d) at 95 % coverage, and E_n = |d| / U(d). An instrument agrees if
//! its E_n is at most 1 (M. G. Cox 2002, "The evaluation of key comparison data", Metrologia 39, 589–595; ISO
//! 13528).

use inquisitor_model::finding::{Contribution, TestConclusion, TestRefusal};
use inquisitor_statistics::arbitration::Input;
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_statistics::hypothesis::TestFigures;

use crate::estimate::Estimated;

/// Compares each instrument of an estimate with the estimate, or with the instrument `reference` if one is
/// given. If `only` is not empty, only the instruments in it are compared.
///
/// # Errors
/// When fewer than two instruments measured the quantity, `reference` did not measure it, or an instrument
/// states no accuracy.
pub(super) fn compare(
    estimated: &Estimated,
    reference: Option<&str>,
    only: &[String],
) -> Result<TestFigures, TestRefusal> {
    let all = || estimated.estimate.contributions.iter().zip(&estimated.inputs);
    if all().len() < 2 {
        return Err(TestRefusal::SingleInstrument);
    }
    let reference = reference
        .map(|id| {
            all()
                .find(|(one, _)| one.instrument == id)
                .ok_or_else(|| TestRefusal::ReferenceWithoutReadings { instrument: id.to_owned() })
        })
        .transpose()?;
    if let Some((one, _)) = all().find(|(one, _)| !one.states_accuracy) {
        return Err(TestRefusal::NoAccuracy { instrument: one.instrument.clone() });
    }
    let mut figures = Vec::with_capacity(3 * all().len());
    let mut not_equivalent = Vec::new();
    for (one, input) in all() {
        let id = &one.instrument;
        let is_reference = reference.is_some_and(|(reference, _)| reference.instrument == *id);
        if is_reference || !(only.is_empty() || only.contains(id)) {
            continue;
        }
        let (difference, expanded) = match reference {
            Some((_, reference)) => between(input, reference),
            None => from_consensus(one),
        }
        .ok_or_else(|| TestRefusal::NoUncertainty { instrument: id.clone() })?;
        let score = if difference == 0.0 { 0.0 } else { difference.abs() / expanded };
        figures.extend([
            (format!("d({id})"), difference),
            (format!("U({id})"), expanded),
            (format!("En({id})"), score),
        ]);
        if score > 1.0 {
            not_equivalent.push(id.clone());
        }
    }
    let reference = reference.map(|(reference, _)| reference.instrument.clone());
    Ok(TestFigures { figures, conclusion: TestConclusion::Equivalence { reference, not_equivalent } })
}

fn from_consensus(one: &Contribution) -> Option<(f64, f64)> {
    Some((one.difference, one.difference_uncertainty?))
}

/// Returns the difference between two instruments, and the expanded uncertainty of that difference. Errors
/// that both instruments share cancel out.
fn between(one: &Input, reference: &Input) -> Option<(f64, f64)> {
    let shared = match (one.shared, reference.shared) {
        (Some((a, x)), Some((b, y))) if a == b => (x - y).abs(),
        (x, y) => libm::hypot(x.map_or(0.0, |(_, x)| x), y.map_or(0.0, |(_, y)| y)),
    };
    let uncertainty = one.uncertainty?.and(reference.uncertainty?).and(Uncertainty::known(shared));
    Some((one.value - reference.value, uncertainty.expanded()))
}
