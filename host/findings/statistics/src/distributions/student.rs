//! Student's t distribution.

use std::f64::consts::PI;

use super::{AS_INFINITE, beta, is_valid, normal};

/// Above this t, the tail is computed as a pure power of t. The square of a much larger t would overflow.
const POWER_FROM: f64 = 1e100;
/// The maximum number of iterations of Newton's method. Typical arguments need one to four.
const MAX_STEPS: usize = 100;
/// Newton's method stops after a relative step smaller than this. The remaining error is then about the
/// step's square, which is below double precision.
const LAST_STEP: f64 = 1e-8;

/// The probability of a value above `t`.
pub(crate) fn tail(t: f64, degrees_of_freedom: f64) -> f64 {
    if t.is_nan() || !is_valid(degrees_of_freedom) {
        return f64::NAN;
    }
    if degrees_of_freedom >= AS_INFINITE {
        return normal::tail(t);
    }
    let beyond = 0.5 * libm::exp(ln_both_tails(t.abs(), degrees_of_freedom).0);
    if t < 0.0 { 1.0 - beyond } else { beyond }
}

/// The value that is not exceeded with this probability.
pub(crate) fn quantile(probability: f64, degrees_of_freedom: f64) -> f64 {
    if !is_valid(degrees_of_freedom) {
        return f64::NAN;
    }
    let z = normal::quantile(probability);
    if degrees_of_freedom >= AS_INFINITE || z == 0.0 || !z.is_finite() {
        return z;
    }
    let target = libm::log(2.0 * probability.min(1.0 - probability));
    let mut t = first_guess(z.abs(), target, degrees_of_freedom);
    // The logarithm of the two-sided tail probability is concave in ln t, so Newton's method converges when
    // it is applied to these logarithms.
    for _ in 0..MAX_STEPS {
        if !t.is_finite() {
            break;
        }
        let (value, slope) = ln_both_tails(t, degrees_of_freedom);
        let step = (target - value) / slope;
        t *= libm::exp(step);
        if step.abs() < LAST_STEP {
            break;
        }
    }
    t.copysign(z)
}

/// Returns ln P(|T| > `t`) and its derivative with respect to ln t.
fn ln_both_tails(t: f64, nu: f64) -> (f64, f64) {
    if t > POWER_FROM {
        return (ln_both_tails(POWER_FROM, nu).0 - nu * libm::log(t / POWER_FROM), -nu);
    }
    let at = beta::incomplete(nu / 2.0, 0.5, t * t / nu);
    (at.ln_value, -2.0 * libm::exp(at.ln_factor - at.ln_value))
}

/// Returns an approximation of the t for which ln P(|T| > t) equals `target`. `z` is the corresponding value
/// for the normal distribution.
fn first_guess(z: f64, target: f64, nu: f64) -> f64 {
    let s = z * z;
    if nu >= 0.5 && s < 2.0 * nu {
        // The expansion in 1/ν, Abramowitz and Stegun 26.7.5.
        let terms = [
            (s + 1.0) / 4.0,
            ((5.0 * s + 16.0) * s + 3.0) / 96.0,
            (((3.0 * s + 19.0) * s + 17.0) * s - 15.0) / 384.0,
            ((((79.0 * s + 776.0) * s + 1482.0) * s - 1920.0) * s - 945.0) / 92_160.0,
        ];
        return z * (1.0 + terms.iter().rev().fold(0.0, |sum, term| (sum + term) / nu));
    }
    // For large t, the two tails together are (√ν / t)^ν / (a B(a, ½)) with a = ν/2.
    let a = nu / 2.0;
    let ln_divisor = libm::lgamma(a + 1.0) - libm::lgamma(a + 0.5) + 0.5 * libm::log(PI);
    libm::exp(0.5 * libm::log(nu) - (target + ln_divisor) / nu)
}
