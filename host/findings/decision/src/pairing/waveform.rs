//! The figures of a waveform. Each function takes at least two samples with their standard uncertainties, and
//! returns the figure with its standard uncertainty. That is NaN if the samples state none.
//!
//! An error of gain or offset affects all samples alike, so no uncertainty shrinks with their number.

use std::ops::RangeInclusive;

use inquisitor_model::finding::rise_time::{BINS, FLAT, NUDGE, SETTLED};
use inquisitor_statistics::arithmetic::{self, Squared, count};
use inquisitor_statistics::series::noise;

/// The errors of the two peaks may have opposite signs, as an error of gain has, so they add up.
pub(super) fn peak_to_peak(values: &[f64], uncertainties: &[f64]) -> (f64, f64) {
    let mut least = 0;
    let mut greatest = 0;
    for (index, value) in values.iter().enumerate() {
        if *value < values[least] {
            least = index;
        }
        if *value > values[greatest] {
            greatest = index;
        }
    }
    (values[greatest] - values[least], uncertainties[greatest] + uncertainties[least])
}

/// By the triangle inequality, errors change the RMS by at most their own RMS, however they are correlated.
pub(super) fn rms(values: &[f64], uncertainties: &[f64]) -> (f64, f64) {
    let of = |numbers: &[f64]| {
        (arithmetic::sum(numbers.iter().map(|number| number.squared())) / count(numbers.len())).sqrt()
    };
    (of(values), of(uncertainties))
}

/// Returns the seconds in which the first complete rising edge goes from 10 % to 90 % of the way between the
/// base and the top (IEEE 181). Returns `None` if there is no such edge.
pub(super) fn rise_time(values: &[f64], uncertainties: &[f64], seconds: &[f64]) -> Option<(f64, f64)> {
    let (base, top) = levels(values)?;
    let amplitude = top - base;
    let shares: Vec<f64> = values.iter().map(|value| (value - base) / amplitude).collect();
    let low = shares.iter().position(|share| *share <= 0.1)?;
    let end = low + shares[low..].iter().position(|share| *share >= 0.9)?;
    let start = shares[..end].iter().rposition(|share| *share <= 0.1)?;
    // Noise crosses a level several times, so the edge reaches to where the signal is near its flat levels.
    let mut before = shares[..=start].iter().rev().take_while(|share| **share < 0.5);
    let mut after = shares[end..].iter().take_while(|share| **share > 0.5);
    let first = start - before.position(|share| *share <= SETTLED).unwrap_or(0);
    let last = end + after.position(|share| *share >= 1.0 - SETTLED).unwrap_or(0);
    let edge = Edge { shares: &shares, seconds, samples: first..=last };

    let stated = uncertainties[start].midpoint(uncertainties[end]);
    let vertical = libm::hypot(stated, noise(values)) / amplitude;
    let (from, of_from) = edge.crossing_with_uncertainty(0.1, vertical)?;
    let (until, of_until) = edge.crossing_with_uncertainty(0.9, vertical)?;
    let uncertainty = if stated.is_nan() { f64::NAN } else { libm::hypot(of_from, of_until) };
    Some((until - from, uncertainty))
}

/// Returns the base and the top. Each is the most frequent value in its half of the range, so that an
/// overshoot does not count. A signal without a flat part has its extreme there.
fn levels(values: &[f64]) -> Option<(f64, f64)> {
    let least = values.iter().copied().reduce(f64::min)?;
    let greatest = values.iter().copied().reduce(f64::max)?;
    if least == greatest {
        return None;
    }
    let mut bins = [(0_usize, 0.0); BINS];
    for value in values {
        // The cast is safe, because the number lies between 0 and `BINS`.
        #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
        let bin = ((value - least) / (greatest - least) * count(BINS)) as usize;
        let (samples, sum) = &mut bins[bin.min(BINS - 1)];
        *samples += 1;
        *sum += value;
    }
    let (lower, upper) = bins.split_at_mut(BINS / 2);
    // Among equally full bins, `max_by_key` takes the last one, which must be the outermost.
    lower.reverse();
    let level = |half: &[(usize, f64)], extreme: f64| {
        let all: usize = half.iter().map(|(samples, _)| samples).sum();
        match half.iter().max_by_key(|(samples, _)| *samples) {
            Some((samples, sum)) if *samples > 2 && samples * FLAT >= all => sum / count(*samples),
            _ => extreme,
        }
    };
    Some((level(lower, least), level(upper, greatest)))
}

struct Edge<'w> {
    /// The samples, where the base is 0 and the top is 1.
    shares: &'w [f64],
    seconds: &'w [f64],
    samples: RangeInclusive<usize>,
}

impl Edge<'_> {
    /// Returns the middle between the first and the last time at which the edge rises through a level, and
    /// the interval between the samples there.
    fn crossing(&self, level: f64) -> Option<(f64, f64)> {
        let is_crossing = |at: &usize| self.shares[*at] <= level && level <= self.shares[at + 1];
        let rises = |at: &usize| self.shares[*at] < self.shares[at + 1];
        let mut crossings = (*self.samples.start()..*self.samples.end()).filter(rises).filter(is_crossing);
        let first = crossings.next()?;
        let last = crossings.next_back().unwrap_or(first);
        let interval = |at: usize| self.seconds[at + 1] - self.seconds[at];
        let time = |at: usize| {
            let share = (level - self.shares[at]) / (self.shares[at + 1] - self.shares[at]);
            self.seconds[at] + share * interval(at)
        };
        Some((time(first).midpoint(time(last)), interval(first)))
    }

    /// Returns the time of a crossing with its standard uncertainty. The signal may have crossed anywhere
    /// between two samples, and the uncertainty `vertical` of the level moves the crossing along the slope.
    fn crossing_with_uncertainty(&self, level: f64, vertical: f64) -> Option<(f64, f64)> {
        let (time, interval) = self.crossing(level)?;
        let moved = [level - NUDGE, level + NUDGE].into_iter().filter_map(|level| self.crossing(level));
        let seconds_per_share = moved.map(|(moved, _)| (moved - time).abs() / NUDGE).fold(0.0, f64::max);
        Some((time, libm::hypot(interval / 12.0_f64.sqrt(), vertical * seconds_per_share)))
    }
}
