//! Detects the step (resolution) of an instrument's display from its readings.
//!
//! All values of a display are multiples of its step, and a slowly changing value moves by one step at a
//! time. There are two kinds of evidence:
//! - *Round steps*, such as 1, 0.5 or 0.2: a finer display would also show values in between. A few readings
//!   are enough to detect these.
//! - *Any step*, such as one that results from a unit conversion: this can be detected only in a long record
//!   in which each value recurs.
//!
//! No step can be detected from a constant value, or from values with many digits.

use inquisitor_statistics::arithmetic;

/// The minimum number of readings for detecting any display step.
const MIN_READINGS: usize = 5;
/// The minimum number of readings for detecting a step that is not round.
const MIN_LONG: usize = 20;
/// The minimum number of distinct values for detecting a step that is not round.
const MIN_VALUES: usize = 4;
/// For detecting a step that is not round, the minimum number of times that each distinct value must occur on
/// average.
const COMES_AGAIN: usize = 4;
/// Limits the stray values that are ignored because they lie between two display steps: at most one stray for
/// this many readings.
const READINGS_PER_STRAY: usize = 100;
/// The leading digits that make a display step below 1 count as round. They are those of the decimal steps,
/// and of the repeatedly halved steps that digital sensors use.
const ROUND: [f64; 6] = [1.25, 2.0, 2.5, 5.0, 6.25, 10.0];
/// At least one value must be this many display steps away from zero. This keeps a switch, which has only the
/// values 0 and 1, from being taken for a display with a step of 1.
const MIN_MULTIPLE: f64 = 1.5;

/// Returns the step of the display that produced these readings, which are in time order. Returns zero if no
/// step can be detected.
pub(crate) fn step(readings: &[f64]) -> f64 {
    if readings.len() < MIN_READINGS {
        return 0.0;
    }
    let mut values = readings.to_vec();
    values.sort_unstable_by(f64::total_cmp);
    let runs = values.chunk_by(|a, b| a == b);
    let repeated: Vec<f64> = runs.filter(|run| run.len() > 1).map(|run| run[0]).collect();
    let mut all = values;
    all.dedup();
    all.shrink_to_fit();
    // Ignore a few stray values, such as manual entries or interpolated values. They do not mean that the
    // display has a finer resolution.
    let has_strays = (1..=readings.len() / READINGS_PER_STRAY).contains(&(all.len() - repeated.len()));
    step_of(&all, readings).max(if has_strays { step_of(&repeated, readings) } else { 0.0 })
}

/// Returns the display step that `values` suggest, or zero if there is none. `values` must be distinct and
/// ascending.
fn step_of(values: &[f64], readings: &[f64]) -> f64 {
    let steps = || values.windows(2).map(|pair| pair[1] - pair[0]);
    let Some(step) = steps().reduce(f64::min) else { return 0.0 };
    let is_multiple = |distance: f64| (distance / step - (distance / step).round()).abs() < 1e-3;
    if !steps().all(is_multiple) {
        return 0.0;
    }
    // A display usually changes by one step at a time, whereas a load that is switched on and off jumps by
    // more.
    let mut changes: Vec<f64> = readings.windows(2).map(|pair| (pair[1] - pair[0]).abs()).collect();
    changes.retain(|change| *change > 0.0);
    let is_slow = arithmetic::into_median(changes).is_some_and(|change| change < 1.5 * step);
    let is_long = readings.len() >= MIN_LONG
        && values.len() >= MIN_VALUES
        && values.len() <= readings.len() / COMES_AGAIN;
    let looks_shown = is_round(step)
        && values.iter().all(|value| is_multiple(*value))
        && values.iter().any(|value| value.abs() >= MIN_MULTIPLE * step);
    // Accept the step if at least two of the three indicators are present.
    if u8::from(is_slow) + u8::from(is_long) + u8::from(looks_shown) >= 2 { step } else { 0.0 }
}

/// Returns whether `step` is a typical step of a display. If the step is 1 or more, it must be a power of
/// ten, because values that are 2 or 5 apart usually stand for two different states.
fn is_round(step: f64) -> bool {
    let first_digits = step / inquisitor_model::format::power_of_ten((libm::log10(step) + 1e-6).floor());
    let is = |round: f64| (first_digits / round - 1.0).abs() < 1e-3;
    is(1.0) || (step < 1.0 && ROUND.into_iter().any(is))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the values in order and then in reverse, with each value repeated twice.
    fn shown(values: &[f64]) -> Vec<f64> {
        values.iter().chain(values.iter().rev()).flat_map(|value| [*value; 2]).collect()
    }

    #[test]
    fn a_few_readings_show_a_round_step() {
        for (values, expected) in [
            (vec![7.0, 7.5], 0.5),
            (vec![6.8, 7.0], 0.2),
            (vec![6.0, 7.0], 1.0),
            (vec![3.0, 4.0], 1.0),
            (vec![6.75, 7.0, 7.25], 0.25),
            (vec![3.0, 4.0, 5.0, 6.0, 7.0], 1.0),
            (vec![21.3, 21.4, 21.5], 0.1),
        ] {
            assert!((step(&shown(&values)) - expected).abs() < 1e-9, "{values:?}");
        }
    }

    #[test]
    fn a_long_record_shows_any_step() {
        let fahrenheit: Vec<f64> = (43..50).map(|f| (f64::from(f) - 32.0) / 1.8).collect();
        assert_eq!(step(&shown(&fahrenheit[..4])), 0.0);
        let long: Vec<f64> = (0..4).flat_map(|_| shown(&fahrenheit)).collect();
        assert!((step(&long) - 1.0 / 1.8).abs() < 1e-9);
    }

    #[test]
    fn other_records_show_none() {
        let digits: Vec<f64> = (0..100).map(|i| 5.0 + (f64::from(i) * 0.7).sin()).collect();
        for readings in [
            vec![7.0; 100],
            shown(&[5.0, 12.0]),
            shown(&[0.0, 1.0]),
            shown(&[20.0, 25.0]),
            digits,
            vec![7.0, 8.0],
        ] {
            assert_eq!(step(&readings), 0.0, "{readings:?}");
        }
    }

    #[test]
    fn neither_a_stray_value_nor_a_fast_course_hides_whole_degrees() {
        let slow = shown(&[5.0, 6.0, 7.0]).repeat(10);
        assert_eq!(step(&[slow.as_slice(), &[5.5], &slow].concat()), 1.0);
        assert_eq!(step(&[7.0, 5.0, 3.0, 4.0, 6.0].repeat(30)), 1.0);
    }
}
