//! Sums, means and order statistics that avoid loss of precision.
//!
//! Sums are compensated (Neumaier 1974, "Rundungsfehleranalyse einiger Verfahren zur Summation endlicher
//! Summen", ZAMM 54, 39–51). Variances are computed in two passes with the correction of Chan, Golub and
//! LeVeque (1983, "Algorithms for computing the sample variance", The American Statistician 37, 242–247).
//! Readings with many equal leading digits therefore keep the precision of their remaining digits.

/// A compensated sum, which tracks its own rounding error.
#[derive(Debug, Clone, Copy, Default)]
pub struct Sum {
    total: f64,
    lost: f64,
}

impl Sum {
    /// Creates a sum of zero.
    pub fn new() -> Self {
        Self::default()
    }

    /// Adds a term to the sum.
    #[inline]
    pub fn add(&mut self, term: f64) {
        let total = self.total + term;
        self.lost += if self.total.abs() >= term.abs() {
            (self.total - total) + term
        } else {
            (term - total) + self.total
        };
        self.total = total;
    }

    /// The sum so far.
    pub fn value(self) -> f64 {
        self.total + self.lost
    }
}

impl FromIterator<f64> for Sum {
    fn from_iter<I: IntoIterator<Item = f64>>(terms: I) -> Self {
        let mut sum = Self::new();
        for term in terms {
            sum.add(term);
        }
        sum
    }
}

/// Compensated sum.
pub fn sum(terms: impl IntoIterator<Item = f64>) -> f64 {
    terms.into_iter().collect::<Sum>().value()
}

/// Converts a number of readings to `f64`. The conversion is exact up to 2^53, and no record has that many
/// readings.
#[allow(clippy::cast_precision_loss)]
pub fn count(n: usize) -> f64 {
    n as f64
}

/// Returns the arithmetic mean, or `None` if there are no values. A second pass adds the values' mean
/// deviation from the first pass's result, which makes the mean exact to about the last digit.
pub fn mean(values: &[f64]) -> Option<f64> {
    mean_of(values.iter().copied())
}

/// Like [`mean`], but for values that are not in a slice.
pub fn mean_of(values: impl ExactSizeIterator<Item = f64> + Clone) -> Option<f64> {
    if values.len() == 0 {
        return None;
    }
    let n = count(values.len());
    let first = sum(values.clone()) / n;
    Some(first + sum(values.map(|value| value - first)) / n)
}

/// Mean and sum of squared deviations from it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Spread {
    /// Number of values.
    pub n: usize,
    /// Arithmetic mean.
    pub mean: f64,
    /// Sum of squared deviations.
    pub squares: f64,
}

impl Spread {
    /// The spread of these values; `None` without values.
    pub fn of(values: &[f64]) -> Option<Self> {
        let mean = mean(values)?;
        let squares = sum(values.iter().map(|value| (value - mean).squared()));
        let drift = sum(values.iter().map(|value| value - mean));
        Some(Self {
            n: values.len(),
            mean,
            squares: (squares - drift * drift / count(values.len())).max(0.0),
        })
    }

    /// Experimental variance (GUM 4.2.2); `None` for fewer than two values.
    pub fn variance(&self) -> Option<f64> {
        (self.n >= 2).then(|| self.squares / count(self.n - 1))
    }

    /// Experimental standard deviation of the mean, s/√n (GUM 4.2.3); `None` for fewer than two values.
    pub fn standard_error(&self) -> Option<f64> {
        self.variance().map(|variance| (variance / count(self.n)).sqrt())
    }
}

/// Median of values in ascending order; the mean of the middle two if their number is even. `None` without values.
pub fn median_of_sorted(sorted: &[f64]) -> Option<f64> {
    let n = sorted.len();
    let upper = *sorted.get(n / 2)?;
    if n % 2 == 1 {
        return Some(upper);
    }
    let lower = sorted[n / 2 - 1];
    Some(midpoint(lower, upper))
}

/// Median; `None` without values.
pub fn median(values: &[f64]) -> Option<f64> {
    into_median(values.to_vec())
}

/// Like [`median`], but consumes the values instead of copying them.
pub fn into_median(mut values: Vec<f64>) -> Option<f64> {
    let n = values.len();
    if n == 0 {
        return None;
    }
    let (below, upper, _) = values.select_nth_unstable_by(n / 2, f64::total_cmp);
    if n % 2 == 1 {
        return Some(*upper);
    }
    Some(midpoint(below.iter().copied().max_by(f64::total_cmp)?, *upper))
}

/// Returns the midpoint of two numbers. The result always lies between them, despite rounding.
pub fn midpoint(lower: f64, upper: f64) -> f64 {
    (lower + (upper - lower) / 2.0).clamp(lower, upper)
}

/// Returns a robust estimate of the standard deviation of a single value about `center`. The estimate is the
/// median absolute deviation times 1.4826 (Hampel 1974). That is zero if more than half of the values are
/// equal. In that case, the estimate is the mean absolute deviation times 1.2533 (Iglewicz and Hoaglin 1993,
/// "How to detect and handle outliers"). Both constants scale the result to the standard deviation of
/// normally distributed values.
pub fn robust_deviation(values: &[f64], center: f64) -> f64 {
    let deviations: Vec<f64> = values.iter().map(|value| (value - center).abs()).collect();
    match median(&deviations) {
        Some(mad) if mad > 0.0 => MAD_TO_SD * mad,
        _ => MEAN_DEVIATION_TO_SD * mean(&deviations).unwrap_or(0.0),
    }
}

/// Squares a number with a single multiplication. `powi` is avoided, because its rounding may differ between
/// machines and between builds.
pub trait Squared {
    /// Returns the square.
    fn squared(self) -> f64;
}

impl Squared for f64 {
    #[inline]
    fn squared(self) -> f64 {
        self * self
    }
}

/// The factor from the median absolute deviation to the standard deviation of a normal distribution:
/// 1/Φ⁻¹(3/4).
pub const MAD_TO_SD: f64 = 1.482_602_218_505_602;
/// The factor from the mean absolute deviation to the standard deviation of a normal distribution: √(π/2).
pub const MEAN_DEVIATION_TO_SD: f64 = 1.253_314_137_315_500_3;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sum_keeps_what_cancels() {
        assert_eq!(sum([1.0, 1e100, 1.0, -1e100]), 2.0);
    }

    #[test]
    fn a_variance_survives_many_leading_digits() {
        let values: Vec<f64> = [0.1, 0.2, 0.3].iter().map(|d| 1e9 + d).collect();
        let variance = Spread::of(&values).unwrap().variance().unwrap();
        assert!((variance - 0.01).abs() < 1e-8, "{variance}");
    }

    #[test]
    fn medians() {
        assert_eq!(median(&[]), None);
        assert_eq!(median(&[3.0, 1.0, 2.0]), Some(2.0));
        assert_eq!(median(&[4.0, 1.0, 2.0, 3.0]), Some(2.5));
    }

    #[test]
    fn the_robust_deviation_falls_back_where_most_values_are_equal() {
        assert_eq!(robust_deviation(&[5.0, 5.0, 5.0], 5.0), 0.0);
        assert!(robust_deviation(&[5.0, 5.0, 9.0], 5.0) > 1.0);
    }
}
