//! Tells from the values of a column, in their order, whether they behave like a measurement.

use std::collections::HashSet;

/// How the values of a column change from row to row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Movement {
    /// The values rise by one in nearly each row, like a row number.
    Counts,
    /// The values behave like a label or a code. They are whole and have one or two levels, only rise or only fall,
    /// repeat in a cycle, or are mostly zero. Or they change by equal steps.
    Label,
    /// The values have a fraction, but only one or two levels. They may be a setting, or a steady measurement.
    Steady,
    /// The values change as only a measurement does.
    Measurement,
}

impl Movement {
    /// Classifies the values. NaN stands for an empty cell.
    pub fn of(values: &[f64]) -> Self {
        let values: Vec<f64> = values.iter().copied().filter(|value| !value.is_nan()).collect();
        let steps: Vec<f64> = values.windows(2).map(|pair| pair[1] - pair[0]).collect();
        let is_whole = values.iter().all(|value| value.fract() == 0.0);
        let levels = HashSet::<u64>::from_iter(values.iter().map(|value| value.to_bits())).len();
        if levels <= 2 {
            return if is_whole { Self::Label } else { Self::Steady };
        }
        // A row number skips where rows are missing, and may begin again.
        if is_whole && 10 * steps.iter().filter(|step| **step == 1.0).count() >= 9 * steps.len() {
            return Self::Counts;
        }
        let is_even = steps.iter().all(|step| (step - steps[0]).abs() <= 1e-6 * steps[0].abs());
        if is_even {
            return if is_whole { Self::Label } else { Self::Steady };
        }
        if !is_whole {
            return Self::Measurement;
        }
        let is_monotonic = steps.iter().all(|step| *step >= 0.0) || steps.iter().all(|step| *step <= 0.0);
        let transitions: HashSet<_> =
            values.windows(2).map(|pair| (pair[0].to_bits(), pair[1].to_bits())).collect();
        let is_cycle = values.len() >= 2 * levels && transitions.len() <= levels;
        let is_mostly_zero = 2 * values.iter().filter(|value| **value == 0.0).count() > values.len();
        if is_monotonic || is_cycle || is_mostly_zero { Self::Label } else { Self::Measurement }
    }
}

#[cfg(test)]
mod tests {
    use super::Movement::{Counts, Label, Measurement, Steady};
    use super::*;

    #[test]
    fn only_a_measurement_moves_freely() {
        for (values, movement) in [
            (&[7.0, 8.0, f64::NAN, 9.0][..], Counts),
            (&[0.0, 1.0, 1.0, 0.0], Label),
            (&[1.0, 2.0, 3.0, 1.0, 2.0, 3.0], Label),
            (&[0.0, 0.0, 4.0, 0.0, 2.0], Label),
            (&[0.0, 0.0, 1.0, 1.0, 2.0], Label),
            (&[7.5, 7.5, 8.5], Steady),
            (&[0.5, 1.0, 1.5], Steady),
            (&[5.0, 5.1, 12.3], Measurement),
            (&[5.0, 6.0, 12.0, 6.0], Measurement),
        ] {
            assert_eq!(Movement::of(values), movement, "{values:?}");
        }
    }
}
