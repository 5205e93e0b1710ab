//! The mean kinetic temperature over a moving window (USP <1079.2>), in bounded memory.

use std::collections::VecDeque;

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::limits::{KineticLimit, Limits};
use super::sample::{BETTER, MEASURED, SHIFTS, Sample, WORSE};

/// The number of buckets in the window of a mean kinetic temperature. For a window of one day, each bucket is
/// five minutes.
const BUCKETS: u64 = 288;

/// The mean of the kinetic activity ([`Limits::activity`]) over a moving window.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Kinetic {
    buckets: VecDeque<Bucket>,
    /// The largest mean over a whole window, for three variants of the values: shifted down by the guard band
    /// (better), as measured, and shifted up by the guard band (worse).
    worst: [f64; 3],
    /// Beginning of the record.
    since: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Bucket {
    number: i64,
    /// The seconds of the bucket that are covered by readings.
    seconds: f64,
    /// The kinetic activity integrated over the bucket (activity × seconds), for the better, measured and
    /// worse variants of the values.
    sums: [f64; 3],
}

/// The end of a bucket. Buckets are numbered from the Unix epoch.
fn end_of_bucket(number: i64, size: TimeSpan) -> Timestamp {
    Timestamp::from_nanos(number.saturating_add(1).saturating_mul(signed(size)))
}

fn signed(size: TimeSpan) -> i64 {
    i64::try_from(size.as_nanos()).unwrap_or(i64::MAX)
}

impl Kinetic {
    pub(super) fn new(since: Timestamp) -> Self {
        Self { buckets: VecDeque::new(), worst: [0.0; 3], since }
    }

    /// Resets the highest mean so far, but keeps the data of the current window.
    pub(super) fn without_past_windows(self) -> Self {
        Self { worst: [0.0; 3], ..self }
    }

    pub(super) fn segment(&mut self, limits: &Limits, of: KineticLimit, from: Sample, to: Sample) {
        let size = (of.window / BUCKETS).max(TimeSpan::NANOSECOND);
        let whole = from.time.abs_diff(to.time).as_secs_f64();
        let value = |time: Timestamp, shift: f64| {
            let share = if whole > 0.0 { from.time.abs_diff(time).as_secs_f64() / whole } else { 0.0 };
            let at = |sample: Sample| sample.value + shift * limits.band(&sample);
            at(from) + share * (at(to) - at(from))
        };
        let mut start = from.time;
        // The values follow a straight line, so the hottest window is at one end of the segment. Skip the
        // middle of the segment, which may be centuries long.
        let ends = of.window + size;
        while start < to.time {
            if start.abs_diff(from.time) > ends && start.abs_diff(to.time) > ends + size {
                start = to.time - ends;
            }
            let number = start.as_nanos().div_euclid(signed(size));
            let end = end_of_bucket(number, size).min(to.time);
            let length = start.abs_diff(end).as_secs_f64();
            let middle = start.midpoint(end);
            let mut sums = [0.0; 3];
            for (sum, shift) in sums.iter_mut().zip(SHIFTS) {
                // Simpson's rule.
                let activity = |time| limits.activity(value(time, shift));
                *sum = length * (activity(start) + 4.0 * activity(middle) + activity(end)) / 6.0;
            }
            self.add(number, length, sums, of.window, size);
            start = end;
        }
    }

    fn add(&mut self, number: i64, length: f64, sums: [f64; 3], window: TimeSpan, size: TimeSpan) {
        if let Some(last) = self.buckets.back().filter(|last| last.number != number) {
            let end = end_of_bucket(last.number, size);
            if self.since.abs_diff(end) >= window {
                let mean = self.mean(window);
                self.worst = std::array::from_fn(|i| self.worst[i].max(mean[i]));
            }
        }
        match self.buckets.back_mut() {
            Some(last) if last.number == number => {
                last.seconds += length;
                last.sums.iter_mut().zip(sums).for_each(|(sum, more)| *sum += more);
            }
            _ => self.buckets.push_back(Bucket { number, seconds: length, sums }),
        }
        let oldest = number.saturating_sub_unsigned(BUCKETS - 1);
        while self.buckets.front().is_some_and(|first| first.number < oldest) {
            self.buckets.pop_front();
        }
    }

    /// Returns the mean activity over the time that readings cover, for each of the three variants of the
    /// values. For the `BETTER` variant, uncovered time in the window or before the record counts as
    /// infinitely cold, so that missing data can never prove a violation.
    fn mean(&self, window: TimeSpan) -> [f64; 3] {
        let seen: f64 = self.buckets.iter().map(|bucket| bucket.seconds).sum();
        let whole = window.as_secs_f64();
        let sum = |course: usize| self.buckets.iter().map(|bucket| bucket.sums[course]).sum::<f64>();
        [sum(BETTER) / seen.max(whole), sum(MEASURED) / seen, sum(WORSE) / seen]
    }

    /// Returns the mean activity of the latest window, as measured. Time without readings counts as infinitely cold, so
    /// that a few warm readings do not stand for a whole window.
    pub(super) fn present(&self, window: TimeSpan) -> f64 {
        self.buckets.iter().map(|bucket| bucket.sums[MEASURED]).sum::<f64>() / window.as_secs_f64()
    }

    /// The largest mean activity over a window, or over the whole record if that is shorter; `None` without samples.
    pub(super) fn highest(&self, window: TimeSpan) -> Option<[f64; 3]> {
        if self.buckets.is_empty() {
            return None;
        }
        let mean = self.mean(window);
        Some([0, 1, 2].map(|i| self.worst[i].max(mean[i])))
    }
}
