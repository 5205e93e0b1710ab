//! Judges a requirement whose readings pair by point, by step or by row. Each set of readings gets a decision
//! of its own, and the worst one is the subject's.

use std::collections::BTreeSet;

use inquisitor_manifest::spec::{Requirement, Subject, Term, Within};
use inquisitor_model::finding::{
    Combination, Decision, NoReadingCause, NoResult, PairedBy, PointCheck, RecordFinding, Remedy,
    RequirementFinding, SilentInput, SubjectFinding, SubjectReason, Unjudged,
};
use inquisitor_model::subject::Instruments as _;
use inquisitor_model::units::{Converter, UnitError};
use inquisitor_statistics::arbitration;

use super::advice::can_be_followed;
use super::decision::{Cause, decide};
use super::evidence::Evidence;
use super::in_set::{MOMENT, SetJudge};
use super::limits::Limits;
use super::reasons::SubjectReasons;
use super::sample::Sample;
use super::subject::Judged;
use super::summary::{Outcome, summarize};
use super::tally::Tally;
use super::{CONSENSUS, copies, figures, lost, unanswered};
use crate::formula::Formula;
use crate::pairing::{Place, Selection, Set};

pub(super) struct Paired<'r, 't, 'a> {
    pub(super) evidence: &'r Evidence<'t, 'a>,
    pub(super) asked: &'r Requirement,
    /// The formula of a derived quantity, or the one that only names a variable.
    pub(super) formula: Option<&'r Formula>,
    pub(super) terms: &'r [Term<'r>],
    /// The instruments that the requirement lists, without duplicates.
    pub(super) listed: &'r [&'r str],
    /// The limits, without those of `within`.
    pub(super) limits: &'r Limits,
    pub(super) combination: Combination,
}

impl<'r> Paired<'r, '_, '_> {
    /// Returns the name and the readings of each subject.
    pub(super) fn subjects(&self) -> Vec<(&'r str, Selection<'r>)> {
        let pairing = self.evidence.pairing;
        let all = pairing.select(self.terms, self.listed);
        let is_open =
            |(_, term): &(usize, &Term<'_>)| term.instrument.is_none() && pairing.has_channels(**term);
        let mut ids: Vec<&str> = Vec::new();
        for (index, _) in self.terms.iter().enumerate().filter(is_open) {
            for id in self.listed.iter().copied().chain(all.instruments(index)) {
                if !ids.contains(&id) {
                    ids.push(id);
                }
            }
        }
        match (self.formula, self.asked.of) {
            (None, Some(Subject::Consensus)) => vec![(CONSENSUS, all)],
            (None, _) | (_, Some(Subject::EachInstrument)) if !ids.is_empty() => {
                let mut subjects = Vec::new();
                for id in ids {
                    let mut own = pairing.select(self.terms, &[id]);
                    // The failed measurement of one subject is no failed setting for another.
                    own.unset.clone_from(&all.unset);
                    subjects.push((id, own));
                }
                subjects
            }
            _ => vec![(self.asked.quantity.as_str(), all)],
        }
    }

    /// Returns how the readings pair, or `None` if the requirement is judged over time. `has_untimed_rows` says
    /// whether an instrument read several rows without times.
    pub(super) fn paired_by(
        &self,
        subjects: &[(&str, Selection<'_>)],
        has_untimed_rows: bool,
    ) -> Option<PairedBy> {
        if self.asked.within.is_some() {
            return Some(PairedBy::Point);
        }
        let paired_by =
            subjects.iter().filter_map(|(_, selection)| self.evidence.pairing.paired_by(selection));
        match paired_by.min()? {
            PairedBy::Step | PairedBy::Call if self.formula.is_none() && self.is_about_time() => None,
            PairedBy::Step
                if self.is_about_time()
                    && !subjects
                        .iter()
                        .any(|(_, selection)| self.evidence.pairing.needs_steps(selection)) =>
            {
                None
            }
            PairedBy::Row if self.formula.is_none() || !has_untimed_rows => None,
            paired_by => Some(paired_by),
        }
    }

    fn is_about_time(&self) -> bool {
        let Requirement { from, until, max_gap, max_mkt, allow, .. } = self.asked;
        from.is_some() || until.is_some() || max_gap.is_some() || max_mkt.is_some() || !allow.is_empty()
    }

    /// Adds the subjects to `finding`. Returns the decisions at the points, each with the index of its point.
    pub(super) fn judge(
        &self,
        subjects: &[(&str, Selection<'r>)],
        finding: &mut RequirementFinding,
    ) -> Vec<(usize, PointCheck)> {
        let mut checks = Vec::new();
        for (name, selection) in subjects {
            let subject = match self.outcomes(name, selection, &finding.unit) {
                Ok(outcomes) => {
                    for outcome in &outcomes {
                        if let Place::Point(point) = outcome.place {
                            checks.push((point, outcome.check.clone()));
                        }
                        for remedy in &outcome.remedies {
                            if !finding.advice_details.contains(remedy) {
                                finding.advice_details.push(remedy.clone());
                            }
                        }
                    }
                    let doubts = self.doubts(selection, &finding.unit);
                    summarize(self.evidence.plan, name, outcomes, doubts, finding.from)
                }
                Err(reason) => {
                    let mut subject = unanswered(name, *reason);
                    subject.reasons_details.splice(0..0, self.doubts(selection, &finding.unit));
                    subject
                }
            };
            finding.subjects.push(subject);
            self.add_records(selection, finding);
        }
        if self.formula.is_none() && self.asked.of != Some(Subject::Consensus) {
            finding.subjects.extend(copies(self.evidence.table, self.asked));
        }
        checks
    }

    /// Returns an undecided check for each point with a failed measurement. This is for a formula that cannot
    /// be used, because one of its quantities was never read.
    pub(super) fn unmeasured(&self) -> Vec<(usize, PointCheck)> {
        let Evidence { plan, failures, .. } = *self.evidence;
        let failed: BTreeSet<&str> = failures.iter().map(|failure| failure.step.as_str()).collect();
        let steps = plan.steps.iter().filter(|step| failed.contains(step.name.as_str()));
        let points: BTreeSet<usize> = steps.filter_map(|step| step.point).collect();
        let check = PointCheck {
            requirement: self.asked.id.clone(),
            subject: self.asked.quantity.as_str().into(),
            value: None,
            standard_uncertainty: None,
            min: self.limits.min,
            max: self.limits.max,
            decision: Decision::Undecided,
        };
        points.into_iter().map(|point| (point, check.clone())).collect()
    }

    fn add_records(&self, selection: &Selection<'_>, finding: &mut RequirementFinding) {
        for (index, term) in self.terms.iter().enumerate() {
            for id in selection.readers(index) {
                let record = RecordFinding {
                    subject: id.into(),
                    quantity: term.quantity.to_owned(),
                    max_gap: None,
                    holds: false,
                    standard_uncertainty: None,
                    alone: None,
                };
                if !finding.records.contains(&record) {
                    finding.records.push(record);
                }
            }
        }
    }

    /// Judges each set of a subject.
    ///
    /// # Errors
    /// If the subject cannot be judged at all.
    fn outcomes(
        &self,
        name: &str,
        selection: &Selection<'r>,
        unit: &str,
    ) -> Result<Vec<Outcome>, Box<SubjectReason>> {
        let combination = Combination { max_faulty: self.tolerated(selection)?, ..self.combination };
        let mut outcomes = Vec::new();
        for set in self.evidence.pairing.sets(selection) {
            let own_limits = match &self.asked.within {
                Some(within) => match self.limits_at(within, set.place, unit) {
                    Ok(Some(limits)) => Some(limits),
                    Ok(None) => continue,
                    Err(cause) => return Err(Box::new(SubjectReason::WrongUnit { cause })),
                },
                None => None,
            };
            let limits = own_limits.as_ref().unwrap_or(self.limits);
            let judge = SetJudge { evidence: self.evidence, limits, combination };
            let mut judged = match self.formula {
                Some(formula) => judge.derived(formula, &set),
                None if self.asked.of == Some(Subject::Consensus) => judge.consensus(&set),
                None => judge.alone(&set.inputs[0][0]),
            };
            if let Some(step) = self.unreached(&set) {
                judged.add_doubt(Cause::Unjudged(Unjudged::StepFailed { step }));
            }
            outcomes.push(self.outcome(name, &set, &judged, limits, unit));
        }
        if !outcomes.is_empty() {
            return Ok(outcomes);
        }
        let has_readings = |term| !selection.readers(term).is_empty();
        Err(Box::new(if (0..self.terms.len()).any(has_readings) {
            SubjectReason::Unjudged { cause: Unjudged::NotPaired }
        } else {
            SubjectReason::NoReading { cause: None, excluded_by: None }
        }))
    }

    /// Returns how many instruments of one term may be faulty in a set.
    ///
    /// # Errors
    /// If the requirement does not fit the instruments or their readings.
    fn tolerated(&self, selection: &Selection<'_>) -> Result<usize, Box<SubjectReason>> {
        let Evidence { plan, table, pairing, .. } = *self.evidence;
        let refuse = |reason| Err(Box::new(reason));
        if self.is_about_time() {
            return refuse(SubjectReason::Unjudged { cause: Unjudged::NoPeriod });
        }
        for (index, term) in self.terms.iter().enumerate() {
            let quantity = term.quantity.to_owned();
            if pairing.variable(*term).is_some() && table.quantity_named(term.quantity).is_some() {
                return refuse(SubjectReason::InvalidFormula {
                    cause: NoResult::VariableIsMeasured { quantity },
                });
            }
            if self.asked.of.is_none() && selection.readers(index).len() > 1 {
                return refuse(SubjectReason::AmbiguousInput { quantity });
            }
        }
        if self.asked.of != Some(Subject::Consensus) {
            return Ok(0);
        }
        if self.formula.is_some() {
            return Ok(self.combination.max_faulty);
        }
        let present: Vec<&str> = selection.instruments(0).collect();
        let absent: Vec<&str> = self.listed.iter().copied().filter(|id| !present.contains(id)).collect();
        let members = present.len() + absent.len();
        if let Some(too_few) = arbitration::too_few(&plan.arbitration, &self.asked.quantity, members) {
            return refuse(SubjectReason::TooFewInstruments(too_few));
        }
        if absent.len() > self.combination.max_faulty {
            let silent = |id: &&str| SilentInput { instrument: (*id).to_owned(), quantity: None };
            let cause =
                NoReadingCause::SilentInstruments { instruments: absent.iter().map(silent).collect() };
            return refuse(SubjectReason::NoReading { cause: Some(cause), excluded_by: None });
        }
        Ok(self.combination.max_faulty - absent.len())
    }

    /// Returns a failed step of a point at which only variables are judged. Without that step, nothing shows
    /// that the point was reached.
    fn unreached(&self, set: &Set<'_>) -> Option<String> {
        let Evidence { plan, failures, .. } = *self.evidence;
        let Place::Point(point) = set.place else { return None };
        if set.inputs.iter().flatten().any(|readings| !readings.instrument.is_empty()) {
            return None;
        }
        let mut steps = plan.steps.iter().filter(|step| step.point == Some(point));
        steps.find(|step| failures.iter().any(|one| one.step == step.name)).map(|step| step.name.clone())
    }

    /// Returns the limits of `within` at a place, or `None` if one of its variables has no value there.
    fn limits_at(&self, within: &Within, place: Place, unit: &str) -> Result<Option<Limits>, UnitError> {
        let variables = match place {
            Place::Point(point) => self.evidence.plan.points[point].variables.as_slice(),
            _ => &[],
        };
        let named = |name: &String| variables.iter().find(|variable| variable.name == *name);
        if within.around.iter().chain(&within.of).any(|name| named(name).is_none()) {
            return Ok(None);
        }
        let of_limits = self.asked.unit.as_deref().unwrap_or(unit);
        let mut center = 0.0;
        let mut width = within.plus.unwrap_or(0.0);
        if let Some(around) = within.around.as_ref().and_then(named) {
            center = Converter::between(&around.unit, of_limits)?.value(around.value);
        }
        if let Some((percent, of)) = within.percent.zip(within.basis().and_then(named)) {
            // The share is a difference, so 1 % of 25 °C is 0.25 K.
            let share = of.value.abs() * percent / 100.0;
            width += Converter::between(&of.unit, of_limits)?.uncertainty(of.value, share);
        }
        let asked =
            Requirement { min: Some(center - width), max: Some(center + width), ..self.asked.clone() };
        Limits::new(&asked, unit, self.formula.is_some()).map(Some)
    }

    fn outcome(
        &self,
        name: &str,
        set: &Set<'_>,
        judged: &Judged<'_, '_, '_>,
        limits: &Limits,
        unit: &str,
    ) -> Outcome {
        let tally = &judged.tally;
        let depth = |sample: &Sample| {
            let depths = limits.sides.iter().map(|side| side.turned(sample.value) - side.limit);
            depths.fold(f64::NEG_INFINITY, f64::max)
        };
        let worst =
            [tally.least, tally.greatest].into_iter().flatten().max_by(|a, b| depth(a).total_cmp(&depth(b)));
        let check = PointCheck {
            requirement: self.asked.id.clone(),
            subject: name.into(),
            value: worst.map(|sample| sample.value),
            standard_uncertainty: worst.filter(|_| tally.accuracy_is_known).map(|sample| sample.uncertainty),
            min: limits.min,
            max: limits.max,
            decision: decide(&judged.causes),
        };
        let mut remedies = Vec::new();
        if check.decision == Decision::Undecided {
            let lacks_accuracy = judged.causes.contains(&Cause::NoAccuracy);
            if lacks_accuracy {
                remedies.push(Remedy::StateAccuracy { widest: None });
            }
            if lacks_accuracy || judged.causes.iter().any(|cause| matches!(cause, Cause::Near { .. })) {
                remedies.push(Remedy::SimpleAcceptance);
            }
            let plan = self.evidence.plan;
            remedies.retain(|remedy| can_be_followed(remedy, plan, &[plan.instrument_of(name)]));
        }
        let finding = SubjectFinding {
            reasons_details: self.reasons(judged, limits, unit),
            ..figures::of(self.evidence, judged, limits, unit, MOMENT)
        };
        Outcome { place: set.place, time: set.time, finding, check, remedies }
    }

    /// Returns the reasons that keep a subject from conforming, whatever its sets show.
    fn doubts(&self, selection: &Selection<'_>, unit: &str) -> Vec<SubjectReason> {
        let mut judged = Judged::without_records(MOMENT, Tally::new(self.limits, MOMENT.from), Vec::new());
        if let Some(step) = selection.failed_setting(|_| true) {
            let step = self.evidence.plan.steps[step].name.clone();
            judged.causes.push(Cause::Unjudged(Unjudged::SettingFailed { step }));
        }
        let mut ids: Vec<&str> = (0..self.terms.len()).flat_map(|term| selection.instruments(term)).collect();
        ids.sort_unstable();
        ids.dedup();
        // The limits apply to a value that is computed from several cells, so they say nothing about one cell.
        let unlimited = Requirement { min: None, max: None, ..self.asked.clone() };
        judged.add_losses(
            ids.iter().flat_map(|id| lost::counting(self.evidence.losses, &unlimited, id)).collect(),
        );
        self.reasons(&judged, self.limits, unit)
    }

    fn reasons(&self, judged: &Judged<'_, '_, '_>, limits: &Limits, unit: &str) -> Vec<SubjectReason> {
        let is_derived = self.formula.is_some();
        SubjectReasons { evidence: self.evidence, judged, limits, unit, is_derived, is_paired: true }.all()
    }
}
