//! The estimate of one quantity: its mean over the record, its uncertainty, and the components of that
//! uncertainty.
//!
//! An instrument's own value is the mean of its readings. The accuracy from the instrument or from its
//! certificate is an error that all its readings share: more readings do not reduce it (GUM 5.2.2, note 1).
//! Scatter does shrink with more readings, to the extent that they are independent ([`inquisitor_statistics::series`]).
//!
//! # Readings over time
//! Instruments that measure the same changing quantity all see the same changes. These changes are not
//! disagreement, and do not average out between instruments. If there are at least [`MIN_COURSE`] moments,
//! the instruments are therefore compared moment by moment:
//! - the *course* is the arbitration of the instruments at each common moment (module `trace`);
//! - an instrument's value is the mean of the common course plus the instrument's mean distance from that
//!   course; the instrument's scatter is the scatter of this distance;
//! - the scatter of the course itself is added at the end.
//!
//! The estimate is the mean over the record. It has no interval if the course still drifts, or if no accuracy is stated
//! and the readings are all the same. The latest, the least and the greatest value are always given.
//!
//! # The mean of a record
//! A requirement asks how a quantity behaved over time, and does not assume that it is constant. Changes over
//! time then add nothing to the uncertainty of its mean (`Meaning::Record`).

mod budget;
mod estimator;
mod inputs;
mod moments;

use std::collections::BTreeMap;

use inquisitor_model::finding::{BudgetSource, Estimate, Moment, NoInterval, Refusal, Source, Spot};
use inquisitor_statistics::arbitration::{self, Combined, Input, Quorum};
use inquisitor_statistics::budget::{budget_line, with_shares};
use inquisitor_statistics::course::Course;
use inquisitor_statistics::coverage::{self, Uncertainty};
use inquisitor_values::{TimeSpan, Timestamp};

use self::budget::with_rounding;
pub(crate) use self::estimator::{Errors, Estimator};
pub use self::inputs::MIN_COURSE;
pub(crate) use self::inputs::Meaning;
use self::inputs::{distances, repeated};
use crate::over_time::{mean_over_time, timed};
use crate::trace::{self, Aligned, Trace};

/// The maximum number of moments that a finding lists from an estimate's time series (its course). A longer
/// course is divided into equal parts, and only the extremes of each part are kept. The limit exists because
/// a chart shows fewer points, and findings are kept forever.
pub const MAX_COURSE: usize = 10_000;

/// An estimate together with intermediate results, such as its full time series before thinning.
#[derive(Debug)]
pub(crate) struct Estimated {
    pub(crate) estimate: Estimate,
    /// The uncertainty of the estimate, or `None` if no interval can be stated.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// The uncertainty of the errors that persist over the whole record. It excludes the scatter of the
    /// readings.
    pub(crate) lasting: Uncertainty,
    /// For each calibration reference that instruments share, its contribution to the value's standard
    /// uncertainty.
    pub(crate) shared: BTreeMap<u32, f64>,
    /// For each instrument, the contribution of its stated accuracy to the value's standard uncertainty.
    pub(crate) accuracies: BTreeMap<u32, f64>,
    /// The arbitration input for each of the estimate's contributions, in the same order.
    pub(crate) inputs: Vec<Input>,
    /// Every moment at which arbitration produced an estimate, in time order. Empty unless
    /// [`Estimator::keeps_course`] is set.
    pub(crate) course: Vec<Moment>,
    /// Number of moments that could be arbitrated.
    pub(crate) moments: usize,
    /// Number of moments that could not be arbitrated.
    pub(crate) moments_without: usize,
}

impl Estimator<'_, '_> {
    /// Estimates a quantity from the traces (readings in time order) of its instruments. `listed` is the
    /// number of instruments that should have measured the quantity.
    pub(crate) fn estimate(
        &self,
        quantity: u32,
        mut traces: Vec<Trace<'_>>,
        unit: &str,
        listed: usize,
        meaning: Meaning,
    ) -> Result<Estimated, Refusal> {
        traces.retain(|trace| !trace.points().is_empty());
        if traces.is_empty() {
            return Err(Refusal::Nothing);
        }
        let quorum = Quorum::new(listed.max(traces.len()), self.arbitration.max_faulty);
        let errors: Vec<Errors> = traces.iter().map(|trace| self.errors(quantity, trace)).collect();
        // Rounding errors do not average out. If the true value is 6.4 °C, every instrument that shows whole
        // degrees reads 6 °C, so more instruments do not help.
        let rounding =
            if meaning == Meaning::Constant { trace::rounding_of_means(self.table, &traces) } else { 0.0 };
        // Treat the readings as a time series (a course) only if some instrument was read more than once, there are
        // enough moments, and common moments link all instruments to each other.
        let aligned = if traces.iter().all(|trace| trace.between_readings.is_none()) {
            Aligned::at(&traces, Vec::new())
        } else if self.is_for_display {
            Aligned::in_proportion(&traces)
        } else {
            Aligned::of(&traces)
        };
        let mut course = self.course(&aligned, &traces, &errors, quorum);
        let is_course = course.len() >= MIN_COURSE && aligned.is_connected();
        let (inputs, in_time) = if is_course {
            distances(&traces, &errors, &aligned, meaning)
        } else {
            course = Course::default();
            (repeated(&traces, &errors), Ok(Uncertainty::NONE))
        };
        let (mut combined, mut no_interval) =
            match arbitration::combine(self.arbitration.method, &inputs, quorum) {
                Ok(combined) => (combined, None),
                // Keep the value, but report no interval.
                Err(Refusal::NoUncertainty) => {
                    let why = match meaning {
                        Meaning::Record => NoInterval::NoAccuracy,
                        Meaning::Constant => NoInterval::NoUncertainty,
                    };
                    (Combined::unsure(&inputs), Some(why))
                }
                Err(refusal) => return Err(refusal),
            };
        if meaning == Meaning::Record && is_course && inputs.iter().all(|input| input.states_accuracy) {
            combined.uncertainty = arbitration::as_stated(&inputs, &combined.weights);
        }
        let mut budget = self.budget(&traces, &errors, &inputs, &combined, rounding);
        combined.uncertainty = with_rounding(combined.uncertainty, rounding);
        if no_interval.is_none() && in_time.is_err() {
            no_interval = Some(NoInterval::RecordTooShort);
        }
        // Adding the uncertainty of the course must never make the interval narrower than that of the
        // instruments alone. The Welch–Satterthwaite formula could do that, because it lets the better known
        // component dominate. But two instruments may agree by chance, so their single degree of freedom must
        // keep the interval wide, even if the course is well known.
        let with_course = |in_time| combined.uncertainty.and(in_time).wider(combined.uncertainty);
        let uncertainty = match (in_time, no_interval) {
            (Ok(in_time), None) => Some(with_course(in_time)),
            _ => None,
        };
        if uncertainty != Some(combined.uncertainty) {
            let changes = |part| budget_line(BudgetSource::ChangesOverRecord, Source::Readings, part);
            budget.extend(in_time.map(changes));
        }
        let seen = |of_course: bool| {
            let points = traces.iter().filter(move |_| !of_course).flat_map(|trace| trace.points().iter());
            let moments = of_course.then(|| course.points()).into_iter().flatten();
            moments.chain(points.map(|point| (point.time, point.value)))
        };
        // For `Meaning::Record`, the extremes come from the individual readings instead of the course. Among
        // equal values, the earliest is taken.
        let of_course = !course.is_empty() && meaning == Meaning::Constant;
        let least = seen(of_course).min_by(|a, b| a.1.total_cmp(&b.1).then(a.0.cmp(&b.0)));
        let greatest = seen(of_course).max_by(|a, b| a.1.total_cmp(&b.1).then(b.0.cmp(&a.0)));
        if no_interval.is_some()
            && !course.is_empty()
            && !(least.map_or(f64::NAN, |least| least.1)..=greatest.map_or(f64::NAN, |greatest| greatest.1))
                .contains(&combined.value)
        {
            // The combined value lies outside the range of the observed values, so use the mean of the course
            // instead. An instrument that is outvoted at every moment can shift the mean of all instruments
            // like this, and there is no interval here to cover that shift.
            let (times, values): (Vec<Timestamp>, Vec<f64>) = course.points().unzip();
            let max_gap = traces.iter().map(|trace| trace.max_gap).max().unwrap_or(TimeSpan::ZERO);
            combined.value = mean_over_time(timed(&times, &values), max_gap);
        }
        let spot = |point: Option<(Timestamp, f64)>| {
            let (time, value) = point.unwrap_or((Timestamp::EPOCH, combined.value));
            Spot { time, value }
        };
        let estimate = Estimate {
            quantity: self.table.quantities[quantity as usize].to_owned(),
            unit: unit.to_owned(),
            value: combined.value,
            no_interval: None,
            no_interval_detail: no_interval,
            standard_uncertainty: uncertainty.map(|u| u.standard),
            degrees_of_freedom: uncertainty.map(|u| u.degrees_of_freedom).filter(|dof| dof.is_finite()),
            coverage_factor: uncertainty.map(|u| coverage::factor(u.degrees_of_freedom)),
            expanded_uncertainty: uncertainty.map(Uncertainty::expanded),
            interval: combined.interval,
            method: arbitration::method_name(arbitration::method_for(
                self.arbitration.method,
                &inputs,
                quorum,
            ))
            .to_owned(),
            readings: traces.iter().map(|trace| trace.points().len()).sum(),
            latest: spot(course.points().next_back().or_else(|| seen(false).max_by_key(|point| point.0))),
            least: spot(least),
            greatest: spot(greatest),
            accuracy_is_known: errors
                .iter()
                .zip(&combined.weights)
                .all(|(one, w)| *w == 0.0 || one.stated.is_some()),
            contributions: self.contributions(&traces, &inputs, &combined),
            heterogeneity: arbitration::agreement(
                self.arbitration.method,
                &inputs,
                &combined.weights,
                quorum,
            ),
            budget: with_shares(budget),
            since: None,
            course: course.thin(MAX_COURSE),
        };
        let shared = arbitration::shared_by_reference(&inputs, &combined.weights);
        let accuracies = traces
            .iter()
            .zip(&errors)
            .zip(&combined.weights)
            .map(|((trace, errors), weight)| (trace.instrument, weight * errors.stated.unwrap_or(0.0)))
            .collect();
        let is_scatter_alone = traces.len() == 1 && errors[0].stated.is_none();
        let lasting = if is_scatter_alone { Uncertainty::known(rounding) } else { combined.uncertainty };
        let moments = course.len();
        let moments_without = course.without();
        let course =
            if self.keeps_course { (0..moments).map(|i| course.moment(i)).collect() } else { Vec::new() };
        Ok(Estimated {
            estimate,
            uncertainty,
            lasting,
            shared,
            accuracies,
            inputs,
            course,
            moments,
            moments_without,
        })
    }
}
