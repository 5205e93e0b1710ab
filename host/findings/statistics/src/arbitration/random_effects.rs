//! Random effects: every instrument has a bias of its own, drawn from a common distribution.
//!
//! The weights include τ², the variance between instruments: wᵢ ∝ 1 / (uᵢ² + τ²). τ² is estimated
//! - by the method of Mandel and Paule, as the value for which Σ (xᵢ − x̂)² / (uᵢ² + τ²) = n − 1 (R. C. Paule
//!   and J. Mandel 1982, "Consensus values and weighting factors", J. Res. Natl. Bur. Stand. 87, 377–385), or
//! - by the method of DerSimonian and Laird, from Cochran's Q (1986, "Meta-analysis in clinical trials",
//!   Controlled Clinical Trials 7, 177–188).
//!
//! The uncertainty is that of Hartung and Knapp, √(Σ wᵢ (xᵢ − x̂)² / (n − 1)), with n − 1 degrees of freedom,
//! and never less than (Σ 1 / (uᵢ² + τ²))^(−1/2) (J. Hartung and G. Knapp 2001, "A refined method for the
//! meta-analysis of controlled clinical trials with binary outcome", Statist. Med. 20, 3875–3889; the bound
//! of C. Röver and others 2015, BMC Med. Res. Methodol. 15, 99). When there are few instruments and they
//! disagree, only this uncertainty achieves its stated confidence level.

use inquisitor_manifest::spec::Method;

use super::{Combined, Input, Refusal, equal, heterogeneity, precisions, scattered, weighted};
use crate::arithmetic::{self, Squared, count};

/// The maximum number of Newton iterations for τ². Each iteration doubles the number of correct digits, so a
/// handful is enough.
const MAX_STEPS: usize = 50;

/// Combines two or more inputs by the method of Mandel and Paule.
///
/// # Errors
/// If no uncertainty can be derived from the inputs.
pub fn mandel_paule(inputs: &[Input]) -> Result<Combined, Refusal> {
    if inputs.iter().any(|input| input.weighing().is_none()) {
        // If an uncertainty is missing, the weights depend only on τ², so they are all equal.
        return combine(inputs, &equal(inputs.len()), 0.0);
    }
    let between = between(inputs);
    let weights = precisions(inputs, between).unwrap_or_else(|| equal(inputs.len()));
    combine(inputs, &weights, internal(inputs, between))
}

/// Combines two or more inputs by the method of DerSimonian and Laird.
///
/// # Errors
/// When an input has no uncertainty above zero.
pub fn dersimonian_laird(inputs: &[Input]) -> Result<Combined, Refusal> {
    let needs = || Refusal::UncertaintyNeeded { method: Method::DersimonianLaird };
    let between = heterogeneity::between(inputs).ok_or_else(needs)?.tau_squared.sqrt();
    let weights = precisions(inputs, between).ok_or_else(needs)?;
    combine(inputs, &weights, internal(inputs, between))
}

fn combine(inputs: &[Input], weights: &[f64], internal: f64) -> Result<Combined, Refusal> {
    let value = weighted(inputs, weights);
    let mut uncertainty = scattered(inputs, weights, value);
    uncertainty.standard = uncertainty.standard.max(internal);
    if uncertainty.standard == 0.0 && inputs.iter().any(|input| !input.states_accuracy) {
        return Err(Refusal::NoUncertainty);
    }
    Ok(Combined { value, uncertainty, interval: None, weights: weights.to_vec() })
}

/// Returns the internal uncertainty of the weighted mean, (Σ 1 / (uᵢ² + τ²))^(−1/2), where τ is `between`.
fn internal(inputs: &[Input], between: f64) -> f64 {
    let totals = || inputs.iter().filter_map(Input::weighing).map(|u| libm::hypot(u, between));
    let smallest = totals().fold(f64::INFINITY, f64::min);
    smallest / arithmetic::sum(totals().map(|u| (smallest / u).squared())).sqrt()
}

/// Estimates τ by the method of Mandel and Paule. Returns zero if the inputs agree better than their
/// uncertainties predict.
///
/// Q(τ²) = Σ (xᵢ − x̂)² / (uᵢ² + τ²) falls as τ² grows. 1 / Q is concave, because it is the harmonic mean of
/// straight lines, one for each contrast between inputs. Newton's method on 1 / Q therefore approaches the
/// root from zero and never overshoots it. Compare R. DerSimonian and R. Kacker 2007, Contemp. Clin. Trials
/// 28, 105–114, who apply the method to Q itself.
pub(super) fn between(inputs: &[Input]) -> f64 {
    let values = || inputs.iter().map(|input| input.value);
    let lowest = values().fold(f64::INFINITY, f64::min);
    let range = values().fold(f64::NEG_INFINITY, f64::max) - lowest;
    if range == 0.0 || !range.is_finite() {
        return 0.0;
    }
    // Divide by the range, so that squares neither overflow nor underflow. An uncertainty below the
    // floating-point precision of the range does not affect the result.
    let scaled = || {
        inputs.iter().map(|input| {
            let u = input.weighing().unwrap_or_default() / range;
            ((input.value - lowest) / range, (u * u).max(f64::EPSILON * f64::EPSILON))
        })
    };
    let free = count(inputs.len() - 1);
    let mut squared = 0.0;
    for _ in 0..MAX_STEPS {
        let mut total = 0.0;
        let mut first = 0.0;
        for (x, variance) in scaled() {
            total += 1.0 / (variance + squared);
            first += x / (variance + squared);
        }
        let mean = first / total;
        let mut q = 0.0;
        let mut slope = 0.0;
        for (x, variance) in scaled() {
            let part = (x - mean) / (variance + squared);
            q += part * (x - mean);
            slope += part * part;
        }
        let step = q * (q / free - 1.0) / slope;
        if step.is_nan() || step <= f64::EPSILON * squared {
            break;
        }
        squared += step;
    }
    range * squared.sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Thirteen trials of the BCG vaccine (Colditz and others 1994, JAMA 271, 698–702): cases and non-cases among
    /// the vaccinated, then among the others.
    const BCG: [[f64; 4]; 13] = [
        [4.0, 119.0, 11.0, 128.0],
        [6.0, 300.0, 29.0, 274.0],
        [3.0, 228.0, 11.0, 209.0],
        [62.0, 13536.0, 248.0, 12619.0],
        [33.0, 5036.0, 47.0, 5761.0],
        [180.0, 1361.0, 372.0, 1079.0],
        [8.0, 2537.0, 10.0, 619.0],
        [505.0, 87886.0, 499.0, 87892.0],
        [29.0, 7470.0, 45.0, 7232.0],
        [17.0, 1699.0, 65.0, 1600.0],
        [186.0, 50448.0, 141.0, 27197.0],
        [5.0, 2493.0, 3.0, 2338.0],
        [27.0, 16886.0, 29.0, 17825.0],
    ];

    fn log_risk_ratios() -> Vec<Input> {
        BCG.iter()
            .map(|[a, b, c, d]| {
                let value = ((a / (a + b)) / (c / (c + d))).ln();
                let variance = 1.0 / a - 1.0 / (a + b) + 1.0 / c - 1.0 / (c + d);
                Input::stated(value, variance.sqrt())
            })
            .collect()
    }

    #[test]
    fn trials_of_the_bcg_vaccine() {
        // Published for these data: log risk ratio −0.7141 with standard error 0.1787, τ² = 0.3088, Q = 152.2330,
        // I² = 92.12 % (Viechtbauer 2010, J. Statist. Software 36(3), for the DerSimonian–Laird estimator).
        let inputs = log_risk_ratios();
        let combined = dersimonian_laird(&inputs).unwrap();
        assert!((combined.value + 0.7141).abs() < 5e-5, "{}", combined.value);
        let between = heterogeneity::between(&inputs).unwrap();
        assert!((internal(&inputs, between.tau_squared.sqrt()) - 0.1787).abs() < 5e-5);
        assert!(combined.uncertainty.standard >= 0.1787);
        assert!((between.q - 152.2330).abs() < 5e-5, "{}", between.q);
        assert!((between.tau_squared - 0.3088).abs() < 5e-5, "{}", between.tau_squared);
        assert!((between.i_squared - 0.9212).abs() < 5e-5, "{}", between.i_squared);
        assert!(between.p_value < 1e-20);
        // For the same data, the Paule–Mandel estimator gives τ² = 0.3181.
        assert!(
            (super::between(&inputs).powi(2) - 0.3181).abs() < 5e-5,
            "{}",
            super::between(&inputs).powi(2)
        );
    }

    #[test]
    fn values_alone_have_their_scatter() {
        let combined = mandel_paule(&[1.0, 2.0, 3.0].map(Input::bare)).unwrap();
        assert!((combined.uncertainty.standard - 1.0 / 3.0_f64.sqrt()).abs() < 1e-12);
        assert_eq!(combined.uncertainty.degrees_of_freedom, 2.0);
        assert_eq!(mandel_paule(&[5.0, 5.0].map(Input::bare)), Err(Refusal::NoUncertainty));
    }

    #[test]
    fn an_unknown_uncertainty_is_refused_where_it_weighs() {
        let inputs = [Input::stated(1.0, 0.1), Input::bare(2.0)];
        assert_eq!(
            dersimonian_laird(&inputs),
            Err(Refusal::UncertaintyNeeded { method: Method::DersimonianLaird })
        );
    }
}
