//! The pipeline that turns observations into a finding.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::{Axiom, Term};
use inquisitor_model::finding::{
    CheckFinding, Decision, Finding, NoEstimate, RULES, Reason, Refusal, Remark, RequirementFinding, Silence,
    Undetermined, Verdict,
};
use inquisitor_model::reading::{Observed, SAMPLE_INTERVAL, StepFailure};
use inquisitor_statistics::belief;
use inquisitor_statistics::course::thin;
use inquisitor_values::parallel::{MANY_READINGS, both};
use inquisitor_values::{TimeSpan, Timestamp};

use crate::believing::believe;
use crate::draft::Draft;
use crate::estimate::{Estimated, MAX_COURSE, Meaning};
use crate::groups::group;
use crate::instruments::{leave_out_silent, silent};
use crate::inventory::Inventory;
use crate::prepare::with_evidence;
use crate::reasons::{self, ReasonInput};
use crate::requirements::{self, Answer, Answers, Carryover, Clock, Courses, Evidence};
use crate::revisions::Combined;
use crate::table::{MAX_READINGS, Table};
use crate::trace::traces;
use crate::witnesses::listed;
use crate::{analysis, calibration, checks, completeness, derived, formula, remarks};

/// Computes the finding from the observations.
///
/// The result depends only on the plan, the observations and the failures, and not on the order in which they
/// are given. Observations are processed in the plan's order of steps. Observations of steps whose readings
/// do not count are left out.
///
/// Never fails. A quantity that cannot be determined is listed as undetermined, with the reason.
pub fn conclude(plan: &Plan, observed: &[Observed], failures: &[StepFailure]) -> Draft {
    draw(plan, observed, failures, None, &Carryover::default(), None, &NEVER).0
}

/// Computes the finding of a running inquiry. `observed` holds its latest readings, and `carryover` holds a
/// summary of the earlier ones. Pass the returned carryover to the next call.
pub fn conclude_running(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Clock,
    carryover: &Carryover,
) -> (Draft, Carryover) {
    draw(plan, observed, failures, Some(clock), carryover, None, &NEVER)
}

/// Computes a finding and the next carryover. Returns `None` if `stop` was set before the finding was
/// complete.
///
/// For a continuous inquiry, pass a `clock`. For an inquiry that runs once, pass `None`, and a `carryover`
/// that holds only the inquiry's losses.
pub fn conclude_unless(
    stop: &AtomicBool,
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Option<Clock>,
    carryover: &Carryover,
) -> Option<(Draft, Carryover)> {
    let drawn = draw(plan, observed, failures, clock, carryover, None, stop);
    // If `stop` was set, some axioms were not applied, so the finding is invalid and is discarded.
    (!stop.load(Ordering::Relaxed)).then_some(drawn)
}

/// Computes the finding of one period. The requirements of `question` carry the period's start and end, and
/// `own` holds the period's readings.
///
/// Requirements are judged on `with_lead_in`, which also has the readings of the [`lead_in`](crate::lead_in)
/// before the period. `carryover` describes only the data that were not read. Returns `None` if `stop` was
/// set.
pub fn conclude_period(
    stop: &AtomicBool,
    question: &Combined,
    own: &[Observed],
    with_lead_in: &[Observed],
    carryover: &Carryover,
) -> Option<Draft> {
    let carryover = carryover_of_period(question, carryover);
    let judged = Answers::of(&question.plan, judge_period(stop, question, with_lead_in, &carryover)).findings;
    let judged = Some(judged).filter(|judged| !judged.is_empty());
    let (finding, _) = draw(&question.plan, own, &[], None, &carryover, judged, stop);
    (!stop.load(Ordering::Relaxed)).then_some(finding)
}

/// Returns `unread` with the edits that the judge of a period must know.
pub(crate) fn carryover_of_period(question: &Combined, unread: &Carryover) -> Carryover {
    let mut carryover = unread.clone();
    carryover.stints = question.edits.stints.clone().into();
    carryover.channel_edits = question.channel_edits();
    carryover
}

/// Judges each requirement of a period by the rules of its own time. The answers are in the plan's order.
pub(crate) fn judge_period(
    stop: &AtomicBool,
    question: &Combined,
    with_lead_in: &[Observed],
    carryover: &Carryover,
) -> Vec<Answer> {
    let mut judged = Vec::new();
    let mut relay = carryover.clone();
    for plan in question.parts(|asked| carryover.asks_for(asked)) {
        let (answers, next) = with_evidence(&plan, with_lead_in, &[], None, &relay, stop, |evidence, _| {
            requirements::judge_subjects(evidence, &relay)
        });
        relay.take_part(&question.plan, &answers[0].finding, &next);
        judged.splice(0..0, answers);
    }
    judged
}

/// The subjects of a watch after its latest rounds.
pub struct Followed {
    /// The subjects of each requirement.
    pub courses: Vec<Courses>,
    /// As in [`Finding::silent`].
    pub silent: Vec<Silence>,
}

/// Adds readings to the summary of each subject, for the judge of a watch. `observed` needs to contain only the readings
/// that `carryover` does not cover, and those that axioms compare them with. `carryover` covers a reading once that is
/// `settling` old. If `stop` was set, neither the result nor `carryover` may be used.
pub fn follow(
    stop: &AtomicBool,
    plan: &Plan,
    observed: &[Observed],
    earliest_unseen: Timestamp,
    clock: Clock,
    settling: TimeSpan,
    carryover: &mut Carryover,
) -> Followed {
    let tallies = std::mem::take(&mut carryover.courses);
    let (followed, next) = with_evidence(plan, observed, &[], Some(clock), carryover, stop, |evidence, _| {
        let watching = Evidence { earliest_unseen: Some(earliest_unseen), ..*evidence };
        let (courses, next) = requirements::follow(&watching, carryover, tallies, settling);
        (Followed { courses, silent: silent(plan, evidence.table, clock, carryover) }, next)
    });
    *carryover = next;
    followed
}

/// Returns the carryover after these readings, without computing a finding.
pub fn summarize(plan: &Plan, observed: &[Observed], clock: Clock, carryover: &Carryover) -> Carryover {
    with_evidence(plan, observed, &[], Some(clock), carryover, &NEVER, |evidence, _| {
        requirements::judge(evidence, carryover).1
    })
}

/// A stop flag that is never set, for callers that never cancel the computation of a finding.
static NEVER: AtomicBool = AtomicBool::new(false);

/// Computes a finding and the next carryover. If `answered` is given, it holds the already computed results
/// of the requirements, and the finding uses those.
fn draw(
    plan: &Plan,
    observed: &[Observed],
    failures: &[StepFailure],
    clock: Option<Clock>,
    carryover: &Carryover,
    answered: Option<Vec<RequirementFinding>>,
    stop: &AtomicBool,
) -> (Draft, Carryover) {
    let total: usize = observed.iter().map(|one| one.observation.len()).sum();
    if total > MAX_READINGS {
        return (Draft(too_many(total)), carryover.clone());
    }
    with_evidence(plan, observed, failures, clock, carryover, stop, |evidence, exclusions| {
        // The estimates take longest, so they get a thread to themselves.
        let ((estimated, undetermined), (inventory, (answers, mut next))) = both(
            evidence.table.len() >= MANY_READINGS,
            || estimate_each(evidence, Meaning::Record, present(clock), |_| true),
            || (Inventory::of(evidence, &exclusions), requirements::judge(evidence, carryover)),
        );
        let checks = checks::judge_all(plan, observed, failures, evidence.losses);
        let figures = Figures { estimated, undetermined, inventory, answers, checks };
        (assemble(evidence, figures, failures, carryover, &mut next, answered), next)
    })
}

/// Returns the current time, if the inquiry is running.
fn present(clock: Option<Clock>) -> Option<Timestamp> {
    clock.and_then(|clock| if clock.has_ended { None } else { Some(clock.now) })
}

/// The results that need every reading of an instrument.
pub(crate) struct Figures {
    pub(crate) estimated: Vec<Estimated>,
    pub(crate) undetermined: Vec<Undetermined>,
    pub(crate) inventory: Inventory,
    pub(crate) answers: Answers,
    pub(crate) checks: Vec<CheckFinding>,
}

/// Completes a finding, and notes its belief in `next`. Unless the plan has tests, formulas or a belief, the
/// [outline](crate::outline) of the readings is enough evidence.
pub(crate) fn assemble(
    evidence: &Evidence<'_, '_>,
    figures: Figures,
    failures: &[StepFailure],
    carryover: &Carryover,
    next: &mut Carryover,
    answered: Option<Vec<RequirementFinding>>,
) -> Draft {
    let Evidence { plan, table, judged, pairing, clock, losses, .. } = *evidence;
    let is_grouped = !plan.analysis.statistical.is_empty() || !plan.derived.is_empty();
    let is_usable = |row| table.numeric[row as usize] && judged.survives(row);
    let groups = if is_grouped { group(table, is_usable) } else { Vec::new() };
    let now = present(clock);
    let Figures { mut estimated, mut undetermined, inventory, answers, checks } = figures;
    thin_courses(table, &mut estimated);
    let Answers { findings: requirements, remarks: of_requirements, checks: at_points } = answers;
    // The steps of a test measure different things under one name, so a mean over them describes nothing.
    let is_only_checked =
        |quantity: &str| !plan.is_required(quantity) && checks.iter().any(|check| check.quantity == quantity);
    let has_one_value = |quantity: &str| !pairing.is_swept(quantity) && !is_only_checked(quantity);
    undetermined.retain(|one| has_one_value(&one.quantity));
    undetermined.extend(missing(plan, table, failures));
    // Tests, formulas and the belief need estimates over the whole record of each quantity. The belief follows each
    // moment, so it also needs the instruments that have since gone silent.
    let has_requirements = !plan.requirements.is_empty();
    let mut whole = None;
    if plan.belief.is_some() && (has_requirements || now.is_some()) {
        whole = Some(estimate_constants(evidence, None));
    } else if is_grouped && has_requirements {
        whole = Some(estimate_constants(evidence, now));
    }
    let since =
        carryover.has_forgotten(table).then(|| table.rows().map(|row| table.heard(row)).min()).flatten();
    estimated.iter_mut().for_each(|one| one.estimate.since = since);
    let whole = whole.as_deref().unwrap_or(&estimated);
    let tests = analysis::run_all(evidence, &groups, whole);
    let mut derived = derived::calculate(evidence, &groups, whole);
    derived.retain(|one| !is_only_checked(&one.quantity));
    let (mut believed, invalid_belief) = believe(evidence, whole, carryover, next);
    if let Some((belief, believed)) = plan.belief.as_ref().zip(believed.as_mut()) {
        let unit = next.unit(&belief.quantity).unwrap_or("1");
        let covered = belief::Covered {
            known_until: carryover.settled(),
            settled: next.settled(),
            asserted: belief::asserted_range(belief, unit),
        };
        next.departures = carryover.departures.recall(believed, covered);
    }

    let is_believed = |quantity: &str| plan.belief.as_ref().is_some_and(|belief| belief.quantity == quantity);
    estimated.retain(|one| has_one_value(&one.estimate.quantity) || is_believed(&one.estimate.quantity));
    let mut remarks = Vec::from_iter(remarks::simulated(plan, table));
    remarks.extend(remarks::losses(losses, &requirements));
    remarks.extend(carryover.clock_steps.iter().map(|set| Remark::ClockSet { from: set.from, to: set.to }));
    remarks.extend(
        inventory
            .duplicates
            .into_iter()
            .map(|(instrument, original)| Remark::SameData { instrument, original }),
    );
    remarks.extend(calibration::overdue(plan, table).into_iter().map(Remark::CalibrationOverdue));
    remarks.extend(of_requirements);
    remarks.extend(estimated.iter().filter_map(|one| remarks::single_instrument(plan, table, &one.estimate)));

    let mut finding = Finding {
        rules: Some(RULES),
        verdict: Verdict::Inconclusive,
        reasons: Vec::new(),
        reasons_details: Vec::new(),
        remarks: Vec::new(),
        remarks_details: remarks,
        exclusions: inventory.exclusions,
        exclusion_counts: inventory.exclusion_counts,
        estimates: Vec::new(),
        undetermined,
        inputs: plan.inputs.clone(),
        points: pairing.points(at_points),
        checks,
        requirements: answered.unwrap_or(requirements),
        derived,
        silent: clock.map(|clock| silent(plan, table, clock, carryover)).unwrap_or_default(),
        losses: losses.listed(),
        belief: believed.as_ref().map(|believed| believed.finding.clone()),
        tests,
        instruments: inventory.instruments,
        observations: inventory.observations,
    };
    let is_determined = !estimated.is_empty() || finding.points.iter().any(|point| !point.values.is_empty());
    let follows_failed_setting = plan.belief.as_ref().is_some_and(|belief| {
        pairing.select(&[Term::of(&belief.quantity)], &[]).failed_setting(|_| true).is_some()
    });
    finding.verdict = verdict(&finding, is_determined, invalid_belief.is_some() || follows_failed_setting);
    let passes = matches!(finding.verdict, Verdict::Verified | Verdict::Measured);
    let is_incomplete = passes && completeness::has_failed_step(evidence, failures, &finding.requirements);
    if is_incomplete || (passes && completeness::has_unused_certificate(evidence)) {
        finding.verdict = Verdict::Inconclusive;
    }
    finding.reasons_details = reasons::all(&ReasonInput {
        plan,
        table,
        judged,
        rule_counts: &inventory.rule_counts,
        failures,
        is_incomplete,
        estimated: &estimated,
        believed: believed.as_ref(),
        invalid_belief: invalid_belief.as_ref(),
        finding: &finding,
        now: clock.map(|clock| clock.now),
    });
    finding.estimates = estimated.into_iter().map(|one| one.estimate).collect();
    Draft(finding)
}

/// Returns the verdict: `Falsified` if a check, a requirement or the belief does not conform, and otherwise
/// `Inconclusive` if any of them is undecided. If the manifest has nothing to verify, the verdict is
/// `Measured`, or `Inconclusive` if there is no result at all.
fn verdict(finding: &Finding, is_determined: bool, belief_is_in_doubt: bool) -> Verdict {
    let requirements = finding.requirements.iter().map(|requirement| requirement.decision);
    let belief = finding.belief.as_ref().map(|belief| match &belief.decision {
        Some(state) if *state == belief.asserted => Decision::Conforms,
        Some(_) => Decision::DoesNotConform,
        None => Decision::Undecided,
    });
    let refused = belief_is_in_doubt.then_some(Decision::Undecided);
    let checks = finding.checks.iter().filter(|check| !check.only_records()).map(|check| check.decision);
    match requirements.chain(checks).chain(belief).chain(refused).max() {
        Some(Decision::Conforms) => Verdict::Verified,
        Some(Decision::Undecided) => Verdict::Inconclusive,
        Some(Decision::DoesNotConform) => Verdict::Falsified,
        None if is_determined || !finding.observations.is_empty() => Verdict::Measured,
        None => Verdict::Inconclusive,
    }
}

/// The maximum number of points that a finding lists in the time series (`course`) of all its estimates
/// together.
const MAX_MOMENTS: usize = 10 * MAX_COURSE;
/// The maximum number of samples that a finding lists of a waveform. They show its outline.
const MAX_WAVEFORM: usize = 500;

/// Estimates all quantities as if each were constant.
fn estimate_constants(evidence: &Evidence<'_, '_>, now: Option<Timestamp>) -> Vec<Estimated> {
    let (mut estimated, _) = estimate_each(evidence, Meaning::Constant, now, |_| true);
    thin_courses(evidence.table, &mut estimated);
    estimated
}

/// Estimates the wanted quantities. The estimate of a quantity that a requirement refers to gets the [`Meaning`]
/// that is passed as `required`. `now` is the present of a running inquiry, whose estimates leave out the instruments
/// that have gone silent.
pub(crate) fn estimate_each(
    evidence: &Evidence<'_, '_>,
    required: Meaning,
    now: Option<Timestamp>,
    is_wanted: impl Fn(&str) -> bool,
) -> (Vec<Estimated>, Vec<Undetermined>) {
    let Evidence { plan, table, estimator, units, judged, .. } = *evidence;
    let mut given = vec![(0_usize, false); table.quantities.len()];
    let mut left = vec![0_usize; table.quantities.len()];
    for run in table.runs() {
        let quantity = table.quantity[run.start as usize] as usize;
        given[quantity].0 += run.len();
        given[quantity].1 |= table.numeric[run.start as usize];
        left[quantity] += judged.survivors(run);
    }
    let mut estimated = Vec::new();
    let mut undetermined = Vec::new();
    for (quantity, name) in (0..).zip(&table.quantities).filter(|(_, name)| is_wanted(name)) {
        let at = quantity as usize;
        let (readings, is_numeric) = given[at];
        if !is_numeric {
            if left[at] == 0 {
                undetermined.push(Undetermined::new(name, NoEstimate::AllExcluded { readings }));
            }
            continue;
        }
        let mut traces = traces(table, judged, quantity);
        if let Some(now) = now {
            leave_out_silent(plan, table, &mut traces, now);
        }
        let meaning = if plan.is_required(name) { required } else { Meaning::Constant };
        if meaning == Meaning::Record {
            let asked = || plan.requirements.iter().filter(|asked| asked.quantity == *name);
            let from =
                asked().map(|asked| asked.from.unwrap_or(Timestamp::MIN)).min().unwrap_or(Timestamp::MIN);
            let until =
                asked().map(|asked| asked.until.unwrap_or(Timestamp::MAX)).max().unwrap_or(Timestamp::MAX);
            traces.iter_mut().for_each(|trace| trace.list.retain(from..=until));
        }
        let unit = units[at].unwrap_or("1");
        let cause = match estimator.estimate(quantity, traces, unit, listed(plan, table, name).len(), meaning)
        {
            Ok(one) => {
                estimated.push(one);
                continue;
            }
            Err(Refusal::Nothing) if left[at] > 0 => NoEstimate::NoneInPeriod,
            Err(Refusal::Nothing) => NoEstimate::AllExcluded { readings },
            Err(refusal) => NoEstimate::NotCombined { refusal },
        };
        undetermined.push(Undetermined::new(name, cause));
    }
    (estimated, undetermined)
}

/// Thins the time series, because a finding has to fit into one log entry.
fn thin_courses(table: &Table<'_>, estimated: &mut [Estimated]) {
    let most = (MAX_MOMENTS / estimated.len().max(1)).min(MAX_COURSE);
    let waveforms = table.firsts().filter(|row| table.attributes(*row).contains_key(SAMPLE_INTERVAL));
    let waveforms: BTreeSet<&str> =
        waveforms.map(|row| table.quantities[table.quantity[row as usize] as usize]).collect();
    for Estimated { estimate, .. } in estimated {
        let most = if waveforms.contains(estimate.quantity.as_str()) { most.min(MAX_WAVEFORM) } else { most };
        if estimate.course.len() > most {
            estimate.course = thin(&estimate.course, most);
        }
    }
}

/// Returns the quantities that a requirement or the belief names, but that have no reading. If any step
/// failed, the quantities of axioms are included too, because that step might have measured them.
fn missing(plan: &Plan, table: &Table<'_>, failures: &[StepFailure]) -> Vec<Undetermined> {
    let mut expected: Vec<&str> = plan.requirements.iter().map(|asked| asked.quantity.as_str()).collect();
    expected.retain(|quantity| plan.derived.iter().all(|derived| derived.quantity != *quantity));
    expected.retain(|quantity| formula::variable(plan, quantity).is_none());
    expected.extend(plan.belief.iter().map(|belief| belief.quantity.as_str()));
    if !failures.is_empty() {
        expected.extend(plan.falsification.axioms.iter().filter_map(Axiom::quantity));
    }
    let mut missing: Vec<Undetermined> = Vec::new();
    for quantity in expected {
        let is_known = missing.iter().any(|one| one.quantity == quantity);
        if !is_known && table.quantity_named(quantity).is_none() {
            missing.push(Undetermined::new(quantity, NoEstimate::NoReading { failed_steps: failures.len() }));
        }
    }
    missing
}

fn too_many(total: usize) -> Finding {
    Finding {
        rules: Some(RULES),
        verdict: Verdict::Inconclusive,
        reasons: Vec::new(),
        reasons_details: vec![Reason::TooManyReadings { readings: total, max_readings: MAX_READINGS }],
        remarks: Vec::new(),
        remarks_details: Vec::new(),
        estimates: Vec::new(),
        undetermined: Vec::new(),
        inputs: Vec::new(),
        points: Vec::new(),
        checks: Vec::new(),
        requirements: Vec::new(),
        derived: Vec::new(),
        silent: Vec::new(),
        losses: Vec::new(),
        exclusions: Vec::new(),
        exclusion_counts: Vec::new(),
        belief: None,
        tests: Vec::new(),
        instruments: Vec::new(),
        observations: Vec::new(),
    }
}
