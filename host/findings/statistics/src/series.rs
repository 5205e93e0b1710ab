//! The uncertainty of the mean of a series. Correlated readings carry less information than their number
//! suggests.
//!
//! For independent readings the standard uncertainty of their mean is s/√n with n − 1 degrees of freedom (GUM 4.2.3). For
//! readings over time, errors that last from one reading to the next do not average out (GUM 4.2.7). Then the variance
//! of the mean is the power of the series at the lowest frequencies, divided by n. It is estimated from q cosine
//! transforms Yⱼ = √(2/n) Σ cos(πj(t − ½)/n) xₜ, as S = Σ Yⱼ²/q with q degrees of freedom (U. K. Müller 2007, "A theory
//! of robust long-run variance estimation", J. Econometrics 141, 1331–1352; E. Lazarus and others 2018, "HAR inference:
//! recommendations for practice", J. Bus. Econ. Statist. 36, 541–559). With q = n − 1 this is s² itself.
//!
//! The number q is the largest of a few candidates at which the lower frequencies have no more power than the
//! rest. If neighbouring readings are correlated, S is at least the variance that this correlation alone
//! implies. With fewer than [`MIN_INDEPENDENT`] effectively independent readings, such a record is too short
//! for a result ([`TooShort`]).

use std::f64::consts::PI;

use crate::arithmetic::{self, Spread, Squared, count};
use crate::coverage::Uncertainty;
use crate::distributions::fisher_tail;

/// The largest scatter that is expected when a constant value is measured, as a multiple of the instrument's
/// standard uncertainty. If the readings vary more, the measured value itself is changing.
pub(crate) const MOST_SCATTER: f64 = 2.0;

/// The minimum number of effectively independent readings in a correlated record.
pub const MIN_INDEPENDENT: f64 = 8.0;
/// The minimum number of readings for distinguishing the lowest frequencies from the rest.
pub const MIN_SPECTRUM: usize = 20;
/// The minimum number of readings for detecting a correlation between neighbouring readings.
const MIN_CORRELATION: usize = 5;
/// In a record with fewer than [`MIN_SPECTRUM`] readings, a correlation between neighboring readings up to
/// this value is attributed to chance.
const SHORT_CORRELATION: f64 = 0.1;
/// The candidates for q, the number of cosine transforms.
const TRANSFORMS: [usize; 6] = [2, 4, 8, 16, 32, 64];
/// The significance level of each comparison between frequencies: the probability of mistaking independent
/// readings for correlated ones. Too small a value misses correlations and understates the uncertainty. Too
/// large a value only widens the interval.
const CAUTION: f64 = 0.2;
/// The maximum number of blocks. A series with more values is first averaged in blocks, which does not change
/// its lowest frequencies.
const MAX_BLOCKS: usize = 1024;

/// The error for a record that is too short to show how long its measurement errors stay correlated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooShort;

/// The long-run variance of a series.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct LongRun {
    /// n times the variance of the mean. For independent readings this is the variance of one reading.
    pub variance: f64,
    /// Degrees of freedom.
    pub degrees_of_freedom: f64,
}

/// The uncertainty of the mean; `None` for fewer than two values. `in_time` is false for repeated readings of one
/// moment, and true for values that follow each other in time.
///
/// # Errors
/// When the values are correlated, and the record is too short to show for how long.
pub fn of_mean(values: &[f64], in_time: bool) -> Result<Option<Uncertainty>, TooShort> {
    let Some(long_run) = long_run(values, in_time)? else { return Ok(None) };
    Ok(Some(Uncertainty {
        standard: (long_run.variance / count(values.len())).sqrt(),
        degrees_of_freedom: long_run.degrees_of_freedom,
    }))
}

/// Estimates the standard deviation of the random noise in `values`. Uses the median difference between
/// neighbouring values, which a few real changes do not affect.
pub fn noise(values: &[f64]) -> f64 {
    let steps: Vec<f64> = values.windows(2).map(|pair| (pair[1] - pair[0]).abs()).collect();
    arithmetic::into_median(steps).unwrap_or(0.0) * arithmetic::MAD_TO_SD / 2.0_f64.sqrt()
}

/// The long-run variance; `None` for fewer than two values.
///
/// # Errors
/// When the values are correlated, and the record is too short to show for how long.
pub fn long_run(values: &[f64], in_time: bool) -> Result<Option<LongRun>, TooShort> {
    let n = values.len();
    let Some((spread, variance)) = Spread::of(values).and_then(|spread| Some((spread, spread.variance()?)))
    else {
        return Ok(None);
    };
    let independent = LongRun { variance, degrees_of_freedom: count(n - 1) };
    if !in_time || n < MIN_CORRELATION || spread.squares <= 0.0 {
        return Ok(Some(independent));
    }
    let products =
        arithmetic::sum(values.windows(2).map(|pair| (pair[0] - spread.mean) * (pair[1] - spread.mean)));
    let correlation = products / spread.squares;
    if n < MIN_SPECTRUM {
        return if correlation > SHORT_CORRELATION { Err(TooShort) } else { Ok(Some(independent)) };
    }
    let by_frequencies = lowest_frequencies(values, &spread).unwrap_or(independent);
    if correlation <= 1.0 / count(n).sqrt() {
        return Ok(Some(by_frequencies));
    }
    let independent = independent_readings(correlation, n);
    if independent < MIN_INDEPENDENT {
        return Err(TooShort);
    }
    let by_correlation = LongRun {
        variance: variance * count(n) / independent,
        degrees_of_freedom: by_frequencies.degrees_of_freedom.min(independent),
    };
    let is_wider = by_correlation.variance > by_frequencies.variance;
    Ok(Some(if is_wider { by_correlation } else { by_frequencies }))
}

/// Returns the number of effectively independent readings of a first-order autoregression: n (1 − ρ)/(1 + ρ).
/// A short record underestimates ρ by (1 + 3ρ)/n, which is corrected first (F. H. C. Marriott and J. A. Pope
/// 1954, "Bias in the estimation of autocorrelations", Biometrika 41, 390–402).
fn independent_readings(correlation: f64, n: usize) -> f64 {
    let n = count(n);
    let corrected = (correlation + (1.0 + 3.0 * correlation) / n).min(1.0);
    n * (1.0 - corrected) / (1.0 + corrected)
}

/// Estimates the long-run variance from the lowest frequencies. Returns `None` if all frequencies have the
/// same power, as they do for independent readings.
fn lowest_frequencies(values: &[f64], spread: &Spread) -> Option<LongRun> {
    let n = values.len();
    let most = *TRANSFORMS.last()?;
    let powers = powers(values, spread.mean, most.min(n - 2));
    let mut candidates: Vec<(usize, f64)> = Vec::with_capacity(TRANSFORMS.len() + 1);
    let mut total = 0.0;
    for (j, power) in (1..).zip(&powers) {
        total += power;
        if TRANSFORMS.contains(&j) {
            candidates.push((j, total));
        }
    }
    candidates.push((n - 1, spread.squares));
    let is_flat = |&(q, total): &(usize, f64)| {
        candidates.iter().take_while(|(lower, _)| *lower < q).all(|(lower, part)| {
            let rest = (total - part).max(0.0) / count(q - lower);
            let ratio = part / count(*lower) / rest;
            fisher_tail(ratio, count(*lower), count(q - lower)) > CAUTION
        })
    };
    // The search always succeeds. The smallest candidate always passes `is_flat`, because there is no smaller
    // candidate to compare it with.
    let (q, total) = candidates.iter().rev().copied().find(is_flat)?;
    (q < n - 1).then(|| LongRun { variance: total / count(q), degrees_of_freedom: count(q) })
}

/// Returns the squared cosine transforms Yⱼ² for j from 1 to `most`.
fn powers(values: &[f64], mean: f64, most: usize) -> Vec<f64> {
    let size = values.len().div_ceil(MAX_BLOCKS);
    let blocks: Vec<f64> =
        values.chunks(size).map(|block| block.iter().map(|value| value - mean).sum()).collect();
    let n = count(values.len());
    let power = |j| {
        // Compute the cosine at the middle of each block by rotating a unit vector. Calling the cosine
        // function for each block would take most of a finding's time. The last block is treated as full even
        // if it is not.
        let step = PI * count(j) * count(size) / n;
        let (sin_step, cos_step) = libm::sincos(step);
        let (mut sin, mut cos) = libm::sincos(step / 2.0);
        let terms = blocks.iter().map(|sum| {
            let term = sum * cos;
            (sin, cos) = (sin * cos_step + cos * sin_step, cos * cos_step - sin * sin_step);
            term
        });
        2.0 / n * arithmetic::sum(terms).squared()
    };
    (1..=most).map(power).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Generates a first-order autoregressive series with unit variance. The same seed gives the same series.
    fn autoregression(correlation: f64, n: usize, seed: u64) -> Vec<f64> {
        let mut state = seed;
        let mut uniform = move || {
            state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
            f64::from(u32::try_from(state >> 33).unwrap()) / f64::from(1_u32 << 31)
        };
        let mut normal = move || (0..12).map(|_| uniform()).sum::<f64>() - 6.0;
        let mut last = normal();
        (0..n)
            .map(|_| {
                last = correlation * last + (1.0 - correlation * correlation).sqrt() * normal();
                last
            })
            .collect()
    }

    #[test]
    fn repeated_readings_are_taken_as_independent() {
        let uncertainty = of_mean(&[5.00, 5.01], true).unwrap().unwrap();
        assert!((uncertainty.expanded() - 0.0635).abs() < 1e-4, "{uncertainty:?}");
        let climb: Vec<f64> = (0..100).map(f64::from).collect();
        let uncertainty = of_mean(&climb, false).unwrap().unwrap();
        assert!((uncertainty.standard - 2.901).abs() < 1e-3);
        assert_eq!(of_mean(&[5.0], false), Ok(None));
    }

    #[test]
    fn a_trend_is_too_short_to_show_its_memory() {
        for n in [10, 30, 1000] {
            let climb: Vec<f64> = (0..n).map(f64::from).collect();
            assert_eq!(of_mean(&climb, true), Err(TooShort), "{n}");
        }
    }

    #[test]
    fn memory_widens() {
        let mut with = 0.0;
        let mut without = 0.0;
        for seed in 0..50 {
            with += of_mean(&autoregression(0.9, 1000, seed), true).unwrap().unwrap().standard / 50.0;
            without += of_mean(&autoregression(0.0, 1000, seed), true).unwrap().unwrap().standard / 50.0;
        }
        // The expected values are √(1/1000) and √(19/1000).
        assert!((0.030..0.040).contains(&without), "{without}");
        assert!((0.115..0.165).contains(&with), "{with}");
    }

    #[test]
    fn blocks_leave_the_lowest_frequencies() {
        let values = autoregression(0.98, 20_000, 7);
        let spread = Spread::of(&values).unwrap();
        let fast = powers(&values, spread.mean, 8);
        let n = count(values.len());
        for (j, fast) in (1..).zip(fast) {
            let terms = values
                .iter()
                .enumerate()
                .map(|(t, x)| (x - spread.mean) * (PI * f64::from(j) * (count(t) + 0.5) / n).cos());
            let slow = 2.0 / n * terms.sum::<f64>().powi(2);
            assert!((fast - slow).abs() < 0.01 * slow.max(1.0), "{j}: {fast} {slow}");
        }
    }
}
