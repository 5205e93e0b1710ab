//! One sample of a subject's values over time. To allow for the instrument's error, the values are evaluated
//! in three variants: shifted by the guard band away from the limit (better), as measured, and shifted by the
//! guard band in the opposite direction (worse).

use inquisitor_values::{TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

/// One value of a subject.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct Sample {
    /// The time of the reading.
    pub time: Timestamp,
    /// The value, after calibration.
    pub value: f64,
    /// Standard uncertainty; zero if none is stated.
    pub uncertainty: f64,
}

impl Sample {
    /// Returns the time at which a straight line crosses zero. The line has the value `own` at this sample
    /// and `other` at `next`.
    pub(crate) fn time_of_zero(self, own: f64, next: Self, other: f64) -> Timestamp {
        let share = (own / (own - other)).clamp(0.0, 1.0);
        self.time + part(self.time.abs_diff(next.time), share)
    }
}

/// The indices of the three variants of the values: better, as measured, and worse.
pub(crate) const BETTER: usize = 0;
pub(crate) const MEASURED: usize = 1;
pub(crate) const WORSE: usize = 2;
/// The number of guard bands by which each of the three variants of the values is shifted.
pub(crate) const SHIFTS: [f64; 3] = [-1.0, 0.0, 1.0];

/// Returns the fraction `share` of the duration `length`.
pub(crate) fn part(length: TimeSpan, share: f64) -> TimeSpan {
    // The casts are safe, because `share` lies between 0 and 1.
    #[allow(clippy::cast_precision_loss, clippy::cast_possible_truncation, clippy::cast_sign_loss)]
    let part = TimeSpan::from_nanos((length.as_nanos_f64() * share).round() as u64);
    part.min(length)
}
