//! Finds readings that contradict the consensus on which a belief is based.
//!
//! A consensus may hide that one instrument read a different value. Such a reading is outvoted only if enough
//! other instruments took a contradicting reading *at the same time*. At most `max_faulty` instruments may be
//! outvoted. A reading is never outvoted if no other instrument was read at that time.

use std::collections::BTreeMap;

use inquisitor_model::finding::{DissentingReading, Withheld};
use inquisitor_model::units::Converter;
use inquisitor_statistics::arbitration::Quorum;
use inquisitor_statistics::coverage;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::estimate::Estimator;
use crate::points::Point;
use crate::trace::{SAME_MOMENT, Trace};

/// The maximum probability that an instrument's measurement error alone makes a reading seem to contradict
/// the consensus.
const RISK: f64 = 0.05;

/// A reading outside of the asserted range at a time when the consensus lies within it.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Dissent {
    /// The index of the instrument in the table's list of instruments.
    pub(crate) instrument: u32,
    pub(crate) time: Timestamp,
    pub(crate) value: f64,
    /// Whether enough other instruments contradict this reading at the same time.
    pub(crate) is_outvoted: bool,
}

/// Returns the dissenting readings in time order. A reading dissents if it lies further outside the asserted
/// range than its accuracy can explain.
pub(crate) fn find(
    estimator: &Estimator<'_, '_>,
    quantity: u32,
    traces: &[Trace<'_>],
    quorum: Quorum,
    (least, greatest): (f64, f64),
) -> Vec<Dissent> {
    let guard = coverage::quantile(1.0 - RISK, f64::INFINITY);
    let beyond: Vec<Vec<(usize, Point)>> = traces
        .iter()
        .map(|trace| {
            let errors = estimator.errors(quantity, trace);
            let is_beyond = |(_, point): &(usize, Point)| {
                let (own, shared) = estimator.uncertainties(point.row, &errors);
                let margin = guard * libm::hypot(own, shared);
                !(least - margin..=greatest + margin).contains(&point.value)
            };
            trace.points().iter().enumerate().filter(is_beyond).collect()
        })
        .collect();
    // If no instrument was read twice, all readings belong to a single moment.
    let shortest = traces.iter().filter_map(|trace| trace.sampling_interval).min();
    let mut found = Vec::new();
    for (trace, points) in traces.iter().zip(&beyond) {
        let reach = trace.sampling_interval.or(shortest).map_or(TimeSpan::MAX, |interval| interval / 2);
        let same_moment = reach / (SAME_MOMENT / 2);
        // A spell is a run of consecutive readings outside the range.
        for spell in points.chunk_by(|a, b| a.0 + 1 == b.0) {
            let ends = spell.first().zip(spell.last()).map(|(first, last)| (first.1.time, last.1.time));
            let (from, until) = ends.unwrap_or_default();
            // Count another instrument as a witness only if it was read during the spell, give or take
            // `same_moment`. An instrument that was read only before and after a spell cannot contradict it,
            // however short the spell is.
            let from = from - same_moment;
            let until = until + same_moment;
            for (_, point) in spell {
                let witnesses = traces.iter().zip(&beyond).filter(|(other, beyond)| {
                    let next = beyond.partition_point(|(_, own)| own.time < point.time);
                    let around =
                        (next.checked_sub(1).map(|at| beyond[at].1), beyond.get(next).map(|(_, own)| *own));
                    !other.points().within(from..=until).is_empty()
                        && is_near(other.points().around(point.time), point.time, reach)
                        && !is_near(around, point.time, reach)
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

/// The largest plausible difference between temperatures in one room, in kelvin. A larger difference is taken
/// for a sensor error.
const ONE_ROOM: f64 = 30.0;
/// The largest plausible difference for quantities other than temperatures, as a multiple of the largest
/// distance between an accepted reading and a limit.
const ONE_SCALE: f64 = 10.0;

/// Returns whether an excluded value beyond the limits is close enough to the accepted readings to be real,
/// for example because a door was open. `accepted` holds the least and the greatest accepted reading. An
/// overload always counts as possibly real, because it only indicates that the value was large.
pub(crate) fn may_be_true(
    value: f64,
    accepted: (f64, f64),
    unit: &str,
    (least, greatest): (f64, f64),
) -> bool {
    if inquisitor_model::reading::is_overload(value) {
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

/// Returns whether the point before or the point after the time `to` is less than `reach` away from that
/// time.
pub(crate) fn is_near(
    (before, after): (Option<Point>, Option<Point>),
    to: Timestamp,
    reach: TimeSpan,
) -> bool {
    before.into_iter().chain(after).any(|point| point.time == to || point.time.abs_diff(to) < reach)
}

/// A summary of one instrument's readings outside the asserted range.
#[derive(Debug, Clone, Copy, PartialEq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Dissenter {
    /// The time of the first dissenting reading.
    pub(crate) time: Timestamp,
    pub(crate) value: f64,
    /// Whether all dissenting readings of the instrument were outvoted.
    pub(crate) is_outvoted: bool,
}

/// Dissenting instruments by name.
pub(crate) type Dissenters = BTreeMap<String, Dissenter>;

pub(crate) fn remember(dissenters: &mut Dissenters, instrument: &str, dissent: Dissent) {
    let Dissent { time, value, is_outvoted, .. } = dissent;
    let first = Dissenter { time, value, is_outvoted };
    dissenters.entry(instrument.to_owned()).or_insert(first).is_outvoted &= is_outvoted;
}

/// The maximum number of dissenting instruments that a finding names.
const MAX_NAMED: usize = 3;

/// Returns the reason to withhold the decision because of dissenting readings. Returns `None` if all of them
/// were outvoted and they come from at most `max_faulty` instruments.
pub(crate) fn not_outvoted(dissenters: &Dissenters, max_faulty: usize, unit: &str) -> Option<Withheld> {
    let all_contradicted = dissenters.values().all(|one| one.is_outvoted);
    if all_contradicted && dissenters.len() <= max_faulty {
        return None;
    }
    let mut readings = Vec::new();
    for (instrument, first) in dissenters.iter().take(MAX_NAMED) {
        let time = first.time;
        readings.push(DissentingReading { instrument: instrument.clone(), time, value: first.value });
    }
    Some(Withheld::Dissent {
        readings,
        instruments: dissenters.len(),
        all_contradicted,
        max_faulty,
        unit: unit.to_owned(),
    })
}
