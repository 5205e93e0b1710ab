//! The time-weighted mean of a series whose readings are unevenly spaced.

use inquisitor_statistics::arithmetic::{Squared, Sum, count};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::trace::LONGEST_GAP;

/// Pairs each time with its value.
pub(crate) fn timed(times: &[Timestamp], values: &[f64]) -> impl Iterator<Item = (Timestamp, f64)> + Clone {
    times.iter().copied().zip(values.iter().copied())
}

/// Returns the time-weighted mean of a series: each value is weighted by the time around it. On each side of
/// a value, that time is limited to half of `max_gap` or half an hour, whichever is longer. The half hour
/// allows for loggers that record less often while the value is steady. See [`weights_over_time`].
pub(crate) fn mean_over_time(
    course: impl Iterator<Item = (Timestamp, f64)> + Clone,
    max_gap: TimeSpan,
) -> f64 {
    let seen = course.clone().map(|(_, value)| value).filter(|value| !value.is_nan());
    let Some(origin) = seen.clone().next() else { return f64::NAN };
    let mut weighed = Sum::new();
    let mut total = Sum::new();
    for (value, weight) in seen.zip(weights_over_time(course, max_gap)) {
        weighed.add(weight * (value - origin));
        total.add(weight);
    }
    origin + weighed.value() / total.value()
}

/// Returns the factor by which the uncertainty of [`mean_over_time`] exceeds the uncertainty of a mean with
/// equal weights (GUM 5.1.2, with the weights wᵢ / Σ w).
pub(crate) fn widening(course: impl Iterator<Item = (Timestamp, f64)> + Clone, max_gap: TimeSpan) -> f64 {
    let mut n = 0;
    let mut squares = Sum::new();
    let mut total = Sum::new();
    for weight in weights_over_time(course, max_gap) {
        n += 1;
        squares.add(weight.squared());
        total.add(weight);
    }
    let widening = (count(n) * squares.value()).sqrt() / total.value();
    if widening.is_finite() { widening.max(1.0) } else { 1.0 }
}

/// Returns the weight of each value, which is the time that the value represents. The time in a long gap is
/// assigned to no value: a value next to such a gap gets only the usual interval. So a single reading with a
/// wrong date weighs no more than any other.
pub(crate) fn weights_over_time(
    course: impl Iterator<Item = (Timestamp, f64)> + Clone,
    max_gap: TimeSpan,
) -> impl Iterator<Item = f64> {
    let mut seen = course.filter(|(_, value)| !value.is_nan()).map(|(time, _)| time);
    let first = seen.next();
    let gaps = seen.scan(first.unwrap_or(Timestamp::EPOCH), |last, time| {
        Some(std::mem::replace(last, time).abs_diff(time))
    });
    let longest = max_gap.max(LONGEST_GAP);
    let mut usual = longest;
    if gaps.clone().any(|gap| gap > longest) {
        let mut sorted = Vec::from_iter(gaps.clone());
        let middle = sorted.len() / 2;
        usual = longest.min(*sorted.select_nth_unstable(middle).1);
    }
    let halves = gaps.map(move |gap| {
        let gap = if gap > longest { usual } else { gap };
        Some(gap.as_nanos_f64() / 2.0)
    });
    // No gap follows the last value.
    halves.chain(first.map(|_| None)).scan(None, |before, after| {
        Some(match (std::mem::replace(before, after), after) {
            (Some(before), Some(after)) => before + after,
            (Some(only), None) | (None, Some(only)) => only + only,
            (None, None) => 1.0,
        })
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reading_with_a_wrong_date_weighs_no_more_than_another() {
        let times: Vec<Timestamp> = std::iter::once(0)
            .chain((0..40).map(|i| 1_000_000 + 5 * i))
            .map(|minute| Timestamp::EPOCH + minute * TimeSpan::MINUTE)
            .collect();
        let values: Vec<f64> = std::iter::once(1.9).chain((0..40).map(|_| 1.5)).collect();
        let mean = mean_over_time(timed(&times, &values), 15 * TimeSpan::MINUTE);
        assert!((mean - 1.5 - 0.4 / 41.0).abs() < 1e-9, "{mean}");
        let halves: Vec<f64> = weights_over_time(
            [0, 10, 40].into_iter().map(|minute| Timestamp::EPOCH + minute * TimeSpan::MINUTE).zip([1.0; 3]),
            TimeSpan::ZERO,
        )
        .collect();
        assert_eq!(
            halves,
            [10.0, 20.0, 30.0].map(|minutes| minutes * TimeSpan::MINUTE.as_nanos_f64()),
            "seen less often"
        );
    }
}
