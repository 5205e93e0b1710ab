//! Weighted mean: by inverse variance, or by confidence if uncertainties are missing.
//!
//! If every input has an uncertainty above zero, wᵢ = uᵢ⁻² / Σ uⱼ⁻² and x̂ = Σ wᵢ xᵢ, which is the
//! combination of least variance. The uncertainty of x̂ is the wider of the propagated uncertainty (GUM
//! 5.1.2) and the external uncertainty. The external uncertainty is the propagated uncertainty times the
//! Birge ratio, with n − 1 degrees of freedom (R. T. Birge 1932, "The calculation of errors by the method of
//! least squares", Phys. Rev. 40, 207–227).
//!
//! Inverse variance would ignore an input without an uncertainty, and would give all weight to an input that
//! claims zero. In both cases the inputs are weighted by their confidence instead, wᵢ = cᵢ / Σ cⱼ. If every
//! confidence is zero, the weights are equal.

use super::{Combined, Input, Refusal, at_least, normalized, precisions, propagated, scattered, weighted};
use crate::arithmetic::{self, Squared, count};
use crate::coverage::Uncertainty;

/// Combines two or more inputs.
///
/// # Errors
/// If no uncertainty can be derived from the inputs.
pub fn combine(inputs: &[Input]) -> Result<Combined, Refusal> {
    let by_variance = precisions(inputs, 0.0);
    let (weights, scatter) = match by_variance {
        Some(weights) => {
            let scatter = scattered(inputs, &weights, weighted(inputs, &weights));
            (weights, scatter)
        }
        None => {
            let weights = normalized(&inputs.iter().map(|input| input.confidence).collect::<Vec<_>>());
            let scatter = by_confidence(inputs, &weights)?;
            (weights, scatter)
        }
    };
    Ok(Combined {
        value: weighted(inputs, &weights),
        uncertainty: at_least(propagated(inputs, &weights), scatter)?,
        interval: None,
        weights,
    })
}

/// Returns the Type A uncertainty of a weighted mean of values from one population: s²(x̂) = Σwᵢ² · Σwᵢ (xᵢ −
/// x̂)² / (1 − Σwᵢ²). For equal weights this is s²/n (GUM 4.2.3).
fn by_confidence(inputs: &[Input], weights: &[f64]) -> Result<Uncertainty, Refusal> {
    let concentration = arithmetic::sum(weights.iter().map(|w| w * w));
    if concentration > 1.0 - 1e-12 {
        // If one input has all the weight, there is no scatter from which to estimate the uncertainty.
        return Err(Refusal::NoUncertainty);
    }
    let value = weighted(inputs, weights);
    let spread = arithmetic::sum(inputs.iter().zip(weights).map(|(i, w)| w * (i.value - value).squared()));
    Ok(Uncertainty {
        standard: (concentration * spread / (1.0 - concentration)).sqrt(),
        degrees_of_freedom: count(inputs.len() - 1),
    })
}
