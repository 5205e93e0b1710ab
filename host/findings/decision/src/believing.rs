//! Computes a finding's belief from an estimate. This module chooses the sequence of estimates that the model
//! gets, and decides when the model's decision is withheld.

use std::collections::BTreeSet;

use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{InvalidBelief, Moment, Withheld};
use inquisitor_model::loss::Losses;
use inquisitor_statistics::arbitration::{self, Quorum};
use inquisitor_statistics::belief::{self, Believed};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::axioms;
use crate::dissent::{self, Dissenters};
use crate::estimate::{Estimated, Estimator};
use crate::exclusions::Judged;
use crate::requirements::{Carryover, Clock, Evidence, max_loss_for};
use crate::table::Table;
use crate::trace::{self, INTERVALS_SEEN, LONGEST_GAP, Trace, traces};
use crate::witnesses::listed;

/// Returns the belief, or the reason why it could not be formed. Records in `next` how long the asserted
/// state has held.
pub(crate) fn believe(
    evidence: &Evidence<'_, '_>,
    estimated: &[Estimated],
    carryover: &Carryover,
    next: &mut Carryover,
) -> (Option<Believed>, Option<InvalidBelief>) {
    let Evidence { plan, estimator, judged, clock, .. } = *evidence;
    let Some(belief) = &plan.belief else { return (None, None) };
    let one = estimated.iter().find(|one| one.estimate.quantity == belief.quantity);
    let number = estimator.table.quantity_named(&belief.quantity);
    let (Some(one), Some(number)) = (one, number) else {
        let finding = belief::nothing_known(belief);
        return (Some(Believed { finding, withheld: None, unlisted_departures: 0 }), None);
    };
    let unit = &one.estimate.unit;
    let mut seen = traces(estimator.table, judged, number);
    // In a running inquiry, derive the longest allowed gap from the probe interval, which determines when a
    // reading is due. The exception is an instrument that reads recorded data with their own sampling
    // interval.
    for trace in seen.iter_mut().filter(|_| clock.is_some()) {
        let rank = trace.instrument as usize;
        let planned = plan.instruments.get(estimator.table.instruments[rank]);
        if let Some(interval) = planned.and_then(|planned| planned.probe_interval)
            && !(estimator.table.reads_record[rank] && trace.sampling_interval.is_some())
        {
            trace.max_gap = interval * INTERVALS_SEEN;
        }
    }
    let mut ids = listed(plan, estimator.table, &belief.quantity);
    ids.extend(carryover.witnesses(&belief.quantity).map(|id| estimator.table.witness(&belief.quantity, id)));
    let quorum = Quorum::new(ids.len().max(seen.len()), plan.arbitration.max_faulty);
    let moments = estimator.consensus(number, &seen, quorum, quorum.needed());
    let course = believed_course(one, trace::rounding_of_all(estimator.table, &seen));
    let (unseen, unseen_end) = unassessed(estimator.table, &moments, &seen, clock, carryover);
    let mut believed = match belief::believe(belief, unit, &course, unseen) {
        Ok(believed) => believed,
        Err(error) => return (None, Some(error)),
    };
    let decision = believed.finding.decision.as_ref();
    let is_asserted = decision == belief.states.first();
    let is_undecided = decision.is_none();
    let max_faulty = quorum.max_faulty as usize;
    let mut dissenters = carryover.outvoted.clone();
    believed.withheld = 'doubts: {
        if !one.estimate.accuracy_is_known {
            break 'doubts Some(Withheld::NoAccuracy { quantity: belief.quantity.clone() });
        }
        if let Some(too_few) = arbitration::too_few(&plan.arbitration, &belief.quantity, quorum.listed) {
            break 'doubts Some(Withheld::TooFewInstruments(too_few));
        }
        let silent = silent_witnesses(estimator.table, &ids, &seen);
        if silent.len() > max_faulty && (is_asserted || is_undecided) {
            break 'doubts Some(Withheld::Silent { instruments: silent });
        }
        // Missing data can hide a departure from the asserted state, but cannot disprove a departure that was
        // observed. The remaining checks therefore apply only if the asserted state was decided.
        if !is_asserted {
            break 'doubts None;
        }
        if let Some(cause) = ids.iter().find_map(|id| carryover.unjudged(id)) {
            break 'doubts Some(Withheld::Unjudged { cause });
        }
        if let Some(cause) =
            evidence.unknown_value(carryover, &belief.quantity, |id| ids.contains(id), max_faulty)
        {
            break 'doubts Some(Withheld::Unjudged { cause });
        }
        if let Some(lost) = lost(evidence.losses, &ids, belief.max_loss, max_faulty) {
            break 'doubts Some(lost);
        }
        let Some(range) = belief::asserted_range(belief, unit) else { break 'doubts None };
        dissent(plan, estimator, number, &seen, range, unit, &mut dissenters)
            .or_else(|| possibly_true(plan, estimator.table, judged, &seen, number, range, unit))
    };
    let finding = &mut believed.finding;
    // Take the lower of the earlier and the current probability, and not their product, because both parts of
    // the record share the same systematic error.
    finding.held_throughout = carryover.held.map_or(1.0, |(_, held)| held).min(finding.held_throughout);
    if is_asserted && believed.withheld.is_none() {
        // Record the state as having held only until the last estimate, because readings for later times may
        // still arrive.
        let last = moments.iter().rfind(|(_, moment)| moment.is_some()).map(|(time, _)| *time);
        next.held = last.min(next.settled()).map(|until| (until, finding.held_throughout));
        next.outvoted = dissenters;
    }
    finding.unassessed += unseen_end;
    if believed.withheld.is_some() || (is_asserted && unseen_end > TimeSpan::ZERO) {
        finding.decision = None;
    }
    (Some(believed), None)
}

/// Returns an estimate's values over time, or its single value if it has no time course. The uncertainty
/// accounts for the rounding of the instruments' displays.
fn believed_course(one: &Estimated, rounding: f64) -> Vec<Moment> {
    let estimate = &one.estimate;
    let mut course = match one.uncertainty.filter(|_| one.course.is_empty()) {
        Some(uncertainty) => vec![Moment {
            time: estimate.latest.time,
            value: estimate.value,
            standard_uncertainty: uncertainty.standard,
            degrees_of_freedom: Some(uncertainty.degrees_of_freedom).filter(|dof| dof.is_finite()),
            instruments: estimate.contributions.len(),
        }],
        None => one.course.clone(),
    };
    for moment in &mut course {
        moment.standard_uncertainty = trace::rounded(moment.standard_uncertainty, rounding);
    }
    course
}

/// Returns a reason to withhold the decision if more than `max_faulty` instruments have a loss that exceeds
/// `max_loss`.
fn lost(
    losses: &Losses,
    ids: &BTreeSet<&str>,
    max_loss: Option<TimeSpan>,
    max_faulty: usize,
) -> Option<Withheld> {
    let mut first_of_each = ids.iter().filter_map(|id| Some((*id, losses.beyond(id, max_loss).next()?)));
    let (instrument, first) = first_of_each.nth(max_faulty)?;
    let longest = ids.iter().flat_map(|id| losses.beyond(id, max_loss)).max_by_key(|span| span.longest())?;
    Some(Withheld::Lost {
        instrument: instrument.to_owned(),
        lost: first.lost_data(),
        max_loss: max_loss_for(longest),
    })
}

/// Returns the instruments in `ids` that have no usable reading.
fn silent_witnesses(table: &Table<'_>, ids: &BTreeSet<&str>, seen: &[Trace<'_>]) -> Vec<String> {
    let has_readings = |id: &&&str| {
        seen.iter().any(|one| table.instruments[one.instrument as usize] == **id && !one.points().is_empty())
    };
    ids.iter().filter(|id| !has_readings(id)).map(|id| (*id).to_owned()).collect()
}

/// Looks for an excluded reading that lies outside the asserted state's range and may still be true. A
/// reading may be true if it is close to the accepted readings and no other instrument was read at that time.
fn possibly_true(
    plan: &Plan,
    table: &Table<'_>,
    judged: &Judged,
    seen: &[Trace<'_>],
    quantity: u32,
    (least, greatest): (f64, f64),
    unit: &str,
) -> Option<Withheld> {
    let values = || seen.iter().flat_map(|trace| trace.points().iter().map(|point| point.value));
    let accepted = (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max));
    // Ignore a reading if other instruments were read near its time, because the belief already uses their
    // readings for that time.
    let is_alone = |row: u32| {
        let time = table.time[row as usize];
        !seen.iter().any(|trace| {
            let reach = trace.sampling_interval.map_or(TimeSpan::MAX, |between| between / 2);
            trace.instrument != table.instrument(row)
                && dissent::is_near(trace.points().around(time), time, reach)
        })
    };
    let may_be_true = |(row, axiom): &(u32, Option<usize>)| {
        let value = table.value[*row as usize];
        table.quantity[*row as usize] == quantity
            && !(least..=greatest).contains(&value)
            && !axioms::refutes(plan, *axiom)
            && dissent::may_be_true(value, accepted, unit, (least, greatest))
            && is_alone(*row)
    };
    let row = judged.excluded().find(may_be_true)?.0 as usize;
    let time = table.time[row];
    Some(Withheld::ExcludedMayBeTrue { time, value: table.value[row], unit: unit.to_owned() })
}

/// Returns a reason to withhold the decision if a reading lies outside the asserted state's range and the
/// other instruments did not outvote it.
fn dissent(
    plan: &Plan,
    estimator: &Estimator<'_, '_>,
    quantity: u32,
    seen: &[Trace<'_>],
    range: (f64, f64),
    unit: &str,
    dissenters: &mut Dissenters,
) -> Option<Withheld> {
    let listed = listed(plan, estimator.table, estimator.table.quantities[quantity as usize]);
    let quorum = Quorum::new(listed.len(), plan.arbitration.max_faulty);
    let found = dissent::find(estimator, quantity, seen, quorum, range);
    for one in &found {
        dissent::remember(dissenters, estimator.table.instruments[one.instrument as usize], *one);
    }
    dissent::not_outvoted(dissenters, quorum.max_faulty as usize, unit)
}

/// Returns the time that the estimates do not cover, as two amounts: the time before the last known moment,
/// and the time after it.
///
/// The span considered runs from the first to the last reading of any instrument, including excluded
/// readings. For a running inquiry, it runs from the inquiry's start until now. An interval whose readings
/// were dropped from the history counts as covered only if the asserted state was decided for that interval.
fn unassessed(
    table: &Table<'_>,
    moments: &[(Timestamp, Option<Moment>)],
    seen: &[Trace<'_>],
    clock: Option<Clock>,
    carryover: &Carryover,
) -> (TimeSpan, TimeSpan) {
    let max_gap = seen.iter().map(|trace| trace.max_gap).min().unwrap_or(LONGEST_GAP);
    let held_until = carryover.held.map(|(until, _)| until);
    // A continued verdict also answers for the time that the predecessor has left undecided.
    let inherited = carryover.began.map(|began| held_until.unwrap_or(began));
    let began = clock.map(|clock| clock.since).into_iter().chain(inherited);
    let Some(first) = seen.iter().map(|trace| trace.span.0).chain(began).min() else {
        return (TimeSpan::ZERO, TimeSpan::ZERO);
    };
    let ended = clock.map(|clock| clock.now);
    let last = seen.iter().map(|trace| trace.span.1).chain(ended).max().unwrap_or(first);
    // Find where the kept readings overlap the time that is already decided. If they do not overlap, some
    // readings may have been dropped from the history while they were still undecided.
    let overlap = moments.iter().rposition(|(time, moment)| moment.is_some() && Some(*time) <= held_until);
    let (first, moments) = overlap.map_or((first, moments), |at| (moments[at].0, &moments[at..]));
    let mut known = first;
    let mut was_lost = overlap.is_none() && carryover.has_forgotten(table);
    let mut unseen = TimeSpan::ZERO;
    for (time, moment) in moments {
        if moment.is_none() {
            was_lost = true;
            continue;
        }
        let gap = known.abs_diff(*time);
        if was_lost || gap > max_gap {
            unseen += gap;
        }
        (known, was_lost) = (*time, false);
    }
    let gap = known.abs_diff(last);
    (unseen, if was_lost || gap > max_gap { gap } else { TimeSpan::ZERO })
}
