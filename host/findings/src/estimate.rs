//! The estimate of one quantity: its mean over the record, the uncertainty, and what that is made of.
//!
//! An instrument's own value is the mean of its readings. The accuracy that it states, or that its certificate gives,
//! is an error that all its readings share: more readings do not reduce it (GUM 5.2.2, note 1). Scatter does shrink
//! with their number, as far as the readings are independent ([`crate::series`]).
//!
//! # Readings over time
//! Instruments that follow the same course see its changes together. These changes are no disagreement, and do not
//! average out between instruments. If there are at least [`MIN_COURSE`] moments, the instruments are therefore
//! compared moment by moment:
//! - the *course* is the arbitration of the instruments at each common moment (module `trace`);
//! - an instrument's value is the mean of the common course plus its own mean distance from it; its scatter is that of
//!   this distance;
//! - the scatter of the course itself is added at the end.
//!
//! The estimate is the mean over the record. It has no interval if the course still drifts, or if no accuracy is stated
//! and the readings are all the same. The latest, the least and the greatest value are always given.
//!
//! # The mean of a record
//! A requirement asks what a quantity did, and not which constant it has. Its changes are then no uncertainty of its mean
//! ([`Meaning::Record`]).

use std::borrow::Cow;
use std::collections::BTreeMap;

use inquisitor_manifest::spec::Arbitration;

use crate::arbitration::{self, Combined, Input, Quorum, Refusal};
use crate::calibration::Calibrations;
use crate::column::Column;
use crate::course::Course;
use crate::coverage::{self, Uncertainty};
use crate::finding::{BudgetLine, Contribution, Estimate, Moment, Source, Spot};
use crate::numeric::{self, Squared, count, mean, mean_of};
use crate::over_time::{mean_over_time, widening};
use crate::series::{self, TooShort};
use crate::table::{Row, Table};
use crate::trace::{self, Aligned, Point, Trace};

/// Most iterations of [`common_course`]. Each one removes only a part of the remaining error.
const MAX_SWEEPS: usize = 100;

/// Fewer moments are no course.
pub const MIN_COURSE: usize = 3;

/// Most moments of a course that a finding lists; a longer one is thinned to the extremes of equal stretches. A chart
/// shows fewer points, and findings are kept for ever.
pub const MAX_COURSE: usize = 10_000;

/// Instruments whose parts a budget lists one by one.
const MAX_BUDGET: usize = 20;

pub(crate) struct Estimator<'t, 'a> {
    pub(crate) table: &'t Table<'a>,
    pub(crate) calibrations: &'t Calibrations<'t>,
    pub(crate) arbitration: &'t Arbitration,
    /// Whether [`Estimated::course`] is needed. It takes more memory than the readings.
    pub(crate) keeps_course: bool,
}

/// What the mean of readings over time stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Meaning {
    /// A constant quantity. The readings scatter around it.
    Constant,
    /// The time-weighted mean of the record itself. Only the instruments' errors make it uncertain.
    Record,
}

/// An estimate with its course as it was computed, before thinning.
#[derive(Debug)]
pub(crate) struct Estimated {
    pub(crate) estimate: Estimate,
    /// `None` if no interval can be stated.
    pub(crate) uncertainty: Option<Uncertainty>,
    /// The uncertainty without the scatter over the record.
    pub(crate) lasting: Uncertainty,
    /// Reference → its part of the value's standard uncertainty, for references that instruments share.
    pub(crate) shared: BTreeMap<u32, f64>,
    /// Instrument → the part of the value's standard uncertainty that its stated accuracy causes.
    pub(crate) accuracies: BTreeMap<u32, f64>,
    /// The input behind each of the estimate's contributions, in the same order.
    pub(crate) inputs: Vec<Input>,
    /// Every moment that could be arbitrated, in time order. Empty without [`Estimator::keeps_course`].
    pub(crate) course: Vec<Moment>,
    /// Number of moments that could be arbitrated.
    pub(crate) moments: usize,
    /// Number of moments that could not be arbitrated.
    pub(crate) moments_without: usize,
}

/// The errors of one instrument, as a mean over its readings.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Errors {
    /// Standard uncertainty that all its readings share; `None` if no accuracy is known.
    pub(crate) stated: Option<f64>,
    /// The reference it shares with others, and the standard uncertainty of that.
    pub(crate) shared: Option<(u32, f64)>,
    confidence: f64,
}

impl Errors {
    fn input(&self, value: f64, scatter: Option<Uncertainty>) -> Input {
        let uncertainty = match (self.stated, scatter) {
            (Some(stated), Some(scatter)) => Some(Uncertainty::known(stated).and(scatter)),
            (Some(stated), None) => Some(Uncertainty::known(stated)),
            (None, scatter) => scatter,
        };
        Input {
            value,
            uncertainty,
            states_accuracy: self.stated.is_some(),
            shared: self.shared,
            confidence: self.confidence,
        }
    }
}

impl Estimator<'_, '_> {
    /// The estimate of a quantity from the traces of its instruments. `listed` is how many instruments should have
    /// measured it.
    pub(crate) fn estimate(
        &self,
        quantity: u32,
        mut traces: Vec<Trace>,
        unit: &str,
        listed: usize,
        meaning: Meaning,
    ) -> Result<Estimated, Refusal> {
        traces.retain(|trace| !trace.points.is_empty());
        if traces.is_empty() {
            return Err(Refusal::Nothing);
        }
        let quorum = Quorum::new(listed.max(traces.len()), self.arbitration.max_faulty);
        let errors: Vec<Errors> = traces.iter().map(|trace| self.errors(quantity, trace)).collect();
        // Each instrument that shows whole degrees reads 6 °C where it is 6.4 °C, so more of them know it no better.
        let rounding =
            if meaning == Meaning::Constant { trace::rounding_of_means(self.table, &traces) } else { 0.0 };
        let aligned = Aligned::of(&traces);
        let mut course = self.course(&aligned, &traces, &errors, quorum);
        // There is no course if each instrument was read only once, or if common moments do not link the instruments.
        let is_course = course.len() >= MIN_COURSE
            && traces.iter().any(|trace| trace.between_readings.is_some())
            && aligned.is_connected();
        let (inputs, in_time) = if is_course {
            distances(&traces, &errors, &aligned, meaning)
        } else {
            course = Course::default();
            (repeated(&traces, &errors), Ok(Uncertainty::NONE))
        };
        let combined = match arbitration::combine(self.arbitration.method, &inputs, quorum) {
            // The value stands, but without an interval.
            Err(Refusal::NoUncertainty) if meaning == Meaning::Record => {
                Ok((Combined::unsure(&inputs), Some("no accuracy is stated".to_owned())))
            }
            Err(Refusal::NoUncertainty) => {
                Ok((Combined::unsure(&inputs), Some(Refusal::NoUncertainty.to_string())))
            }
            combined => combined.map(|combined| (combined, None)),
        };
        let (mut combined, no_interval) = combined?;
        if meaning == Meaning::Record && is_course && inputs.iter().all(|input| input.states_accuracy) {
            combined.uncertainty = arbitration::as_stated(&inputs, &combined.weights);
        }
        let mut budget = self.budget(&traces, &errors, &inputs, &combined, rounding);
        combined.uncertainty = with_rounding(combined.uncertainty, rounding);
        let no_interval = no_interval.or_else(|| in_time.err().map(|error| error.to_string()));
        // Two instruments may agree by chance, so their one degree of freedom must keep the interval wide, however well
        // the course is known. Welch and Satterthwaite's formula alone would let the better known part dominate.
        let with_course = |in_time| combined.uncertainty.and(in_time).wider(combined.uncertainty);
        let uncertainty = in_time.ok().filter(|_| no_interval.is_none()).map(with_course);
        if uncertainty != Some(combined.uncertainty) {
            let changes =
                |part| BudgetLine::new("changes over the record".to_owned(), Source::Readings, part);
            budget.extend(in_time.map(changes));
        }
        let seen = |of_course: bool| {
            let points = traces.iter().filter(move |_| !of_course).flat_map(|trace| &trace.points);
            let moments = of_course.then(|| course.points()).into_iter().flatten();
            moments.chain(points.map(|point| (point.time, point.value)))
        };
        // The extremes of a record are those of its readings. The first of equal values is taken.
        let of_course = !course.is_empty() && meaning == Meaning::Constant;
        let least = seen(of_course).min_by(|a, b| a.1.total_cmp(&b.1).then(a.0.cmp(&b.0)));
        let greatest = seen(of_course).max_by(|a, b| a.1.total_cmp(&b.1).then(b.0.cmp(&a.0)));
        if no_interval.is_some()
            && !course.is_empty()
            && !(least.map_or(f64::NAN, |least| least.1)..=greatest.map_or(f64::NAN, |greatest| greatest.1))
                .contains(&combined.value)
        {
            // An instrument that is outvoted at each moment moves the mean of all, which no interval covers here.
            let (times, values): (Vec<i64>, Vec<f64>) = course.points().unzip();
            let max_gap = traces.iter().map(|trace| trace.max_gap).max().unwrap_or(0);
            combined.value = mean_over_time(&times, &values, max_gap);
        }
        let spot = |point: Option<(i64, f64)>| {
            let (time, value) = point.unwrap_or((0, combined.value));
            Spot { time, value }
        };
        let estimate = Estimate {
            quantity: self.table.quantities[quantity as usize].to_owned(),
            unit: unit.to_owned(),
            value: combined.value,
            no_interval,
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
            readings: traces.iter().map(|trace| trace.points.len()).sum(),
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
            budget: BudgetLine::with_shares(budget),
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
        let (moments, moments_without) = (course.len(), course.without());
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

    pub(crate) fn errors(&self, quantity: u32, trace: &Trace) -> Errors {
        let table = self.table;
        let rows = || trace.points.iter().map(|point| point.row as usize);
        let mean = |column: &Column<'_, f64>| {
            column
                .constant()
                .filter(|_| !trace.points.is_empty())
                .or_else(|| mean_of(rows().map(|row| column[row])))
        };
        let reference = self.calibrations.reference(trace.instrument, quantity);
        let shared = reference
            .filter(|_| !table.shared.is_empty())
            .map(|reference| (reference, mean(&table.shared).unwrap_or(0.0)));
        Errors {
            // If one reading has no accuracy, that of the others says nothing about it, and the mean is unknown.
            stated: mean(&table.uncertainty).filter(|stated| stated.is_finite()),
            shared,
            confidence: mean(&table.confidence).unwrap_or(0.0).clamp(0.0, 1.0),
        }
    }

    /// Standard uncertainties of one reading: the instrument's own, and that of the reference it shares.
    pub(crate) fn uncertainties(&self, row: Row, errors: &Errors) -> (f64, f64) {
        let own = self.table.uncertainty[row as usize];
        let own = if own.is_nan() { errors.stated.unwrap_or(0.0) } else { own };
        (own, self.table.shared.get(row as usize).copied().unwrap_or(0.0))
    }

    /// The moments that can be arbitrated.
    fn course<'c>(
        &self,
        aligned: &'c Aligned,
        traces: &[Trace],
        errors: &[Errors],
        quorum: Quorum,
    ) -> Course<'c> {
        let mut moments = self.moments(aligned, traces, errors, quorum, 0).peekable();
        // The arbitration of one instrument passes its value on, and otherwise depends only on the errors.
        if let ([only], [values]) = (traces, aligned.values.as_slice())
            && !self.stated_varies(only)
            && values.iter().all(|value| value.is_finite())
            && let Some(Some(first)) = moments.peek()
        {
            return Course::like(*first, &aligned.times, values);
        }
        let mut course = Course::at(&aligned.times);
        moments.for_each(|moment| course.push(moment));
        course
    }

    /// The arbitration of each moment; `None` if fewer than `needed` instruments have a value, or if arbitration fails.
    fn moments(
        &self,
        aligned: &Aligned,
        traces: &[Trace],
        errors: &[Errors],
        quorum: Quorum,
        needed: usize,
    ) -> impl Iterator<Item = Option<Moment>> {
        let scatters = traces.iter().zip(&aligned.values).zip(errors).map(|((trace, values), errors)| {
            if trace.between_readings.is_none() && trace.points.len() > 1 {
                // Repeated readings of one moment, of which the mean counts.
                let values: Vec<f64> = trace.points.iter().map(|point| point.value).collect();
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
        let stated: Vec<Option<Vec<f64>>> =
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
                time: *time,
                value: combined.value,
                standard_uncertainty: standard,
                degrees_of_freedom: Some(degrees_of_freedom).filter(|dof| dof.is_finite()),
                instruments: inputs.len(),
            })
        })
    }

    /// The standard uncertainty that an instrument states at each of the times; `None` if it is constant.
    fn stated_at(&self, trace: &Trace, times: &[i64]) -> Option<Vec<f64>> {
        self.stated_varies(trace).then(|| trace.at(times, |point| self.table.uncertainty[point.row as usize]))
    }

    fn stated_varies(&self, trace: &Trace) -> bool {
        let stated = |point: &Point| self.table.uncertainty[point.row as usize];
        let Some(first) = trace.points.first().map(stated) else { return false };
        self.table.uncertainty.constant().is_none()
            && trace.points.iter().map(stated).any(|own| (own - first).abs() > 1e-6 * first)
    }

    /// The consensus of the instruments at each moment; `None` if fewer than `needed` of them gave a usable reading, or
    /// if arbitration fails.
    pub(crate) fn consensus(
        &self,
        quantity: u32,
        traces: &[Trace],
        quorum: Quorum,
        needed: usize,
    ) -> Vec<(i64, Option<Moment>)> {
        let errors: Vec<Errors> = traces.iter().map(|trace| self.errors(quantity, trace)).collect();
        let aligned = Aligned::with_lost(traces);
        aligned.times.iter().copied().zip(self.moments(&aligned, traces, &errors, quorum, needed)).collect()
    }

    fn contributions(&self, traces: &[Trace], inputs: &[Input], combined: &Combined) -> Vec<Contribution> {
        let differences = arbitration::differences(inputs, combined);
        traces
            .iter()
            .zip(inputs)
            .zip(combined.weights.iter().zip(differences))
            .map(|((trace, input), (weight, difference))| {
                let shared = Uncertainty::known(input.shared.map_or(0.0, |(_, shared)| shared));
                let own = input.uncertainty.map(|own| own.and(shared));
                let is_compared = inputs.len() > 1 && input.uncertainty.is_some();
                let score = difference.score();
                Contribution {
                    instrument: self.table.instruments[trace.instrument as usize].to_owned(),
                    value: input.value,
                    standard_uncertainty: own.map(|own| own.standard),
                    expanded_uncertainty: own.map(Uncertainty::expanded),
                    states_accuracy: input.states_accuracy,
                    weight: *weight,
                    readings: trace.points.len(),
                    difference: difference.value,
                    difference_uncertainty: is_compared.then(|| difference.uncertainty.expanded()),
                    score: is_compared.then_some(score).filter(|score| score.is_finite()),
                    agrees: !is_compared || score <= 1.0,
                }
            })
            .collect()
    }

    fn budget(
        &self,
        traces: &[Trace],
        errors: &[Errors],
        inputs: &[Input],
        combined: &Combined,
        rounding: f64,
    ) -> Vec<BudgetLine> {
        let mut lines = Vec::new();
        let weights = &combined.weights;
        for (((trace, errors), input), weight) in traces.iter().zip(errors).zip(inputs).zip(weights) {
            let id = self.table.instruments[trace.instrument as usize];
            let stated = errors.stated.unwrap_or(0.0);
            lines.push(BudgetLine::new(
                format!("{id}: accuracy"),
                Source::Other,
                Uncertainty::known(weight * stated),
            ));
            if let Some(own) = input.uncertainty {
                let scatter = (own.standard.squared() - stated.squared()).max(0.0).sqrt();
                // Only the scatter has finite degrees of freedom: Welch and Satterthwaite's formula, solved for them.
                let share = if own.standard > 0.0 { scatter / own.standard } else { 0.0 };
                let degrees_of_freedom = own.degrees_of_freedom * share.squared().squared();
                let scatter = Uncertainty { standard: weight * scatter, degrees_of_freedom };
                lines.push(BudgetLine::new(format!("{id}: scatter"), Source::Readings, scatter));
            }
        }
        if lines.len() > 2 * MAX_BUDGET {
            let others =
                lines.drain(2 * MAX_BUDGET..).map(|line| Uncertainty::known(line.standard_uncertainty));
            let others = Uncertainty::combined(others);
            lines.push(BudgetLine::new("the other instruments".to_owned(), Source::Other, others));
        }
        let of_instruments = lines.len();
        for (reference, name) in (0..).zip(&self.calibrations.references) {
            let part = inputs.iter().zip(weights).filter_map(|(input, weight)| {
                input.shared.filter(|(of, _)| *of == reference).map(|(_, shared)| weight * shared)
            });
            let part = Uncertainty::known(numeric::sum(part));
            lines.push(BudgetLine::new(format!("the reference {name}"), Source::Other, part));
        }
        let unexplained = |lines: &[BudgetLine]| {
            combined.uncertainty.standard.squared()
                - numeric::sum(lines.iter().map(|line| line.standard_uncertainty.squared()))
        };
        if unexplained(&lines) < -1e-9 * combined.uncertainty.standard.squared() {
            // The scatter between few instruments gave the wider interval, so it replaced their own uncertainties.
            lines.drain(..of_instruments);
        }
        let rest = unexplained(&lines).max(0.0).sqrt();
        if rest > 1e-6 * combined.uncertainty.standard && inputs.len() > 1 {
            let rest = Uncertainty { standard: rest, ..combined.uncertainty };
            lines.push(BudgetLine::new("differences between instruments".to_owned(), Source::Readings, rest));
        }
        let rounded = with_rounding(combined.uncertainty, rounding).standard;
        if rounded > combined.uncertainty.standard {
            let rest = (rounded.squared() - combined.uncertainty.standard.squared()).sqrt();
            lines.push(BudgetLine::new(
                "step of the display".to_owned(),
                Source::Other,
                Uncertainty::known(rest),
            ));
        }
        lines
    }
}

/// An uncertainty that is at least that of the display. An exact value stays exact.
fn with_rounding(uncertainty: Uncertainty, rounding: f64) -> Uncertainty {
    if uncertainty.standard > 0.0 { uncertainty.wider(Uncertainty::known(rounding)) } else { uncertainty }
}

/// Each instrument's input from its own readings, taken as repeated readings of the same thing.
fn repeated(traces: &[Trace], errors: &[Errors]) -> Vec<Input> {
    let input = |(trace, errors): (&Trace, &Errors)| {
        let values: Vec<f64> = trace.points.iter().map(|point| point.value).collect();
        let is_course = trace.between_readings.is_some() && values.len() >= MIN_COURSE;
        let scatter = series::of_mean(&values, is_course).unwrap_or_else(|TooShort| plain_scatter(&values));
        errors.input(mean(&values).unwrap_or(f64::NAN), scatter)
    };
    traces.iter().zip(errors).map(input).collect()
}

/// Each instrument's input from its distance to the common course, and the uncertainty of that course's mean.
fn distances(
    traces: &[Trace],
    errors: &[Errors],
    aligned: &Aligned,
    meaning: Meaning,
) -> (Vec<Input>, Result<Uncertainty, TooShort>) {
    let common = common_course(aligned);
    let mut seen = Cow::Borrowed(&*common);
    if seen.iter().any(|value| value.is_nan()) {
        seen.to_mut().retain(|value| !value.is_nan());
    }
    let max_gap = traces.iter().map(|trace| trace.max_gap).max().unwrap_or(0);
    let center = mean_over_time(&aligned.times, &common, max_gap);
    if let (Meaning::Record, [only]) = (meaning, errors) {
        return (vec![only.input(center, None)], Ok(Uncertainty::NONE));
    }
    let in_time = match series::of_mean(&seen, true) {
        // Without a stated accuracy, only the scatter of a single instrument is known. In a short record, that may be
        // part of a slow error.
        _ if traces.len() == 1 && errors[0].stated.is_none() && seen.len() < series::MIN_SPECTRUM => {
            Err(TooShort)
        }
        scatter => scatter.map(|scatter| scatter.unwrap_or(Uncertainty::NONE)),
    };
    // If few values stand for most of the time, the mean is known no better than from these few.
    let widening = widening(&aligned.times, &common, max_gap);
    let in_time = in_time.map(|known| Uncertainty {
        standard: widening * known.standard,
        degrees_of_freedom: known.degrees_of_freedom / widening.squared(),
    });
    if traces.len() == 1 {
        // The scatter of a single instrument is that of the course, and must not count twice. Without a stated
        // accuracy, it is all there is.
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
                // The distance drifts, so its mean is known no better than one reading.
                Err(TooShort) => {
                    wandering += 1;
                    plain_scatter(&apart)
                }
            };
            errors.input(center + mean(&apart).unwrap_or(f64::NAN), scatter)
        })
        .collect();
    // If most instruments drift and none states an accuracy, their mean may drift unnoticed.
    let is_hidden = 2 * wandering > traces.len() && errors.iter().all(|one| one.stated.is_none());
    match meaning {
        Meaning::Record => (inputs, Ok(Uncertainty::NONE)),
        Meaning::Constant => (inputs, if is_hidden { Err(TooShort) } else { in_time }),
    }
}

/// The common course: at each moment the mean of the instruments, after each is moved by its mean distance from the
/// others. A plain mean would jump whenever an instrument pauses.
fn common_course(aligned: &Aligned) -> Cow<'_, [f64]> {
    let values = &aligned.values;
    if let [only] = values.as_slice() {
        return only.into();
    }
    let mean_without = |distances: &[f64]| -> Vec<f64> {
        let at = |i: usize| {
            let (mut sum, mut seen) = (0.0, 0_usize);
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
    if !values.iter().flatten().any(|value| value.is_nan()) {
        return common.into();
    }
    for _ in 0..MAX_SWEEPS {
        let apart = |values: &Vec<f64>| {
            let apart = values.iter().zip(&common).map(|(value, common)| value - common);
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
    common.into()
}

/// The standard deviation of one value.
fn plain_scatter(values: &[f64]) -> Option<Uncertainty> {
    let spread = numeric::Spread::of(values)?;
    Some(Uncertainty { standard: spread.variance()?.sqrt(), degrees_of_freedom: count(spread.n - 1) })
}

/// Standard deviation of a single reading from the differences of successive ones, √(Σ (xᵢ₊₁ − xᵢ)² / (2 (n − 1))).
/// Unlike the standard deviation, it does not mistake a slow course for scatter (J. von Neumann and others 1941, "The
/// mean square successive difference", Ann. Math. Statist. 12, 153–162). `None` for fewer than three readings.
fn repeatability(values: &[f64]) -> Option<Uncertainty> {
    let pairs = values.windows(2).map(|pair| (pair[1] - pair[0]).squared()).filter(|square| !square.is_nan());
    let n = pairs.clone().count();
    (n >= 2).then(|| Uncertainty {
        standard: (numeric::sum(pairs) / (2.0 * count(n))).sqrt(),
        degrees_of_freedom: count(n),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_course_is_no_scatter() {
        let climb: Vec<f64> = (0..1000).map(|i| f64::from(i) * 0.01).collect();
        assert!(repeatability(&climb).unwrap().standard < 0.008);
        let scatter: Vec<f64> = (0..1000).map(|i| if i % 2 == 0 { 1.0 } else { -1.0 }).collect();
        assert!((repeatability(&scatter).unwrap().standard - 2.0_f64.sqrt()).abs() < 1e-12);
    }
}
