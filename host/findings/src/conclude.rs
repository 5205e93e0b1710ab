//! The whole way from observations to a finding.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Axiom;

use crate::analysis;
use crate::arbitration::{self, Quorum, Refusal};
use crate::axioms::{self, Judged};
use crate::belief::{self, Believed};
use crate::calibration::{self, Calibrations};
use crate::categorical;
use crate::derived;
use crate::dissent::{self, AllowedError, Dissenters};
use crate::estimate::{Estimated, Estimator, MAX_COURSE, thin};
use crate::finding::{
    Decision, Finding, InstrumentSummary, LatestReading, Moment, Silence, Spot, Undetermined, Verdict,
};
use crate::format;
use crate::groups::group;
use crate::quantity_units;
use crate::reading::Observed;
use crate::reasons::{self, ReasonInput};
use crate::requirements::{self, Clock, Evidence, Memory, measuring};
use crate::table::{MAX_READINGS, Table};
use crate::trace::{self, INTERVALS_SEEN, LONGEST_GAP, Trace, traces};

/// A measuring step that ended without readings. Its readings would have counted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepFailure {
    /// Id of the instrument in the manifest.
    pub instrument: String,
    /// Name of the step.
    pub step: String,
    /// How it ended.
    pub message: String,
}

/// Draw the finding from what was observed.
///
/// The result depends on the plan, the observations and the failures alone, not on the order in which they are given:
/// observations are taken in the plan's order of steps. Observations of steps whose readings do not count are left out.
///
/// Never fails: what cannot be determined is listed as undetermined, with the reason.
pub fn conclude(plan: &Plan, observed: &[Observed], failures: &[StepFailure]) -> Finding {
    draw(plan, observed, failures, None, &Memory::default(), &NEVER).0
}

/// Draw the finding of a running inquiry. `observed` holds its latest readings, `memory` a summary of the earlier ones.
/// Pass the returned memory to the next call.
pub fn conclude_running(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Clock,
    memory: &Memory,
) -> (Finding, Memory) {
    draw(plan, observed, failures, Some(clock), memory, &NEVER)
}

/// Like [`conclude`], or like [`conclude_running`] if `running` is given. `None` if `stop` was set before the finding
/// was complete.
pub fn conclude_unless(
    stop: &AtomicBool,
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    running: Option<(Clock, &Memory)>,
) -> Option<(Finding, Memory)> {
    let fresh = Memory::default();
    let (clock, memory) = running.map_or((None, &fresh), |(clock, memory)| (Some(clock), memory));
    let drawn = draw(plan, observed, failures, clock, memory, stop);
    // After a stop, some axioms were not applied, so the finding is wrong.
    (!stop.load(Ordering::Relaxed)).then_some(drawn)
}

/// Never set: for callers that do not stop a finding.
static NEVER: AtomicBool = AtomicBool::new(false);

fn draw(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Option<Clock>,
    memory: &Memory,
    stop: &AtomicBool,
) -> (Finding, Memory) {
    let total: usize = observed.iter().map(|one| one.observation.len()).sum();
    if total > MAX_READINGS {
        return (too_many(total), memory.clone());
    }
    let mut table = Table::new(plan, observed);
    let units = quantity_units::choose(plan, &table, memory);
    let calibrations = Calibrations::new(plan, &table, &units);
    let mut judged = axioms::judge(plan, &mut table, &units, &calibrations, stop);
    judged.notes.extend(calibrations.notes.iter().cloned());
    let groups = group(&table, |row| table.numeric[row as usize] && judged.survives(row));
    let estimator = Estimator { table: &table, calibrations: &calibrations, arbitration: &plan.arbitration };
    let (estimated, mut undetermined) = estimate_all(plan, &estimator, &units, &judged);
    undetermined.extend(missing(plan, &table, failures));
    let (mut believed, belief_note) = believe(plan, &estimator, &judged, &estimated, clock, memory);
    let tests = analysis::run_all(plan, &table, &units, &groups, &estimated);
    let derived = derived::calculate(plan, &table, &groups, &estimated, stop);
    let evidence =
        Evidence { plan, table: &table, judged: &judged, units: &units, estimator: &estimator, clock };
    let (requirements, mut next) = requirements::judge(&evidence, memory);
    if let Some((belief, believed)) = plan.belief.as_ref().zip(believed.as_mut()) {
        let unit = next.unit(&belief.quantity).unwrap_or("1");
        let covered = belief::Covered {
            known_until: memory.settled(),
            settled: next.settled(),
            asserted: belief::asserted_range(belief, unit),
        };
        next.departures = memory.departures.recall(believed, covered);
    }

    let mut finding = Finding {
        verdict: Verdict::Inconclusive,
        reasons: Vec::new(),
        remarks: duplicates(&table)
            .chain(calibration::overdue(plan, &table))
            .chain(estimated.iter().filter_map(|one| stands_alone(plan, &table, one)))
            .collect(),
        exclusions: judged.listed(&table),
        exclusion_counts: judged.counts(&table),
        estimates: Vec::new(),
        undetermined,
        requirements,
        derived,
        silent: clock.map(|clock| silent(plan, &table, clock, memory)).unwrap_or_default(),
        belief: believed.as_ref().map(|believed| believed.finding.clone()),
        tests,
        instruments: summaries(&table, &judged, &units),
        observations: categorical::summarize(&table, |row| judged.survives(row)),
    };
    finding.verdict = verdict(&finding, !estimated.is_empty(), belief_note.is_some());
    finding.reasons = reasons::all(&ReasonInput {
        plan,
        table: &table,
        judged: &judged,
        failures,
        estimated: &estimated,
        believed: believed.as_ref(),
        belief_note: belief_note.as_deref(),
        finding: &finding,
        now: clock.map(|clock| clock.now),
    });
    finding.estimates = estimated.into_iter().map(|one| one.estimate).collect();
    (finding, next)
}

/// `Falsified` if one answer is against, else `Inconclusive` if one is missing. If nothing was asked, any result is
/// `Measured`.
fn verdict(finding: &Finding, is_determined: bool, belief_is_refused: bool) -> Verdict {
    let requirements = finding.requirements.iter().map(|requirement| requirement.decision);
    let belief = finding.belief.as_ref().map(|belief| match &belief.decision {
        Some(state) if *state == belief.asserted => Decision::Conforms,
        Some(_) => Decision::DoesNotConform,
        None => Decision::Undecided,
    });
    let refused = belief_is_refused.then_some(Decision::Undecided);
    match requirements.chain(belief).chain(refused).max() {
        Some(Decision::Conforms) => Verdict::Verified,
        Some(Decision::Undecided) => Verdict::Inconclusive,
        Some(Decision::DoesNotConform) => Verdict::Falsified,
        None if is_determined || !finding.observations.is_empty() => Verdict::Measured,
        None => Verdict::Inconclusive,
    }
}

/// Most moments that the courses of all quantities list together.
const MAX_MOMENTS: usize = 10 * MAX_COURSE;

fn estimate_all(
    plan: &Plan,
    estimator: &Estimator<'_, '_>,
    units: &[Option<&str>],
    judged: &Judged,
) -> (Vec<Estimated>, Vec<Undetermined>) {
    let table = estimator.table;
    let mut given = vec![(0_usize, false); table.quantities.len()];
    let mut left = vec![0_usize; table.quantities.len()];
    for row in table.rows() {
        let quantity = table.quantity[row as usize] as usize;
        given[quantity].0 += 1;
        given[quantity].1 |= table.numeric[row as usize];
        left[quantity] += usize::from(judged.survives(row));
    }
    let mut estimated = Vec::new();
    let mut undetermined = Vec::new();
    for (quantity, name) in (0..).zip(&table.quantities) {
        let at = quantity as usize;
        let (readings, is_numeric) = given[at];
        let mut none_left = || {
            let reason = format!("all its readings ({readings}) were excluded");
            undetermined.push(Undetermined { quantity: (*name).to_owned(), reason });
        };
        if !is_numeric {
            if left[at] == 0 {
                none_left();
            }
            continue;
        }
        let traces = traces(table, judged, quantity, |_| None);
        match estimator.estimate(quantity, traces, units[at].unwrap_or("1"), listed(plan, table, name).len())
        {
            Ok(one) => estimated.push(one),
            Err(Refusal::Nothing) => none_left(),
            Err(refusal) => {
                undetermined.push(Undetermined { quantity: (*name).to_owned(), reason: refusal.to_string() });
            }
        }
    }
    // A finding has to fit into one entry of the log.
    let most = (MAX_MOMENTS / estimated.len().max(1)).min(MAX_COURSE);
    for one in estimated.iter_mut().filter(|one| one.estimate.course.len() > most) {
        one.estimate.course = thin(&one.estimate.course, most);
    }
    (estimated, undetermined)
}

/// The instruments that should have measured a quantity: those that requirements list, or else all that measure it.
fn listed<'p>(plan: &'p Plan, table: &Table<'p>, quantity: &'p str) -> BTreeSet<&'p str> {
    let asked = plan.requirements.iter().filter(|asked| asked.quantity == quantity);
    let listed: BTreeSet<&str> =
        asked.flat_map(|asked| &asked.instruments).map(|id| table.witness(quantity, id)).collect();
    if listed.is_empty() { measuring(plan, table, quantity, &[]).into_iter().collect() } else { listed }
}

/// Quantities without a reading that the manifest names in a requirement or the belief. If steps failed, which may have
/// measured them, also those of axioms.
fn missing(plan: &Plan, table: &Table<'_>, failures: &[StepFailure]) -> Vec<Undetermined> {
    let mut expected: Vec<&str> = plan.requirements.iter().map(|asked| asked.quantity.as_str()).collect();
    expected.extend(plan.belief.iter().map(|belief| belief.quantity.as_str()));
    if !failures.is_empty() {
        expected.extend(plan.falsification.axioms.iter().filter_map(|axiom| match axiom {
            Axiom::Bounds { quantity, .. }
            | Axiom::Rate { quantity, .. }
            | Axiom::Frozen { quantity, .. }
            | Axiom::Agreement { quantity, .. } => Some(quantity.as_str()),
            Axiom::Expression { .. } => None,
        }));
    }
    let mut missing: Vec<Undetermined> = Vec::new();
    for quantity in expected {
        let is_known = missing.iter().any(|one| one.quantity == quantity);
        if !is_known && table.quantity_named(quantity).is_none() {
            let reason = match failures.len() {
                0 => "no instrument gave a reading of it".to_owned(),
                1 => "no instrument gave a reading of it, and a measuring step failed".to_owned(),
                n => format!("no instrument gave a reading of it, and {n} measuring steps failed"),
            };
            missing.push(Undetermined { quantity: quantity.to_owned(), reason });
        }
    }
    missing
}

/// The belief, or why it could not be formed.
fn believe(
    plan: &Plan,
    estimator: &Estimator<'_, '_>,
    judged: &Judged,
    estimated: &[Estimated],
    clock: Option<Clock>,
    memory: &Memory,
) -> (Option<Believed>, Option<String>) {
    let Some(belief) = &plan.belief else { return (None, None) };
    let one = estimated.iter().find(|one| one.estimate.quantity == belief.quantity);
    let number = estimator.table.quantity_named(&belief.quantity);
    let (Some(one), Some(number)) = (one, number) else {
        let finding = belief::nothing_known(belief);
        return (Some(Believed { finding, withheld: None, unlisted_departures: 0 }), None);
    };
    let unit = &one.estimate.unit;
    let seen = traces(estimator.table, judged, number, |_| None);
    let ids = listed(plan, estimator.table, &belief.quantity);
    let quorum = Quorum::new(ids.len().max(seen.len()), plan.arbitration.max_faulty);
    let moments = estimator.consensus(number, &seen, quorum, quorum.needed());
    let course = believed_course(one, trace::rounding_of_all(estimator.table, &seen));
    let mut believed = match belief::believe(belief, unit, &course, unassessed(&moments, &seen, clock)) {
        Ok(believed) => believed,
        Err(error) => return (None, Some(error)),
    };
    let decision = believed.finding.decision.as_ref();
    let is_asserted = decision == belief.states.first();
    let range = belief::asserted_range(belief, unit).filter(|_| is_asserted);
    let unknown_accuracy = || {
        let quantity = &belief.quantity;
        let why = "give its instruments an accuracy, or a `calibration`";
        (!one.estimate.accuracy_is_known).then(|| format!("nothing bounds how wrong {quantity} is: {why}"))
    };
    let silent = || {
        silent_witnesses(estimator.table, &ids, &seen, quorum).filter(|_| is_asserted || decision.is_none())
    };
    let contradicted = || {
        let range = range?;
        dissent(plan, estimator, number, &seen, range, unit)
            .or_else(|| possibly_true(plan, estimator.table, judged, &seen, number, range, unit))
    };
    believed.withheld = unknown_accuracy()
        .or_else(|| arbitration::too_few(&plan.arbitration, &belief.quantity, ids.len().max(seen.len())))
        .or_else(silent)
        .or_else(|| ids.iter().filter(|_| is_asserted).find_map(|id| memory.unjudged(id)))
        .or_else(contradicted);
    if believed.withheld.is_some() {
        believed.finding.decision = None;
    }
    (Some(believed), None)
}

/// The course of an estimate, or its single value. It is known no better than its displays show it.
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

/// Names the instruments without a usable reading, if they are more than may be faulty.
fn silent_witnesses(
    table: &Table<'_>,
    ids: &BTreeSet<&str>,
    seen: &[Trace],
    quorum: Quorum,
) -> Option<String> {
    let has_readings = |id: &&&str| {
        seen.iter().any(|one| table.instruments[one.instrument as usize] == **id && !one.points.is_empty())
    };
    let silent: Vec<String> = ids.iter().filter(|id| !has_readings(id)).map(|id| (*id).to_owned()).collect();
    (silent.len() > quorum.max_faulty as usize).then(|| dissent::silent_in_words(&silent))
}

/// A sentence about an excluded reading outside of the asserted state's range that may be true: it is near the accepted
/// ones, and no other instrument was read at that time.
fn possibly_true(
    plan: &Plan,
    table: &Table<'_>,
    judged: &Judged,
    seen: &[Trace],
    quantity: u32,
    (least, greatest): (f64, f64),
    unit: &str,
) -> Option<String> {
    let values = || seen.iter().flat_map(|trace| trace.points.iter().map(|point| point.value));
    let accepted = (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max));
    // The belief already rests on other instruments that were read near that time.
    let is_alone = |row: u32| {
        let time = table.time[row as usize];
        !seen.iter().any(|trace| {
            let reach = trace.sampling_interval.map_or(u64::MAX, |between| between / 2);
            trace.instrument != table.instrument(row)
                && dissent::has_near(&trace.points, |point| point.time, time, reach)
        })
    };
    let may_be_true = |(row, axiom): &(u32, Option<usize>)| {
        let value = table.value[*row as usize];
        table.quantity[*row as usize] == quantity
            && !(least..=greatest).contains(&value)
            && !axioms::refutes(plan, *axiom, true)
            && dissent::may_be_true(value, accepted, unit, (least, greatest))
            && is_alone(*row)
    };
    let row = judged.excluded().find(may_be_true)?.0 as usize;
    let value = format::with_unit(&format::significant(table.value[row], 4), unit);
    let time = format::time(table.time[row]);
    Some(format!(
        "an axiom excluded {value} at {time}, but it may be true: no second instrument contradicts it"
    ))
}

/// A sentence about readings outside of the asserted state's range that were not outvoted.
fn dissent(
    plan: &Plan,
    estimator: &Estimator<'_, '_>,
    quantity: u32,
    seen: &[Trace],
    (least, greatest): (f64, f64),
    unit: &str,
) -> Option<String> {
    let listed = listed(plan, estimator.table, estimator.table.quantities[quantity as usize]);
    let quorum = Quorum::new(listed.len(), plan.arbitration.max_faulty);
    let found = dissent::find(
        estimator,
        quantity,
        seen,
        quorum,
        // Scatter is no excuse: the quantity itself may change that much between two readings.
        AllowedError::Accuracy,
        |_, value, margin| (least - margin..=greatest + margin).contains(&value),
        // Readings count even if the consensus leaves the range at the same time.
        |_, _| true,
    );
    let mut dissenters = Dissenters::new();
    for one in &found {
        dissent::remember(&mut dissenters, estimator.table.instruments[one.instrument as usize], *one);
    }
    let max_faulty = quorum.max_faulty as usize;
    dissent::in_words(&dissenters, max_faulty, unit)
        .filter(|_| !dissent::are_outvoted(&dissenters, max_faulty))
}

/// Nanoseconds that the course does not cover, from the first to the last reading of any instrument, excluded ones too.
/// A running inquiry counts from its beginning until now; time whose readings are no longer kept is not covered.
fn unassessed(moments: &[(i64, Option<Moment>)], seen: &[Trace], clock: Option<Clock>) -> u64 {
    let max_gap = seen.iter().map(|trace| trace.max_gap).min().unwrap_or(LONGEST_GAP);
    let began = clock.map(|clock| clock.since);
    let Some(first) = seen.iter().map(|trace| trace.span.0).chain(began).min() else { return 0 };
    let ended = clock.map(|clock| clock.now);
    let last = seen.iter().map(|trace| trace.span.1).chain(ended).max().unwrap_or(first);
    let (mut known, mut was_lost, mut unseen) = (first, false, 0);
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
    unseen + if was_lost || gap > max_gap { gap } else { 0 }
}

fn duplicates(table: &Table<'_>) -> impl Iterator<Item = String> {
    let pairs: BTreeSet<(&str, &str)> =
        table.duplicates.iter().map(|((_, copy), first)| (*copy, *first)).collect();
    pairs
        .into_iter()
        .map(|(copy, first)| format!("{copy} reads the same data as {first}, so they count as one witness"))
}

/// A remark about an estimate that `max_faulty` does not protect. Where a question was asked, its answer says so.
fn stands_alone(plan: &Plan, table: &Table<'_>, one: &Estimated) -> Option<String> {
    let quantity = &one.estimate.quantity;
    let is_asked = plan.requirements.iter().any(|asked| asked.quantity == *quantity)
        || plan.belief.as_ref().is_some_and(|belief| belief.quantity == *quantity);
    let ids = listed(plan, table, quantity);
    let only = ids.first().filter(|_| ids.len() == 1 && plan.arbitration.max_faulty > 0 && !is_asked)?;
    Some(format!("{quantity} was measured by {only} alone, which no other instrument can outvote"))
}

/// Instruments that are observed at an interval, and gave no reading for more than [`INTERVALS_SEEN`] intervals.
fn silent(plan: &Plan, table: &Table<'_>, clock: Clock, memory: &Memory) -> Vec<Silence> {
    let latest = table.latest();
    let mut silent = Vec::new();
    for (id, planned) in &plan.instruments {
        let Some(interval) = planned.probe_interval else { continue };
        let heard = table.instruments.iter().position(|known| known == id).and_then(|rank| latest[rank]);
        // The readings of a copy are left out of the table.
        if heard.is_none() && table.duplicates.keys().any(|(_, copy)| copy == id) {
            continue;
        }
        let heard = heard.max(memory.heard(id));
        let since = heard.unwrap_or(clock.since);
        if since < clock.now && since.abs_diff(clock.now) > interval.saturating_mul(INTERVALS_SEEN) {
            silent.push(Silence { instrument: id.clone(), since: heard });
        }
    }
    silent
}

fn summaries(table: &Table<'_>, judged: &Judged, units: &[Option<&str>]) -> Vec<InstrumentSummary> {
    let mut summaries: Vec<InstrumentSummary> = table
        .instruments
        .iter()
        .map(|instrument| InstrumentSummary {
            instrument: (*instrument).to_owned(),
            readings: 0,
            excluded: 0,
            latest: Vec::new(),
        })
        .collect();
    let mut latest: BTreeMap<(u32, u32), (Spot, Option<Spot>)> = BTreeMap::new();
    for row in table.rows() {
        let (instrument, at) = (table.instrument(row), row as usize);
        let is_usable = judged.survives(row);
        let summary = &mut summaries[instrument as usize];
        summary.readings += 1;
        summary.excluded += usize::from(!is_usable);
        // Skip readings that have no value in the quantity's unit.
        let spot = Spot { time: table.heard(row), value: table.value[at] };
        if !spot.value.is_finite() {
            continue;
        }
        let (last, usable) = latest.entry((instrument, table.quantity[at])).or_insert((spot, None));
        if spot.time >= last.time {
            *last = spot;
        }
        if is_usable && usable.is_none_or(|usable| spot.time >= usable.time) {
            *usable = Some(spot);
        }
    }
    for ((instrument, quantity), (last, usable)) in latest {
        let quantity = quantity as usize;
        summaries[instrument as usize].latest.push(LatestReading {
            quantity: table.quantities[quantity].to_owned(),
            unit: units[quantity].unwrap_or("1").to_owned(),
            last,
            usable,
        });
    }
    summaries
}

fn too_many(total: usize) -> Finding {
    Finding {
        verdict: Verdict::Inconclusive,
        reasons: vec![format!(
            "there are {total} readings, and a finding takes in at most {MAX_READINGS}; observe for a shorter time or \
             at a longer interval"
        )],
        remarks: Vec::new(),
        estimates: Vec::new(),
        undetermined: Vec::new(),
        requirements: Vec::new(),
        derived: Vec::new(),
        silent: Vec::new(),
        exclusions: Vec::new(),
        exclusion_counts: Vec::new(),
        belief: None,
        tests: Vec::new(),
        instruments: Vec::new(),
        observations: Vec::new(),
    }
}
