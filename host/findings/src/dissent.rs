//! Readings that contradict the consensus.
//!
//! A consensus may hide that one instrument read something else. Such a reading is outvoted only if enough other
//! instruments took a reading *at the same time* that contradicts it; at most `max_faulty` instruments may be outvoted.
//! A reading is never outvoted if no other instrument was read at that time.

use std::collections::BTreeMap;

use crate::arbitration::Quorum;
use crate::coverage;
use crate::estimate::Estimator;
use crate::format;
use crate::numeric::{self, count};
use crate::series;
use crate::series::MOST_SCATTER;
use crate::trace::{Point, SAME_MOMENT, Trace};
use crate::units::Converter;

/// Largest probability that scatter alone makes one of an instrument's readings look like dissent.
const RISK: f64 = 0.05;

/// A reading outside of the asserted range at a time when the consensus lies within it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Dissent {
    /// Rank of the instrument.
    pub(crate) instrument: u32,
    pub(crate) time: i64,
    pub(crate) value: f64,
    /// Whether enough others read something else at the same time.
    pub(crate) is_outvoted: bool,
}

/// The errors that may have moved a reading out of the asserted range.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AllowedError {
    Accuracy,
    /// The accuracy, and the scatter from one reading to the next.
    AccuracyAndScatter,
}

/// The dissenting readings in time order. `is_within` says whether a value, less a margin, lies in the range that is
/// asserted of an instrument; `is_agreed`, whether the consensus at a time does.
pub(crate) fn find(
    estimator: &Estimator<'_, '_>,
    quantity: u32,
    traces: &[Trace],
    quorum: Quorum,
    excuse: AllowedError,
    is_within: impl Fn(&Trace, f64, f64) -> bool,
    is_agreed: impl Fn(&Trace, i64) -> bool,
) -> Vec<Dissent> {
    let beyond: Vec<Vec<(usize, &Point)>> = traces
        .iter()
        .map(|trace| {
            if trace.points.iter().all(|point| is_within(trace, point.value, 0.0)) {
                return Vec::new();
            }
            let margin = margin(estimator, quantity, trace, traces, excuse);
            let points = trace.points.iter().enumerate();
            points.filter(|(_, point)| !is_within(trace, point.value, margin(point))).collect()
        })
        .collect();
    // If no instrument was read twice, all readings are of one moment.
    let shortest = traces.iter().filter_map(|trace| trace.sampling_interval).min();
    let mut found = Vec::new();
    for (trace, points) in traces.iter().zip(&beyond) {
        let reach = trace.sampling_interval.or(shortest).map_or(u64::MAX, |interval| interval / 2);
        let same_moment = i64::try_from(reach / (SAME_MOMENT / 2)).unwrap_or(i64::MAX);
        // A spell is an unbroken row of readings outside of the range.
        for spell in points.chunk_by(|a, b| a.0 + 1 == b.0) {
            let ends = spell.first().zip(spell.last()).map(|(first, last)| (first.1.time, last.1.time));
            let (from, until) = ends.unwrap_or_default();
            // An instrument that was read only before and after a spell, however short, cannot contradict it.
            let (from, until) = (from.saturating_sub(same_moment), until.saturating_add(same_moment));
            let looked = |points: &[Point]| {
                points
                    .get(points.partition_point(|point| point.time < from))
                    .is_some_and(|next| next.time <= until)
            };
            for (_, point) in spell.iter().filter(|(_, point)| is_agreed(trace, point.time)) {
                let witnesses = traces.iter().zip(&beyond).filter(|(other, beyond)| {
                    looked(&other.points)
                        && has_near(&other.points, |point| point.time, point.time, reach)
                        && !has_near(beyond, |(_, point)| point.time, point.time, reach)
                });
                found.push(Dissent {
                    instrument: trace.instrument,
                    time: point.time,
                    value: point.value,
                    is_outvoted: witnesses.count() >= quorum.needed(),
                });
            }
        }
    }
    found.sort_by_key(|dissent| (dissent.time, dissent.instrument));
    found
}

/// How far a reading may be off by the instrument's accuracy and its scatter.
fn margin<'t>(
    estimator: &'t Estimator<'_, '_>,
    quantity: u32,
    trace: &Trace,
    all: &[Trace],
    excuse: AllowedError,
) -> impl Fn(&Point) -> f64 + use<'t> {
    let values: Vec<f64> = trace.points.iter().map(|point| point.value).collect();
    let errors = estimator.errors(quantity, trace);
    let most = coverage::quantile(1.0 - RISK / count(values.len().max(1)), f64::INFINITY);
    let guard = coverage::quantile(1.0 - RISK, f64::INFINITY);
    let (guard, noise) = match trace.between_readings {
        _ if excuse == AllowedError::Accuracy => (guard, 0.0),
        Some(_) => {
            // Noise is taken between moments. Readings of one moment that differ are no noise of the course.
            let own = series::noise(&trace.by_moment());
            let apart = distances(trace, all);
            let unshared = if apart.len() < MIN_DISTANCES { own } else { series::noise(&apart) };
            (guard, own.min(unshared).min(MOST_SCATTER * errors.stated.unwrap_or(f64::INFINITY)))
        }
        None => {
            let centre = numeric::median(&values).unwrap_or(f64::NAN);
            let noise = numeric::robust_deviation(&values, centre);
            let farthest = values.iter().map(|value| (value - centre).abs()).fold(0.0, f64::max);
            // Readings of one moment that scatter much more than the instrument's uncertainty, or of which one lies far
            // off, are of different things. They get no margin.
            let is_of_one_thing =
                noise <= MOST_SCATTER * errors.stated.unwrap_or(0.0) && farthest <= most * noise;
            if is_of_one_thing { (guard, noise) } else { (0.0, 0.0) }
        }
    };
    let of_noise = most * noise;
    move |point| {
        let (own, shared) = estimator.uncertainties(point.row, &errors);
        guard * own.hypot(shared) + of_noise
    }
}

/// Fewer distances do not show how much an instrument scatters.
const MIN_DISTANCES: usize = 5;

/// How far the readings of an instrument lie from the mean of the others at the same moments. Changes that all see,
/// such as the cycle of a compressor, are no scatter.
fn distances(trace: &Trace, all: &[Trace]) -> Vec<f64> {
    let mut times: Vec<i64> = trace.points.iter().map(|point| point.time).collect();
    times.dedup();
    let others = all.iter().filter(|other| other.instrument != trace.instrument);
    let others: Vec<Vec<f64>> = others.map(|other| other.at(&times, |point| point.value)).collect();
    let apart = |(i, value): (usize, f64)| {
        let there: Vec<f64> = others.iter().map(|values| values[i]).filter(|value| !value.is_nan()).collect();
        Some(value - numeric::mean(&there)?)
    };
    trace.by_moment().into_iter().enumerate().filter_map(apart).collect()
}

/// Largest difference between temperatures of one place, in kelvin. A larger one is an error of the sensor.
const ONE_ROOM: f64 = 30.0;
/// The same for other quantities, as a multiple of the largest distance between an accepted reading and a limit.
const ONE_SCALE: f64 = 10.0;

/// Whether an excluded value beyond the limits is near enough to the accepted readings to be true, as from an open
/// door. `accepted` holds the least and the greatest of these. An overload says that the value was large, which may be true.
pub(crate) fn may_be_true(
    value: f64,
    accepted: (f64, f64),
    unit: &str,
    (least, greatest): (f64, f64),
) -> bool {
    if crate::reading::is_overload(value) {
        return true;
    }
    let nearest = value.clamp(accepted.0, accepted.1);
    if let Ok(kelvin) = Converter::between(unit, "K") {
        return (kelvin.value(value) - kelvin.value(nearest)).abs() <= ONE_ROOM;
    }
    let scales = [accepted.0, accepted.1].into_iter().flat_map(|one| [one - least, greatest - one]);
    let scale = scales.filter(|scale| scale.is_finite()).fold(0.0, f64::max);
    (value - nearest).abs() <= ONE_SCALE * scale
}

/// Whether one of the items, which are in time order, is at the time `to`, or nearer than `reach`.
pub(crate) fn has_near<T>(items: &[T], time: impl Fn(&T) -> i64, to: i64, reach: u64) -> bool {
    let at = items.partition_point(|item| time(item) < to);
    let is_near = |item: &T| time(item) == to || time(item).abs_diff(to) < reach;
    items.get(at).is_some_and(is_near) || at.checked_sub(1).is_some_and(|before| is_near(&items[before]))
}

/// An instrument's readings outside of the asserted range.
#[derive(Debug, Clone, Copy, PartialEq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Dissenter {
    /// Time of the first of them.
    time: i64,
    value: f64,
    /// Whether all of them were outvoted.
    is_outvoted: bool,
}

/// Dissenting instruments by name.
pub(crate) type Dissenters = BTreeMap<String, Dissenter>;

pub(crate) fn remember(dissenters: &mut Dissenters, instrument: &str, dissent: Dissent) {
    let Dissent { time, value, is_outvoted, .. } = dissent;
    let first = Dissenter { time, value, is_outvoted };
    dissenters.entry(instrument.to_owned()).or_insert(first).is_outvoted &= is_outvoted;
}

/// Whether all dissenting readings were outvoted, and come from at most `max_faulty` instruments.
pub(crate) fn are_outvoted(dissenters: &Dissenters, max_faulty: usize) -> bool {
    dissenters.len() <= max_faulty && dissenters.values().all(|one| one.is_outvoted)
}

/// Says that more instruments are silent than may be.
pub(crate) fn silent_in_words(silent: &[String]) -> String {
    format!("{} gave no usable reading; `max_faulty` says how many may fail", silent.join(", "))
}

/// Dissenting instruments that a sentence names.
const MAX_NAMED: usize = 3;

/// Names the dissenting instruments, and says whether they were outvoted; `None` if there are none.
pub(crate) fn in_words(dissenters: &Dissenters, max_faulty: usize, unit: &str) -> Option<String> {
    if dissenters.is_empty() {
        return None;
    }
    let named = |(instrument, one): (&String, &Dissenter)| {
        let value = format::with_unit(&format::significant(one.value, 4), unit);
        format!("{instrument} read {value} at {}", format::time(one.time))
    };
    let named: Vec<String> = dissenters.iter().take(MAX_NAMED).map(named).collect();
    let more = match dissenters.len().saturating_sub(MAX_NAMED) {
        0 => String::new(),
        more => format!(" ({more} more likewise)"),
    };
    let follows = if !dissenters.values().all(|one| one.is_outvoted) {
        "too few other instruments contradict this at the same time".to_owned()
    } else if dissenters.len() > max_faulty {
        match max_faulty {
            0 => "no instrument may be outvoted".to_owned(),
            1 => "only one instrument may be outvoted (`max_faulty`)".to_owned(),
            _ => format!("only {max_faulty} instruments may be outvoted (`max_faulty`)"),
        }
    } else if dissenters.len() == 1 {
        "was outvoted".to_owned()
    } else {
        "were outvoted".to_owned()
    };
    Some(format!("{}{more}, and {follows}", named.join(", ")))
}
