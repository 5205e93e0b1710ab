//! The judge of a watch that has a site. Its time lags behind this host's, so it judges a round from before an edit by the plan
//! from before that edit.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use inquisitor_alarms::{Outcome, Summary};
use inquisitor_journal::{Inquiry, Journal};
use inquisitor_log::{Position, Round};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Closing, Transition};
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_model::rows::map_rows;
use inquisitor_values::{InquiryId, Timestamp};
use serde::{Deserialize, Serialize};

use super::recent::RecentRounds;
use super::{Judge, Moment};
use crate::error::EngineError;

/// An edit that the judge has not come to yet.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Edit {
    /// The inquiry that it has replaced.
    replaced: InquiryId,
    /// When that inquiry was submitted.
    since: Timestamp,
    at: Timestamp,
    /// That inquiry's plan. If it was removed, the next plan stands in for it.
    #[serde(skip)]
    plan: Option<Arc<Plan>>,
}

impl Edit {
    pub(super) fn of(replaced: &Inquiry, at: Timestamp) -> Self {
        Self {
            replaced: replaced.id.clone(),
            since: replaced.submitted,
            at,
            plan: Some(Arc::new(replaced.plan.clone())),
        }
    }
}

/// Returns whether a transition closes an alarm because its subject or its limit is gone.
pub(super) fn ends_unwatched(transition: &Transition) -> bool {
    matches!(transition, Transition::Close(_, Closing { value: None, .. }))
}

impl Judge {
    /// Returns the position of the next block.
    pub(crate) fn position(&self) -> Position {
        self.position
    }

    /// Notes that all blocks before a position were read.
    pub(crate) fn go_on_from(&mut self, position: Position) {
        self.position = position;
    }

    /// Returns the time of the last call.
    pub(crate) fn time(&self) -> Timestamp {
        self.summary.time()
    }

    /// Returns the time of the first edit that the judge has not come to.
    pub(crate) fn next_edit(&self) -> Option<Timestamp> {
        self.edits.first().map(|edit| edit.at)
    }

    pub(super) async fn load_earlier_plans(&mut self, journal: &dyn Journal) -> Result<(), EngineError> {
        for edit in &mut self.edits {
            edit.plan = journal.definition(&edit.replaced).await?.map(|replaced| Arc::new(replaced.plan));
        }
        Ok(())
    }

    /// Returns the plan of the judge's time, unless that is the newest.
    pub(super) fn earlier_plan(&self) -> Option<Arc<Plan>> {
        first_plan(&self.edits).cloned()
    }

    /// Reads a round that follows those so far.
    pub(crate) fn read_copied(&mut self, newest: &Plan, round: Round) {
        if self.note_copied(newest, &round) {
            self.recent.add(round);
        }
    }

    /// Reads a round from before the judge's time. Its rows count as late ones that arrive `now`.
    pub(crate) fn read_late(&mut self, newest: &Plan, mut round: Round, now: Timestamp) {
        if !self.note_copied(newest, &round) {
            return;
        }
        let counted =
            |date: Timestamp| if date > round.ended + CLOCK_TOLERANCE { round.started } else { date };
        round.observed.observation = map_rows(&round.observed.observation, |_, date, _| Some(counted(date)));
        self.recent.add(Round { started: now, ended: now, ..round });
    }

    /// Returns whether the round has readings to judge.
    pub(super) fn note_copied(&mut self, newest: &Plan, round: &Round) -> bool {
        let plan = first_plan(&self.edits).map_or(newest, |plan| plan);
        if !plan.instruments.contains_key(&round.observed.instrument) {
            return false;
        }
        self.note(newest, round, self.verdict.first_date(newest));
        !round.observed.observation.is_empty()
    }

    /// Takes the next edit. All rounds before it must have been judged.
    pub(crate) fn pass_edit(&mut self, newest: &Plan, moment: &Moment) {
        let recent = std::mem::take(&mut self.recent);
        (self.summary, self.recent) = self.after_edit(0, (&self.summary, recent), newest, moment);
        self.edits.remove(0);
        self.news.needs_checkpoint = true;
    }

    /// Returns the summary and the rounds as they will be after all edits, if no further round arrives.
    pub(super) fn after_all_edits(&self, newest: &Plan, moment: &Moment) -> (Summary, RecentRounds) {
        let mut summary = self.summary.clone();
        let mut recent = self.recent.clone();
        for index in 0..self.edits.len() {
            (summary, recent) = self.after_edit(index, (&summary, recent), newest, moment);
        }
        (summary, recent)
    }

    fn after_edit(
        &self,
        index: usize,
        (summary, recent): (&Summary, RecentRounds),
        newest: &Plan,
        moment: &Moment,
    ) -> (Summary, RecentRounds) {
        let Edit { since, at, .. } = self.edits[index];
        let [before, after] =
            [index, index + 1].map(|from| first_plan(&self.edits[from..]).map_or(newest, |plan| plan));
        let unread = self.unread(before, &[]);
        let now = at.max(summary.time());
        let elapsed = Some(now.since(summary.time()));
        let conditions = moment.conditions(now, elapsed, &unread);
        let summary = summary.handed_over((before, after), at, &recent.by_step(), conditions);
        (summary, recent.handed_over((before, after), since))
    }

    /// Lets a copy of the judge go on to the present. Returns the states, and the transitions that need no word from the site.
    pub(crate) fn look_ahead(
        &mut self,
        plan: &Plan,
        moment: &Moment,
        stop: &AtomicBool,
    ) -> Option<(Outcome, Vec<(usize, u32)>)> {
        let (mut summary, recent) = self.after_all_edits(plan, moment);
        let unread = self.unread(plan, &[]);
        let now = moment.now.max(summary.time());
        let elapsed = Some(now.since(summary.time()));
        let conditions = moment.conditions(now, elapsed, &unread);
        let mut outcome = summary.advance(plan, &recent.by_step(), conditions, stop)?;
        outcome.transitions.retain(|transition| match transition {
            Transition::Open(incident) => incident.topic.cause == AlarmCause::NoData && moment.opens_silences,
            _ => transition.topic().cause == AlarmCause::NoData || ends_unwatched(transition),
        });
        Some((outcome, Vec::new()))
    }
}

fn first_plan(edits: &[Edit]) -> Option<&Arc<Plan>> {
    edits.iter().find_map(|edit| edit.plan.as_ref())
}
