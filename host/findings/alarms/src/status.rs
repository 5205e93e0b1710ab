//! The present states of a watch, as the judge has decided them.

use std::collections::BTreeMap;

use inquisitor_decision::Draft;
use inquisitor_decision::requirements::Sample;
use inquisitor_model::finding::{Decision, MAX_OF_ONE_KIND, Present, Remark, Silence, State};
use inquisitor_values::{SubjectName, TimeSpan};

/// The states of all subjects and instruments. All times are those of the calendar.
#[derive(Debug, Clone, Default)]
pub struct Status {
    /// The subjects of each requirement.
    pub(super) requirements: Vec<Vec<SubjectStatus>>,
    pub(super) silent: Vec<Silence>,
    pub(super) clocks_ahead: BTreeMap<String, TimeSpan>,
    /// For each subject whose values arrive but are never fresh, how old they get.
    pub(super) stale: BTreeMap<SubjectName, TimeSpan>,
}

#[derive(Debug, Clone)]
pub(super) struct SubjectStatus {
    pub(super) name: SubjectName,
    pub(super) decision: Decision,
    pub(super) present: Present,
    pub(super) latest: Option<Sample>,
}

impl Status {
    /// Returns whether a finding would show the same decisions, states and remarks for both.
    pub fn shows_the_same_as(&self, other: &Self) -> bool {
        self.subjects().eq(other.subjects())
            && self
                .silent
                .iter()
                .map(|one| &one.instrument)
                .eq(other.silent.iter().map(|one| &one.instrument))
            && self.clocks_ahead.keys().eq(other.clocks_ahead.keys())
            && self.stale.keys().eq(other.stale.keys())
    }

    fn subjects(&self) -> impl Iterator<Item = (Decision, State)> {
        self.requirements.iter().flatten().map(|one| (one.decision, one.present.state))
    }

    /// Returns the name, the state and the latest value of each subject of the requirement at this position in the plan.
    pub fn subjects_of(&self, position: usize) -> impl Iterator<Item = (&SubjectName, Present, Option<f64>)> {
        let subjects = self.requirements.get(position).into_iter().flatten();
        subjects.map(|subject| (&subject.name, subject.present, subject.latest.map(|latest| latest.value)))
    }

    /// Writes the states into the finding of a running inquiry.
    pub fn show_in(&self, draft: &mut Draft) {
        for (asked, judged) in draft.finding_mut().requirements.iter_mut().zip(&self.requirements) {
            let judged: BTreeMap<&str, _> = judged.iter().map(|one| (one.name.as_str(), one)).collect();
            for subject in &mut asked.subjects {
                let Some(own) = judged.get(subject.subject.as_str()) else { continue };
                subject.present = Some(own.present);
                subject.latest = own.latest.map(|latest| latest.value);
                subject.latest_time = own.latest.map(|latest| latest.time);
            }
        }
        draft.finding_mut().silent.clone_from(&self.silent);
        for summary in &mut draft.finding_mut().instruments {
            summary.clock_ahead = self.clocks_ahead.get(&summary.instrument).copied();
        }
        let mut remarks = Vec::new();
        for (instrument, ahead) in &self.clocks_ahead {
            remarks.push(Remark::ClockAhead { instrument: instrument.clone(), ahead: *ahead });
        }
        for (subject, age) in self.stale.iter().take(MAX_OF_ONE_KIND) {
            remarks.push(Remark::StaleReadings { subject: subject.clone(), age: *age });
        }
        draft.prepend_remarks(remarks);
    }
}
