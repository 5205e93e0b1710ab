//! The regularized incomplete beta function Iₓ(a, b).
//!
//! The continued fraction is that of DiDonato and Morris (1992, ACM Trans. Math. Softw. 18, 360–373). It is
//! written in λ = a y − b x, with y = 1 − x, and so stays accurate when a is in the millions and x is nearly
//! one.

use std::f64::consts::TAU;

use super::fraction;
use super::gamma::{ln_ratio, stirling_rest};

/// The value of the incomplete beta function at one point. The fields are logarithms, so that they do not
/// underflow during the search for a quantile.
pub(super) struct Incomplete {
    /// ln Iₓ(a, b).
    pub(super) ln_value: f64,
    /// ln (xᵃ yᵇ / B(a, b)). The factor inside the logarithm is the derivative of Iₓ(a, b) with respect to ln
    /// (x/y).
    pub(super) ln_factor: f64,
}

/// Evaluates the function for finite `a` and `b` above zero, at the x for which y/x equals `odds`. Passing
/// the odds keeps full precision for both x and y.
pub(super) fn incomplete(a: f64, b: f64, odds: f64) -> Incomplete {
    let (x, y) = (1.0 / (1.0 + odds), 1.0 / (1.0 + 1.0 / odds));
    let (sum, lambda) = (a + b, a * y - b * x);
    // Use Stirling's formula with its large terms cancelled algebraically, so that no precision is lost.
    let ln_factor = a * ln_ratio(x * sum / a, -lambda / a)
        + b * ln_ratio(y * sum / b, lambda / b)
        + 0.5 * libm::log(a / sum * b / TAU)
        + (stirling_rest(sum) - stirling_rest(a) - stirling_rest(b));
    // The fraction converges fast only for x < (a + 1)/(a + b + 2). Beyond that, Iₓ(a, b) = 1 − I_y(b, a).
    let ln_value = if lambda > x - y {
        (ln_factor - libm::log(divisor(a, b, x, lambda))).clamp(f64::NEG_INFINITY, 0.0)
    } else {
        libm::log1p(-(libm::exp(ln_factor) / divisor(b, a, y, -lambda)).clamp(0.0, 1.0))
    };
    Incomplete { ln_value, ln_factor }
}

/// Returns the ratio of xᵃ yᵇ / B(a, b) to Iₓ(a, b), evaluated as a continued fraction.
fn divisor(a: f64, b: f64, x: f64, lambda: f64) -> f64 {
    fraction::evaluate(a * (lambda + 1.0) / (a + 1.0), |m| {
        let below = a + (2.0 * m - 1.0);
        let shared = m * (b - m) * x / below;
        (
            (a + (m - 1.0)) * (a + b + (m - 1.0)) * shared * x / below,
            m + shared + (a + m) * (lambda + 1.0 + m * (2.0 - x)) / (below + 2.0),
        )
    })
}
