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
