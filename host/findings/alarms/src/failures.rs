//! Opens an alarm for each failure in a finding that no alarm has covered.
//!
//! The judge sees one call's readings. Only a finding knows the belief, each instrument of a consensus alone, the totals
//! and means with all late readings, and the mean of one period. The judge closes these alarms, except that of the belief.

use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Closing, Incident, Topic, Transition, Watch};
use inquisitor_model::finding::{Counted, Finding, RequirementFinding, SubjectFinding, SubjectReason};
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::{TimeSpan, Timestamp};

use super::context::converted;

/// A finding, and the alarms of its watch at the calendar time `now`.
#[derive(Clone, Copy)]
pub struct Failures<'a> {
    /// The plan that the finding was computed with.
    pub plan: &'a Plan,
    /// The finding of a running inquiry, or of one period.
    pub finding: &'a Finding,
    /// Whether the finding is that of a period that is over.
    pub is_of_period: bool,
    /// The alarms and pauses.
    pub watch: &'a Watch,
    /// The host's calendar.
    pub now: Timestamp,
}

impl Failures<'_> {
    /// Returns the transitions that the finding calls for. Once they are committed, the same finding calls for none.
    pub fn transitions(&self) -> Vec<Transition> {
        let mut transitions = Vec::from_iter(self.of_belief());
        for requirement in &self.finding.requirements {
            for subject in &requirement.subjects {
                for reason in &subject.reasons_details {
                    if let Some(incident) = self.uncovered(requirement, subject, reason)
                        && transitions.iter().all(|other| *other.topic() != incident.topic)
                    {
                        transitions.push(Transition::Open(incident));
                    }
                }
            }
        }
        transitions
    }

    fn uncovered(
        &self,
        requirement: &RequirementFinding,
        subject: &SubjectFinding,
        reason: &SubjectReason,
    ) -> Option<Incident> {
        let (cause, mean) = match *reason {
            SubjectReason::TooLong { counted: Counted::InTotal, .. } => (AlarmCause::AllowanceUsedUp, None),
            SubjectReason::WindowTooWarm { reached, limit, is_certain: true, .. }
            | SubjectReason::MeanTooWarm { reached, limit, is_certain: true } => {
                (AlarmCause::MeanKineticTemperature, Some((reached, limit)))
            }
            SubjectReason::InstrumentsFailAlone { .. } => (AlarmCause::InstrumentsFail, None),
            // A reading beyond its limit and an excursion that is too long open their alarms as they arrive.
            _ => return None,
        };
        let earlier = &self.plan.earlier;
        let topic = Topic {
            requirement: earlier.requirement(&requirement.id).to_owned(),
            subject: self.plan.renamed(&subject.subject, |id| earlier.instrument(id)).into(),
            cause,
        };
        // The totals of a running watch go on across an edit, so an alarm from before the edit has covered them.
        let is_inherited = cause == AlarmCause::AllowanceUsedUp && !self.is_of_period;
        let standing = self.watch.standings.get(&topic);
        let is_covered = standing
            .is_some_and(|standing| standing.is_open || standing.at >= requirement.from || is_inherited);
        if is_covered || self.was_told_as_excursion(requirement, &topic) || self.is_paused(&topic, self.now) {
            return None;
        }
        let unit = requirement.written_unit.as_ref().unwrap_or(&requirement.unit);
        let as_written = |value: f64| converted(value, &requirement.unit, unit);
        Some(Incident {
            quantity: requirement.quantity.clone(),
            unit: unit.clone(),
            limit: mean.map(|(_, limit)| as_written(limit)),
            value: mean.map(|(reached, _)| as_written(reached)),
            since: if self.is_of_period { requirement.from } else { self.now },
            raised: self.not_before_last(&topic, self.now),
            topic,
        })
    }

    /// Instruments can seem to fail alone although they have failed together, if a wrong clock has given two rows one date.
    /// The judge has then told the excursion. With an allowance, that alarm does not say that the requirement has failed.
    fn was_told_as_excursion(&self, requirement: &RequirementFinding, topic: &Topic) -> bool {
        let allows_nothing =
            self.plan.requirements.iter().any(|asked| asked.id == requirement.id && asked.allow.is_empty());
        let has_alarm = |cause: AlarmCause| {
            let standing = self.watch.standings.get(&Topic { cause, ..topic.clone() });
            standing.is_some_and(|standing| standing.is_open || standing.at >= requirement.from)
        };
        topic.cause == AlarmCause::InstrumentsFail
            && allows_nothing
            && (has_alarm(AlarmCause::Above) || has_alarm(AlarmCause::Below))
    }

    /// The alarm opens for a departure that reaches beyond the last alarm. It closes once the asserted state is as certain
    /// as a decision needs.
    fn of_belief(&self) -> Option<Transition> {
        let (model, belief) = self.plan.belief.as_ref().zip(self.finding.belief.as_ref())?;
        let estimate = self.finding.estimates.iter().find(|estimate| estimate.quantity == model.quantity)?;
        let topic = Topic {
            requirement: "belief".to_owned(),
            subject: "consensus".into(),
            cause: AlarmCause::Belief,
        };
        let standing = self.watch.standings.get(&topic);
        if standing.is_some_and(|standing| standing.is_open) {
            let (_, probability) = belief.final_probabilities.first()?;
            let until = self.not_before_last(&topic, estimate.latest.time);
            let closing = Closing { until, value: Some(estimate.latest.value) };
            return if *probability >= model.decide_at {
                Some(Transition::Close(topic, closing))
            } else {
                None
            };
        }
        let has_departed = belief.decision.as_ref().is_some_and(|state| *state != belief.asserted);
        let departure = belief.departures.last()?;
        let is_new = standing.is_none_or(|standing| standing.at < departure.until);
        if !has_departed || !is_new || self.is_paused(&topic, departure.until) {
            return None;
        }
        Some(Transition::Open(Incident {
            quantity: model.quantity.clone(),
            unit: estimate.unit.clone(),
            limit: None,
            value: Some(departure.extreme),
            since: departure.from.min(self.now),
            raised: self.not_before_last(&topic, departure.until.min(self.now)),
            topic,
        }))
    }

    fn is_paused(&self, topic: &Topic, time: Timestamp) -> bool {
        self.watch.pauses.iter().any(|pause| pause.lasts_at(time) && pause.covers(&topic.subject, self.plan))
    }

    /// The journal accepts a topic's transitions only in the order of their times.
    fn not_before_last(&self, topic: &Topic, time: Timestamp) -> Timestamp {
        self.watch.standings.get(topic).map_or(time, |standing| time.max(standing.at + TimeSpan::NANOSECOND))
    }
}
