//! Tails and quantiles of the normal, Student's t, F and χ² distributions.
//!
//! The functions use only `libm` and the arithmetic that IEEE 754 specifies exactly, so their results are
//! bit-identical on every machine. Degrees of freedom may be fractional. An argument that is NaN or out of
//! range gives NaN. Every loop has an iteration limit.

mod beta;
mod fraction;
mod gamma;
pub(crate) mod normal;
pub(crate) mod student;

/// The number of degrees of freedom from which they are treated as infinite. From this number on, a
/// distribution equals its limiting form to double precision.
const AS_INFINITE: f64 = 1e22;

/// The probability that χ² exceeds `x`.
pub(crate) fn chi_squared_tail(x: f64, degrees_of_freedom: f64) -> f64 {
    if x.is_nan() || !is_valid(degrees_of_freedom) {
        return f64::NAN;
    }
    gamma::tails(degrees_of_freedom / 2.0, x / 2.0).upper
}

/// The probability that F, with these degrees of freedom of its numerator and denominator, exceeds `f`.
pub(crate) fn fisher_tail(f: f64, numerator: f64, denominator: f64) -> f64 {
    if f.is_nan() || !is_valid(numerator) || !is_valid(denominator) {
        return f64::NAN;
    }
    if f <= 0.0 {
        return 1.0;
    }
    match (numerator >= AS_INFINITE, denominator >= AS_INFINITE) {
        (true, true) => f64::from(u8::from(f < 1.0)),
        (false, true) => chi_squared_tail(f * numerator, numerator),
        (true, false) => gamma::tails(denominator / 2.0, denominator / 2.0 / f).lower,
        (false, false) => {
            let odds = numerator / denominator * f;
            libm::exp(beta::incomplete(denominator / 2.0, numerator / 2.0, odds).ln_value)
        }
    }
}

/// Whether a distribution can have these degrees of freedom.
pub(crate) fn is_valid(degrees_of_freedom: f64) -> bool {
    degrees_of_freedom > 0.0
}

#[cfg(test)]
mod tests;
