//! The standard normal distribution.

use std::f64::consts::{FRAC_1_SQRT_2, TAU};

/// The number of iterations of Halley's method. The first guess has three correct digits, and each iteration
/// triples that number.
const STEPS: usize = 2;

/// The probability of a value above `x`.
pub(crate) fn tail(x: f64) -> f64 {
    0.5 * libm::erfc(x * FRAC_1_SQRT_2)
}

/// The probability of a value below `x`.
pub(crate) fn cdf(x: f64) -> f64 {
    tail(-x)
}

/// The value that is not exceeded with this probability.
pub(crate) fn quantile(probability: f64) -> f64 {
    if !(0.0..=1.0).contains(&probability) {
        return f64::NAN;
    }
    if probability < 0.5 { -exceeded_with(probability) } else { exceeded_with(1.0 - probability) }
}

/// Returns the value that is exceeded with probability `p`, for `p` from zero to one half.
fn exceeded_with(p: f64) -> f64 {
    if p == 0.0 {
        return f64::INFINITY;
    }
    if p == 0.5 {
        return 0.0;
    }
    // The first guess comes from Abramowitz and Stegun, formula 26.2.23.
    let s = (-2.0 * libm::log(p)).sqrt();
    let mut x = s
        - (2.515_517 + s * (0.802_853 + s * 0.010_328))
            / (1.0 + s * (1.432_788 + s * (0.189_269 + s * 0.001_308)));
    for _ in 0..STEPS {
        // Near the centre, `tail` is close to one half, and subtracting `p` from it loses precision. So use
        // `erf` there.
        let excess = if p > 0.25 { (0.5 - p) - 0.5 * libm::erf(x * FRAC_1_SQRT_2) } else { tail(x) - p };
        let step = excess / libm::exp(-0.5 * x * x) * TAU.sqrt();
        x += step / (1.0 - 0.5 * x * step);
    }
    x
}
