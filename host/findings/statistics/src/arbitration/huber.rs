//! Huber's M-estimate of location: a mean in which distant values count less.
//!
//! P. J. Huber 1964, "Robust estimation of a location parameter", Ann. Math. Statist. 35, 73–101. The
//! estimate T solves Σ ψ((xᵢ − T)/s) = 0, with ψ(r) = max(−k, min(k, r)) and k = 1.345 (95 % efficiency for
//! normal errors). The scale s is fixed beforehand from the median absolute deviation
//! ([`arithmetic::robust_deviation`]). The equation is solved by iteratively reweighted means with wᵢ =
//! min(1, k/|rᵢ|), starting from the median. The uncertainties of the inputs are not used as weights, because
//! a dishonest instrument could claim a small uncertainty.
//!
//! The uncertainty of the estimate is the wider of two values: the propagated uncertainty (GUM 5.1.2, if all
//! input uncertainties are known), and the robust scatter about the estimate.

use super::median::robust_scatter;
use super::{Combined, Input, Refusal, at_least, normalized, propagated, weighted};
use crate::arithmetic;

/// The tuning constant k, at which ψ stops growing, in units of the scale.
pub const K: f64 = 1.345;

/// The maximum number of iterations. Far fewer are needed in practice: each iteration multiplies the error by
/// at most the share of inputs beyond k, which is below one half.
const MAX_ITERATIONS: usize = 200;

/// Combines two or more inputs.
///
/// # Errors
/// If no uncertainty can be derived from the inputs.
pub fn combine(inputs: &[Input]) -> Result<Combined, Refusal> {
    combine_with(inputs, K)
}

/// Like [`combine()`], but with another tuning constant `k`, which must be above zero.
///
/// # Errors
/// As for [`combine()`].
pub fn combine_with(inputs: &[Input], k: f64) -> Result<Combined, Refusal> {
    let values: Vec<f64> = inputs.iter().map(|input| input.value).collect();
    let start = arithmetic::median(&values).ok_or(Refusal::Nothing)?;
    let scale = arithmetic::robust_deviation(&values, start);
    let (value, raw) =
        if scale > 0.0 { solve(inputs, start, scale, k) } else { (start, vec![1.0; inputs.len()]) };
    let weights = normalized(&raw);
    let uncertainty = at_least(propagated(inputs, &weights), robust_scatter(&values, value, 1.0))?;
    Ok(Combined { value, uncertainty, interval: None, weights })
}

fn solve(inputs: &[Input], start: f64, scale: f64, k: f64) -> (f64, Vec<f64>) {
    let reweigh = |center: f64| -> Vec<f64> {
        inputs
            .iter()
            .map(|input| {
                let r = ((input.value - center) / scale).abs();
                if r <= k { 1.0 } else { k / r }
            })
            .collect()
    };
    let mut center = start;
    let mut weights = reweigh(center);
    for _ in 0..MAX_ITERATIONS {
        let next = weighted(inputs, &normalized(&weights));
        let moved = (next - center).abs();
        center = next;
        weights = reweigh(center);
        if moved <= 1e-13 * scale {
            break;
        }
    }
    (center, weights)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn inputs(values: &[f64]) -> Vec<Input> {
        values.iter().copied().map(Input::bare).collect()
    }

    /// Copper in wholemeal flour, 24 determinations in µg/g (Analytical Methods Committee 1989, "Robust statistics:
    /// how not to reject outliers", Analyst 114, 1693–1697).
    const COPPER: [f64; 24] = [
        2.2, 2.2, 2.4, 2.4, 2.5, 2.7, 2.8, 2.9, 3.03, 3.03, 3.1, 3.37, 3.4, 3.4, 3.4, 3.5, 3.6, 3.7, 3.7,
        3.7, 3.7, 3.77, 5.28, 28.95,
    ];

    #[test]
    fn copper_in_flour() {
        // Venables and Ripley ("Modern applied statistics with S", section 5.5) give 3.2067 for k = 1.5 and a
        // scale from the median absolute deviation. The plain mean of the data is 4.28.
        let combined = combine_with(&inputs(&COPPER), 1.5).unwrap();
        assert!((combined.value - 3.206_724).abs() < 5e-7, "{}", combined.value);
        assert!(combined.uncertainty.standard < 0.2, "{combined:?}");
    }

    #[test]
    fn without_outliers_it_is_the_mean() {
        let combined = combine(&inputs(&[1.0, 2.0, 3.0, 4.0])).unwrap();
        assert!((combined.value - 2.5).abs() < 1e-12);
        assert_eq!(combined.weights, vec![0.25; 4]);
    }

    #[test]
    fn a_liar_moves_it_only_so_far() {
        let near = combine(&inputs(&[1.0, 1.1, 0.9, 1.05, 1e3])).unwrap();
        let far = combine(&inputs(&[1.0, 1.1, 0.9, 1.05, 1e9])).unwrap();
        assert!((near.value - far.value).abs() < 1e-6);
        assert!(far.value < 1.1);
    }
}
