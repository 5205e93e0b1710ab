//! Evaluates a formula over the time series (courses) of its quantities, at their common moments. The result
//! is the mean of the results at each moment. For a nonlinear formula, this differs from the formula applied
//! to the means (GUM 4.1.4, note).
//!
//! An instrument's systematic error is the same at all moments, so it shifts the whole course. For a formula
//! such as `max(0, temperature - 8)`, the shift affects the mean of the results differently than it affects
//! the formula applied to the means. Such a formula is evaluated over the whole course for each value of the
//! error.

use inquisitor_model::finding::NoResult;
use inquisitor_statistics::arithmetic::{self, Squared};
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_statistics::series::{self, TooShort};

use super::together::Together;
use crate::formula::Formula;
use crate::over_time::{mean_over_time, timed, weights_over_time, widening};
use crate::trace::LONGEST_GAP;

/// The maximum number of cells (bins) into which the moments of a course are grouped.
const CELLS: usize = 64;
/// The maximum number of formula operations for one result, summed over all cells. The limit is needed
/// because a result is calculated up to a million times.
const MOST_WORK: usize = 2_000;
/// The distance, in standard uncertainties, by which the inputs are shifted to test whether the formula is
/// nonlinear.
const FAR: f64 = 2.0;
/// The error that is tolerated when the formula is evaluated only at the means instead of over the whole
/// course. It is a fraction of the change in the result that shifting the inputs by [`FAR`] causes.
const STRAIGHT: f64 = 0.02;

/// The results of a formula that is evaluated over the time series of its quantities.
pub(super) struct OverTime {
    /// The mean of the formula's results, minus the formula's result for the mean inputs.
    shift: f64,
    /// The uncertainty of the mean of the results.
    pub(super) scatter: Uncertainty,
    cells: Vec<Cell>,
}

/// A bin of moments that have nearly the same values.
struct Cell {
    /// The fraction of the total time that the cell's moments cover.
    share: f64,
    /// How far the value of each quantity lies from its mean.
    distances: Vec<f64>,
}

impl OverTime {
    /// Evaluates the formula at the moments that its quantities have in common. Returns `None` if the formula
    /// has no result at one of them. If `is_record` is set, the scatter of the results adds no uncertainty to
    /// their mean.
    pub(super) fn of(
        formula: &Formula,
        together: &Together,
        is_record: bool,
    ) -> Result<Option<Self>, NoResult> {
        let Together { times, rows, apart, .. } = together;
        let mut stack = Vec::new();
        let results: Vec<f64> = rows.iter().map(|row| formula.evaluate(row, &mut stack)).collect();
        // Each moment is weighted by the time around it, as in the estimates of the quantities.
        let over_time = |values: &[f64]| mean_over_time(timed(times, values), LONGEST_GAP);
        let mean = over_time(&results);
        if !mean.is_finite() || results.iter().any(|result| result.is_nan()) {
            return Ok(None);
        }
        let of_quantity = |i: usize| over_time(&rows.iter().map(|row| row[i]).collect::<Vec<_>>());
        let means: Vec<f64> = (0..apart.len()).map(of_quantity).collect();
        let scatter = if is_record {
            None
        } else {
            series::of_mean(&results, true).map_err(|TooShort| NoResult::RecordTooShort)?
        };
        let Uncertainty { standard, degrees_of_freedom } = scatter.unwrap_or(Uncertainty::NONE);
        let widening = widening(timed(times, &results), LONGEST_GAP);
        let scatter = Uncertainty {
            standard: widening * standard,
            degrees_of_freedom: degrees_of_freedom / widening.squared(),
        };
        if scatter.standard > 0.0 && scatter.degrees_of_freedom < 1.0 {
            return Err(NoResult::RecordTooShort);
        }
        Ok(Some(Self {
            shift: mean - formula.evaluate(&means, &mut stack),
            scatter,
            cells: cells(
                rows,
                &means,
                &weights_over_time(timed(times, &results), LONGEST_GAP).collect::<Vec<_>>(),
                formula.size(),
            ),
        }))
    }

    /// Like [`Self::of`], for rows that all have the same weight. `results` has the formula's result for each
    /// row, and `means` has the mean of each quantity.
    pub(super) fn of_rows(
        formula: &Formula,
        rows: &[Vec<f64>],
        results: &[f64],
        means: &[f64],
        has_scatter: bool,
    ) -> Result<Self, NoResult> {
        let mean = arithmetic::mean(results)
            .filter(|mean| mean.is_finite())
            .ok_or(NoResult::UndefinedAtEstimates)?;
        let scatter = series::of_mean(results, false).ok().flatten().filter(|_| has_scatter);
        Ok(Self {
            shift: mean - formula.evaluate(means, &mut Vec::new()),
            scatter: scatter.unwrap_or(Uncertainty::NONE),
            cells: cells(rows, means, &vec![1.0; rows.len()], formula.size()),
        })
    }
}

/// Sorts the moments into cells of similar values: the range of each quantity is divided into as many equal parts as
/// the limit on cells allows.
fn cells(rows: &[Vec<f64>], means: &[f64], weights: &[f64], operations: usize) -> Vec<Cell> {
    let quantities = means.len().max(1);
    let most = (MOST_WORK / operations.max(1)).clamp(2, CELLS);
    let parts = (2..=most).take_while(|parts| parts.saturating_pow(quantities as u32) <= most).last();
    let Some(parts) = parts else { return Vec::new() };
    let range = |i: usize| {
        let values = || rows.iter().map(|row| row[i]);
        (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max))
    };
    let ranges: Vec<(f64, f64)> = (0..means.len()).map(range).collect();
    let place = |row: &Vec<f64>| {
        row.iter().zip(&ranges).fold(0, |place, (value, (least, greatest))| {
            let share = if greatest > least { (value - least) / (greatest - least) } else { 0.0 };
            // The cast is safe, because the value is between 0 and `parts`.
            #[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)]
            let part = (share * arithmetic::count(parts)) as usize;
            place * parts + part.min(parts - 1)
        })
    };
    let mut sums: Vec<(f64, Vec<f64>)> = vec![(0.0, vec![0.0; means.len()]); most];
    for (row, weight) in rows.iter().zip(weights) {
        let (whole, sum) = &mut sums[place(row).min(most - 1)];
        *whole += weight;
        sum.iter_mut().zip(row).zip(means).for_each(|((sum, value), mean)| *sum += weight * (value - mean));
    }
    let all = arithmetic::sum(weights.iter().copied());
    let cell = |(whole, sum): (f64, Vec<f64>)| Cell {
        share: whole / all,
        distances: sum.into_iter().map(|sum| sum / whole).collect(),
    };
    sums.into_iter().filter(|(whole, _)| *whole > 0.0).map(cell).collect()
}

/// The value and uncertainty of one input quantity of a formula.
#[derive(Debug, Clone, Copy)]
pub(super) struct Input {
    pub(super) value: f64,
    pub(super) uncertainty: Uncertainty,
}

/// Evaluates a formula, assuming that the error of each quantity is constant over the whole time series.
pub(super) struct Results<'f> {
    formula: &'f Formula,
    /// The cells of the course. Empty if evaluating the formula at the mean inputs is accurate enough.
    cells: &'f [Cell],
    /// A constant offset that is added to each result.
    rest: f64,
    stack: Vec<f64>,
    moved: Vec<f64>,
}

impl<'f> Results<'f> {
    pub(super) fn new(formula: &'f Formula, course: Option<&'f OverTime>, inputs: &[Input]) -> Self {
        let shift = course.map_or(0.0, |course| course.shift);
        let of = |cells, rest| Self { formula, cells, rest, stack: Vec::new(), moved: Vec::new() };
        let mut plain = of(&[], shift);
        let Some(course) = course else { return plain };
        let mut values: Vec<f64> = inputs.iter().map(|input| input.value).collect();
        let value = plain.at(&values);
        let mut moving = of(&course.cells, 0.0);
        moving.rest = value - moving.at(&values);
        let mut bends = false;
        for (i, input) in inputs.iter().enumerate().filter(|(_, input)| input.uncertainty.standard > 0.0) {
            for error in [-FAR, FAR] {
                values[i] = input.value + error * input.uncertainty.standard;
                let one = plain.at(&values);
                let all = moving.at(&values);
                bends |= (one - all).abs() > STRAIGHT * (one - value).abs().max((all - value).abs());
            }
            values[i] = input.value;
        }
        if bends && moving.rest.is_finite() { moving } else { plain }
    }

    /// Returns the formula's result for these values of the quantities. For a quantity with a time series
    /// (course), the value stands for the mean of that series.
    pub(super) fn at(&mut self, values: &[f64]) -> f64 {
        if self.cells.is_empty() {
            return self.formula.evaluate(values, &mut self.stack) + self.rest;
        }
        let mut sum = self.rest;
        for cell in self.cells {
            self.moved.clear();
            self.moved.extend(values.iter().zip(&cell.distances).map(|(value, distance)| value + distance));
            sum += cell.share * self.formula.evaluate(&self.moved, &mut self.stack);
        }
        sum
    }
}
