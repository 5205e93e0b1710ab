//! A point of a course, and the three courses that an instrument's error allows.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Sample {
    /// Nanoseconds since the Unix epoch.
    pub(super) time: i64,
    pub(super) value: f64,
    /// Standard uncertainty; zero if none is stated.
    pub(super) uncertainty: f64,
}

impl Sample {
    /// When a straight line crosses zero, if it is `own` at this sample and `other` at the next one.
    pub(super) fn time_of_zero(self, own: f64, next: Self, other: f64) -> i64 {
        let share = (own / (own - other)).clamp(0.0, 1.0);
        self.time.saturating_add_unsigned(part(self.time.abs_diff(next.time), share))
    }
}

/// Positions of the three courses.
pub(super) const BETTER: usize = 0;
pub(super) const MEASURED: usize = 1;
pub(super) const WORSE: usize = 2;
/// Guard bands by which each of them is shifted.
pub(super) const SHIFTS: [f64; 3] = [-1.0, 0.0, 1.0];

pub(super) fn seconds(nanoseconds: u64) -> f64 {
    #[allow(clippy::cast_precision_loss)]
    let nanoseconds = nanoseconds as f64;
    nanoseconds / 1e9
}

/// A share of a length of time, in nanoseconds.
pub(super) fn part(length: u64, share: f64) -> u64 {
    // A share lies between 0 and 1.
    #[allow(clippy::cast_precision_loss, clippy::cast_possible_truncation, clippy::cast_sign_loss)]
    let part = (length as f64 * share).round() as u64;
    part.min(length)
}
