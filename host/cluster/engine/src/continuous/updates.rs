//! Decides when the finding of a continuous inquiry is recomputed, and runs one update at a time.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::events::Event;
use inquisitor_manifest::plan::Plan;
use inquisitor_model::finding::{State, SubjectState};
use inquisitor_values::{SubjectName, TimeSpan};
use tokio_util::sync::CancellationToken;

use super::present::Readers;
use super::refills::Refills;
use crate::conclude::{Concluder, Notices, Update, UpdateOutcome, Updated};
use crate::error::EngineError;
use crate::history::HistoryLocation;
use crate::history::load::keep_history;
use crate::run::{Progress, Run};
use crate::signals::Stop;

/// The shortest time between two findings of one inquiry. It is a little less than a second, so that the updates of
/// an inquiry that is read every second catch up with its rounds, and do not trail them by a fixed delay.
const MIN_UPDATE: Duration = Duration::from_millis(900);

/// How long an update waits after a round, for the other rounds of the same commit. Instruments that were read
/// together are then judged together.
const SAME_COMMIT: Duration = Duration::from_millis(100);

/// Limits the share of time that updates take. The next update starts no sooner than this factor times the
/// time for which the last update has worked. This prevents a long history from keeping a processor busy.
const UPDATE_SHARE: u32 = 20;
/// The factor that replaces [`UPDATE_SHARE`] while most updates only check the latest rounds and compute no
/// finding.
const LOOK_SHARE: u32 = 4;

/// After this many probe intervals without a recorded round, the finding is recomputed anyway, so that it
/// shows that the instruments are silent.
const QUIET_INTERVALS: u64 = 4;

/// The longest time between two updates while the delay of an alarm is running. The end of the delay is not computed
/// ahead, because a person can change it with a pause.
const DELAY_CHECK: Duration = Duration::from_secs(15);

type Drawing<'a> =
    Pin<Box<dyn Future<Output = Result<Result<UpdateOutcome, Stop>, EngineError>> + Send + 'a>>;

/// Schedules the recomputation of an inquiry's finding.
pub(super) struct Updates<'a> {
    run: &'a Run<'a>,
    pub(super) concluder: &'a Concluder,
    notices: &'a Notices<'a>,
    plan: Arc<Plan>,
    /// For each step, the number of rounds that no finding has included yet.
    unseen: BTreeMap<usize, u32>,
    /// The most rounds of a step that may wait for a finding. This is half of the rounds that the history
    /// keeps. So each round is evaluated and added to the summary of dropped rounds before the history drops
    /// it.
    max_unseen: u32,
    /// Whether it is too early for a finding. An early finding would report instruments as silent although
    /// they have not been called yet.
    pub(super) is_early: bool,
    drawing: Option<Drawing<'a>>,
    refills: Refills<'a>,
    readers: Readers,
    /// Whether the running update computes a finding for `readers`.
    is_for_readers: bool,
    /// Whether the next update is needed although no round may have been recorded.
    is_wanted: bool,
    /// Cancelled when the finding that is being computed is not needed any more.
    stop: CancellationToken,
    begun: tokio::time::Instant,
    next: tokio::time::Instant,
    /// The longest time between two findings.
    longest_wait: Duration,
    /// Whether the delay of an alarm may be running.
    has_running_delay: bool,
    /// The finding that was stored last.
    last: Option<Arc<Updated>>,
    /// The state that each pair of requirement and subject had in the last finding.
    states: BTreeMap<(String, SubjectName), State>,
}

impl<'a> Updates<'a> {
    pub(super) fn new(
        run: &'a Run<'a>,
        concluder: &'a Concluder,
        notices: &'a Notices<'a>,
        readers: Readers,
    ) -> Self {
        let plan = Arc::new(run.inquiry.plan.clone());
        let now = tokio::time::Instant::now();
        let shortest =
            plan.steps.iter().filter_map(|step| plan.probe_interval(step)).min().unwrap_or(TimeSpan::ZERO);
        let states = run.inquiry.interim.iter().flat_map(|interim| interim.finding.states());
        let longest_wait = Duration::from(shortest * QUIET_INTERVALS);
        concluder.vitals.expect(&run.inquiry.id, Some(now + longest_wait));
        Self {
            states: states.map(|one| ((one.requirement, one.subject), one.present.state)).collect(),
            longest_wait,
            // Only the first update shows what an earlier driver has left.
            has_running_delay: !plan.requirements.is_empty(),
            unseen: BTreeMap::new(),
            max_unseen: (plan.execution.history / 2).max(1),
            is_early: true,
            last: None,
            drawing: None,
            refills: Refills::new(concluder, run.inquiry),
            readers,
            is_for_readers: false,
            // Only a judgement shows that a failure is over.
            is_wanted: concluder.vitals.has_failed(&run.inquiry.id),
            stop: CancellationToken::new(),
            begun: now,
            next: now + MIN_UPDATE,
            run,
            concluder,
            notices,
            plan,
        }
    }

    /// Notes that a round of this step was recorded.
    pub(super) fn note(&mut self, position: usize) {
        if self.unseen.is_empty() {
            self.next = self.next.max(tokio::time::Instant::now() + SAME_COMMIT);
        }
        *self.unseen.entry(position).or_default() += 1;
    }

    /// Notes that a step had no rows when its round was due. The judge must still see whether a silence has begun.
    pub(super) fn note_idle(&mut self) {
        self.is_wanted = true;
    }

    /// Returns whether a finding must be computed before this step is observed again.
    pub(super) fn must_precede(&self, position: usize) -> bool {
        self.unseen.get(&position).is_some_and(|unseen| *unseen >= self.max_unseen)
    }

    /// Starts computing the finding if it is due.
    pub(super) fn begin(&mut self, progress: &mut Progress) {
        if self.is_early {
            self.readers.dismiss();
        }
        let now = tokio::time::Instant::now();
        if self.possible().is_none_or(|possible| now < possible) {
            return;
        }
        let history = match std::mem::replace(&mut progress.history, HistoryLocation::Drawing(Vec::new())) {
            HistoryLocation::Here(history) => Some(history),
            HistoryLocation::Drawing(_) | HistoryLocation::Stored => None,
        };
        self.unseen.clear();
        self.is_wanted = false;
        self.begun = now;
        self.is_for_readers = self.readers.are_waiting();
        let update = Update {
            history,
            last: self.last.clone(),
            refill: self.refills.finished.take(),
            wants_present: self.is_for_readers,
        };
        let update =
            Box::pin(self.concluder.update(self.run.inquiry, self.plan.clone(), update, self.stop.clone()));
        let notices = self.notices;
        self.drawing = Some(Box::pin(async move {
            let outcome = update.await?;
            if let Ok(UpdateOutcome { updated: Some(updated), .. }) = &outcome {
                notices.queue(Some((updated.verdict, updated.at))).await?;
            }
            Ok(outcome)
        }));
    }

    /// Waits until the running update is committed or abandoned, emits its events, and takes the history
    /// back. Also returns when a refill ends or a reader asks. Returns `Some` with the reason if the inquiry has to end.
    pub(super) async fn drawn(&mut self, progress: &mut Progress) -> Result<Option<Stop>, EngineError> {
        let run = self.run;
        let update = async {
            match &mut self.drawing {
                Some(drawing) => drawing.await,
                None => std::future::pending().await,
            }
        };
        let drawn = tokio::select! {
            drawn = update => drawn,
            () = self.refills.ended() => {
                self.is_wanted = true;
                return Ok(None);
            }
            () = self.readers.accept() => return Ok(None),
        };
        self.drawing = None;

        let UpdateOutcome { history, updated, present, took } = match drawn? {
            Ok(drawn) => drawn,
            Err(stop) => return Ok(Some(stop)),
        };
        self.readers.expire(updated.is_some());
        match present {
            Some(present) => self.readers.answer(present, took),
            None if self.is_for_readers => self.readers.dismiss(),
            None => {}
        }
        // If the next update will probably only check the latest rounds, use the smaller factor for the
        // delay, even if this update was slow.
        let looks = history.as_ref().is_some_and(|history| history.has_valid_finding(run.clock.now()));
        let share = if looks { LOOK_SHARE } else { UPDATE_SHARE };
        self.next = self.begun + MIN_UPDATE.max(took.saturating_mul(share));
        self.concluder.vitals.note_judged(&run.inquiry.id);
        self.concluder.vitals.expect(&run.inquiry.id, Some(self.next.max(self.begun + self.longest_wait)));
        if let Some(updated) = updated {
            let verdict = updated.verdict;
            self.announce(updated.states.clone());
            self.last = Some(updated);
            run.emit(Event::Updated { verdict });
        }
        let meanwhile = std::mem::replace(&mut progress.history, HistoryLocation::Stored);
        let Some(mut history) = history else { return Ok(None) };
        run.summaries.lock().add(history.news());
        self.has_running_delay = history.has_running_delay;
        self.refills.begin(&history);
        if let HistoryLocation::Drawing(meanwhile) = meanwhile {
            history.catch_up(meanwhile);
            progress.history = keep_history(run.executor.retained_memory(), run.inquiry, history);
        }
        Ok(None)
    }

    /// Emits an event for each subject whose state has changed.
    fn announce(&mut self, states: Vec<SubjectState>) {
        for one in states {
            let state = one.present.state;
            if self.states.insert((one.requirement.clone(), one.subject.clone()), state) != Some(state) {
                self.run.emit(Event::StateChanged(one));
            }
        }
    }

    /// Stops the running update, which owns the history. If `needs_history` is true, waits for the update to
    /// end and moves the history back into `progress`.
    pub(super) async fn finish(
        mut self,
        progress: &mut Progress,
        needs_history: bool,
    ) -> Result<(), EngineError> {
        self.stop.cancel();
        while needs_history && self.drawing.is_some() {
            self.drawn(progress).await?;
        }
        // The final finding must not depend on the host's memory.
        if matches!(&progress.history, HistoryLocation::Here(history) if history.is_short) {
            progress.history = HistoryLocation::Stored;
        }
        Ok(())
    }

    /// Returns when the next finding may be computed, or `None` if it is too early or an update is running.
    /// The finding is due at once if a reader waits for it, or if so many rounds are waiting that further rounds would
    /// soon be blocked.
    pub(super) fn possible(&self) -> Option<tokio::time::Instant> {
        let is_urgent = self.readers.are_waiting()
            || self.unseen.values().any(|unseen| *unseen >= self.max_unseen.div_ceil(2));
        (!self.is_early && self.drawing.is_none()).then(|| {
            match (is_urgent, self.unseen.is_empty() && !self.is_wanted) {
                (true, _) => self.begun,
                (false, false) => self.next,
                (false, true) if self.has_running_delay => {
                    self.next.max(self.begun + self.longest_wait.min(DELAY_CHECK))
                }
                (false, true) => self.next.max(self.begun + self.longest_wait),
            }
        })
    }
}
