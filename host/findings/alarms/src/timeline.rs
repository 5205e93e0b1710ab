//! The watch's own time. It equals the host's calendar until the host's clock is set, and then goes on without the
//! step. The difference of two such times is therefore elapsed time.

use std::collections::BTreeMap;

use inquisitor_decision::requirements::ClockSet;
use inquisitor_decision::revisions::{reads_same_probe, swapped_with};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::reading::CLOCK_TOLERANCE;
use inquisitor_values::{InstrumentId, TimeSpan, Timestamp};
use serde::{Deserialize, Serialize};

use super::rounds::{Cursors, Round, RoundsByStep};

/// The largest number of steps of the clock that are remembered. A step is forgotten once the history has no round
/// from before it.
const MAX_STEPS: usize = 8;

/// The watch's time minus the host's calendar, in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[serde(transparent)]
pub(super) struct Skew(i64);

impl Skew {
    /// Returns the skew at which the calendar time `calendar` is the watch's time `own`.
    pub(super) fn between(calendar: Timestamp, own: Timestamp) -> Self {
        Self(own.as_nanos().saturating_sub(calendar.as_nanos()))
    }

    /// Converts a time of the calendar to the watch's time.
    pub(super) fn to_own(self, calendar: Timestamp) -> Timestamp {
        Timestamp::from_nanos(calendar.as_nanos().saturating_add(self.0))
    }

    /// Converts the watch's time to a time of the calendar.
    pub(super) fn to_calendar(self, own: Timestamp) -> Timestamp {
        Timestamp::from_nanos(own.as_nanos().saturating_sub(self.0))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Timeline {
    /// The watch's time at which the watch began, before any edit.
    pub(super) began: Timestamp,
    /// The watch's time at which the inquiry began.
    pub(super) since: Timestamp,
    /// When the watch had stopped, if this inquiry has resumed it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) stopped: Option<Timestamp>,
    /// The watch's time of the judge's last call.
    pub(super) now: Timestamp,
    pub(super) skew: Skew,
    /// The latest steps of the host's clock, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    steps: Vec<ClockStep>,
    /// For each instrument that got its probe in a swap, all swaps of that probe, oldest first.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) swaps: BTreeMap<InstrumentId, Vec<Swap>>,
}

/// Where a probe was before a swap, in the watch's time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Swap {
    pub(super) earlier_place: InstrumentId,
    pub(super) from: Timestamp,
    pub(super) until: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct ClockStep {
    /// The skew before the clock was set.
    skew: Skew,
    /// For each step of the plan, the time of its last round before the clock was set.
    last_rounds: BTreeMap<String, Timestamp>,
}

impl ClockStep {
    /// Returns the index of the last round before the clock was set, if the history still has that round.
    fn last_round(&self, step: &str, rounds: &[Round]) -> Option<usize> {
        let time = self.last_rounds.get(step)?;
        rounds.iter().position(|round| round.started == *time)
    }
}

impl Timeline {
    pub(super) fn new(since: Timestamp) -> Self {
        Self {
            began: since,
            since,
            stopped: None,
            now: since,
            skew: Skew::default(),
            steps: Vec::new(),
            swaps: BTreeMap::new(),
        }
    }

    /// Returns the timeline of the inquiry that takes over at the calendar time `at`.
    pub(super) fn handed_over(&self, before: &Plan, after: &Plan, at: Timestamp) -> Self {
        let since = self.skew.to_own(at).min(self.now);
        let mut swaps = self.swaps.clone();
        swaps.retain(|id, _| reads_same_probe((before, id.as_str()), (after, id.as_str())));
        for id in after.instruments.keys() {
            if let Some(other) = swapped_with(before, after, id) {
                let mut of_probe = self.swaps.get(other).cloned().unwrap_or_default();
                let from = of_probe.last().map_or(self.began, |earlier| earlier.until);
                of_probe.push(Swap { earlier_place: other.clone(), from, until: since });
                swaps.insert(id.clone(), of_probe);
            }
        }
        Self { since, stopped: None, steps: Vec::new(), swaps, ..*self }
    }

    /// Moves on to the calendar time `now`. Returns the step if the clock was set.
    ///
    /// `elapsed` is the time since the last call, if it was measured. Otherwise the calendar bridges that time, but
    /// never backwards. `interval` is the longest time between two rounds.
    pub(super) fn advance(
        &mut self,
        now: Timestamp,
        elapsed: Option<TimeSpan>,
        interval: TimeSpan,
        rounds: &RoundsByStep<'_>,
        cursors: &Cursors,
    ) -> Option<ClockSet> {
        self.steps.retain(|before| rounds.iter().any(|(step, own)| before.last_round(step, own).is_some()));
        let by_calendar = self.skew.to_own(now);
        let expected = match elapsed {
            Some(elapsed) => self.now + elapsed,
            None => {
                let new_rounds = rounds.iter().flat_map(|(step, own)| &own[cursors.unjudged(step, own)..]);
                new_rounds
                    .map(|round| self.skew.to_own(round.started))
                    .fold(self.now.max(by_calendar), Ord::max)
            }
        };
        if expected.abs_diff(by_calendar) <= CLOCK_TOLERANCE {
            self.now = by_calendar;
            return None;
        }
        // A new round was begun after the step if its time is close to the new calendar.
        let recently = now - interval - CLOCK_TOLERANCE;
        let is_after = |round: &&Round| (recently..=now + CLOCK_TOLERANCE).contains(&round.started);
        let mut last_rounds = BTreeMap::new();
        for (step, own) in rounds {
            let after = own[cursors.unjudged(step, own)..].iter().rev().take_while(is_after).count();
            if let Some(last) = own[..own.len() - after].last() {
                last_rounds.insert((*step).to_owned(), last.started);
            }
        }
        if self.steps.len() == MAX_STEPS {
            self.steps.remove(0);
        }
        self.steps.push(ClockStep { skew: self.skew, last_rounds });
        let set = ClockSet { from: self.skew.to_calendar(expected), to: now };
        self.skew = Skew::between(now, expected);
        self.now = expected;
        Some(set)
    }

    /// Returns whether the history has rounds from before the clock was set.
    pub(super) fn has_steps(&self) -> bool {
        !self.steps.is_empty()
    }

    /// Returns the skew at which each round of a step was begun.
    pub(super) fn skews(&self, step: &str, rounds: &[Round]) -> Vec<Skew> {
        let mut skews = Vec::with_capacity(rounds.len());
        for before in &self.steps {
            if let Some(index) = before.last_round(step, rounds) {
                skews.resize(skews.len().max(index + 1), before.skew);
            }
        }
        skews.resize(rounds.len(), self.skew);
        // No round lies in the future, even if it ran on a host whose clock is ahead.
        for (skew, round) in skews.iter_mut().zip(rounds) {
            *skew = (*skew).min(Skew::between(round.started, self.now));
        }
        skews
    }
}
