//! Computes findings from a history, and advances the history's summary of older rounds. Computing a finding
//! may take seconds, so do not do it on an async thread.

use std::collections::BTreeMap;
use std::sync::atomic::AtomicBool;

use inquisitor_findings::alarm::{Pause, Watch, mark_pauses};
use inquisitor_findings::finding::Finding;
use inquisitor_findings::{Carryover, Clock, conclude_running, conclude_unless};
use inquisitor_manifest::plan::Plan;
use inquisitor_report::word;
use inquisitor_values::Timestamp;

use super::History;
use super::lookout::Lookout;
use crate::basis::{JudgedRound, RoundsBasis};

/// The time and circumstances for which a finding is computed.
#[derive(Default)]
pub(crate) struct Occasion {
    /// The current time.
    pub(crate) now: Timestamp,
    /// Whether this is the inquiry's final finding.
    pub(crate) has_ended: bool,
    /// The positions of the steps that have not yet read all rows that reached the host. See
    /// [`super::load::behind`].
    pub(crate) behind: Vec<usize>,
    /// The current state of the alarms, or `None` if this finding does not open or close alarms.
    pub(crate) watch: Option<Watch>,
    /// The pauses that the finding shows.
    pub(crate) pauses: Vec<Pause>,
}

impl History {
    /// Computes the finding. Returns `None` if `stop` was set.
    pub(crate) fn conclude(&mut self, plan: &Plan, occasion: Occasion, stop: &AtomicBool) -> Option<Finding> {
        Some(self.draw(plan, occasion, stop)?.0)
    }

    /// Computes the finding, together with a new summary that the caller may adopt in place of the current
    /// one.
    fn draw(&mut self, plan: &Plan, occasion: Occasion, stop: &AtomicBool) -> Option<(Finding, Carryover)> {
        let Occasion { now, has_ended, behind, watch, pauses } = occasion;
        self.note_unjudged(plan, &behind);
        let failures = self.failures(plan);
        self.memory.recoverable = self.recoverable();
        self.memory.watch = watch;
        let clock = self.since.map(|since| Clock { since, now, has_ended });
        let (draft, next) =
            conclude_unless(stop, plan, self.observed.make_contiguous(), &failures, clock, &self.memory)?;
        let mut finding = word(draft);
        mark_pauses(&mut finding, &pauses);
        self.basis = clock.filter(|_| has_ended).map(|clock| {
            let judged = self.rounds.iter().zip(&self.observed);
            let rounds =
                judged.map(|(&(step, round), one)| JudgedRound { step, round, time: one.time }).collect();
            RoundsBasis { rounds, failures, clock, summary: self.memory.clone().into(), pauses }
        });
        Some((finding, next))
    }

    /// Like [`Self::conclude`], but for the driver of a continuous inquiry. It also stores the alarm
    /// transitions in `self.transitions`, and replaces the summary of forgotten rounds when that is due.
    pub(crate) fn update(&mut self, plan: &Plan, occasion: Occasion, stop: &AtomicBool) -> Option<Finding> {
        let now = occasion.now;
        let since = self.since?;
        let (finding, mut next) = self.draw(plan, occasion, stop)?;
        self.transitions = std::mem::take(&mut next.transitions);
        // Replace the summary when the new one reaches further by more than a third of the time span of the
        // kept rounds. If steps have different intervals, the shortest span of any step is used.
        //
        // A third is large enough to keep journal writes rare, and small enough that every round is
        // summarized before the history drops it. In a short history, a larger fraction might never be
        // reached.
        let mut oldest: BTreeMap<usize, Timestamp> = BTreeMap::new();
        for ((step, _), observed) in self.rounds.iter().zip(&self.observed) {
            oldest.entry(*step).and_modify(|time| *time = observed.time.min(*time)).or_insert(observed.time);
        }
        // These differences are signed, because they are negative after the clock was set back.
        let signed =
            |later: Timestamp, earlier: Timestamp| later.as_nanos().saturating_sub(earlier.as_nanos());
        let third = signed(now, oldest.into_values().max().unwrap_or(since)) / 3;
        // Measure how far the new summary reaches beyond the end of the current summary. The oldest round is
        // not a good reference, because its time jumps to the present when a silent instrument comes back.
        let more = signed(next.settled().unwrap_or(since), self.memory.settled().unwrap_or(since));
        let is_judged = !plan.requirements.is_empty() || plan.belief.is_some();
        if is_judged && more > third {
            self.memory = next.clone();
            self.is_news = true;
        }
        let until_due = if more > third { third } else { third - more };
        let due = Timestamp::from_nanos(now.as_nanos().saturating_add(until_due));
        self.lookout = Lookout::new(plan, &finding, next, self.observed.make_contiguous(), due);
        Some(finding)
    }

    /// Returns whether the history has a [`Lookout`] that is still valid at `now`. Without a lookout,
    /// [`Self::is_unchanged`] cannot give a useful answer.
    pub(crate) fn has_lookout(&self, now: Timestamp) -> bool {
        self.lookout.as_ref().is_some_and(|lookout| now < lookout.until)
    }

    /// Returns whether calling [`Self::is_unchanged`] directly is faster than moving the call to another
    /// thread.
    pub(crate) fn is_quick_to_look_at(&self, plan: &Plan) -> bool {
        const FEW: usize = 256;
        let has_formulas = !plan.derived.is_empty()
            || plan.falsification.axioms.iter().any(|axiom| axiom.quantity().is_none());
        let work = |lookout: &Lookout| {
            (lookout.readings() + plan.steps.len())
                * (plan.requirements.len() + plan.falsification.axioms.len()).max(1)
        };
        !has_formulas && self.lookout.as_ref().is_some_and(|lookout| work(lookout) <= FEW)
    }

    /// Returns whether the rounds since the last finding leave all decisions, states and alarms unchanged.
    /// Only the latest rounds are examined.
    pub(crate) fn is_unchanged(
        &mut self,
        plan: &Plan,
        now: Timestamp,
        watch: Option<Watch>,
        stop: &AtomicBool,
    ) -> bool {
        let clock = Clock { since: self.since.unwrap_or(now), now, has_ended: false };
        match self.lookout.as_mut().and_then(|lookout| lookout.advance(plan, clock, watch, stop)) {
            Some(transitions) => self.transitions = transitions,
            None => self.lookout = None,
        }
        self.lookout.is_some()
    }

    /// Returns the initial summary for a successor inquiry that took over at the time `at`.
    pub(super) fn hand_over(mut self, before: &Plan, after: &Plan, at: Timestamp) -> Carryover {
        // Set the clock ahead by the plan's settling time, so that the summary covers all readings up to the
        // takeover.
        let clock = Clock { since: self.since.unwrap_or(at), now: at + before.settling(), has_ended: false };
        conclude_running(before, self.observed.make_contiguous(), &[], clock, &self.memory)
            .1
            .handed_over(before, after)
    }
}
