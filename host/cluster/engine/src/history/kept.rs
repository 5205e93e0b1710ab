//! The latest rounds of each step, within a number of rounds and an amount of memory.

use std::collections::hash_map::Entry;
use std::collections::{BTreeMap, HashMap, VecDeque};

use inquisitor_alarms::{Round, RoundsByStep};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{AlarmCause, Incident};
use inquisitor_model::reading::Observed;
use inquisitor_model::subject::Instruments as _;
use inquisitor_values::Timestamp;

use crate::basis::JudgedRound;

/// The maximum memory, in bytes, of the readings that a finding is computed from. This is about a million
/// readings. Beyond the limit the oldest rounds are forgotten, but never the last round of a step. An inquiry
/// that runs once therefore keeps all its readings.
pub(super) const MAX_KEPT: usize = 256_000_000;

/// The rounds of one step, oldest first.
#[derive(Default)]
pub(super) struct StepRounds {
    pub(super) completed: VecDeque<Round>,
    /// The number of each completed round.
    numbers: VecDeque<u32>,
    /// The number and the message of each round that brought no readings.
    pub(super) failed: VecDeque<(u32, String)>,
    /// The same for each round in `completed` that failed after it had taken readings.
    pub(super) cut_short: VecDeque<(u32, String)>,
    /// The time of the latest forgotten round that had readings.
    pub(super) forgotten: Option<Timestamp>,
}

impl StepRounds {
    /// Returns the last round with a reading of the excursion from before the alarm was raised. If the readings' dates do
    /// not tell, this is the latest round.
    fn round_that_raised(&self, incident: &Incident) -> Option<u32> {
        let excursion = incident.since..=incident.raised;
        let found = self
            .completed
            .iter()
            .rposition(|round| round.observed.times().any(|time| excursion.contains(&time)));
        match found {
            Some(index) => Some(self.numbers[index]),
            None => self.numbers.back().copied(),
        }
    }
}

pub(super) struct KeptRounds {
    /// By the position of the step.
    pub(super) steps: BTreeMap<usize, StepRounds>,
    /// The maximum number of rounds that are kept for one step.
    pub(super) depth: usize,
    /// For each time, the number of completed rounds that have it.
    times: HashMap<Timestamp, usize>,
    /// The bytes that the readings take while a finding is computed.
    pub(super) bytes_in_use: usize,
    /// The bytes that the readings take between findings.
    pub(super) bytes_at_rest: usize,
}

impl KeptRounds {
    pub(super) fn new(depth: usize) -> Self {
        Self { steps: BTreeMap::new(), depth, times: HashMap::new(), bytes_in_use: 0, bytes_at_rest: 0 }
    }

    pub(super) fn last(&self, position: usize) -> Option<&Observed> {
        Some(&self.steps.get(&position)?.completed.back()?.observed)
    }

    pub(super) fn push(&mut self, position: usize, number: u32, mut round: Round) {
        // An unchanged file is read again in every round. Those reads count as one observation, made by the first call.
        if let Some((step, index)) = self.find(&round.observed) {
            let first = &self.steps[&step].completed[index];
            round.started = first.started;
            round.ended = first.ended;
            self.forget(step, index);
        }
        self.bytes_in_use += round.observed.observation.memory();
        self.bytes_at_rest += round.observed.observation.memory_at_rest();
        *self.times.entry(round.observed.time).or_default() += 1;
        let step = self.steps.entry(position).or_default();
        step.numbers.push_back(number);
        step.completed.push_back(round);
        self.limit_depth(position);
        while self.bytes_in_use > MAX_KEPT
            && let Some(step) = self.step_with_oldest_round()
        {
            self.forget(step, 0);
        }
    }

    pub(super) fn push_failure(&mut self, position: usize, round: u32, message: String) {
        self.steps.entry(position).or_default().failed.push_back((round, message));
        self.limit_depth(position);
    }

    /// Notes that the round that was pushed last has failed after its readings.
    pub(super) fn note_cut_short(&mut self, position: usize, round: u32, message: String) {
        self.steps.entry(position).or_default().cut_short.push_back((round, message));
    }

    /// Returns the step and the index of a round with the same instrument, time and readings.
    fn find(&self, wanted: &Observed) -> Option<(usize, usize)> {
        if !self.times.contains_key(&wanted.time) {
            return None;
        }
        let is_same = |Round { observed: known, .. }: &Round| {
            known.time == wanted.time && known.observation == wanted.observation
        };
        for (position, step) in &self.steps {
            if step.completed.back().is_some_and(|last| last.observed.instrument == wanted.instrument)
                && let Some(index) = step.completed.iter().rposition(is_same)
            {
                return Some((*position, index));
            }
        }
        None
    }

    /// Removes the oldest round of a step that has one too many.
    fn limit_depth(&mut self, position: usize) {
        let step = self.steps.entry(position).or_default();
        if step.numbers.len() + step.failed.len() <= self.depth {
            return;
        }
        let first_failed = step.failed.front().map_or(u32::MAX, |(round, _)| *round);
        if step.numbers.front().is_some_and(|first| *first < first_failed) {
            self.forget(position, 0);
        } else {
            step.failed.pop_front();
        }
    }

    /// Removes the oldest rounds of a step, but none from after `until`, and leaves at least `least` with readings.
    pub(super) fn drop_oldest(&mut self, position: usize, least: usize, until: Timestamp) {
        while let Some(step) = self.steps.get_mut(&position)
            && step.completed.len() > least
            && step.completed[0].observed.time <= until
        {
            let dropped = step.numbers[0];
            step.failed.retain(|(round, _)| *round > dropped);
            self.forget(position, 0);
        }
    }

    /// Returns the step whose first round is the oldest. A step with a single round keeps that.
    fn step_with_oldest_round(&self) -> Option<usize> {
        let with_several = self.steps.iter().filter(|(_, step)| step.completed.len() > 1);
        with_several.min_by_key(|(_, step)| step.completed[0].observed.time).map(|(position, _)| *position)
    }

    fn forget(&mut self, position: usize, index: usize) {
        let step = self.steps.entry(position).or_default();
        let Some(Round { observed: forgotten, .. }) = step.completed.remove(index) else { return };
        let number = step.numbers.remove(index);
        step.cut_short.retain(|(round, _)| Some(*round) != number);
        if !forgotten.observation.is_empty() {
            step.forgotten = Some(forgotten.time);
        }
        self.bytes_in_use -= forgotten.observation.memory();
        self.bytes_at_rest -= forgotten.observation.memory_at_rest();
        if let Entry::Occupied(mut of_time) = self.times.entry(forgotten.time) {
            *of_time.get_mut() -= 1;
            if *of_time.get() == 0 {
                of_time.remove();
            }
        }
    }

    /// Returns the completed rounds as the judge takes them.
    pub(super) fn by_step(&mut self) -> RoundsByStep<'_> {
        let mut by_step = RoundsByStep::new();
        for step in self.steps.values_mut() {
            let rounds = &*step.completed.make_contiguous();
            if let Some(last) = rounds.last() {
                by_step.insert(&last.observed.step, rounds);
            }
        }
        by_step
    }

    /// Returns the step and the number of each round whose readings have raised an alarm. For a consensus or a derived
    /// quantity, that is one round of every step. A silence has none.
    pub(super) fn rounds_that_raised(&self, plan: &Plan, incident: &Incident) -> Vec<(usize, u32)> {
        if incident.topic.cause == AlarmCause::NoData {
            return Vec::new();
        }
        let instrument = plan.instrument_of(&incident.topic.subject);
        let is_of_all = !plan.has_instrument(instrument);
        let mut rounds = Vec::new();
        for (position, step) in &self.steps {
            if is_of_all || plan.steps[*position].action.instrument() == Some(instrument) {
                rounds.extend(step.round_that_raised(incident).map(|round| (*position, round)));
            }
        }
        rounds
    }

    /// Lists the completed rounds, in the order of [`Self::with_observed`].
    pub(super) fn listed(&self) -> Vec<JudgedRound> {
        let mut listed = Vec::new();
        for (position, step) in &self.steps {
            for (round, number) in step.completed.iter().zip(&step.numbers) {
                listed.push(JudgedRound { step: *position, round: *number, time: round.observed.time });
            }
        }
        listed
    }

    /// Calls `work` with the readings of all steps in one slice.
    pub(super) fn with_observed<T>(
        &mut self,
        further: &[Observed],
        work: impl FnOnce(&[Observed]) -> T,
    ) -> T {
        let rounds = self.steps.values_mut().flat_map(|step| step.completed.drain(..));
        let (mut all, calls): (Vec<_>, Vec<_>) =
            rounds.map(|round| (round.observed, round.started..round.ended)).unzip();
        all.extend_from_slice(further);
        let result = work(&all);
        let mut rounds = all.into_iter().zip(calls).map(|(observed, call)| Round {
            observed,
            started: call.start,
            ended: call.end,
        });
        for step in self.steps.values_mut() {
            step.completed.extend(rounds.by_ref().take(step.numbers.len()));
        }
        result
    }

    pub(super) fn into_observed(self) -> Vec<Observed> {
        self.steps.into_values().flat_map(|step| step.completed).map(|round| round.observed).collect()
    }
}
