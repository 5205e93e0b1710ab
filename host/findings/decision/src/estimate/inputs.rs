//! Reduces the readings of each instrument to one input of the arbitration: a value with its uncertainty.

use inquisitor_statistics::arbitration::Input;
use inquisitor_statistics::arithmetic::{self, Squared, count, mean};
use inquisitor_statistics::column::Column;
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_statistics::series::{self, TooShort};
use inquisitor_values::TimeSpan;

use super::estimator::Errors;
use crate::over_time::{mean_over_time, widening};
use crate::trace::{Aligned, Trace};

/// The maximum number of iterations in [`common_course`]. Each iteration removes only part of the remaining
/// error.
const MAX_SWEEPS: usize = 100;

/// The minimum number of moments for readings to be treated as a time series (a course).
pub const MIN_COURSE: usize = 3;

/// How the mean of readings over time is interpreted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Meaning {
    /// The quantity is assumed to be constant, so differences between its readings are random scatter.
    Constant,
    /// The quantity may change, and the estimate is the time-weighted mean over the recorded period. Only the
    /// instruments' errors make that mean uncertain.
    Record,
}

/// Computes each instrument's input from its own readings, which are treated as repeated measurements of one
/// value.
pub(super) fn repeated(traces: &[Trace<'_>], errors: &[Errors]) -> Vec<Input> {
    let input = |(trace, errors): (&Trace<'_>, &Errors)| {
        let values: Vec<f64> = trace.points().iter().map(|point| point.value).collect();
        let is_course = trace.between_readings.is_some() && values.len() >= MIN_COURSE;
        let scatter = series::of_mean(&values, is_course).unwrap_or_else(|TooShort| plain_scatter(&values));
        errors.input(mean(&values).unwrap_or(f64::NAN), scatter)
    };
    traces.iter().zip(errors).map(input).collect()
}

/// Computes each instrument's arbitration input from its offset from the common course (see
/// [`common_course`]). Also returns the uncertainty of that course's mean.
pub(super) fn distances(
    traces: &[Trace<'_>],
    errors: &[Errors],
    aligned: &Aligned<'_>,
    meaning: Meaning,
) -> (Vec<Input>, Result<Uncertainty, TooShort>) {
    let common = common_course(aligned);
    let max_gap = traces.iter().map(|trace| trace.max_gap).max().unwrap_or(TimeSpan::ZERO);
    let center = mean_over_time(aligned.times.iter().zip(common.iter()), max_gap);
    if let (Meaning::Record, [only]) = (meaning, errors) {
        return (vec![only.input(center, None)], Ok(Uncertainty::NONE));
    }
    let seen = Vec::from_iter(common.iter().filter(|value| !value.is_nan()));
    let in_time = match series::of_mean(&seen, true) {
        // Treat the record as too short if it has few values from a single instrument without a stated
        // accuracy. Only the scatter is known then, and in a short record that scatter may be part of a
        // slowly changing error.
        _ if traces.len() == 1 && errors[0].stated.is_none() && seen.len() < series::MIN_SPECTRUM => {
            Err(TooShort)
        }
        scatter => scatter.map(|scatter| scatter.unwrap_or(Uncertainty::NONE)),
    };
    // If a few values cover most of the time, the mean is only as certain as those few values allow.
    let widening = widening(aligned.times.iter().zip(common.iter()), max_gap);
    let in_time = in_time.map(|known| Uncertainty {
        standard: widening * known.standard,
        degrees_of_freedom: known.degrees_of_freedom / widening.squared(),
    });
    if traces.len() == 1 {
        // With a single instrument, the instrument's scatter and the scatter of the course are the same, so
        // count it only once. If the instrument states no accuracy, this scatter is its only uncertainty.
        let own = in_time.ok().filter(|_| errors[0].stated.is_none());
        let rest = if own.is_some() { Ok(Uncertainty::NONE) } else { in_time };
        let own = own.or_else(|| errors[0].stated.is_none().then(|| plain_scatter(&seen)).flatten());
        return (vec![errors[0].input(center, own)], rest);
    }
    let mut wandering = 0;
    let inputs = aligned
        .values
        .iter()
        .zip(errors)
        .map(|(values, errors)| {
            let apart: Vec<f64> = values
                .iter()
                .zip(common.iter())
                .map(|(value, common)| value - common)
                .filter(|distance| !distance.is_nan())
                .collect();
            if meaning == Meaning::Record && errors.stated.is_some() {
                return errors.input(center + mean(&apart).unwrap_or(f64::NAN), None);
            }
            let scatter = match series::of_mean(&apart, true) {
                Ok(scatter) => scatter,
                // The instrument's offset from the common course drifts, so the mean offset is as uncertain
                // as a single reading.
                Err(TooShort) => {
                    wandering += 1;
                    plain_scatter(&apart)
                }
            };
            errors.input(center + mean(&apart).unwrap_or(f64::NAN), scatter)
        })
        .collect();
    // If most instruments drift and none states an accuracy, their common mean may drift too, and nothing
    // would reveal that drift.
    let is_hidden = 2 * wandering > traces.len() && errors.iter().all(|one| one.stated.is_none());
    match meaning {
        Meaning::Record => (inputs, Ok(Uncertainty::NONE)),
        Meaning::Constant => (inputs, if is_hidden { Err(TooShort) } else { in_time }),
    }
}

/// Computes the time series that the instruments have in common. Its value at each moment is the mean of the
/// instruments, after each instrument's mean offset from the others is subtracted. A plain mean would jump
/// whenever an instrument pauses.
fn common_course<'a>(aligned: &'a Aligned<'_>) -> Column<'a, f64> {
    let values = &aligned.values;
    if let [only] = values.as_slice() {
        return only.slice(0..only.len());
    }
    let mean_without = |distances: &[f64]| -> Column<'a, f64> {
        let at = |i: usize| {
            let mut sum = 0.0;
            let mut seen = 0_usize;
            for (values, distance) in values.iter().zip(distances).filter(|(values, _)| !values[i].is_nan()) {
                sum += values[i] - distance;
                seen += 1;
            }
            if seen == 0 { f64::NAN } else { sum / count(seen) }
        };
        (0..aligned.times.len()).map(at).collect()
    };
    let mut distances = vec![0.0; values.len()];
    let mut common = mean_without(&distances);
    if !values.iter().flat_map(Column::iter).any(f64::is_nan) {
        return common;
    }
    for _ in 0..MAX_SWEEPS {
        let apart = |values: &Column<'_, f64>| {
            let apart = values.iter().zip(common.iter()).map(|(value, common)| value - common);
            mean(&apart.filter(|apart| !apart.is_nan()).collect::<Vec<_>>()).unwrap_or(0.0)
        };
        let next: Vec<f64> = values.iter().map(apart).collect();
        let center = mean(&next).unwrap_or(0.0);
        let next: Vec<f64> = next.into_iter().map(|distance| distance - center).collect();
        let widest = next.iter().fold(0.0_f64, |widest, distance| widest.max(distance.abs()));
        let moved = next.iter().zip(&distances).fold(0.0_f64, |most, (a, b)| most.max((a - b).abs()));
        distances = next;
        common = mean_without(&distances);
        if moved <= 1e-9 * widest {
            break;
        }
    }
    common
}

/// Returns the sample standard deviation of `values`, which is the uncertainty of a single value and not of
/// their mean.
fn plain_scatter(values: &[f64]) -> Option<Uncertainty> {
    let spread = arithmetic::Spread::of(values)?;
    Some(Uncertainty { standard: spread.variance()?.sqrt(), degrees_of_freedom: count(spread.n - 1) })
}
