//! Downsamples a sequence of readings of any length to the number of points that a chart can show. It needs
//! one pass and preserves the extreme values.

use inquisitor_values::{TimeSpan, Timestamp};

use super::MAX_POINTS;

/// A value at a time. For rows without times, `time` is the number of the row.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Reading {
    pub(super) time: Timestamp,
    pub(super) value: f64,
}

/// A sequence of at most [`MAX_POINTS`] readings. A longer sequence is divided into equal time intervals, and
/// only the least and the greatest reading of each interval are kept.
#[derive(Debug, Clone, Default)]
pub(super) struct Reduced {
    /// The readings that remain after downsampling. They are sorted by time after [`Self::finish`].
    pub(super) kept: Vec<Reading>,
    /// The total number of readings, including those that were dropped.
    pub(super) count: usize,
    /// The base-2 logarithm of the length of the downsampling intervals, in nanoseconds. It only grows, so
    /// each new interval is a union of earlier intervals.
    shift: u32,
}

impl Reduced {
    /// Adds a reading. Readings may be added in any order.
    pub(super) fn push(&mut self, reading: Reading) {
        self.count += 1;
        self.kept.push(reading);
        if self.kept.len() >= 4 * MAX_POINTS {
            self.finish();
        }
    }

    pub(super) fn finish(&mut self) {
        self.shorten(MAX_POINTS);
    }

    /// Sorts the readings, and keeps at most `points` of them.
    pub(super) fn shorten(&mut self, points: usize) {
        self.kept.sort_by_key(|reading| reading.time);
        if self.count <= points {
            return;
        }
        let stretches = |shift: u32| {
            self.kept.chunk_by(move |a, b| a.time.as_nanos() >> shift == b.time.as_nanos() >> shift)
        };
        let is_enough = |shift: &u32| stretches(*shift).count() <= points / 2;
        let shift = (self.shift..i64::BITS).find(is_enough).unwrap_or(i64::BITS - 1);
        let mut kept = Vec::with_capacity(points);
        for stretch in stretches(shift) {
            let by_value = |a: &usize, b: &usize| stretch[*a].value.total_cmp(&stretch[*b].value);
            let least = (0..stretch.len()).min_by(by_value).unwrap_or(0);
            let greatest = (0..stretch.len()).max_by(by_value).unwrap_or(0);
            kept.push(stretch[least.min(greatest)]);
            kept.extend((least != greatest).then(|| stretch[least.max(greatest)]));
        }
        (self.kept, self.shift) = (kept, shift);
    }

    pub(super) fn is_reduced(&self) -> bool {
        self.count > self.kept.len()
    }

    /// Returns the parts of the record between its gaps. Without `max_gap`, a gap is any pause longer than
    /// three times the median distance between readings.
    pub(super) fn parts(&self, max_gap: Option<TimeSpan>) -> impl Iterator<Item = &[Reading]> {
        let usual = || {
            let distances = self.kept.windows(2).map(|pair| pair[0].time.abs_diff(pair[1].time));
            let mut distances: Vec<TimeSpan> =
                distances.filter(|distance| *distance > TimeSpan::ZERO).collect();
            distances.sort_unstable();
            distances.get(distances.len() / 2).map_or(TimeSpan::ZERO, |median| *median * 3)
        };
        // Allow a longer distance after downsampling, because the readings that are kept from two
        // neighbouring intervals may be up to two interval lengths apart.
        let reach =
            if self.is_reduced() { TimeSpan::from_nanos(1 << self.shift) * 2 } else { TimeSpan::ZERO };
        let longest = max_gap.unwrap_or_else(usual) + reach;
        self.kept.chunk_by(move |a, b| a.time.abs_diff(b.time) <= longest)
    }
}

impl FromIterator<Reading> for Reduced {
    fn from_iter<I: IntoIterator<Item = Reading>>(readings: I) -> Self {
        let mut reduced = Self::default();
        readings.into_iter().for_each(|reading| reduced.push(reading));
        reduced.finish();
        reduced
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spike_and_every_long_gap_survives_in_any_order() {
        let value = |row: i64| match row % 1009 {
            7 => 100.0 + row as f64,
            500 => -100.0 - row as f64,
            rest => rest as f64 / 1009.0,
        };
        let rows = (-20_000..30_000).filter(|row| !(5000..6000).contains(row));
        let all: Vec<Reading> = rows
            .map(|row| Reading { time: Timestamp::from_nanos(60 * row), value: value(row + 20_000) })
            .collect();
        let forwards: Reduced = all.iter().copied().collect();
        let backwards: Reduced = all.iter().rev().copied().collect();
        for reduced in [forwards, backwards] {
            assert!(
                reduced.kept.len() <= MAX_POINTS && reduced.kept.is_sorted_by_key(|reading| reading.time)
            );
            assert!(all.iter().filter(|one| one.value.abs() > 1.0).all(|spike| reduced.kept.contains(spike)));
            assert_eq!(
                (reduced.count, reduced.parts(Some(TimeSpan::from_nanos(180))).count()),
                (all.len(), 2)
            );
        }
    }

    #[test]
    fn a_short_record_stays_whole() {
        let all = [(1, 5.0), (1, 6.0), (1, 7.0), (2, 5.0), (3, 5.0), (9, 5.0)]
            .map(|(time, value)| Reading { time: Timestamp::from_nanos(time), value });
        let reduced: Reduced = all.into_iter().collect();
        assert_eq!(reduced.parts(None).collect::<Vec<_>>(), [&all[..5], &all[5..]]);
    }
}
