//! Turns readings into the samples that a scrape of the last value would have given.
//!
//! Prometheus forgets a sample after five minutes, so a sensor that reports less often would be drawn as dots. A reading
//! is therefore repeated until the next one. It is not repeated beyond its `max_gap`, so a silence stays a gap.

use std::ops::RangeInclusive;

use super::protocol::Sample;

/// The milliseconds between two repeats.
const REPEAT: i64 = 240_000;

/// Returns the samples within `times`. `readings` may be in any order. All times are in milliseconds.
pub(super) fn samples(
    mut readings: Vec<Sample>,
    max_gap: i64,
    times: RangeInclusive<i64>,
    limit: usize,
) -> Option<Vec<Sample>> {
    readings.sort_by_key(|one| one.time);
    let mut samples = Vec::new();
    for (position, reading) in readings.iter().enumerate() {
        // Of several readings within a millisecond, this leaves only the last.
        let before_next = readings.get(position + 1).map_or(i64::MAX, |next| next.time - 1);
        let last = before_next.min(reading.time.saturating_add(max_gap)).min(*times.end());
        let mut time = reading.time;
        while time <= last {
            if time >= *times.start() {
                samples.push(Sample { time, ..*reading });
            }
            if samples.len() > limit {
                return None;
            }
            time += REPEAT;
        }
    }
    Some(samples)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: i64 = 60_000;

    fn held(readings: &[(i64, f64)], limit: usize) -> Option<Vec<(i64, f64)>> {
        let readings =
            readings.iter().map(|&(minute, value)| Sample { time: minute * MINUTE, value }).collect();
        let samples = samples(readings, 10 * MINUTE, 3 * MINUTE..=65 * MINUTE, limit)?;
        Some(samples.into_iter().map(|one| (one.time / MINUTE, one.value)).collect())
    }

    #[test]
    fn a_reading_is_repeated_until_the_next_one_but_not_through_a_silence() {
        let readings = [(60, 4.0), (0, 1.0), (6, 2.0), (6, 3.0)];
        let expected = [(4, 1.0), (6, 3.0), (10, 3.0), (14, 3.0), (60, 4.0), (64, 4.0)];
        assert_eq!(held(&readings, 6).unwrap(), expected);
        assert_eq!(held(&readings, 5), None);
    }
}
