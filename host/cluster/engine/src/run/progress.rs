//! The progress of each step of an inquiry. The driver reads it from the journal once, and then keeps it up
//! to date.

use std::collections::{BTreeMap, BTreeSet};

use inquisitor_journal::{Answer, Inquiry, KeptState, StepRecord, StepResult};
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_values::{Failure, InstrumentId, TimeSpan, Timestamp};

use crate::records::failure_of;

/// The progress of one step.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct StepProgress {
    /// The step's last recorded round. Also 0 if no round has been recorded yet.
    pub(crate) round: u32,
    /// Attempts made, over all rounds.
    pub(crate) attempts: u32,
    /// A pair: the number of the round that was leased last, and the number of failed, non-final attempts at
    /// that round.
    pub(crate) leased: (u32, u32),
    /// Whether an earlier driver leased the round in `leased` and left no final record.
    pub(crate) is_unrecorded: bool,
    /// The end time of the step's last record.
    pub(crate) ended: Timestamp,
}

impl StepProgress {
    /// Returns the number of attempts at a round that failed under an earlier driver.
    pub(super) fn failed_in(&self, round: u32) -> u32 {
        if self.leased.0 == round { self.leased.1 } else { 0 }
    }

    /// Returns whether the round must not be attempted again: the step may run at most once, and an earlier
    /// attempt at this round may have run without leaving a record.
    pub(crate) fn is_spent(&self, step: &PlannedStep, round: u32) -> bool {
        step.at_most_once && self.is_unrecorded && self.leased.0 == round
    }
}

/// A step, or a round of one, that has ended and is committed.
pub(crate) struct Finished {
    pub(crate) position: usize,
    pub(crate) round: u32,
    /// The number of the last attempt.
    pub(crate) attempt: u32,
    pub(crate) done: Done,
    pub(crate) failure: Option<Failure>,
    pub(crate) readings: usize,
    /// The time that the instrument has taken.
    pub(crate) took: TimeSpan,
    state: Option<KeptState>,
    pub(super) started: Timestamp,
    pub(super) ended: Timestamp,
    /// Why it has failed or was skipped.
    pub(super) problem: Option<String>,
    /// The record, for the checks of a test. A round has none.
    pub(super) record: Option<Box<StepRecord>>,
}

impl Finished {
    pub(super) fn new(position: usize, round: u32, attempt: u32, answer: &Answer) -> Self {
        Self {
            position,
            round,
            attempt,
            done: Done::of(&answer.result),
            failure: answer.result.failure().cloned(),
            readings: answer.readings(),
            took: answer.trace.usage.wall,
            state: answer.trace.state.clone(),
            started: answer.trace.started,
            ended: answer.trace.ended,
            problem: failure_of(&answer.result),
            record: None,
        }
    }
}

/// How the last round of a step ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Done {
    /// The round has readings, or there was nothing to read.
    Well,
    /// The round failed or was skipped.
    Badly,
    /// The round has readings, but they are not known to be within their limits.
    WithFailedCheck,
}

impl Done {
    fn of(result: &StepResult) -> Self {
        match result {
            StepResult::Inline(_) | StepResult::Blob { .. } => Self::Well,
            StepResult::Failed(_) | StepResult::Skipped { .. } => Self::Badly,
        }
    }
}

pub(crate) struct Progress {
    pub(crate) done: BTreeMap<usize, Done>,
    states: LastStates,
    steps: BTreeMap<usize, StepProgress>,
}

impl Progress {
    pub(crate) fn new(inquiry: &Inquiry) -> Self {
        let mut progress =
            Self { done: BTreeMap::new(), states: LastStates::new(inquiry), steps: BTreeMap::new() };
        for (position, state) in &inquiry.steps {
            // Find the last recorded round. A round that was leased but not recorded does not count, so that
            // it is resumed if its time has not passed.
            let last = match &state.record {
                Some(_) => state.round,
                None => state.round.saturating_sub(1),
            };
            let so_far = StepProgress {
                round: last,
                attempts: state.token.attempt,
                leased: (state.round, u32::try_from(state.earlier.len()).unwrap_or(u32::MAX)),
                is_unrecorded: state.record.is_none(),
                ended: state.record.as_ref().map_or(Timestamp::EPOCH, |record| record.ended),
            };
            progress.steps.insert(*position, so_far);
            let result = state.record.as_ref().or_else(|| state.history.last().map(|(_, record)| record));
            match result {
                Some(record) => progress.done.insert(*position, Done::of(&record.result)),
                // A later round was leased, so an earlier round must have been recorded, even though its
                // record has been removed.
                None if state.round > 0 => progress.done.insert(*position, Done::Well),
                None => None,
            };
        }
        progress
    }

    pub(crate) fn of_step(&self, position: usize) -> StepProgress {
        self.steps.get(&position).copied().unwrap_or_default()
    }

    /// Returns the state that the step's instrument saved most recently.
    pub(crate) fn state(&self, step: &PlannedStep) -> Option<KeptState> {
        self.states.of(step)
    }

    /// Returns whether the step's last round has completed.
    pub(crate) fn went_well(&self, position: usize) -> bool {
        self.done.get(&position) == Some(&Done::Well)
    }

    pub(crate) fn note(&mut self, step: &PlannedStep, finished: &Finished) {
        if finished.done == Done::Well {
            self.states.note(step, finished.state.as_ref());
        }
        self.done.insert(finished.position, finished.done);
        let so_far = StepProgress {
            round: finished.round,
            attempts: finished.attempt,
            leased: (finished.round, 0),
            is_unrecorded: false,
            ended: finished.ended,
        };
        self.steps.insert(finished.position, so_far);
    }

    /// Returns whether a round of this step would have nothing to do. `with_rows` has the steps with unread pushes.
    pub(crate) fn is_idle(&self, plan: &Plan, position: usize, with_rows: &BTreeSet<usize>) -> bool {
        plan.only_reads_pushed_rows(&plan.steps[position])
            && !with_rows.contains(&position)
            && !self.of_step(position).is_unrecorded
            // A failure blocks the steps that need this one, until a round succeeds.
            && self.went_well(position)
    }

    /// Returns the position of the first dependency of `step` that failed or was skipped.
    pub(crate) fn missing_need(&self, step: &PlannedStep) -> Option<usize> {
        step.needs
            .iter()
            .copied()
            .find(|needed| self.done.get(needed).is_some_and(|done| *done != Done::Well))
    }
}

/// The state that each instrument saved most recently.
struct LastStates(BTreeMap<InstrumentId, KeptState>);

impl LastStates {
    fn new(inquiry: &Inquiry) -> Self {
        let mut states = Self(BTreeMap::new());
        let mut records: Vec<(&PlannedStep, &StepRecord)> = inquiry
            .steps
            .iter()
            .filter_map(|(position, state)| {
                let step = inquiry.plan.steps.get(*position)?;
                let earlier = state.history.iter().map(|(_, record)| record);
                Some(earlier.chain(&state.record).map(move |record| (step, record)))
            })
            .flatten()
            .collect();
        records.sort_by_key(|(_, record)| record.ended);
        for (step, record) in records {
            states.note(step, record.state.as_ref());
        }
        states
    }

    fn note(&mut self, step: &PlannedStep, state: Option<&KeptState>) {
        // The state that a self-test leaves must not influence measurements.
        if let (Action::Observe { instrument, .. }, Some(state)) = (&step.action, state) {
            self.0.insert(instrument.clone(), state.clone());
        }
    }

    fn of(&self, step: &PlannedStep) -> Option<KeptState> {
        self.0.get(step.action.instrument()?).cloned()
    }
}
