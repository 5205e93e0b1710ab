//! Arbitrates the instruments of a quantity at each moment.

use inquisitor_model::finding::Moment;
use inquisitor_statistics::arbitration::{self, Input, Quorum};
use inquisitor_statistics::arithmetic::{self, Squared, count};
use inquisitor_statistics::column::Column;
use inquisitor_statistics::course::Course;
use inquisitor_statistics::coverage::Uncertainty;
use inquisitor_statistics::series;
use inquisitor_values::Timestamp;

use super::estimator::{Errors, Estimator};
use crate::points::Point;
use crate::trace::{Aligned, Trace};

impl Estimator<'_, '_> {
    /// Arbitrates the instruments at each moment, and returns the moments that have an estimate.
    pub(super) fn course<'c>(
        &self,
        aligned: &'c Aligned<'_>,
        traces: &[Trace<'_>],
        errors: &[Errors],
        quorum: Quorum,
    ) -> Course<'c> {
        let mut moments = self.moments(aligned, traces, errors, quorum, 0).peekable();
        // Fast path for a single instrument: arbitration returns its value unchanged, and the rest of the
        // result depends only on its errors.
        if let ([only], [values]) = (traces, aligned.values.as_slice())
            && !self.stated_varies(only)
            && values.iter().all(f64::is_finite)
            && let Some(Some(first)) = moments.peek()
        {
            return Course::like(*first, &aligned.times, values);
        }
        let mut course = Course::at(&aligned.times);
        moments.for_each(|moment| course.push(moment));
        course
    }

    /// Arbitrates each moment. An item is `None` if fewer than `needed` instruments have a value, or if
    /// arbitration fails.
    fn moments(
        &self,
        aligned: &Aligned<'_>,
        traces: &[Trace<'_>],
        errors: &[Errors],
        quorum: Quorum,
        needed: usize,
    ) -> impl Iterator<Item = Option<Moment>> {
        let scatters = traces.iter().zip(&aligned.values).zip(errors).map(|((trace, values), errors)| {
            if trace.between_readings.is_none() && trace.points().len() > 1 {
                // These are repeated readings at one moment. Their mean is used as the value, so the scatter
                // is the standard error of that mean.
                let values: Vec<f64> = trace.points().iter().map(|point| point.value).collect();
                series::of_mean(&values, false).ok().flatten()
            } else if errors.stated.is_some() {
                None
            } else {
                repeatability(values)
            }
        });
        let scatters: Vec<Option<Uncertainty>> = scatters.collect();
        let templates: Vec<Input> =
            errors.iter().zip(&scatters).map(|(errors, scatter)| errors.input(0.0, *scatter)).collect();
        let stated: Vec<Option<Column<'static, f64>>> =
            traces.iter().map(|trace| self.stated_at(trace, &aligned.times)).collect();
        let input = move |instrument: usize, i: usize| {
            let value = aligned.values[instrument][i];
            let own = stated[instrument].as_ref().map(|stated| stated[i]).filter(|own| !own.is_nan());
            let input = match own {
                Some(own) => {
                    Errors { stated: Some(own), ..errors[instrument] }.input(value, scatters[instrument])
                }
                None => Input { value, ..templates[instrument] },
            };
            (!value.is_nan()).then_some(input)
        };
        let mut inputs: Vec<Input> = Vec::with_capacity(traces.len());
        aligned.times.iter().enumerate().map(move |(i, time)| {
            inputs.clear();
            inputs.extend((0..traces.len()).filter_map(|instrument| input(instrument, i)));
            if inputs.len() < needed {
                return None;
            }
            let combined = arbitration::combine(self.arbitration.method, &inputs, quorum).ok()?;
            let Uncertainty { standard, degrees_of_freedom } = combined.uncertainty;
            Some(Moment {
                time,
                value: combined.value,
                standard_uncertainty: standard,
                degrees_of_freedom: Some(degrees_of_freedom).filter(|dof| dof.is_finite()),
                instruments: inputs.len(),
            })
        })
    }

    /// Returns the standard uncertainty that an instrument states at each of the times, or `None` if that
    /// uncertainty is constant.
    fn stated_at(&self, trace: &Trace<'_>, times: &Column<'_, Timestamp>) -> Option<Column<'static, f64>> {
        self.stated_varies(trace).then(|| trace.at(times, |point| self.table.uncertainty[point.row as usize]))
    }

    fn stated_varies(&self, trace: &Trace<'_>) -> bool {
        let stated = |point: Point| self.table.uncertainty[point.row as usize];
        let Some(first) = trace.points().first().map(stated) else { return false };
        self.table.uncertainty.constant().is_none()
            && trace.points().iter().map(stated).any(|own| (own - first).abs() > 1e-6 * first)
    }

    /// The consensus of the instruments at each moment; `None` if fewer than `needed` of them gave a usable reading, or
    /// if arbitration fails.
    pub(crate) fn consensus(
        &self,
        quantity: u32,
        traces: &[Trace<'_>],
        quorum: Quorum,
        needed: usize,
    ) -> Vec<(Timestamp, Option<Moment>)> {
        let errors: Vec<Errors> = traces.iter().map(|trace| self.errors(quantity, trace)).collect();
        let aligned = Aligned::with_lost(traces);
        aligned.times.iter().zip(self.moments(&aligned, traces, &errors, quorum, needed)).collect()
    }
}

/// Estimates the standard deviation of a single reading from the differences between successive readings, √(Σ
/// (xᵢ₊₁ − xᵢ)² / (2 (n − 1))). Unlike the ordinary standard deviation, this estimate does not mistake a slow
/// trend for scatter (J. von Neumann and others 1941, "The mean square successive difference", Ann. Math.
/// Statist. 12, 153–162). Returns `None` for fewer than three readings.
fn repeatability(values: &Column<'_, f64>) -> Option<Uncertainty> {
    let pairs =
        (1..values.len()).map(|at| (values[at] - values[at - 1]).squared()).filter(|square| !square.is_nan());
    let n = pairs.clone().count();
    (n >= 2).then(|| Uncertainty {
        standard: (arithmetic::sum(pairs) / (2.0 * count(n))).sqrt(),
        degrees_of_freedom: count(n),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_course_is_no_scatter() {
        let climb = (0..1000).map(|i| f64::from(i) * 0.01).collect();
        assert!(repeatability(&climb).unwrap().standard < 0.008);
        let scatter = (0..1000).map(|i| if i % 2 == 0 { 1.0 } else { -1.0 }).collect();
        assert!((repeatability(&scatter).unwrap().standard - 2.0_f64.sqrt()).abs() < 1e-12);
    }
}
