//! Evaluates the requirements incrementally from the latest rounds, to detect whether a full finding must be
//! computed.
//!
//! A lookout makes no decisions. When it sees a change, or a round that it cannot handle incrementally, the
//! driver computes the finding from the whole history. Alarms and summaries are therefore the same with and
//! without a lookout.

use std::borrow::Borrow;
use std::collections::HashSet;
use std::sync::atomic::AtomicBool;

use inquisitor_findings::alarm::{Transition, Watch};
use inquisitor_findings::finding::{Decision, Finding, RequirementFinding, Silence, State, Verdict};
use inquisitor_findings::reading::Observed;
use inquisitor_findings::{Advanced, Carryover, Clock, advance};
use inquisitor_manifest::plan::Plan;
use inquisitor_values::{TimeSpan, Timestamp};

/// The maximum total memory, in bytes, of the rounds that a lookout accepts. More rounds could make the
/// history drop rounds that its summary does not cover yet.
const MAX_MEMORY: usize = super::MAX_KEPT / 4;

/// The parts of a finding that are compared to detect a change: the decision and the state of each subject,
/// and the names of the silent instruments.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Outlook(Vec<(Decision, Option<State>)>, Vec<String>);

impl Outlook {
    pub(crate) fn of(requirements: &[RequirementFinding], silent: &[Silence]) -> Self {
        let subjects = requirements.iter().flat_map(|asked| &asked.subjects);
        let subjects = subjects.map(|one| (one.decision, one.present.map(|present| present.state)));
        Self(subjects.collect(), silent.iter().map(|one| one.instrument.clone()).collect())
    }
}

pub(super) struct Lookout {
    /// The time at which this lookout expires, because the history's own summary must then be advanced.
    pub(super) until: Timestamp,
    outlook: Outlook,
    /// The lookout's own summary. Unlike the history's summary, it advances at every check.
    summary: Carryover,
    rounds: Vec<Observed>,
    /// The total memory of all rounds that the lookout has accepted, in bytes.
    memory: usize,
}

impl Lookout {
    /// Creates a lookout from a finding and the `summary` that was computed with it. Returns `None` if
    /// changes cannot be detected incrementally, so that a full finding is always needed.
    pub(super) fn new(
        plan: &Plan,
        finding: &Finding,
        summary: Carryover,
        history: &[Observed],
        until: Timestamp,
    ) -> Option<Self> {
        let rounds = needed(plan, &summary, history.iter().collect());
        let memory = rounds.iter().map(|one| one.observation.memory()).sum();
        let is_complete =
            summary.behind.is_empty() && summary.recoverable.is_empty() && !summary.has_wrong_clock();
        let has_answer = !plan.requirements.is_empty() || finding.verdict == Verdict::Measured;
        (plan.belief.is_none() && is_complete && has_answer && memory <= MAX_MEMORY).then(|| Self {
            until,
            outlook: Outlook::of(&finding.requirements, &finding.silent),
            rounds: rounds.into_iter().cloned().collect(),
            summary,
            memory,
        })
    }

    pub(super) fn readings(&self) -> usize {
        self.rounds.iter().map(|round| round.observation.len()).sum()
    }

    /// Adds a round and returns true. Returns false instead if the accepted rounds would exceed
    /// [`MAX_MEMORY`], or if the round has a reading from a time that the summary already covers.
    pub(super) fn takes(&mut self, round: &Observed) -> bool {
        self.memory += round.observation.memory();
        let fits = self.memory <= MAX_MEMORY && round.times().all(|time| Some(time) > self.summary.settled());
        self.rounds.extend(fits.then(|| round.clone()));
        fits
    }

    /// Evaluates the latest rounds and returns the new readings of open alarms. Returns `None` if anything
    /// else has changed.
    pub(super) fn advance(
        &mut self,
        plan: &Plan,
        clock: Clock,
        watch: Option<Watch>,
        stop: &AtomicBool,
    ) -> Option<Vec<Transition>> {
        if self.rounds.iter().flat_map(Observed::times).any(|time| time > clock.now) {
            return None;
        }
        self.summary.watch = watch;
        let Advanced { requirements, silent, mut next } =
            advance(stop, plan, &self.rounds, Some(clock), &self.summary);
        let transitions = std::mem::take(&mut next.transitions);
        self.rounds = needed(plan, &next, std::mem::take(&mut self.rounds));
        self.summary = next;
        let is_same = Outlook::of(&requirements, &silent) == self.outlook;
        (is_same && transitions.iter().all(|one| matches!(one, Transition::GoOn(..)))).then_some(transitions)
    }
}

/// Returns the rounds that are still needed:
/// - the rounds that the summary does not cover,
/// - the earlier rounds that axioms compare them with,
/// - each step's last round before all of these.
fn needed<R: Borrow<Observed>>(plan: &Plan, summary: &Carryover, mut rounds: Vec<R>) -> Vec<R> {
    let lead = if plan.falsification.axioms.is_empty() { TimeSpan::ZERO } else { plan.settling() };
    let from = summary.settled().map(|settled| settled - lead);
    let mut steps = HashSet::new();
    let all = rounds.iter().rev().map(Borrow::borrow);
    let mut keeps = Vec::from_iter(all.map(|one: &Observed| {
        one.times().max().is_some_and(|last| Some(last) > from || steps.insert(&one.step))
    }));
    rounds.retain(|_| keeps.pop().unwrap_or(true));
    rounds
}
