//! Computes findings from a history, and advances the history's summaries. Computing a finding may take seconds,
//! so do not do it on an async thread.

use std::borrow::Cow;
use std::sync::atomic::AtomicBool;

use inquisitor_alarms::{Conditions, Outcome, Status, Summary, without_repeats};
use inquisitor_decision::{Carryover, Clock, conclude_running, conclude_unless, summarize};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::{Pause, Transition, Watch, mark_pauses};
use inquisitor_model::finding::{Finding, Verdict};
use inquisitor_report::word;
use inquisitor_values::{TimeSpan, Timestamp};
use tokio::time::Instant;

use super::{History, LastFinding};
use crate::basis::RoundsBasis;
use crate::clock::ClockStep;

/// The number of steps of the host's clock that the findings of one inquiry mention.
const MAX_CLOCK_STEPS: usize = 8;

/// The time and circumstances for which a finding is computed.
#[derive(Default)]
pub(crate) struct Occasion {
    /// The current time.
    pub(crate) now: Timestamp,
    /// The same moment on the clock that is never set. Only the driver of a running inquiry gives it.
    pub(crate) instant: Option<Instant>,
    /// The last time that this host's clock was set.
    pub(crate) last_step: Option<ClockStep>,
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

/// The moment at which a successor takes over.
pub(super) struct Handover<'a> {
    pub(super) before: &'a Plan,
    pub(super) after: &'a Plan,
    pub(super) at: Timestamp,
    /// Whether the successor continues the verdict, instead of starting a new one.
    pub(super) keeps_verdict: bool,
}

impl Occasion {
    /// Returns the inputs for advancing `summary` on this occasion. `unread` has the losses.
    fn conditions<'a>(
        &'a self,
        summary: &Summary,
        judged_at: Option<Instant>,
        unread: &'a Carryover,
    ) -> Conditions<'a> {
        let elapsed = self.elapsed_since(summary, judged_at);
        Conditions { now: self.now, elapsed, watch: self.watch.as_ref(), unread }
    }

    /// Returns the time since the judge made `summary`, if the calendar does not tell it. `judged_at` is known if this
    /// process made the summary.
    fn elapsed_since(&self, summary: &Summary, judged_at: Option<Instant>) -> Option<TimeSpan> {
        if let Some((now, then)) = self.instant.zip(judged_at) {
            return Some(now.duration_since(then).into());
        }
        let step = self.last_step?;
        // After a step back, the calendar shows some times twice. A summary of such a time may be from after the step.
        let may_be_later = (step.to..=self.now).contains(&summary.time());
        let is_since_summary = summary.time() <= step.from && !may_be_later;
        if is_since_summary { Some(step.from.since(summary.time()) + self.now.since(step.to)) } else { None }
    }
}

impl History {
    /// Computes the final finding. Returns `None` if `stop` was set.
    pub(crate) fn conclude(&mut self, plan: &Plan, occasion: Occasion, stop: &AtomicBool) -> Option<Finding> {
        self.note_unread(plan, &occasion.behind);
        Some(self.draw(plan, occasion, None, stop)?.0)
    }

    fn note_unread(&mut self, plan: &Plan, behind: &[usize]) {
        self.note_unjudged(plan, behind);
        self.memory.recoverable = self.recoverable();
    }

    /// Lets the judge see the new rounds, and returns the present states. The alarm transitions are added to
    /// `self.transitions`. Returns `None` if `stop` was set.
    fn advance_judge(&mut self, plan: &Plan, occasion: &Occasion, stop: &AtomicBool) -> Option<Status> {
        self.note_unread(plan, &occasion.behind);
        let since = self.since?;
        let judge = self.judge.get_or_insert_with(|| Summary::new(since, &self.memory));
        let conditions = occasion.conditions(judge, self.judged_at, &self.memory);
        let Outcome { status, transitions, clock_set, has_running_delay, has_late_values } =
            judge.advance(plan, &self.kept.by_step(), conditions, stop)?;
        self.has_running_delay = has_running_delay;
        if has_late_values {
            self.last_finding = None;
        }

        // The next driver could not work out such an event from the rounds alone.
        let opens_or_closes = transitions.iter().any(|one| !matches!(one, Transition::GoOn(..)));
        self.has_judge_news |= opens_or_closes;
        if let Some(set) = clock_set {
            let steps = &mut self.memory.clock_steps;
            steps.push(set);
            steps.drain(..steps.len().saturating_sub(MAX_CLOCK_STEPS));
            self.is_news = true;
            self.last_finding = None;
        }
        self.judged_at = occasion.instant;
        for transition in &transitions {
            if let Transition::Open(incident) = transition {
                self.alarm_rounds.extend(self.kept.rounds_that_raised(plan, incident));
            }
        }
        self.transitions.extend(transitions);
        Some(status)
    }

    /// Computes the finding, together with a new summary that the caller may adopt in place of the current
    /// one. `status` has the present states of a running inquiry.
    fn draw(
        &mut self,
        plan: &Plan,
        occasion: Occasion,
        status: Option<&Status>,
        stop: &AtomicBool,
    ) -> Option<(Finding, Carryover)> {
        let Occasion { now, has_ended, pauses, .. } = occasion;
        let failures = self.failures(plan);
        let clock = self.since.map(|since| Clock { since, now, has_ended });
        let (mut draft, next) = self.kept.with_observed(&self.uncounted, |all| {
            let observed = if clock.is_some() { without_repeats(plan, all) } else { Cow::Borrowed(all) };
            conclude_unless(stop, plan, &observed, &failures, clock, &self.memory)
        })?;
        if let Some(status) = status {
            status.show_in(&mut draft);
        }
        let mut finding = word(draft);
        mark_pauses(&mut finding, &pauses);
        self.basis = clock.filter(|_| has_ended).map(|clock| RoundsBasis {
            rounds: self.kept.listed(),
            failures,
            clock,
            summary: self.memory.clone().into(),
            counts_repeats_once: true,
            pauses,
        });
        Some((finding, next))
    }

    /// Like [`Self::conclude`], but for the driver of a continuous inquiry. It also advances the judge, and
    /// replaces the summary of forgotten rounds when that is due. Even if it returns `None`, the caller must commit
    /// `self.transitions`.
    pub(crate) fn update(&mut self, plan: &Plan, occasion: Occasion, stop: &AtomicBool) -> Option<Finding> {
        let now = occasion.now;
        let since = self.since?;
        let status = self.advance_judge(plan, &occasion, stop)?;
        let (finding, next) = self.draw(plan, occasion, Some(&status), stop)?;
        // Replace the summary before the new one reaches further by more than a third of the time span of the
        // kept rounds. If steps have different intervals, the shortest span of any step is used.
        //
        // A third is large enough to keep journal writes rare, and small enough that every round is
        // summarized before the history drops it. In a short history, a larger fraction might never be
        // reached.
        let oldest = self
            .kept
            .steps
            .values()
            .filter_map(|step| step.completed.iter().map(|one| one.observed.time).min());
        // These differences are signed, because they are negative after the clock was set back.
        let signed =
            |later: Timestamp, earlier: Timestamp| later.as_nanos().saturating_sub(earlier.as_nanos());
        let third = signed(now, oldest.max().unwrap_or(since)) / 3;
        // Measure how far the new summary reaches beyond the end of the current summary. The oldest round is
        // not a good reference, because its time jumps to the present when a silent instrument comes back.
        let more = signed(next.settled().unwrap_or(since), self.memory.settled().unwrap_or(since));
        let is_judged = !plan.requirements.is_empty() || plan.belief.is_some();
        // A summary that has noted late readings is adopted at once, so that a refill can begin. Further late readings
        // wait for that refill, because it is in vain if the summary changes.
        let begins_refill = self.memory.late_readings() == 0 && next.late_readings() > 0;
        // A summary that is half due is replaced now, which saves a further finding for that alone.
        let is_due = more > third / 2 || self.has_old_summary() || begins_refill;
        if is_due {
            self.rounds_since_summary.clear();
        }
        if is_judged && is_due {
            self.memory = next;
            self.is_news = true;
        }

        // The judge follows only requirements, and only the data that were read.
        let has_answer = !plan.requirements.is_empty() || finding.verdict == Verdict::Measured;
        let has_read_all = self.memory.behind.is_empty() && self.memory.recoverable.is_empty();
        self.last_finding = None;
        if plan.belief.is_none() && has_answer && has_read_all {
            let until_due = if is_due { third } else { third - more };
            let mut until = Timestamp::from_nanos(now.as_nanos().saturating_add(until_due));
            if self.is_short {
                // It drops only summarized rounds, so its summary is due after a number of rounds, and not at a time.
                until = Timestamp::MAX;
            }
            self.last_finding = Some(LastFinding { status, until, memory_since: 0 });
        }
        Some(finding)
    }

    /// Lets the summary note the readings that came too late for it. The driver does that in [`Self::update`].
    pub(crate) fn note_late_readings(&mut self, plan: &Plan, now: Timestamp) {
        let Some(since) = self.since.filter(|_| self.memory.has_courses()) else { return };
        let clock = Clock { since, now, has_ended: false };
        let next = self.kept.with_observed(&[], |all| summarize(plan, all, clock, &self.memory));
        if next.late_readings() > self.memory.late_readings() {
            self.memory = next;
        }
    }

    /// Returns whether the last finding stays valid at `now`, unless the judge sees a change.
    pub(crate) fn has_valid_finding(&self, now: Timestamp) -> bool {
        self.last_finding.as_ref().is_some_and(|last| now < last.until)
    }

    /// Returns whether calling [`Self::is_unchanged`] directly is faster than moving the call to another
    /// thread.
    pub(crate) fn is_quick_to_judge(&self, plan: &Plan) -> bool {
        /// The memory of a few thousand readings. The judge usually reads only the latest few hundred of them.
        const FEW: usize = 2 << 20;
        let has_formulas = !plan.derived.is_empty()
            || plan.falsification.axioms.iter().any(|axiom| axiom.quantity().is_none());

        let rules = (plan.requirements.len() + plan.falsification.axioms.len()).max(1);
        !has_formulas && self.kept.bytes_in_use.saturating_mul(rules) <= FEW
    }

    /// Advances the judge, and returns whether the decisions and the states are those of the last finding. The
    /// caller must commit `self.transitions`.
    pub(crate) fn is_unchanged(&mut self, plan: &Plan, occasion: &Occasion, stop: &AtomicBool) -> bool {
        let status = self.advance_judge(plan, occasion, stop);
        self.last_finding.take_if(|last| status.is_none_or(|status| !status.shows_the_same_as(&last.status)));
        self.last_finding.is_some()
    }

    /// Returns the initial summaries for a successor inquiry.
    pub(super) fn hand_over(mut self, handover: &Handover<'_>, occasion: &Occasion) -> (Carryover, Summary) {
        let Handover { before, after, at, keeps_verdict } = *handover;
        let since = self.since.unwrap_or(at);

        let judge = self.judge.unwrap_or_else(|| Summary::new(since, &self.memory));
        let conditions = occasion.conditions(&judge, None, &self.memory);
        let judge = judge.handed_over((before, after), at, &self.kept.by_step(), conditions);
        // Set the clock ahead by the plan's settling time, so that the summary covers all readings up to the
        // takeover.
        let clock = Clock { since, now: at + before.settling(), has_ended: false };
        if keeps_verdict {
            // Only a whole finding brings the belief up to date.
            let (_, memory) = self.kept.with_observed(&[], |all| {
                conclude_running(before, &without_repeats(before, all), &[], clock, &self.memory)
            });
            return (memory.continued(before, after, since, at), judge);
        }
        let memory = self.kept.with_observed(&[], |all| summarize(before, all, clock, &self.memory));
        (memory.handed_over(before, after), judge)
    }
}
