//! How well instruments agree: Cochran's Q and the statistics derived from it.
//!
//! W. G. Cochran 1954, "The combination of estimates from different experiments", Biometrics 10, 101–129. With
//! wᵢ = uᵢ⁻² and the inverse-variance mean x̂, Q = Σ wᵢ (xᵢ − x̂)² follows χ² with n − 1 degrees of freedom if the
//! instruments agree within their uncertainties. I² = max(0, (Q − ν)/Q) after Higgins and Thompson 2002, Statist. Med.
//! 21, 1539–1558.

use inquisitor_model::finding::Heterogeneity;

use super::{Input, normalized, weighted};
use crate::arithmetic::{self, Squared, count};
use crate::distributions::chi_squared_tail;

/// Measures how well the inputs agree. Returns `None` if there are fewer than two inputs, or if any input
/// lacks a positive uncertainty.
pub fn between(inputs: &[Input]) -> Option<Heterogeneity> {
    if inputs.len() < 2 {
        return None;
    }
    let uncertainties = inputs.iter().map(Input::weighing).collect::<Option<Vec<f64>>>()?;
    let smallest = uncertainties.iter().copied().fold(f64::INFINITY, f64::min);
    let precisions: Vec<f64> = uncertainties.iter().map(|u| (smallest / u).squared()).collect();
    let value = weighted(inputs, &normalized(&precisions));
    let q = arithmetic::sum(
        inputs.iter().zip(&uncertainties).map(|(input, u)| ((input.value - value) / u).squared()),
    );
    let degrees_of_freedom = inputs.len() - 1;
    let nu = count(degrees_of_freedom);
    let total = arithmetic::sum(precisions.iter().copied());
    let squares = arithmetic::sum(precisions.iter().map(|p| p * p));
    // The sums are in units of the smallest variance, so the result is scaled back here.
    let tau_squared = ((q - nu) / (total - squares / total)).max(0.0) * smallest * smallest;
    let between = Heterogeneity {
        q,
        degrees_of_freedom,
        p_value: chi_squared_tail(q, nu),
        i_squared: if q > nu { (q - nu) / q } else { 0.0 },
        tau_squared,
        tau_squared_by: None,
        tau_squared_by_detail: None,
        birge_ratio: (q / nu).sqrt(),
    };
    let finite = [between.q, between.p_value, between.i_squared, between.tau_squared, between.birge_ratio]
        .iter()
        .all(|figure| figure.is_finite());
    finite.then_some(between)
}
