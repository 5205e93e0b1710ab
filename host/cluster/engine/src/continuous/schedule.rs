//! Keeps the repeated steps of an inquiry in the order in which their next rounds begin.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use inquisitor_journal::rounds::{Due, Rounds};
use inquisitor_sources::keeps_listening;
use inquisitor_values::{TimeSpan, Timestamp};

use crate::error::EngineError;
use crate::run::{Progress, Run};

/// The longest time between two looks at the sleeping steps. The system clock may be adjusted while a timer runs,
/// which changes when the next round is due.
const MAX_SLEEP: TimeSpan = TimeSpan::from_secs(30);

/// Each repeated step is sleeping, ready, or running a round.
pub(super) struct Schedule<'a> {
    run: &'a Run<'a>,
    rounds: BTreeMap<usize, Rounds>,
    /// The steps whose next round was not due at the last look.
    sleeping: Vec<usize>,
    /// The steps whose next round is due, starting with the step that has waited longest. This order gives every step
    /// its turn, even if there are too few workers.
    pub(super) ready: VecDeque<usize>,
    /// These steps listen for messages between rounds, but nothing has been listening since the inquiry last ran. So
    /// their next round starts at once instead of at its scheduled time.
    hurried: BTreeSet<usize>,
    last_look: Timestamp,
    next_look: Timestamp,
}

impl<'a> Schedule<'a> {
    pub(super) fn new(run: &'a Run<'a>, progress: &Progress) -> Self {
        let plan = &run.inquiry.plan;
        let now = run.clock.now();
        let mut schedule = Self {
            run,
            rounds: BTreeMap::new(),
            sleeping: Vec::new(),
            ready: VecDeque::new(),
            hurried: BTreeSet::new(),
            last_look: now,
            next_look: now,
        };
        // The site runs the rounds of its watches.
        for (position, step) in plan.steps.iter().enumerate().filter(|_| plan.site.is_none()) {
            let Some(interval) = plan.probe_interval(step) else { continue };
            let mut rounds = Rounds { anchor: run.inquiry.submitted, interval };
            // A step without a record is still to run its first round.
            if progress.done.contains_key(&position) {
                schedule.sleeping.push(position);
                if keeps_listening(plan, step) {
                    schedule.hurried.insert(position);
                }
                if plan.only_reads_pushed_rows(step) {
                    rounds.renumber(progress.of_step(position).round.saturating_add(1), now);
                }
            }
            schedule.rounds.insert(position, rounds);
        }
        schedule
    }

    /// Returns when the next round of a step is due.
    pub(super) fn due(&self, position: usize, progress: &Progress, now: Timestamp) -> Due {
        let so_far = progress.of_step(position);
        match self.rounds[&position].due(so_far.round, so_far.ended, now) {
            Due::At(_) if self.hurried.contains(&position) => Due::Now(so_far.round + 1),
            due => due,
        }
    }

    /// Notes that a round begins, and returns the time at which the round after it is due.
    pub(super) fn begin(&mut self, position: usize, round: u32) -> Timestamp {
        self.hurried.remove(&position);
        self.rounds[&position].start(round.saturating_add(1))
    }

    /// Lets a step sleep until its next round. Does nothing for a step that runs once.
    pub(super) fn sleep(&mut self, position: usize, progress: &Progress, now: Timestamp) {
        if !self.rounds.contains_key(&position) {
            return;
        }
        self.sleeping.push(position);
        self.next_look = match self.due(position, progress, now) {
            Due::At(at) => self.next_look.min(at),
            Due::Now(_) => now,
        };
    }

    /// Returns how long no sleeping step becomes due.
    pub(super) fn pause(&self, now: Timestamp) -> TimeSpan {
        if now < self.last_look { TimeSpan::ZERO } else { self.next_look.since(now) }
    }

    /// Makes the steps ready whose rounds are due. Returns whether a step that only reads pushed rows was due and had
    /// none. Such a step sleeps on.
    pub(super) async fn look(&mut self, progress: &Progress, now: Timestamp) -> Result<bool, EngineError> {
        if self.pause(now) > TimeSpan::ZERO {
            return Ok(false);
        }
        let Run { journal, inquiry, .. } = *self.run;
        let mut with_rows = BTreeSet::new();
        if inquiry.plan.pushed_source().is_some() {
            with_rows = journal.steps_with_rows(&inquiry.id).await?;
        }
        self.last_look = now;
        self.next_look = now + MAX_SLEEP;
        let mut sleeping = std::mem::take(&mut self.sleeping);
        sleeping.sort_by_cached_key(|position| (progress.of_step(*position).ended, *position));
        let mut is_any_idle = false;
        for position in sleeping {
            if matches!(self.due(position, progress, now), Due::Now(_)) {
                let so_far = progress.of_step(position);
                let is_idle = progress.is_idle(&inquiry.plan, position, &with_rows);
                if !is_idle {
                    self.ready.push_back(position);
                    continue;
                }
                is_any_idle = true;
                self.rounds.entry(position).and_modify(|rounds| rounds.renumber(so_far.round, now));
            }
            self.sleep(position, progress, now);
        }
        Ok(is_any_idle)
    }
}
