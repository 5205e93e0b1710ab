//! Coverage factors, which turn a standard uncertainty into an interval with a stated level of confidence.
//!
//! The factor is the quantile of Student's t for the effective degrees of freedom (GUM G.3 and G.4). The
//! effective degrees of freedom come from the Welch–Satterthwaite formula (GUM G.4.1, formula G.2b).
//! Components that are known from certificates or data sheets have infinite degrees of freedom.

use std::sync::LazyLock;

use crate::arithmetic::{Squared, Sum};
use crate::distributions::{normal, student};

/// Level of confidence of every expanded uncertainty.
pub const LEVEL: f64 = 0.95;

/// The number of degrees of freedom from which the normal distribution is used in place of Student's t. From
/// this number on, their quantiles match to six digits.
const NORMAL_FROM: f64 = 1e7;

/// Coverage factors for 0 to 128 degrees of freedom. They are cached, because the estimates of a time series
/// need the same few factors repeatedly.
static FACTORS: LazyLock<Vec<f64>> =
    LazyLock::new(|| (0..=128).map(|dof| quantile(1.0 - (1.0 - LEVEL) / 2.0, f64::from(dof))).collect());
/// The coverage factor for infinite degrees of freedom, which every stated accuracy has.
static NORMAL_FACTOR: LazyLock<f64> = LazyLock::new(|| quantile(1.0 - (1.0 - LEVEL) / 2.0, NORMAL_FROM));

/// Returns the coverage factor k for [`LEVEL`]. With less than half a degree of freedom nothing is known, so
/// the factor is infinite.
pub fn factor(degrees_of_freedom: f64) -> f64 {
    if degrees_of_freedom >= NORMAL_FROM {
        return *NORMAL_FACTOR;
    }
    if degrees_of_freedom.fract() == 0.0 && (0.0..=128.0).contains(&degrees_of_freedom) {
        // The cast is safe, because the range was just checked.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let index = degrees_of_freedom as usize;
        return FACTORS[index];
    }
    quantile(1.0 - (1.0 - LEVEL) / 2.0, degrees_of_freedom)
}

/// Returns the quantile of Student's t: the value that t stays below with the given probability.
pub fn quantile(probability: f64, degrees_of_freedom: f64) -> f64 {
    // With invalid or almost no degrees of freedom, nothing is known, so the quantile is infinite. The
    // quantiles for probabilities 0 and 1 are infinite too.
    if degrees_of_freedom.is_nan()
        || degrees_of_freedom < 0.5
        || !(f64::MIN_POSITIVE..1.0).contains(&probability)
    {
        return if probability < 0.5 { f64::NEG_INFINITY } else { f64::INFINITY };
    }
    if degrees_of_freedom >= NORMAL_FROM {
        return normal::quantile(probability);
    }
    student::quantile(probability, degrees_of_freedom)
}

/// The probability that Student's t exceeds `x`.
pub fn tail(x: f64, degrees_of_freedom: f64) -> f64 {
    if x.is_infinite() {
        return f64::from(u8::from(x < 0.0));
    }
    if x.is_nan() || degrees_of_freedom.is_nan() {
        return 0.5;
    }
    if degrees_of_freedom >= NORMAL_FROM {
        return normal::tail(x);
    }
    student::tail(x, degrees_of_freedom.max(0.5))
}

/// A standard uncertainty with its degrees of freedom.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Uncertainty {
    /// Standard uncertainty (k = 1), zero or more.
    pub standard: f64,
    /// Effective degrees of freedom, above zero; infinite if the uncertainty itself counts as exactly known.
    pub degrees_of_freedom: f64,
}

impl Uncertainty {
    /// No uncertainty at all.
    pub const NONE: Self = Self { standard: 0.0, degrees_of_freedom: f64::INFINITY };

    /// Creates an uncertainty that is known from a data sheet or a certificate (Type B, GUM 4.3).
    pub fn known(standard: f64) -> Self {
        Self { standard, degrees_of_freedom: f64::INFINITY }
    }

    /// Combines independent components. The standard uncertainty is u = √Σuᵢ², and the degrees of freedom are
    /// ν = u⁴ / Σ(uᵢ⁴/νᵢ).
    pub fn combined(components: impl IntoIterator<Item = Self>) -> Self {
        let components: Vec<Self> =
            components.into_iter().filter(|component| component.standard > 0.0).collect();
        // Divide by the largest component, so that the squares neither overflow nor underflow.
        let largest = components.iter().map(|component| component.standard).fold(0.0, f64::max);
        if largest == 0.0 || !largest.is_finite() {
            return Self { standard: largest, degrees_of_freedom: f64::INFINITY };
        }
        let mut squares = Sum::new();
        let mut fourths = Sum::new();
        for component in &components {
            let square = (component.standard / largest).squared();
            squares.add(square);
            fourths.add(square * square / component.degrees_of_freedom);
        }
        let squares = squares.value();
        Self { standard: largest * squares.sqrt(), degrees_of_freedom: squares * squares / fourths.value() }
    }

    /// This uncertainty combined with another, independent one.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self::combined([self, other])
    }

    /// Returns the expanded uncertainty, which is half the width of the interval at the confidence level
    /// [`LEVEL`].
    pub fn expanded(self) -> f64 {
        if self.standard == 0.0 { 0.0 } else { factor(self.degrees_of_freedom) * self.standard }
    }

    /// Returns whichever of the two uncertainties has the wider interval.
    #[must_use]
    pub fn wider(self, other: Self) -> Self {
        if other.expanded() > self.expanded() { other } else { self }
    }

    /// This uncertainty multiplied by a constant.
    #[must_use]
    pub fn scaled(self, by: f64) -> Self {
        Self { standard: self.standard * by.abs(), ..self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn factors_are_those_of_the_guide() {
        // GUM table G.2, 95 %.
        for (dof, k) in [(1.0, 12.71), (2.0, 4.30), (10.0, 2.23), (50.0, 2.01), (f64::INFINITY, 1.960)] {
            assert!((factor(dof) - k).abs() < 0.005, "{dof}: {}", factor(dof));
        }
        assert!((factor(2.5) - 3.5747).abs() < 1e-4, "{}", factor(2.5));
    }

    #[test]
    fn effective_degrees_of_freedom() {
        // GUM H.1.6: u_c = 32 nm with ν = 16.
        let components = [(25.0, 18.0), (9.7, 25.6), (2.9, 50.0), (16.6, 2.0)]
            .map(|(standard, degrees_of_freedom)| Uncertainty { standard, degrees_of_freedom });
        let combined = Uncertainty::combined(components);
        assert!((combined.standard - 31.7).abs() < 0.1, "{combined:?}");
        assert!((combined.degrees_of_freedom - 16.7).abs() < 0.1, "{combined:?}");
        assert_eq!(Uncertainty::combined([]), Uncertainty::NONE);
        assert_eq!(Uncertainty::known(3.0).and(Uncertainty::known(4.0)), Uncertainty::known(5.0));
    }

    #[test]
    fn tails() {
        assert!((tail(1.644_853_6, f64::INFINITY) - 0.05).abs() < 1e-7);
        assert!((tail(6.313_751_5, 1.0) - 0.05).abs() < 1e-7);
        assert_eq!((tail(f64::INFINITY, 3.0), tail(f64::NEG_INFINITY, 3.0)), (0.0, 1.0));
    }
}
