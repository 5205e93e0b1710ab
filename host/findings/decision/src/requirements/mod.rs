//! Decides requirements: whether a quantity stayed within its limits for the whole period.
//!
//! A decision depends only on the readings and on numbers that the finding states. Nothing is estimated from the shape of a
//! record. `docs/reference/decision-rule.md` has the rule, and reports print it with a requirement's numbers.
//!
//! | module | does |
//! |---|---|
//! | `evidence`, `limits`, `record`, `input` | all that was observed; the requirement in figures; one instrument's readings; all records of a quantity |
//! | `subject`, `combined` | follow the course of an instrument, a consensus or a formula |
//! | `paired`, `in_set`, `summary` | judge each point of a sweep, or each step of a sequence, instead of a course |
//! | `lost` | which losses count against a requirement |
//! | `tally`, `side`, `sums`, `kinetic` | summarize a course in bounded memory |
//! | `decision` | the rule |
//! | `follow`, `courses`, `episode`, `usage`, `comparison` | the values, excursions, totals and disagreements that the judge of a watch needs |
//! | `figures`, `reasons`, `advice`, `remarks`, `answer` | put the result into the finding |
//! | `carryover`, `untimely` | what a running inquiry remembers, and readings that come too late or too early for it |
//!
//! # Running inquiries
//! [`Carryover`] holds a summary of each course (a subject's values over time) up to the *settled* time.
//! Before that time, no axiom can exclude a reading any more. Later readings are judged anew each time.

mod advice;
mod answer;
mod carryover;
mod combined;
mod comparison;
mod courses;
mod decision;
mod episode;
mod evidence;
mod faulty;
mod figures;
mod follow;
mod in_set;
mod input;
mod kinetic;
mod limits;
mod lost;
mod paired;
mod quiet;
mod reasons;
mod record;
mod remarks;
mod sample;
mod side;
mod subject;
mod summary;
mod sums;
mod tally;
mod untimely;
mod usage;

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_manifest::spec::{Method, Requirement, Subject, Term};
use inquisitor_model::finding::{
    Combination, Decision, PointCheck, Present, RequirementFinding, State, SubjectFinding, SubjectReason,
    Unjudged,
};
use inquisitor_model::subject::Instruments as _;
use inquisitor_statistics::arbitration;
use inquisitor_values::{SubjectName, TimeSpan, Timestamp};

use self::advice::SubjectAdvice;
pub(crate) use self::advice::max_loss_for;
pub(crate) use self::answer::{Answer, Answers};
use self::answer::{OverTime, SubjectAnswer};
pub use self::carryover::{Carryover, Clock, ClockSet};
pub use self::comparison::Comparison;
pub use self::courses::{CourseEnd, Courses, SubjectCourse, Values};
use self::decision::Cause;
pub use self::episode::Episode;
pub(crate) use self::evidence::Evidence;
pub(crate) use self::follow::follow;
use self::input::{Input, subjects_of_formula};
pub use self::limits::{Limits, SideLimits, SpellLimit, lead_in};
use self::paired::Paired;
use self::reasons::SubjectReasons;
use self::record::{Kind, Record};
use self::remarks::RecordNotes;
pub use self::sample::Sample;
use self::subject::{Judge, Judged};
use self::tally::{Period, Tally};
pub use self::usage::{KineticMean, Total, Usage};
use crate::channels::times_of_channels;
use crate::formula::Formula;
use crate::table::Table;
use crate::witnesses::measuring;

/// The subject name of the consensus.
const CONSENSUS: &str = "consensus";
/// The total number of time intervals that are used to thin the time series of a derived quantity. The lowest
/// and the highest value of each interval are kept.
const STRETCHES: usize = 1000;

/// Judges every requirement. Also returns the carryover for the next finding of a running inquiry.
pub(crate) fn judge(evidence: &Evidence<'_, '_>, carryover: &Carryover) -> (Answers, Carryover) {
    let (answers, next) = judge_subjects(evidence, carryover);
    let mut answers = Answers::of(evidence.plan, answers);
    let is_running = evidence.clock.is_some_and(|clock| !clock.has_ended);
    if is_running {
        for finding in &mut answers.findings {
            for subject in &mut finding.subjects {
                subject.present.get_or_insert(Present { state: State::NoData, since: finding.from });
            }
        }
    }
    (answers, next)
}

/// Like [`judge`], but does not sum up the subjects. If a range is judged in parts, this judges only those of one part.
pub(crate) fn judge_subjects(evidence: &Evidence<'_, '_>, carryover: &Carryover) -> (Vec<Answer>, Carryover) {
    let mut next = evidence.remember(carryover, evidence.plan.settling());
    let mut answers = Vec::new();
    for (position, asked) in evidence.plan.requirements.iter().enumerate() {
        if !carryover.asks_for(asked) {
            continue;
        }
        let tallies = next.courses.entry(asked.id.clone()).or_default();
        let mut checks = Vec::new();
        let (finding, over_time) =
            evidence.requirement(position, carryover, next.settled, tallies, &mut checks);
        answers.push(Answer { finding, over_time, checks });
    }
    (answers, next)
}

impl<'t, 'a: 't> Evidence<'t, 'a> {
    /// Returns the finding of the requirement at `position` in the plan, and the subjects that it still lacks. Adds the
    /// decisions at points to `checks`.
    fn requirement(
        &self,
        position: usize,
        carryover: &'t Carryover,
        settled: Option<Timestamp>,
        courses: &mut BTreeMap<SubjectName, Tally>,
        checks: &mut Vec<(usize, PointCheck)>,
    ) -> (RequirementFinding, Option<OverTime>) {
        let asked = &self.plan.requirements[position];
        let derived = self.plan.derived.iter().find(|derived| derived.quantity == asked.quantity);
        let formula = self.pairing.formulas.get(&asked.quantity);
        let variable = self.pairing.variable(Term::of(&asked.quantity));
        let mut inputs = self.inputs(asked, carryover);
        let (from, until) = self.period(asked, &inputs, carryover);
        inputs
            .iter_mut()
            .flat_map(|input| &mut input.records)
            .for_each(|record| record.date_untimed_rows(from));
        let period = Period { from, until, known_until: carryover.settled, settled };
        let unit = self.unit(asked, carryover);
        let mut finding = RequirementFinding {
            id: asked.id.clone(),
            quantity: asked.quantity.clone(),
            instruments: asked.instruments.clone(),
            unit: unit.to_owned(),
            written_unit: asked.unit.clone().filter(|written| written != unit),
            expression: derived.map(|derived| derived.expression.clone()),
            min: asked.min,
            max: asked.max,
            within: asked.within.clone(),
            paired_by: None,
            max_mkt: asked.max_mkt,
            from,
            until,
            risk: None,
            decision: Decision::Undecided,
            subjects: Vec::new(),
            allowances: Vec::new(),
            max_loss: asked.max_loss.or((!self.losses.is_empty()).then_some(TimeSpan::ZERO)),
            records: Vec::new(),
            combination: None,
            advice: Vec::new(),
            advice_details: Vec::new(),
        };
        let limits = match Limits::new(asked, unit, derived.is_some()) {
            Ok(limits) => limits,
            Err(cause) => {
                finding.unit = finding.written_unit.take().unwrap_or(finding.unit);
                finding.subjects.push(unanswered(CONSENSUS, SubjectReason::WrongUnit { cause }));

                return (finding, None);
            }
        };
        (finding.min, finding.max, finding.risk) = (limits.min, limits.max, limits.risk);
        finding.max_mkt = limits.max_mkt;
        finding.allowances.clone_from(&limits.allowances);

        let combination = self.combination();
        finding.combination = (asked.of == Some(Subject::Consensus)).then_some(combination);

        let of_variable = variable.map(|variable| Formula::quantity(&variable.name));
        let usable = formula.and_then(Result::ok).or(of_variable.as_ref());
        let terms = usable.map_or_else(|| vec![Term::of(&asked.quantity)], Formula::terms);
        let mut listed = Vec::new();
        if !asked.instruments.is_empty() {
            listed = measuring(self.plan, self.table, &asked.quantity, &asked.instruments);
        }
        let paired = Paired {
            evidence: self,
            asked,
            formula: usable,
            terms: &terms,
            listed: &listed,
            limits: &limits,
            combination,
        };
        if matches!(formula, Some(Err(_))) {
            checks.extend(paired.unmeasured());
        } else if self.clock.is_none() {
            let selections = paired.subjects();
            let mut records = inputs.iter().flat_map(|input| input.of(&input.ids));
            let has_untimed_rows =
                records.any(|record| record.kind == Kind::Untimed && record.points().len() > 1);
            finding.paired_by = paired.paired_by(&selections, has_untimed_rows);
            if finding.paired_by.is_some() {
                checks.extend(paired.judge(&selections, &mut finding));
                finding.decision =
                    finding.subjects.iter().map(|subject| subject.decision).max().unwrap_or_default();
                if finding.decision != Decision::Undecided {
                    finding.advice_details.clear();
                }
                return (finding, None);
            }
        }

        let all = self.pairing.select(&terms, &listed);
        let has_failed_setting = all.failed_setting(|_| true).is_some();
        if has_failed_setting {
            inputs
                .iter_mut()
                .flat_map(|input| &mut input.records)
                .for_each(|record| record.drop_unset(&all.unset));
        }
        let is_input = |id: &str| inputs.iter().any(|input| input.with_channels.contains(id));
        let edits_of =
            |id: &str| carryover.channel_edits.get(self.plan.earlier.instrument(id)).filter(|_| is_input(id));
        let channel_times = &times_of_channels(self.channels, self.table, &asked.quantity, edits_of);
        let mut judge = Judge {
            evidence: self,
            carryover,
            asked,
            limits: &limits,
            period,
            combination,
            channel_times,
            courses,
        };
        let (mut subjects, refused) = all_subjects(&mut judge, &inputs);

        for judged in &mut subjects {
            let instrument = self.plan.instrument_of(&judged.name);
            let is_instrument = self.plan.instruments.contains_key(instrument) && derived.is_none();
            if let Some(step) = all.failed_setting(|id| !is_instrument || id == instrument) {
                judged.add_doubt(Cause::Unjudged(Unjudged::SettingFailed {
                    step: self.plan.steps[step].name.clone(),
                }));
            }
        }
        finding.subjects = refused;
        let records: Vec<&Record<'_, '_>> =
            subjects.iter().flat_map(|judged| judged.records.iter().copied()).collect();
        let has_peers = records.len() > 1 || self.part.is_some();
        let is_derived = derived.is_some();
        let mut over_time = OverTime { subjects: Vec::new(), outside: None, has_failed_setting };
        for judged in &subjects {
            let reasons = SubjectReasons {
                evidence: self,
                judged,
                limits: &limits,
                unit,
                is_derived,
                is_paired: false,
            };
            over_time.subjects.push(SubjectAnswer {
                rank: self.part.and_then(|_| inputs[0].ids.iter().position(|id| *id == judged.name)),
                finding: SubjectFinding {
                    reasons_details: reasons.all(),
                    ..figures::of(self, judged, &limits, unit, period)
                },
                records: figures::of_records(judged),
                notes: judged
                    .records
                    .iter()
                    .map(|record| RecordNotes::of(record, period, has_peers))
                    .collect(),
                advice: SubjectAdvice::of(self, asked, &limits, judged),
            });
        }
        if self.clock.is_none() && !self.plan.is_continuous() && !is_derived {
            over_time.outside = remarks::outside(position, asked, &records);
        }
        // After an edit, a sensor that sends rarely has no record yet. Readers still need the silence that it is permitted.
        if self.clock.is_some_and(|clock| !clock.has_ended) && asked.max_gap.is_some() {
            for (input, term) in inputs.iter().zip(&terms) {
                let unheard = input.ids.iter().filter(|id| input.of(&[id]).is_empty());
                finding
                    .records
                    .extend(unheard.map(|id| figures::of_missing_record(id, term.quantity, asked)));
            }
        }
        (finding, Some(over_time))
    }

    /// Returns the unit in which a requirement is judged.
    fn unit<'u>(&'u self, asked: &'u Requirement, carryover: &'u Carryover) -> &'u str {
        let derived = self.plan.derived.iter().find(|derived| derived.quantity == asked.quantity);
        let measured =
            self.table.quantity_named(&asked.quantity).and_then(|number| self.units[number as usize]);
        let variable = self.pairing.variable(Term::of(&asked.quantity));
        let unit =
            derived.map(|derived| derived.unit.as_str()).or(measured).or(carryover.unit(&asked.quantity));
        unit.or(variable.map(|variable| variable.unit.as_str())).or(asked.unit.as_deref()).unwrap_or("1")
    }

    fn combination(&self) -> Combination {
        let arbitration = &self.plan.arbitration;
        let is_weighted = matches!(
            arbitration.method,
            Method::MandelPaule | Method::WeightedMean | Method::DersimonianLaird
        );
        Combination { is_median: !is_weighted, max_faulty: arbitration.max_faulty as usize }
    }

    fn inputs(&self, asked: &'t Requirement, carryover: &'t Carryover) -> Vec<Input<'t, 'a>> {
        let mut inputs = self.inputs_as_read(asked, carryover);
        self.drop_faulty(asked, carryover, &mut inputs);
        inputs
    }

    fn inputs_as_read(&self, asked: &'t Requirement, carryover: &'t Carryover) -> Vec<Input<'t, 'a>> {
        match self.pairing.formulas.get(&asked.quantity) {
            Some(formula) => formula
                .into_iter()
                .flat_map(Formula::terms)
                .map(|term| self.input(asked, carryover, term))
                .collect(),
            None => vec![self.input(asked, carryover, Term::of(&asked.quantity))],
        }
    }

    fn input(&self, asked: &'t Requirement, carryover: &'t Carryover, term: Term<'t>) -> Input<'t, 'a> {
        let quantity = term.quantity;
        if let Some(id) = term.instrument {
            let records = Record::all(self, asked, quantity, &[id]);
            return Input::new(self.plan, self.channels.subjects(quantity, id), true, records);
        }
        let is_input = quantity != asked.quantity;
        let listed = if is_input { &[] } else { asked.instruments.as_slice() };
        let mut ids = measuring(self.plan, self.table, quantity, listed);
        if listed.is_empty() {
            let known: BTreeSet<&str> = ids.iter().copied().collect();
            let earlier = carryover.witnesses(quantity);
            ids.extend(earlier.filter(|id| !known.contains(self.table.witness(quantity, id))));
        }
        if is_input && !asked.instruments.is_empty() {
            ids.retain(|id| asked.instruments.iter().any(|listed| listed == id));
        }
        if let Some(stints) = carryover.stints.get(&asked.id) {
            ids.retain(|id| stints.contains_key(*id));
        }
        let records = Record::all(self, asked, quantity, &ids);
        let subjects = ids.into_iter().flat_map(|id| self.channels.subjects(quantity, id)).collect();
        Input::new(self.plan, subjects, false, records)
    }

    fn period(
        &self,
        asked: &Requirement,
        inputs: &[Input<'_, '_>],
        carryover: &Carryover,
    ) -> (Timestamp, Timestamp) {
        let records = || inputs.iter().flat_map(|input| &input.records);
        let timed = records().filter(|record| record.kind != Kind::Untimed).map(|record| record.span);
        let untimed = || records().map(|record| (record.span.1, record.span.1)).max();
        let recorded = timed.reduce(|a, b| (a.0.min(b.0), a.1.max(b.1))).or_else(untimed);
        let (since, now) = self.clock.map(|clock| (clock.since, clock.now)).or(recorded).unzip();
        let from = asked.from.or(carryover.began).or(since).unwrap_or(Timestamp::EPOCH);
        let until = match (asked.until, self.clock) {
            (Some(until), Some(clock)) if !clock.has_ended => until.min(clock.now),
            (until, _) => until.or(now).unwrap_or(from),
        };
        (from, until.max(from))
    }
}

/// The subjects that were judged, and the findings of the subjects that could not be judged.
type Subjects<'r, 't, 'a> = (Vec<Judged<'r, 't, 'a>>, Vec<SubjectFinding>);

fn all_subjects<'r, 't, 'a>(
    judge: &mut Judge<'r, 't, 'a>,
    inputs: &'r [Input<'t, 'a>],
) -> Subjects<'r, 't, 'a> {
    let quantity = &judge.asked.quantity;
    match judge.evidence.pairing.formulas.get(quantity) {
        None => measured_subjects(judge, &inputs[0]),
        Some(Ok(formula)) => derived_subjects(judge, formula, inputs),
        Some(Err(cause)) => {
            let reason = SubjectReason::InvalidFormula { cause: cause.clone() };
            (Vec::new(), vec![unanswered(quantity, reason)])
        }
    }
}

fn measured_subjects<'r, 't, 'a>(
    judge: &mut Judge<'r, 't, 'a>,
    input: &'r Input<'t, 'a>,
) -> Subjects<'r, 't, 'a> {
    let (Evidence { plan, table, .. }, asked) = (*judge.evidence, judge.asked);
    if asked.of == Some(Subject::Consensus) {
        return match arbitration::too_few(&plan.arbitration, &asked.quantity, input.ids.len()) {
            Some(too_few) => {
                (Vec::new(), vec![unanswered(CONSENSUS, SubjectReason::TooFewInstruments(too_few))])
            }
            None => (vec![judge.consensus(CONSENSUS, &input.ids, &input.of(&input.ids))], Vec::new()),
        };
    }
    let Period { from, until, .. } = judge.period;
    let mut ids = input.ids.clone();
    ids.retain(|id| judge.evidence.is_in_part(plan.instrument_of(id)));
    ids.retain(|id| judge.channel_times.get(id).is_none_or(|time| time.start <= until && from < time.end));
    (judge.each(&ids, |judge, id| judge.alone(id, input.of(&[id]).pop())), copies(table, asked))
}

/// Returns the findings of the instruments that read the same data as another one.
fn copies(table: &Table<'_>, asked: &Requirement) -> Vec<SubjectFinding> {
    let is_asked =
        |id: &str| asked.instruments.is_empty() || asked.instruments.iter().any(|listed| listed == id);
    let copies = table
        .duplicates
        .iter()
        .filter(|((quantity, id), first)| *quantity == asked.quantity && is_asked(id) && is_asked(first));
    copies
        .map(|((_, id), first)| unanswered(id, SubjectReason::SameData { original: (*first).to_owned() }))
        .collect()
}

fn derived_subjects<'r, 't, 'a>(
    judge: &mut Judge<'r, 't, 'a>,
    formula: &Formula,
    inputs: &'r [Input<'t, 'a>],
) -> Subjects<'r, 't, 'a> {
    let asked = judge.asked;
    if asked.of == Some(Subject::EachInstrument) && !inputs.iter().all(|input| input.is_named) {
        let ids = subjects_of_formula(inputs);
        let each = |judge: &mut Judge<'r, 't, 'a>, id: &str| {
            let mut own = Vec::new();
            for input in inputs {
                let ids = if input.is_named {
                    input.ids.clone()
                } else {
                    vec![input.for_subject(judge.evidence.plan, id)]
                };
                let records = input.of(&ids);
                own.push((ids, records));
            }
            judge.derived(id, formula, &own, STRETCHES / ids.len())
        };
        return (judge.each(&Vec::from_iter(ids.iter().copied()), each), Vec::new());
    }
    // Count only instruments that have records. `ids` may have others, because an instrument whose quantities
    // are unknown and that gave no reading is listed for every quantity.
    let several = formula.names.iter().zip(inputs).find(|(_, input)| input.of(&input.ids).len() > 1);
    if asked.of.is_none()
        && let Some((name, _)) = several
    {
        let reason = SubjectReason::AmbiguousInput { quantity: name.clone() };
        return (Vec::new(), vec![unanswered(&asked.quantity, reason)]);
    }
    let all: Vec<_> = inputs.iter().map(|input| (input.ids.clone(), input.of(&input.ids))).collect();
    (vec![judge.derived(&asked.quantity, formula, &all, STRETCHES)], Vec::new())
}

/// The finding of a subject that could not be judged.
fn unanswered(name: &str, reason: SubjectReason) -> SubjectFinding {
    SubjectFinding { subject: name.into(), reasons_details: vec![reason], ..SubjectFinding::default() }
}
