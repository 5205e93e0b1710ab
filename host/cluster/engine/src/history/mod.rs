//! Holds the readings that a finding is computed from, for as many rounds as the inquiry keeps.

mod draw;
mod inheritance;
mod kept;
pub(crate) mod load;
mod losses;
pub(crate) mod readings;
mod reread;
mod short;
mod summaries;
#[cfg(test)]
mod tests;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use inquisitor_alarms::{Status, Summary};
use inquisitor_decision::{Carryover, Refill};
use inquisitor_journal::StepRecord;
use inquisitor_manifest::plan::{Action, Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_model::alarm::Transition;
use inquisitor_model::loss::Losses;
use inquisitor_model::reading::{Observed, StepFailure};
use inquisitor_resources::shares::Share;
use inquisitor_values::Timestamp;
use tokio::time::Instant;

pub(crate) use self::draw::Occasion;
pub(crate) use self::inheritance::Inheritances;
pub(crate) use self::summaries::Summaries;
use crate::basis::RoundsBasis;
use kept::{KeptRounds, MAX_KEPT, StepRounds};
use losses::{Reported, StepLosses};
use reread::{Beginning, is_read_again};
use short::SHORT_DEPTH;

/// The maximum memory, in bytes, of the new rounds that are held until the next finding. Beyond the limit,
/// the next finding waits for memory and then reads the rounds from the journal.
const MAX_HELD: usize = 4 << 20;

/// The outcome of one round of a step whose readings enter the finding.
pub(crate) struct Round {
    position: usize,
    number: u32,
    /// The readings, or why there are none.
    outcome: Result<Observed, String>,
    /// Why the round did not complete. It may have readings all the same.
    failure: Option<String>,
    /// The start time of the round if the round is broken, or else `None`. A round is broken if it failed on
    /// rows that had reached the host, and a retry would fail on the same rows.
    broken_at: Option<Timestamp>,
    /// When the round's call ended.
    ended: Timestamp,
    reported: Reported,
}

impl Round {
    fn memory(&self) -> usize {
        self.outcome.as_ref().map_or(0, |observed| observed.observation.memory_at_rest())
    }
}

/// The data that a recorded round adds to the history of a continuous inquiry.
pub(crate) enum Added {
    /// The round adds nothing, because the step's readings are not used in the finding.
    Nothing,
    Round(Box<Round>),
    /// The round has too many readings to hold in memory, so they are only in the journal.
    InJournal,
}

/// The rounds that are kept for computing a finding, and the summaries of the earlier ones.
pub(crate) struct History {
    kept: KeptRounds,
    /// The message of each step that only sets a device, and that failed or was skipped.
    failed_settings: BTreeMap<usize, String>,
    /// The readings of the other such steps, if the plan has checks that may use them.
    uncounted: Vec<Observed>,
    /// For each step, the number of its last round plus one.
    next: BTreeMap<usize, u32>,
    /// The summary of the judge that decides states and alarms, or `None` before its first call.
    judge: Option<Summary>,
    /// When this process last advanced the judge.
    judged_at: Option<Instant>,
    /// Whether `judge` must be stored with the next record.
    has_judge_news: bool,
    /// Whether an alarm may open without a further round.
    pub(crate) has_running_delay: bool,
    /// `None` if the next update must compute a finding.
    last_finding: Option<LastFinding>,
    /// For each step, the number of rounds since the summary was last replaced.
    rounds_since_summary: BTreeMap<usize, usize>,
    /// For each step that had a broken round (see [`Round::broken_at`]): the time of its first broken round,
    /// and a fingerprint of the file from the round before.
    broken: BTreeMap<usize, (Timestamp, Beginning)>,
    /// For each step in `broken` that has since completed a round: true if the file was repaired, false if it
    /// was replaced by a new file.
    mended: BTreeMap<usize, bool>,
    losses: BTreeMap<usize, StepLosses>,
    /// For each step, whether each of its rounds reads the whole source.
    rereads: Vec<bool>,
    /// The bytes that the readings took at rest when `keep_history` last reserved memory for them.
    kept_with: usize,
    /// Whether rounds were dropped for lack of memory. See [`short`].
    pub(crate) is_short: bool,
    /// When a continuous inquiry began; `None` if every step runs once.
    since: Option<Timestamp>,
    /// A summary of the forgotten rounds.
    memory: Carryover,
    /// Whether `memory` has changes that the journal does not have yet.
    is_news: bool,
    /// The alarm transitions that the judge has decided, and that are not committed yet.
    pub(crate) transitions: Vec<Transition>,
    /// The step and the number of each round that opens one of those alarms.
    pub(crate) alarm_rounds: Vec<(usize, u32)>,
    /// The inputs of a continuous inquiry's final finding, once that finding is computed.
    pub(crate) basis: Option<RoundsBasis>,
    /// The share of the host's memory that is reserved for the history between two findings.
    _share: Option<Share>,
}

/// The last finding of a continuous inquiry. It is computed again only when the judge's status differs, or when the
/// history's summary must be replaced.
struct LastFinding {
    status: Status,
    /// When the summary must be replaced.
    until: Timestamp,
    /// The memory of the rounds since the finding, in bytes.
    memory_since: usize,
}

impl History {
    /// Creates an empty history. `since` is the start time of a continuous inquiry, or `None` if every step
    /// runs once.
    pub(crate) fn new(plan: &Plan, since: Option<Timestamp>) -> Self {
        let depth = usize::try_from(plan.execution.history).unwrap_or(usize::MAX).max(1);
        Self {
            kept: KeptRounds::new(depth),
            next: BTreeMap::new(),
            judge: None,
            judged_at: None,
            has_judge_news: false,
            has_running_delay: false,
            last_finding: None,
            rounds_since_summary: BTreeMap::new(),
            failed_settings: BTreeMap::new(),
            uncounted: Vec::new(),
            broken: BTreeMap::new(),
            mended: BTreeMap::new(),
            losses: BTreeMap::new(),
            rereads: plan
                .steps
                .iter()
                .map(|step| plan.source_of_step(step).is_some_and(Substrate::is_read_again))
                .collect(),
            kept_with: 0,
            is_short: false,
            since,
            memory: Carryover::default(),
            is_news: false,
            transitions: Vec::new(),
            alarm_rounds: Vec::new(),
            basis: None,
            _share: None,
        }
    }

    /// Adopts `memory`, the summary from an earlier driver, unless it covers less time than the current one.
    /// The losses of both summaries are merged in either case.
    fn remember(&mut self, memory: &Carryover) {
        let lost = &self.memory.lost | &memory.lost;
        let mut losses = std::mem::take(&mut self.memory.losses);
        losses.merge(&memory.losses);
        // A refilled summary covers the same time as the one that it replaces.
        let rank = |one: &Carryover| (one.settled(), one.has_courses(), Reverse(one.late_readings()));
        if rank(memory) >= rank(&self.memory) {
            self.memory = memory.clone();
        }
        (self.memory.lost, self.memory.losses) = (lost, losses);
    }

    /// Adopts the summaries in a record, if they are later than those of the history.
    fn adopt_summaries(&mut self, record: &StepRecord) {
        if let Some(memory) = &record.memory {
            self.remember(memory);
            self.rounds_since_summary.clear();
        }
        if let Some(stored) = record.judge.as_deref()
            && self.judge.as_ref().is_none_or(|own| stored.is_later_than(own))
        {
            self.judge = Some(stored.clone());
            self.judged_at = None;
        }
    }

    /// Returns whether a step has had so many rounds that the record with the summaries will soon be dropped. Usually
    /// the summaries are replaced before that, but they cover no more time after the clock was set back.
    fn has_old_summary(&self) -> bool {
        self.rounds_since_summary.values().any(|rounds| self.is_many(*rounds))
    }

    fn is_many(&self, rounds_since_summary: usize) -> bool {
        rounds_since_summary > self.kept.depth / 2 || (self.is_short && rounds_since_summary > SHORT_DEPTH)
    }

    /// Returns the summaries that the journal does not have yet.
    pub(crate) fn news(&mut self) -> Summaries {
        let mut news = Summaries::default();
        if self.is_news {
            news.of_verdict = Some(Box::new(self.memory.clone()));
        }
        if self.is_news || self.has_judge_news {
            news.of_judge = self.judge.clone().map(Box::new);
        }
        self.is_news = false;
        self.has_judge_news = false;
        news
    }

    pub(crate) fn push(&mut self, round: Round) {
        let Round { position, number, outcome, failure, broken_at, ended, reported } = round;
        self.next.insert(position, number.saturating_add(1));
        let observation = outcome.as_ref().ok().map(|observed| &observed.observation);
        let lost = self.losses.entry(position).or_default().next(&reported, observation, self.kept.depth);
        self.is_news |= self.memory.losses.add_all(&reported.instrument, lost);
        let rounds_since_summary = self.rounds_since_summary.entry(position).or_default();
        *rounds_since_summary += 1;
        let rounds_since_summary = *rounds_since_summary;
        let rereads = self.rereads.get(position) == Some(&true);
        let has_late_rows = !rereads && outcome.as_ref().is_ok_and(|observed| self.is_late(observed));
        if self.is_news
            || broken_at.is_some()
            || !reported.losses.is_empty()
            || has_late_rows
            || self.is_many(rounds_since_summary)
        {
            self.last_finding = None;
        }
        let before = if rereads { self.kept.last(position) } else { None };
        if let Some(time) = broken_at {
            let (_, beginning) = self.broken.entry(position).or_insert((time, Beginning::default()));
            if let Some(before) = before {
                *beginning = Beginning::of(&before.observation);
            }
            self.mended.retain(|step, is_mended| *step != position || !*is_mended);
        } else if let (Some((time, beginning)), Ok(observed)) = (self.broken.get(&position), &outcome) {
            self.mended.entry(position).or_insert(beginning.goes_on_in(&observed.observation, *time));
        }
        match outcome {
            Ok(mut observed) => {
                if let Some(before) =
                    before.filter(|before| is_read_again(&before.observation, &observed.observation))
                {
                    observed.time = before.time;
                }
                // More readings could make the history drop rounds that its summary does not cover yet.
                self.last_finding.take_if(|last| {
                    last.memory_since += observed.observation.memory();
                    last.memory_since > MAX_KEPT / 4
                });
                let round = inquisitor_alarms::Round { observed, started: reported.started, ended };
                self.kept.push(position, number, round);
                if let Some(message) = failure {
                    self.kept.note_cut_short(position, number, message);
                }
            }
            Err(message) => self.kept.push_failure(position, number, message),
        }
    }

    /// Returns whether a round has a reading in the time that the summary covers.
    fn is_late(&self, observed: &Observed) -> bool {
        observed.times().any(|time| self.since <= Some(time) && Some(time) <= self.memory.settled())
    }

    /// Returns the summary if readings came too late for it.
    pub(crate) fn outdated_summary(&self) -> Option<&Carryover> {
        if self.memory.late_readings() > 0 { Some(&self.memory) } else { None }
    }

    /// Adopts the result of a refill, unless the summary was replaced in the meantime.
    pub(crate) fn take_refill(&mut self, refill: Refill) {
        if refill.finish(&mut self.memory) {
            self.is_news = true;
            self.last_finding = None;
        }
    }

    /// Notes how a step ended for which [`only_sets`] holds.
    pub(crate) fn push_setting(
        &mut self,
        plan: &Plan,
        position: usize,
        record: &StepRecord,
        outcome: Result<Observed, String>,
    ) {
        if let Some(message) = load::failure_of(record) {
            self.failed_settings.insert(position, message);
        }
        if plan.has_checks() {
            self.uncounted.extend(outcome);
        }
    }

    /// Adds the rounds that were recorded while the history was in use elsewhere, and skips rounds that it
    /// already has.
    pub(crate) fn catch_up(&mut self, rounds: Vec<Round>) {
        for round in rounds {
            if round.number >= self.next_round(round.position) {
                self.push(round);
            }
        }
    }

    fn next_round(&self, position: usize) -> u32 {
        self.next.get(&position).copied().unwrap_or(0)
    }

    /// Returns the memory that computing the finding takes, in MiB.
    pub(crate) fn weight(&self) -> usize {
        self.kept.bytes_in_use >> 20
    }

    pub(crate) fn into_observed(self) -> Vec<Observed> {
        self.kept.into_observed()
    }

    fn recoverable(&self) -> Losses {
        let mut recoverable = Losses::default();
        for (instrument, losses) in self.losses.values().flat_map(StepLosses::pending) {
            recoverable.add_all(instrument, losses);
        }
        recoverable
    }

    /// Returns a summary that describes only the lost and unread data.
    pub(crate) fn unread(mut self, plan: &Plan, behind: &[usize]) -> Carryover {
        self.note_unjudged(plan, behind);
        let mut unread = Carryover::default();
        unread.losses = self.recoverable();
        unread.losses.merge(&self.memory.losses);
        unread.expect_channels_of(&self.memory, Timestamp::MAX);
        unread.clock_steps = self.memory.clock_steps;
        (unread.lost, unread.behind) = (self.memory.lost, self.memory.behind);
        unread
    }

    /// Records in the summary which instruments have data that reached the host but that no finding can
    /// include.
    fn note_unjudged(&mut self, plan: &Plan, behind: &[usize]) {
        let instrument = |position: &usize| {
            let step = plan.steps.get(*position).filter(|step| counts(step))?;
            step.action.instrument().map(str::to_owned)
        };
        if self.since.is_none() {
            return;
        }
        let settled = self.memory.settled();
        let mut lost = Vec::new();
        let mut unread = Vec::new();
        for (step, rounds) in &self.kept.steps {
            let Some(source) = plan.steps.get(*step).and_then(|step| plan.source_of_step(step)) else {
                continue;
            };
            let is_too_early = rounds.forgotten > settled;
            let is_broken = self.broken.contains_key(step);
            match source {
                Substrate::Push { .. } | Substrate::Stream { .. } if is_too_early => lost.push(step),
                _ if is_broken && source.reads_host_files() => match self.mended.get(step) {
                    Some(true) => {}
                    Some(false) => lost.push(step),
                    None => unread.push(step),
                },
                _ => {}
            }
        }
        for instrument in lost.into_iter().filter_map(instrument) {
            self.is_news |= self.memory.lost.insert(instrument);
        }
        self.memory.behind = behind.iter().chain(unread).filter_map(instrument).collect();
    }

    /// Returns one failure for each step that has failed rounds. If the step has several rounds, the message
    /// says how many failed.
    fn failures(&self, plan: &Plan) -> Vec<StepFailure> {
        let failure = |(position, rounds): (&usize, &StepRounds)| {
            let step = plan.steps.get(*position)?;
            let (_, last) = rounds.failed.back().max(rounds.cut_short.back())?;
            let failed = rounds.failed.len() + rounds.cut_short.len();
            let message = match rounds.failed.len() + rounds.completed.len() {
                1 => last.clone(),
                all => format!("{failed} of {all} rounds did not complete; of the last of them: {last}"),
            };
            let instrument = step.action.instrument()?.into();
            Some(StepFailure { instrument, step: step.name.clone(), message })
        };
        let of_setting = |(position, message): (&usize, &String)| {
            let step = plan.steps.get(*position)?;
            let instrument = step.action.instrument().unwrap_or_default().into();
            Some(StepFailure { instrument, step: step.name.clone(), message: message.clone() })
        };
        self.kept
            .steps
            .iter()
            .filter_map(failure)
            .chain(self.failed_settings.iter().filter_map(of_setting))
            .collect()
    }
}

/// The place where the history of a continuous inquiry is currently held.
pub(crate) enum HistoryLocation {
    /// The history is held in memory until the next finding.
    Here(Box<History>),
    /// The history is in use by the finding that is being computed. The variant holds the rounds that were
    /// recorded in the meantime.
    Drawing(Vec<Round>),
    /// The history is only in the journal, and is read from there when needed.
    Stored,
}

impl HistoryLocation {
    /// Adds a recorded round. If the new rounds take too much memory, the history is dropped and later read
    /// from the journal.
    pub(crate) fn add(&mut self, added: Added) {
        let held = match (&mut *self, added) {
            (_, Added::Nothing) | (Self::Stored, _) => return,
            (_, Added::InJournal) => usize::MAX,
            (Self::Here(history), Added::Round(round)) => {
                history.push(*round);
                history.kept.bytes_at_rest.saturating_sub(history.kept_with)
            }
            (Self::Drawing(meanwhile), Added::Round(round)) => {
                meanwhile.push(*round);
                meanwhile.iter().map(Round::memory).sum()
            }
        };
        if held > MAX_HELD {
            *self = Self::Stored;
        }
    }
}

/// Returns whether the readings of a step are used in the finding.
pub(crate) fn counts(step: &PlannedStep) -> bool {
    matches!(step.action, Action::Observe { counts: true, .. })
}

/// Returns whether later measurements rely on a step whose own readings are not used in the finding.
pub(crate) fn only_sets(plan: &Plan, step: &PlannedStep) -> bool {
    !counts(step) && plan.sets_device(step)
}
