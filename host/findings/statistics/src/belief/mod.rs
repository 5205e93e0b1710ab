//! Belief: the probability of a state over time.
//!
//! A hidden Markov model (L. R. Rabiner 1989, "A tutorial on hidden Markov models", Proc. IEEE 77, 257–286)
//! over the course of a quantity, which is its sequence of estimates over time. If there is no course, the
//! model uses the quantity's single estimate.
//!
//! - *Transition*: depends on elapsed time, not on the number of readings. A row of the manifest gives the
//!   probability that a state is left within the time `per`. The model derives the rate of leaving from that
//!   probability.
//! - *Prior*: uniform. The stationary distribution of the transitions is not used, because a manifest that
//!   calls excursions rare could then reach a decision without any evidence.
//! - *Emission* of a state with a range: the probability that the true value lies in it. States without a range share
//!   the rest equally. No emission is below [`MIN_EMISSION`]: an estimate may be wrong in ways that its uncertainty
//!   does not cover.
//! - *The systematic error is the same for the whole record.* The model is run for each of many equally
//!   probable errors, with the course corrected by that error, and the results are averaged.
//!
//! `held_throughout` is the probability that the asserted state held at every moment. The asserted state is
//! decided if this probability reaches `decide_at` and readings cover the whole time. Otherwise the most
//! probable other state is decided, if its probability reaches `decide_at` at some moment.

mod departures;

use std::rc::Rc;

use inquisitor_manifest::spec::{Belief, StateRange};
use inquisitor_model::finding::{BeliefFinding, Departure, InvalidBelief, Moment, Withheld};
use inquisitor_model::units::Converter;
use inquisitor_values::TimeSpan;

pub use self::departures::{Covered, Departures};
use crate::arithmetic::{self, Sum, count, sum};
use crate::course::thin;
use crate::coverage;
use crate::distributions::normal;
use crate::series::{self, MOST_SCATTER};

/// The lower bound on the emission probability, which is the probability of an observation in a given state.
pub const MIN_EMISSION: f64 = 1e-12;

/// The lower bound on the probability of leaving a state within the manifest's time `per`.
pub const MIN_LEAVING: f64 = 1e-6;

/// The maximum number of states in a model. There is a limit because the cost of computing a transition
/// matrix grows with the cube of this number.
pub const MAX_STATES: usize = 16;

/// The maximum number of departures from the asserted state that a finding lists.
pub const MAX_DEPARTURES: usize = 1000;

/// The maximum number of moments that the model is run over. A longer sequence of estimates is divided into
/// equal parts, and only the extremes of each part are kept.
const MAX_MOMENTS: usize = 2000;

/// The number of sampled values of the systematic error. The model is run once for each. With this many
/// samples, a probability is accurate to a quarter of a percent.
const ERRORS: usize = 200;

/// The result of the belief model.
#[derive(Debug, Clone, PartialEq)]
pub struct Believed {
    /// The belief as the finding shows it.
    pub finding: BeliefFinding,
    /// The reason why the decision is withheld regardless of the probabilities, or `None` if it is not
    /// withheld.
    pub withheld: Option<Withheld>,
    /// The number of departures that are not listed, because there were more than [`MAX_DEPARTURES`].
    pub unlisted_departures: usize,
}

/// Computes the belief from `course`, the estimates of a quantity over time. The estimates must be in time
/// order and in `unit`. `unassessed` is the time without usable readings.
///
/// # Errors
/// If the manifest's model is invalid: it has too many states or none, a transition that is not a
/// probability, or a range whose unit does not convert to `unit`.
pub fn believe(
    belief: &Belief,
    unit: &str,
    course: &[Moment],
    unassessed: TimeSpan,
) -> Result<Believed, InvalidBelief> {
    let model = Model::new(belief, unit)?;
    let k = belief.states.len();
    let moments = course.len();
    let course = thin(course, MAX_MOMENTS);
    let Some(last) = course.last() else {
        return Ok(Believed { finding: nothing_known(belief), withheld: None, unlisted_departures: 0 });
    };
    // With a single moment, there is no need to sample the systematic error, because the emission covers the
    // whole uncertainty.
    let errors = if course.len() > 1 { ERRORS } else { 1 };
    let values = || course.iter().map(|moment| moment.value).collect::<Vec<_>>();
    let stated: Vec<f64> = course.iter().map(|moment| moment.standard_uncertainty).collect();
    let most = MOST_SCATTER * arithmetic::median(&stated).unwrap_or(f64::INFINITY);
    let noise = if course.len() > 1 { series::noise(&values()).min(most) } else { f64::INFINITY };
    let transitions = model.transitions(&course);
    let mut held = Sum::new();
    let mut smoothed = vec![vec![0.0; k]; course.len()];
    for error in 0..errors {
        let share = (count(error) + 0.5) / count(errors);
        let mut known = (f64::NAN, 0.0);
        let emissions: Vec<Vec<f64>> = course
            .iter()
            .map(|moment| {
                let dof = moment.degrees_of_freedom.unwrap_or(f64::INFINITY);
                if dof != known.0 {
                    known = (dof, coverage::quantile(share, dof));
                }
                model.emissions(moment, known.1, noise)
            })
            .collect();
        held.add(run(&transitions, &emissions, &mut smoothed) / count(errors));
    }
    smoothed.iter_mut().for_each(|probabilities| {
        normalize(probabilities);
    });
    let mut tracker = Tracker::new(belief, &model, last.value);
    for (moment, smoothed) in course.iter().zip(&smoothed) {
        tracker.see(moment, smoothed);
    }
    let (departures, best, unlisted_departures) = tracker.finish();
    let held_throughout = held.value().clamp(0.0, 1.0);
    let decision = if held_throughout >= belief.decide_at && unassessed == TimeSpan::ZERO {
        Some(belief.states[0].clone())
    } else {
        (0..k)
            .skip(1)
            .filter(|state| best[*state] >= belief.decide_at)
            .max_by(|a, b| best[*a].total_cmp(&best[*b]).then(b.cmp(a)))
            .map(|state| belief.states[state].clone())
    };
    let final_probabilities = smoothed.last().cloned().unwrap_or_default();
    Ok(Believed {
        finding: BeliefFinding {
            decision,
            asserted: belief.states[0].clone(),
            held_throughout,
            final_probabilities: belief.states.iter().cloned().zip(final_probabilities).collect(),
            departures,
            moments,
            unassessed,
        },
        withheld: None,
        unlisted_departures,
    })
}

/// Returns the belief for a quantity without any estimates. It has the prior probabilities and no decision.
pub fn nothing_known(belief: &Belief) -> BeliefFinding {
    let prior = 1.0 / count(belief.states.len().max(1));
    BeliefFinding {
        decision: None,
        asserted: belief.states.first().cloned().unwrap_or_default(),
        held_throughout: prior,
        final_probabilities: belief.states.iter().map(|state| (state.clone(), prior)).collect(),
        departures: Vec::new(),
        moments: 0,
        unassessed: TimeSpan::ZERO,
    }
}

/// The numeric form of the model. States are identified by their position.
struct Model {
    /// Range of each state in the estimate's unit; `None` if it has no range.
    ranges: Vec<Option<(f64, f64)>>,
    /// Rate of transition from each state to each other one, per nanosecond.
    rates: Vec<Vec<f64>>,
}

impl Model {
    fn new(belief: &Belief, unit: &str) -> Result<Self, InvalidBelief> {
        let k = belief.states.len();
        if k == 0 || k > MAX_STATES {
            return Err(InvalidBelief::StateCount { states: k, limit: MAX_STATES });
        }
        let ranges = belief
            .states
            .iter()
            .map(|state| belief.ranges.get(state).map(|range| in_unit(state, range, unit)).transpose())
            .collect::<Result<_, InvalidBelief>>()?;
        #[allow(clippy::cast_precision_loss)]
        let per = belief.per.max(TimeSpan::NANOSECOND).as_nanos_f64();
        let mut rates = Vec::with_capacity(k);
        for (from, state) in belief.states.iter().enumerate() {
            let row = belief.transition.get(state);
            let given = |to: &String| row.and_then(|row| row.get(to)).copied().unwrap_or(0.0);
            let mut probabilities: Vec<f64> = belief.states.iter().map(given).collect();
            if probabilities.iter().any(|p| !(0.0..=1.0).contains(p)) {
                return Err(InvalidBelief::NotProbabilities { state: state.clone() });
            }
            probabilities[from] = 0.0;
            let leaving = sum(probabilities.iter().copied());
            if leaving > 1.0 + 1e-9 {
                return Err(InvalidBelief::LeavingAboveOne { state: state.clone(), sum: leaving });
            }
            if leaving < MIN_LEAVING {
                // Give every state a small probability of being left. Without any transitions, the model
                // would assign the most common state to all moments.
                let each = MIN_LEAVING / count((k - 1).max(1));
                probabilities = (0..k).map(|to| if to == from { 0.0 } else { each }).collect();
            }
            let leaving = leaving.max(MIN_LEAVING);
            // A leaving probability of 1 would give an infinite rate, so cap the rate at a large finite
            // value.
            let rate = -libm::log((1.0 - leaving).max(MIN_EMISSION)) / per;
            rates.push(probabilities.iter().map(|p| rate * p / leaving).collect());
        }
        Ok(Self { ranges, rates })
    }

    /// Returns the emission probability of the moment in each state. The estimate is assumed to have a
    /// systematic error of `error` standard uncertainties, plus a random error of `noise`. If `noise` is
    /// infinite, the moment's own uncertainty is used instead.
    fn emissions(&self, moment: &Moment, error: f64, noise: f64) -> Vec<f64> {
        let value = moment.value - error * moment.standard_uncertainty;
        let rest = if noise.is_finite() { noise } else { moment.standard_uncertainty };
        let described: Vec<Option<f64>> =
            self.ranges.iter().map(|range| range.map(|range| within(range, value, rest))).collect();
        let left = (1.0 - sum(described.iter().flatten().copied())).max(0.0);
        let others = described.iter().filter(|p| p.is_none()).count();
        let emission = |(state, p): (usize, Option<f64>)| match p {
            None => left / count(others),
            // A value outside all ranges counts as evidence for the states other than the asserted one.
            Some(p) if others == 0 && state > 0 => p + left / count(self.ranges.len() - 1),
            Some(p) => p,
        };
        described.into_iter().enumerate().map(emission).map(|p| p.clamp(MIN_EMISSION, 1.0)).collect()
    }

    /// Returns the transition matrix from each moment to the next. Consecutive steps of equal length share
    /// one matrix.
    fn transitions(&self, course: &[Moment]) -> Vec<Rc<Vec<Vec<f64>>>> {
        let mut known: Option<(TimeSpan, Rc<Vec<Vec<f64>>>)> = None;
        course
            .windows(2)
            .map(|pair| {
                let elapsed = pair[0].time.abs_diff(pair[1].time);
                match &known {
                    Some((of, transition)) if *of == elapsed => transition.clone(),
                    _ => {
                        let transition = Rc::new(self.over(elapsed));
                        known = Some((elapsed, transition.clone()));
                        transition
                    }
                }
            })
            .collect()
    }

    /// Returns the transition matrix exp(Q t). The time is halved until it is short, and the matrix is then
    /// squared once for each halving.
    fn over(&self, elapsed: TimeSpan) -> Vec<Vec<f64>> {
        let k = self.rates.len();
        #[allow(clippy::cast_precision_loss)]
        let elapsed = elapsed.as_nanos_f64();
        let fastest = self.rates.iter().map(|row| sum(row.iter().copied())).fold(0.0, f64::max) * elapsed;
        // Halve the time step until the expected number of transitions per step is below a millionth.
        let halvings =
            if fastest > 0.0 { (libm::log2(fastest).ceil() + 20.0).clamp(0.0, 100.0) } else { 0.0 };
        let step = elapsed / libm::exp2(halvings);
        let mut matrix: Vec<Vec<f64>> = (0..k)
            .map(|from| {
                let leaving = sum(self.rates[from].iter().copied()) * step;
                let to = |to: usize| if to == from { 1.0 - leaving } else { self.rates[from][to] * step };
                (0..k).map(to).collect()
            })
            .collect();
        let mut left = halvings;
        while left >= 1.0 {
            let squared = (0..k)
                .map(|from| {
                    (0..k).map(|to| (0..k).map(|via| matrix[from][via] * matrix[via][to]).sum()).collect()
                })
                .collect();
            matrix = squared;
            left -= 1.0;
        }
        matrix
    }
}

/// The range of the asserted state, in `unit`; `None` if it has none.
pub fn asserted_range(belief: &Belief, unit: &str) -> Option<(f64, f64)> {
    let asserted = belief.states.first()?;
    in_unit(asserted, belief.ranges.get(asserted)?, unit).ok()
}

fn in_unit(state: &str, range: &StateRange, unit: &str) -> Result<(f64, f64), InvalidBelief> {
    let converter = Converter::between(range.unit.as_deref().unwrap_or(unit), unit)
        .map_err(|error| InvalidBelief::RangeInWrongUnit { state: state.to_owned(), error })?;
    let min = range.min.map_or(f64::NEG_INFINITY, |min| converter.value(min));
    let max = range.max.map_or(f64::INFINITY, |max| converter.value(max));
    if min.is_nan() || max.is_nan() {
        return Err(InvalidBelief::RangeWithoutCounterpart {
            state: state.to_owned(),
            unit: unit.to_owned(),
        });
    }
    // Sort the bounds, because the conversion may reverse them. Some scales, such as pH, run backwards.
    Ok((min.min(max), min.max(max)))
}

/// Probability that the true value lies in the range, including both ends, if its distribution is normal.
pub fn within((min, max): (f64, f64), value: f64, standard_uncertainty: f64) -> f64 {
    if standard_uncertainty <= 0.0 {
        return f64::from(u8::from((min..=max).contains(&value)));
    }
    let low = (min - value) / standard_uncertainty;
    let high = (max - value) / standard_uncertainty;
    // Compute the difference from the smaller tail of the distribution, so that the subtraction loses no
    // precision.
    let p =
        if low > 0.0 { normal::tail(low) - normal::tail(high) } else { normal::cdf(high) - normal::cdf(low) };
    p.clamp(0.0, 1.0)
}

/// Runs the forward–backward algorithm, and adds the probability of each state at each moment to `smoothed`.
/// Returns the probability that the first state held at every moment.
fn run(transitions: &[Rc<Vec<Vec<f64>>>], emissions: &[Vec<f64>], smoothed: &mut [Vec<f64>]) -> f64 {
    let k = emissions[0].len();
    let mut filtered: Vec<Vec<f64>> = Vec::with_capacity(emissions.len());
    let mut all = Sum::new();
    let mut path = Sum::new();
    for (t, emission) in emissions.iter().enumerate() {
        let mut now = match t.checked_sub(1) {
            None => vec![1.0 / count(k); k],
            Some(before) => (0..k)
                .map(|to| {
                    filtered[before].iter().zip(transitions[before].iter()).map(|(p, row)| p * row[to]).sum()
                })
                .collect(),
        };
        let stayed = t.checked_sub(1).map_or(now[0], |before| transitions[before][0][0]);
        path.add(libm::log(emission[0] * stayed));
        now.iter_mut().zip(emission).for_each(|(p, emission)| *p *= emission);
        all.add(libm::log(normalize(&mut now)));
        filtered.push(now);
    }
    let mut after = vec![1.0; k];
    for t in (0..emissions.len()).rev() {
        let mut here: Vec<f64> = filtered[t].iter().zip(&after).map(|(a, b)| a * b).collect();
        normalize(&mut here);
        smoothed[t].iter_mut().zip(&here).for_each(|(sum, p)| *sum += p);
        if let Some(before) = t.checked_sub(1) {
            let weighted: Vec<f64> = emissions[t].iter().zip(&after).map(|(e, b)| e * b).collect();
            after = transitions[before]
                .iter()
                .map(|row| row.iter().zip(&weighted).map(|(p, w)| p * w).sum())
                .collect();
            normalize(&mut after);
        }
    }
    libm::exp(path.value() - all.value()).min(1.0)
}

/// Scales the probabilities so that they sum to 1, and returns their original sum.
fn normalize(probabilities: &mut [f64]) -> f64 {
    let total = sum(probabilities.iter().copied()).max(f64::MIN_POSITIVE);
    for p in probabilities {
        *p = (*p / total).clamp(0.0, 1.0);
    }
    total
}

/// Collects the departures from the asserted state as the moments are processed.
struct Tracker<'b> {
    belief: &'b Belief,
    asserted: Option<(f64, f64)>,
    reference: f64,
    best: Vec<f64>,
    departures: Vec<Departure>,
    open: Option<usize>,
}

impl<'b> Tracker<'b> {
    fn new(belief: &'b Belief, model: &Model, reference: f64) -> Self {
        Self {
            belief,
            asserted: model.ranges[0],
            reference,
            best: vec![0.0; belief.states.len()],
            departures: Vec::new(),
            open: None,
        }
    }

    fn see(&mut self, moment: &Moment, smoothed: &[f64]) {
        for (best, p) in self.best.iter_mut().zip(smoothed) {
            *best = best.max(*p);
        }
        let decided = (1..smoothed.len()).find(|state| smoothed[*state] >= self.belief.decide_at);
        let Some(state) = decided else {
            self.open = None;
            return;
        };
        let probability = smoothed[state];
        let distance = self.distance(moment.value);
        let held = self.departures.last().map(|departure| self.distance(departure.extreme));
        match self.departures.last_mut().filter(|_| self.open == Some(state)) {
            Some(departure) => {
                departure.until = moment.time;
                departure.probability = departure.probability.max(probability);
                if held.is_some_and(|held| distance > held) {
                    departure.extreme = moment.value;
                }
            }
            None => self.departures.push(Departure {
                state: self.belief.states[state].clone(),
                from: moment.time,
                until: moment.time,
                probability,
                extreme: moment.value,
            }),
        }
        self.open = Some(state);
    }

    /// How far a value lies beyond the asserted range; without a range, its distance from `reference`.
    fn distance(&self, value: f64) -> f64 {
        match self.asserted {
            Some((min, max)) => (min - value).max(value - max),
            None => (value - self.reference).abs(),
        }
    }

    fn finish(mut self) -> (Vec<Departure>, Vec<f64>, usize) {
        let unlisted = self.departures.len().saturating_sub(MAX_DEPARTURES);
        self.departures.truncate(MAX_DEPARTURES);
        (self.departures, self.best, unlisted)
    }
}

#[cfg(test)]
mod tests;
