//! The regularized incomplete gamma functions P and Q.

use std::f64::consts::TAU;

use super::fraction::{self, MAX_TERMS};

/// P(a, x) and Q(a, x), whose sum is one. Both are stored, so that a small value keeps its precision.
pub(super) struct Tails {
    pub(super) lower: f64,
    pub(super) upper: f64,
}

/// Returns P(a, x) and Q(a, x). `a` must be above zero.
pub(super) fn tails(a: f64, x: f64) -> Tails {
    if x == f64::INFINITY {
        return Tails { lower: 1.0, upper: 0.0 };
    }
    if x <= 0.0 || a == f64::INFINITY {
        return Tails { lower: 0.0, upper: 1.0 };
    }
    // Compute the factor xᵃ e⁻ˣ / Γ(a), with the large terms of Stirling's formula cancelled algebraically.
    let excess = x - a;
    let exponent = a * ln_ratio(x / a, excess / a) - excess - stirling_rest(a);
    let factor = libm::exp(exponent + 0.5 * libm::log(a / TAU));
    if excess < 1.0 {
        let lower = (factor * series(a, x)).clamp(0.0, 1.0);
        Tails { lower, upper: 1.0 - lower }
    } else if factor == 0.0 {
        Tails { lower: 1.0, upper: 0.0 }
    } else {
        let upper = factor / fraction::evaluate(excess + 1.0, |m| (m * (a - m), excess + 1.0 + 2.0 * m));
        Tails { lower: 1.0 - upper, upper }
    }
}

/// Sums the series Σ xᵐ / (a (a + 1) … (a + m)). Returns NaN if it does not converge.
fn series(a: f64, x: f64) -> f64 {
    let (mut term, mut sum) = (1.0, 1.0);
    for m in 1..MAX_TERMS {
        term *= x / (a + f64::from(m));
        if sum + term == sum {
            return sum / a;
        }
        sum += term;
    }
    f64::NAN
}

/// Returns the logarithm of a ratio. It is computed from the ratio itself or from its excess over one,
/// whichever is more precise.
pub(super) fn ln_ratio(ratio: f64, excess: f64) -> f64 {
    if excess.abs() < 0.5 { libm::log1p(excess) } else { libm::log(ratio.min(f64::MAX)) }
}

/// ln Γ(z) minus Stirling's approximation, (z − ½) ln z − z + ½ ln 2π.
pub(super) fn stirling_rest(z: f64) -> f64 {
    /// The coefficients of Stirling's series, B₂ₖ / (2k (2k − 1)), where B are the Bernoulli numbers. For z ≥
    /// 10, the first omitted term is below 10⁻¹⁶.
    const SERIES: [f64; 7] = [
        1.0 / 12.0,
        -1.0 / 360.0,
        1.0 / 1260.0,
        -1.0 / 1680.0,
        1.0 / 1188.0,
        -691.0 / 360_360.0,
        1.0 / 156.0,
    ];
    /// ½ ln 2π.
    const CONSTANT: f64 = 0.918_938_533_204_672_8;
    if z < 10.0 {
        return libm::lgamma(z) - (z - 0.5) * libm::log(z) + z - CONSTANT;
    }
    let step = 1.0 / (z * z);
    SERIES.iter().rev().fold(0.0, |sum, coefficient| sum * step + coefficient) / z
}
