//! A point of a course, and the three courses that an instrument's error allows.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(super) struct Sample {
    /// Nanoseconds since the Unix epoch.
    pub(super) time: i64,
    pub(super) value: f64,
    pub(super) uncertainty: f64,
    /// `None` if they are infinite.
    pub(super) degrees_of_freedom: Option<f64>,
}

impl Sample {
    pub(super) fn dof(&self) -> f64 {
        self.degrees_of_freedom.unwrap_or(f64::INFINITY)
    }

    /// The value at `time` on the straight line from this sample to a later one.
    pub(super) fn towards(&self, to: &Self, time: i64) -> Self {
        let share = seconds(self.time.abs_diff(time)) / seconds(self.time.abs_diff(to.time));
        Self {
            time,
            value: self.value + share * (to.value - self.value),
            uncertainty: self.uncertainty.max(to.uncertainty),
            degrees_of_freedom: self.degrees_of_freedom,
        }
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
