//! The constants of the method that measures a rise time. They affect the result, so reports print them.

/// The number of bins in the histogram that finds the flat levels of a pulse.
pub const BINS: usize = 100;
/// A bin is a flat level if it holds at least one in this many samples of its half of the range.
pub const FLAT: usize = 20;
/// An edge begins and ends where the signal is within this share of the amplitude from its flat levels.
pub const SETTLED: f64 = 0.02;
/// The share of the amplitude by which a level is moved to find the slope of an edge.
pub const NUDGE: f64 = 0.03;
