//! Requirements: did a quantity stay within its limits, all the time?
//!
//! Each requirement is decided for every instrument, or for the consensus, over elapsed time:
//! - *Time without usable readings is not assessed.* It leaves the requirement undecided, unless the rest already
//!   violates it. The module `trace` defines which time counts as seen.
//! - *One error holds for the whole record.* An instrument's systematic error is the same at each of its readings, so the
//!   probability of a violation is that of the worst moment, and does not grow or shrink with the number of readings.
//! - *Both answers have a bounded risk.* With a guard band (JCGM 106:2012, 8.3), the answer is "conforms" if the
//!   probability of a violation is at most the risk, and "does not conform" if the probability of conformity is. Of
//!   many readings, scatter makes some look worse than they are. For "does not conform", the worst reading is therefore
//!   first moved back by as much as chance explains.
//! - *Permitted excursions* are limited in value, in duration and in mean kinetic temperature (USP <1079.2>: over every
//!   period of the window's length, the excursion included). The last two are judged on two courses: with the worst and
//!   with the best error within the guard band. When a limit was crossed between two readings is not known, so the
//!   longest and the shortest possible duration count. If several excursions are too long only in sum, the requirement
//!   may stay undecided.
//!
//! # Running inquiries
//! [`Memory`] holds a summary of each course up to the *settled* time. Before it, no axiom can exclude a reading any
//! more. Later readings are judged anew each time. The size of the memory does not grow with the record.

mod course;
mod decision;
mod kinetic;
mod limits;
mod memory;
pub(crate) mod recorded;
mod roughness;
mod sample;
mod tally;
mod untimely;

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::plan::{Action, Plan};
use inquisitor_manifest::spec::{Axiom, Requirement, SETTLING_ROUNDS, Subject, Substrate};

use self::course::{Course, Period, Step, Steps};
use self::decision::{conclude, unseen};
use self::limits::Limits;
pub use self::memory::{Clock, Memory};
use self::sample::Sample;
use self::tally::Tally;
use self::untimely::Judging;
use crate::arbitration::{self, Quorum};
use crate::axioms::{Judged, refutes};
use crate::dissent::{self, AllowedError, Dissent, has_near};
use crate::estimate::Estimator;
use crate::finding::{Decision, RequirementFinding};
use crate::reading::StepFailure;
use crate::table::Table;
use crate::trace::{LONGEST_GAP, Point, SAME_MOMENT, Trace, rounded, rounding_of_all, traces};

/// The name under which the consensus is a subject.
const CONSENSUS: &str = "consensus";

pub(crate) struct Evidence<'t, 'a> {
    pub(crate) plan: &'t Plan,
    pub(crate) table: &'t Table<'a>,
    pub(crate) judged: &'t Judged,
    pub(crate) units: &'t [Option<&'a str>],
    pub(crate) estimator: &'t Estimator<'t, 'a>,
    pub(crate) clock: Option<Clock>,
    pub(crate) failures: &'t [StepFailure],
}

/// Judge every requirement; returns what a running inquiry should remember.
pub(crate) fn judge(evidence: &Evidence<'_, '_>, memory: &Memory) -> (Vec<RequirementFinding>, Memory) {
    let mut next =
        memory.after(evidence.plan, evidence.table, evidence.judged, evidence.units, evidence.settled());
    let none = BTreeMap::new();
    let findings = evidence
        .plan
        .requirements
        .iter()
        .map(|asked| {
            let known = memory.courses.get(&asked.id).unwrap_or(&none);
            let (finding, courses) = evidence.requirement(asked, memory, next.settled, known);
            next.courses.insert(asked.id.clone(), courses);
            finding
        })
        .collect();
    (findings, next)
}

/// The instruments that should measure a quantity: those listed, or else each one that
/// - declares the quantity,
/// - gave a reading of it, or
/// - may measure any quantity, and gave no reading at all.
///
/// Without a list, an instrument that only diagnostic steps observe does not count.
pub(crate) fn measuring<'p>(
    plan: &'p Plan,
    table: &Table<'p>,
    quantity: &'p str,
    listed: &'p [String],
) -> Vec<&'p str> {
    if !listed.is_empty() {
        let mut witnesses: Vec<&str> = Vec::with_capacity(listed.len());
        for id in listed {
            let witness = table.witness(quantity, id);
            if !witnesses.contains(&witness) {
                witnesses.push(witness);
            }
        }
        return witnesses;
    }
    let number = table.quantity_named(quantity);
    let mut gave_it = vec![false; table.instruments.len()];
    let mut gave_anything = vec![false; table.instruments.len()];
    for row in table.rows() {
        let instrument = table.instrument(row) as usize;
        gave_anything[instrument] = true;
        gave_it[instrument] |= Some(table.quantity[row as usize]) == number;
    }
    let rank = |id: &str| table.instruments.iter().position(|known| *known == id);
    let counting =
        plan.steps.iter().filter(|step| matches!(step.action, Action::Observe { counts: true, .. }));
    let observed: BTreeSet<&str> = counting.filter_map(|step| step.action.instrument()).collect();
    plan.instruments
        .iter()
        .filter(|(id, _)| {
            observed.contains(id.as_str()) && !table.duplicates.contains_key(&(quantity, id.as_str()))
        })
        .filter(|(id, planned)| {
            let gave = |what: &[bool]| rank(id).is_some_and(|rank| what[rank]);
            planned.declares(quantity)
                || gave(&gave_it)
                || (planned.measures_anything() && !gave(&gave_anything))
        })
        .map(|(id, _)| id.as_str())
        .collect()
}

/// The instruments that should have measured a quantity: those that requirements list, or else all that measure it.
pub(crate) fn listed<'p>(plan: &'p Plan, table: &Table<'p>, quantity: &'p str) -> BTreeSet<&'p str> {
    let asked = plan.requirements.iter().filter(|asked| asked.quantity == quantity);
    let listed: BTreeSet<&str> =
        asked.flat_map(|asked| &asked.instruments).map(|id| table.witness(quantity, id)).collect();
    if listed.is_empty() { measuring(plan, table, quantity, &[]).into_iter().collect() } else { listed }
}

impl Evidence<'_, '_> {
    /// A sentence about a value that nobody knows, if more than `tolerated` of these instruments have one: a step failed, or a
    /// reading is no number in the quantity's unit. In a running inquiry, a failed step is a gap instead.
    pub(crate) fn unknown_value(
        &self,
        memory: &Memory,
        quantity: &str,
        is_witness: impl Fn(&str) -> bool,
        tolerated: usize,
    ) -> Option<String> {
        let failed =
            || self.failures.iter().filter(|one| self.clock.is_none() && is_witness(&one.instrument));
        let remembered = memory.incomparable.get(quantity).into_iter().flatten().map(String::as_str);
        let incomparable =
            remembered.chain(self.judged.incomparable(self.table, quantity)).filter(|id| is_witness(id));
        let instruments: BTreeSet<&str> =
            failed().map(|one| one.instrument.as_str()).chain(incomparable).collect();
        let first = instruments.first().filter(|_| instruments.len() > tolerated)?;
        Some(match failed().map(|one| &one.step).min() {
            Some(step) => format!("the step {step} failed, so nobody knows what it would have read"),
            None => format!(
                "{first} gave a reading of {quantity} that is no number, or whose unit does not convert"
            ),
        })
    }

    /// The time before which no axiom can exclude a reading any more; `None` if the inquiry is not running.
    fn settled(&self) -> Option<i64> {
        let clock = self.clock?;
        let frozen = self.plan.falsification.axioms.iter().filter_map(|axiom| match axiom {
            Axiom::Frozen { longest, .. } => Some(*longest),
            _ => None,
        });
        let frozen = frozen.max().unwrap_or(0);
        let intervals = self.plan.instruments.values().filter_map(|planned| planned.probe_interval);
        let settling = intervals.max().unwrap_or(0).saturating_mul(u64::from(SETTLING_ROUNDS));
        Some(clock.now.saturating_sub_unsigned(settling.max(frozen)).max(clock.since))
    }

    fn requirement(
        &self,
        asked: &Requirement,
        memory: &Memory,
        settled: Option<i64>,
        known: &BTreeMap<String, Tally>,
    ) -> (RequirementFinding, BTreeMap<String, Tally>) {
        let mut ids = measuring(self.plan, self.table, &asked.quantity, &asked.instruments);
        for id in memory.witnesses(&asked.quantity).filter(|_| asked.instruments.is_empty()) {
            if !ids.contains(&self.table.witness(&asked.quantity, id)) {
                ids.push(id);
            }
        }
        let number = self.table.quantity_named(&asked.quantity);
        let unit = number.and_then(|number| self.units[number as usize]);
        let unit = unit.or(memory.unit(&asked.quantity)).or(asked.unit.as_deref()).unwrap_or("1");
        let all = number.map(|number| {
            traces(self.table, self.judged, number, |instrument| self.max_gap(asked, instrument))
        });
        let mut seen = all.unwrap_or_default();
        // Instruments that the requirement does not list also show that the inquiry went on.
        let (from, until) = self.period(asked, &seen);
        seen.retain(|trace| ids.contains(&self.table.instruments[trace.instrument as usize]));
        // If each instrument was read only once, a reading covers the time until the last instrument was read, but
        // never more than the default gap.
        if self.clock.is_none()
            && asked.max_gap.is_none()
            && seen.iter().all(|trace| trace.sampling_interval.is_none())
        {
            let first = seen.iter().map(|trace| trace.span.0).min().unwrap_or_default();
            let last = seen.iter().map(|trace| trace.span.1).max().unwrap_or_default();
            seen.iter_mut().for_each(|trace| trace.max_gap = first.abs_diff(last).min(LONGEST_GAP));
        }
        let limits = Limits::new(asked, unit);
        let mut finding = RequirementFinding {
            id: asked.id.clone(),
            quantity: asked.quantity.clone(),
            instruments: asked.instruments.clone(),
            unit: unit.to_owned(),
            min: limits.as_ref().map_or(asked.min, |limits| limits.min),
            max: limits.as_ref().map_or(asked.max, |limits| limits.max),
            from,
            until,
            risk: limits.as_ref().ok().and_then(|limits| limits.risk),
            decision: Decision::Undecided,
            subjects: Vec::new(),
        };
        let limits = match limits {
            Ok(limits) => limits,
            Err(error) => {
                finding.subjects.push(unseen(CONSENSUS, vec![error.to_string()]));
                return (finding, BTreeMap::new());
            }
        };
        let period = Period { from, until, known_until: memory.settled, settled };
        // What is known of instruments that are silent now is kept.
        let mut courses = known.clone();
        let before = |name: &str| known.get(name).cloned().unwrap_or_else(|| Tally::new(&limits, from));
        let mut overstaying = BTreeSet::new();
        if let Some(number) =
            number.filter(|_| asked.of == Some(Subject::Consensus) && limits.has_allowances())
        {
            for trace in &seen {
                let name = self.table.instruments[trace.instrument as usize];
                let (kept, tally) = self.alone(Some(number), Some(trace), &limits).summarize(
                    &limits,
                    period,
                    before(name),
                    &self.table.instruments,
                );
                courses.insert(name.to_owned(), kept);
                if !decision::keeps_to_allowances(&limits, &tally) {
                    overstaying.insert(trace.instrument);
                }
            }
        }
        let mut copies = Vec::new();
        let mut subject = |name: &str, mut course: Course| {
            if course.steps.is_empty() {
                // Readings may be so rare that the kept rounds have none.
                course.end_gap = asked.max_gap.unwrap_or(0);
            }
            let is_its = |trace: &&Trace| {
                let id = self.table.instruments[trace.instrument as usize];
                name == CONSENSUS || id == self.table.witness(&asked.quantity, name)
            };
            let own = recorded::period(asked, period, seen.iter().filter(is_its));
            let earlier = known.get(name).cloned().unwrap_or_else(|| Tally::new(&limits, own.from));
            let (mut kept, mut tally) = course.summarize(&limits, own, earlier, &self.table.instruments);
            for trace in seen.iter().filter(is_its) {
                let judging = Judging { plan: self.plan, table: self.table, trace, limits: &limits, period };
                let late = judging.late(&memory.called, &memory.heard)
                    + judging.late_excluded(self.judged, &course, &memory.called);
                kept.late += late;
                tally.late += late;
                let ahead = self.clock.and_then(|_| judging.ahead(asked.until));
                tally.ahead = tally.ahead.or(ahead);
                // A reading that is a little ahead is judged when its time has come. Others may be forgotten before.
                kept.ahead = kept.ahead.or(ahead.filter(|time| time.abs_diff(until) > judging.slack()));
                kept.backdated = kept.backdated.or_else(|| judging.backdated(self.clock?.since));
                tally.backdated = kept.backdated;
            }
            let mut answer = conclude(name, &limits, unit, &course, &tally);
            let witnesses = if name == CONSENSUS { ids.as_slice() } else { std::slice::from_ref(&name) };
            let failed = || {
                let tolerated = if name == CONSENSUS { course.max_faulty } else { 0 };
                self.unknown_value(memory, &asked.quantity, |id| witnesses.contains(&id), tolerated)
                    .filter(|_| answer.decision == Decision::Conforms)
            };
            let lacks_times = || {
                let is_untimed = |trace: &Trace| {
                    trace.between_readings.is_none() && trace.points.len() > 1 && self.reads_rows(trace)
                };
                (asked.max_gap.is_some() && seen.iter().filter(is_its).any(is_untimed))
                    .then(|| "its rows have no times, so `max_gap` cannot be checked".to_owned())
            };
            if let Some(why) =
                witnesses.iter().find_map(|id| memory.unjudged(id)).or_else(failed).or_else(lacks_times)
            {
                answer.decision = answer.decision.max(Decision::Undecided);
                answer.reasons.push(why);
            }
            answer.from = Some(own.from).filter(|own| own.abs_diff(from) > course.max_gap);
            answer.until = Some(own.until).filter(|own| own.abs_diff(until) > course.max_gap);
            finding.subjects.push(answer);
            courses.insert(name.to_owned(), kept);
        };
        let too_few = arbitration::too_few(&self.plan.arbitration, &asked.quantity, ids.len());
        if let Some(why) = too_few.filter(|_| asked.of == Some(Subject::Consensus)) {
            finding.subjects.push(unseen(CONSENSUS, vec![why]));
        } else if asked.of == Some(Subject::Consensus) {
            subject(CONSENSUS, self.consensus_course(number, &seen, &ids, &limits, &overstaying));
        } else {
            let mut judged: BTreeMap<&str, &str> = BTreeMap::new();
            for id in self.places(asked, &ids) {
                let witness = self.table.witness(&asked.quantity, id);
                if let Some(first) = judged.get(witness) {
                    copies.push(unseen(
                        id,
                        vec![format!(
                            "it reads the same data as {first}, so nothing is known of a place of its own"
                        )],
                    ));
                    continue;
                }
                judged.insert(witness, id);
                let trace =
                    seen.iter().find(|trace| self.table.instruments[trace.instrument as usize] == witness);
                let course = match trace {
                    // A device's repeated readings of one moment: their mean is the value.
                    Some(one)
                        if one.between_readings.is_none()
                            && one.points.len() > 1
                            && !self.reads_rows(one) =>
                    {
                        let one = std::slice::from_ref(one);
                        self.consensus_course(number, one, &[witness], &limits, &BTreeSet::new())
                    }
                    _ => self.alone(number, trace, &limits),
                };
                subject(id, course);
            }
        }
        finding.subjects.extend(copies);
        finding.decision =
            finding.subjects.iter().map(|subject| subject.decision).max().unwrap_or(Decision::Undecided);
        (finding, courses)
    }

    /// Whether the readings are rows of a table. Each row is a thing or a moment of its own, also if it has no time.
    fn reads_rows(&self, trace: &Trace) -> bool {
        let instrument = trace.instrument as usize;
        let is_table = |source: &Substrate| source.is_read_again() || !source.blobs().is_empty();
        self.table.reads_record[instrument]
            && self.plan.source_of_id(self.table.instruments[instrument]).is_some_and(is_table)
    }

    /// The instruments that must each answer for a place of their own. This includes copies of other instruments.
    fn places<'b>(&'b self, asked: &'b Requirement, measuring: &[&'b str]) -> Vec<&'b str> {
        if !asked.instruments.is_empty() {
            return asked.instruments.iter().map(String::as_str).collect();
        }
        let copies = self.table.duplicates.keys().filter(|(quantity, _)| *quantity == asked.quantity);
        measuring.iter().copied().chain(copies.map(|(_, id)| *id)).collect()
    }

    /// The longest time between two readings that counts as seen; `None` if it follows from the record.
    fn max_gap(&self, asked: &Requirement, instrument: u32) -> Option<u64> {
        let planned = self.plan.instruments.get(self.table.instruments[instrument as usize]);
        let interval = || self.clock.and(planned?.probe_interval);
        asked.max_gap.or_else(|| Some(interval()?.saturating_mul(crate::trace::INTERVALS_SEEN)))
    }

    fn period(&self, asked: &Requirement, seen: &[Trace]) -> (i64, i64) {
        let (since, now) = match self.clock {
            Some(clock) => (Some(clock.since), Some(clock.now)),
            None => {
                (seen.iter().map(|trace| trace.span.0).min(), seen.iter().map(|trace| trace.span.1).max())
            }
        };
        let from = asked.from.or(since).unwrap_or(0);
        let until = match (asked.until, self.clock) {
            (Some(until), Some(clock)) if !clock.has_ended => until.min(clock.now),
            (until, _) => until.or(now).unwrap_or(from),
        };
        (from, until.max(from))
    }

    fn alone(&self, quantity: Option<u32>, trace: Option<&Trace>, limits: &Limits) -> Course {
        let (Some(quantity), Some(trace)) = (quantity, trace) else { return Course::default() };
        let errors = self.estimator.errors(quantity, trace);
        let mut last: Option<&Point> = None;
        let rounding = trace.rounding(self.table);
        let samples = trace.points.iter().map(|point| {
            let (own, shared) = self.estimator.uncertainties(point.row, &errors);
            // If no uncertainty is stated at all, the display does not add one.
            let own = if own.hypot(shared) > 0.0 { own.max(rounding) } else { own };
            let is_seen = match last.replace(point) {
                Some(last) => trace.bridges(last, point),
                None => trace.lost.first().is_none_or(|lost| *lost > point.time),
            };
            Step::Sample(
                Sample {
                    time: point.time,
                    value: point.value,
                    uncertainty: own.hypot(shared),
                    degrees_of_freedom: None,
                },
                is_seen,
            )
        });
        let budget = trace.points.last().map(|last| {
            let parts = self.estimator.uncertainties(last.row, &errors);
            self.estimator.calibrations.budget((trace.instrument, quantity), last.value, parts, last.time)
        });
        let budget = budget.unwrap_or_default();
        let mut steps = Steps::default();
        steps.extend(samples);
        let end = trace.points.last().map_or(i64::MIN, |last| last.time);
        steps.extend(trace.lost.last().filter(|lost| **lost > end).map(|lost| Step::Lost(*lost)));
        Course {
            steps,
            max_gap: trace.max_gap,
            end_gap: self.end_gap(std::slice::from_ref(trace)),
            accuracy_is_known: errors.stated.is_some(),
            rounding,
            ambiguous: errors.stated.map_or_else(Vec::new, |stated| trace.ambiguous(stated)),
            budget,
            contradicting: self.contradicting(quantity, std::slice::from_ref(trace), None, limits),
            ..Course::default()
        }
    }

    fn consensus_course(
        &self,
        quantity: Option<u32>,
        seen: &[Trace],
        ids: &[&str],
        limits: &Limits,
        overstaying: &BTreeSet<u32>,
    ) -> Course {
        let Some(quantity) = quantity else { return Course::default() };
        let quorum = Quorum::new(ids.len().max(seen.len()), self.plan.arbitration.max_faulty);
        let moments = self.estimator.consensus(quantity, seen, quorum, quorum.needed());
        let is_within = |trace: &Trace, value: f64, margin: f64| match overstaying.contains(&trace.instrument)
        {
            true => limits.includes(value, margin),
            false => limits.permits(value, margin),
        };
        let dissent = dissent::find(
            self.estimator,
            quantity,
            seen,
            quorum,
            AllowedError::AccuracyAndScatter,
            is_within,
            |trace, time| {
                let after =
                    moments.partition_point(|(at, _)| *at < time).min(moments.len().saturating_sub(1));
                let moment = moments.get(after).and_then(|(_, moment)| *moment);
                moment.is_some_and(|moment| is_within(trace, moment.value, 0.0))
            },
        );
        let dissent: Vec<Dissent> =
            dissent.into_iter().filter(|one| one.is_outvoted || !self.is_pending(one, seen)).collect();
        let contested: Vec<i64> = dissent.iter().filter(|one| !one.is_outvoted).map(|one| one.time).collect();
        let rounding = rounding_of_all(self.table, seen);
        let mut is_seen = true;
        let mut steps = Steps::default();
        let mut from = i64::MIN;
        for (time, moment) in moments {
            // Times that nearly coincide are one moment, so any dissent since the last moment belongs to this one.
            let contested =
                contested.partition_point(|at| *at < from)..contested.partition_point(|at| *at <= time);
            from = time.saturating_add(1);
            let Some(moment) = moment.filter(|_| contested.is_empty()) else {
                // The course is known again only from the next moment on that has a quorum.
                is_seen = false;
                steps.push(Step::Lost(time));
                continue;
            };
            let sample = Sample {
                time,
                value: moment.value,
                uncertainty: rounded(moment.standard_uncertainty, rounding),
                degrees_of_freedom: moment.degrees_of_freedom,
            };
            steps.push(Step::Sample(sample, is_seen));
            is_seen = true;
        }
        let has_readings = |id: &&&str| {
            let is_it = |trace: &&Trace| self.table.instruments[trace.instrument as usize] == **id;
            seen.iter().find(is_it).is_some_and(|trace| !trace.points.is_empty())
        };
        let ambiguous = seen.iter().filter_map(|trace| {
            let moments = trace.ambiguous(self.estimator.errors(quantity, trace).stated?);
            (!moments.is_empty()).then_some(moments)
        });
        let ambiguous: Vec<Vec<i64>> = ambiguous.collect();
        let mut ambiguous = match ambiguous.len() > quorum.max_faulty as usize {
            true => ambiguous.concat(),
            false => Vec::new(),
        };
        ambiguous.sort_unstable();
        Course {
            steps,
            dissent,
            max_faulty: quorum.max_faulty as usize,
            max_gap: seen.iter().map(|trace| trace.max_gap).max().unwrap_or(0),
            end_gap: self.end_gap(seen),
            silent: ids.iter().filter(|id| !has_readings(id)).map(|id| (*id).to_owned()).collect(),
            accuracy_is_known: seen
                .iter()
                .filter(|trace| !trace.points.is_empty())
                .all(|trace| self.estimator.errors(quantity, trace).stated.is_some()),
            rounding,
            ambiguous,
            budget: Vec::new(),
            contradicting: self.contradicting(quantity, seen, Some(quorum), limits),
        }
    }

    /// Whether other instruments may still contradict a reading, as a running inquiry has yet to read them in this
    /// round.
    fn is_pending(&self, dissent: &Dissent, seen: &[Trace]) -> bool {
        let Some(clock) = self.clock else { return false };
        let is_awaited = |trace: &Trace| {
            let planned = self.plan.instruments.get(self.table.instruments[trace.instrument as usize]);
            let interval = planned.and_then(|planned| planned.probe_interval).unwrap_or(0);
            let heard = trace.points.last().map_or(i64::MIN, |last| last.time);
            heard < dissent.time && dissent.time.abs_diff(clock.now) <= interval
        };
        seen.iter().any(|trace| trace.instrument != dissent.instrument && is_awaited(trace))
    }

    /// How long the course counts as known before the first reading and after the last one: about one sampling
    /// interval of a device, but for a record or a running inquiry the longest gap.
    fn end_gap(&self, seen: &[Trace]) -> u64 {
        let of = |trace: &Trace| match (self.clock, trace.sampling_interval) {
            (None, Some(spacing)) if !self.table.reads_record[trace.instrument as usize] => {
                trace.max_gap.min(spacing.saturating_add(spacing / SAME_MOMENT))
            }
            _ => trace.max_gap,
        };
        seen.iter().map(of).max().unwrap_or(0)
    }

    /// Excluded readings beyond the limits, in time order: time, value, and whether the reading may be true. For that
    /// it must be near the accepted readings, and refuted neither by an axiom nor by a quorum of others at the same
    /// time.
    fn contradicting(
        &self,
        quantity: u32,
        seen: &[Trace],
        quorum: Option<Quorum>,
        limits: &Limits,
    ) -> Vec<(i64, f64, bool)> {
        let values = || seen.iter().flat_map(|trace| trace.points.iter().map(|point| point.value));
        let accepted = (values().fold(f64::INFINITY, f64::min), values().fold(f64::NEG_INFINITY, f64::max));
        let unit = self.units[quantity as usize].unwrap_or("1");
        let range = (limits.min.unwrap_or(f64::NEG_INFINITY), limits.max.unwrap_or(f64::INFINITY));
        let is_outvoted = |instrument: u32, time: i64| {
            let Some(quorum) = quorum else { return false };
            let looked = |trace: &&Trace| {
                let reach = trace.sampling_interval.map_or(u64::MAX, |between| between / 2);
                trace.instrument != instrument && has_near(&trace.points, |point| point.time, time, reach)
            };
            seen.len() > 1 && seen.iter().filter(looked).count() >= quorum.needed()
        };
        let mut found: Vec<(i64, f64, bool)> = Vec::new();
        for (row, axiom) in self.judged.excluded() {
            let (at, instrument) = (row as usize, self.table.instrument(row));
            let (time, value) = (self.table.time[at], self.table.value[at]);
            if self.table.quantity[at] != quantity
                || !seen.iter().any(|trace| trace.instrument == instrument)
                || limits.beyond(value).is_none()
            {
                continue;
            }
            let may_be_true = !refutes(self.plan, axiom, seen.len() > 1)
                && accepted.0 <= accepted.1
                && dissent::may_be_true(value, accepted, unit, range)
                && !is_outvoted(instrument, time);
            found.push((time, value, may_be_true));
        }
        found.sort_by(|a, b| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1)));
        found
    }
}
