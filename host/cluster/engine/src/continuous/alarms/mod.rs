//! Follows the log of a running watch with its judge, and commits the alarms.

mod replay;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use futures::FutureExt as _;
use inquisitor_alarms::{Outcome, Status};
use inquisitor_executor::Guarded;
use inquisitor_journal::lineage::LineageChange;
use inquisitor_journal::{Command, Inquiry};
use inquisitor_manifest::plan::Plan;
use inquisitor_model::alarm::Transition;
use inquisitor_resources::shares::Share;
use inquisitor_values::{Digest, TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use self::replay::LinkState;
use crate::commit::commit;
use crate::conclude::{Concluder, Question};
use crate::error::EngineError;
use crate::judge::{Judge, Moment, behind};
use crate::present_values::Row;
use crate::records::counts;
use crate::signals::past;

/// The shortest time between two calls of the judge. It is a little less than a second, so that the calls for an inquiry
/// that is read every second catch up with its rounds, and do not trail them by a fixed delay.
pub(super) const MIN_PAUSE: Duration = Duration::from_millis(900);

/// How long the judge waits after a round, for the other rounds of the same commit. Instruments that were read together
/// are then judged together.
const SAME_COMMIT: Duration = Duration::from_millis(100);

/// The next call begins no sooner than this factor times the time for which the last one has worked.
const SHARE: u32 = 4;

/// After this many probe intervals without a round, the judge is called anyway, so that it notices the silence.
const QUIET_INTERVALS: u64 = 4;

/// The longest time between two calls while the delay of an alarm is running. The end of the delay is not computed ahead,
/// because a person can change it with a pause.
const DELAY_CHECK: Duration = Duration::from_secs(15);

/// The timeout and the polling interval with which the judge waits, after an edit, for the last rounds of the predecessor.
const PREDECESSOR: (TimeSpan, Duration) = (TimeSpan::from_secs(10), Duration::from_millis(50));

/// The judge of one inquiry while that is driven. Its futures may be dropped at any moment. The next call then goes on
/// from the checkpoint, as after a crash.
pub(super) struct Alarms<'a> {
    pub(super) concluder: &'a Concluder,
    pub(super) inquiry: &'a Inquiry,
    plan: Arc<Plan>,
    /// The watch's row in the table of present values.
    pub(super) present: Arc<Row>,
    /// `None` until it is loaded, and after a call that was dropped.
    judge: tokio::sync::Mutex<Option<Judge>>,
    pace: Mutex<Pace>,
    /// Cancelled once each step has begun its first round. Before that, instruments would seem silent.
    pub(super) has_begun: CancellationToken,
    /// Cancelled before the last calls. They wait for no further block of a site.
    pub(super) is_ending: CancellationToken,
    link: Mutex<LinkState>,
    has_news: Notify,
    /// Notified when the judge begins to read the rounds so far.
    pub(super) has_room: Notify,
    /// Notified when the finding may have changed.
    pub(super) has_changed: Notify,
    /// Notified after each call of the judge.
    pub(super) has_judged: Notify,
}

/// What decides when the judge is called.
struct Pace {
    /// For each step, the number of rounds that the judge has not read.
    unseen: BTreeMap<usize, u32>,
    /// Whether a call is needed although no round may have been appended.
    is_wanted: bool,
    /// Whether the delay of an alarm may be running.
    has_running_delay: bool,
    last_call: Instant,
    earliest_call: Instant,
    /// The states of the last call.
    status: Option<Status>,
}

/// The slot and the crash guard of a long call.
type Room = Arc<(Share, Guarded)>;

/// A method of the judge that judges.
type Method = fn(&mut Judge, &Plan, &Moment, &AtomicBool) -> Option<(Outcome, Vec<(usize, u32)>)>;

/// A call whose transitions are committed.
struct Call {
    judge: Judge,
    moment: Moment,
    outcome: Outcome,
    /// How long it has worked, which leaves out any waiting.
    took: Duration,
}

/// The result of one call, for a finding.
pub(super) struct Judged {
    pub(super) question: Question,
    pub(super) status: Status,
}

impl<'a> Alarms<'a> {
    pub(super) fn new(concluder: &'a Concluder, inquiry: &'a Inquiry) -> Self {
        let now = Instant::now();
        let pace = Pace {
            unseen: BTreeMap::new(),
            // Only a judgement shows that a failure is over.
            is_wanted: concluder.vitals.has_failed(&inquiry.id),
            // Only the first call shows what an earlier driver has left.
            has_running_delay: !inquiry.plan.requirements.is_empty(),
            last_call: now,
            earliest_call: now + MIN_PAUSE,
            status: None,
        };
        let plan = Arc::new(inquiry.plan.clone());
        let alarms = Self {
            concluder,
            inquiry,
            present: concluder.present_values.open(inquiry, plan.clone(), concluder.clock.now()),
            plan,
            judge: tokio::sync::Mutex::default(),
            pace: Mutex::new(pace),
            has_begun: CancellationToken::new(),
            is_ending: CancellationToken::new(),
            link: Mutex::new(LinkState::new(now)),
            has_news: Notify::new(),
            has_room: Notify::new(),
            has_changed: Notify::new(),
            has_judged: Notify::new(),
        };
        concluder.vitals.expect(&inquiry.id, Some(now + alarms.longest_pause()));
        alarms
    }

    /// Notes that a round of this step was appended.
    pub(super) fn note(&self, position: usize) {
        let mut pace = self.pace.lock();
        if pace.unseen.is_empty() {
            pace.earliest_call = pace.earliest_call.max(Instant::now() + SAME_COMMIT);
            self.has_news.notify_one();
        }
        let unseen = pace.unseen.entry(position).or_default();
        *unseen += 1;
        if *unseen >= self.max_unseen().div_ceil(2) {
            pace.earliest_call = pace.last_call;
            self.has_news.notify_one();
        }
    }

    /// Asks for a call of the judge, although no round may have been appended.
    pub(super) fn call_soon(&self) {
        self.pace.lock().is_wanted = true;
        self.has_news.notify_one();
    }

    /// Returns whether a step must wait for the judge. On an overloaded host, alarms come first.
    pub(super) fn holds_back(&self, position: usize) -> bool {
        self.pace.lock().unseen.get(&position).is_some_and(|unseen| *unseen >= self.max_unseen())
    }

    /// A round that opens an alarm must still be in the history, so that it can be kept for a replay.
    fn max_unseen(&self) -> u32 {
        (self.plan.execution.history / 2).max(1)
    }

    fn longest_pause(&self) -> Duration {
        let shortest = self.plan.instruments.values().filter_map(|one| one.probe_interval).min();
        (shortest.unwrap_or(TimeSpan::ZERO) * QUIET_INTERVALS).into()
    }

    /// Calls the judge whenever that is due. Returns only when a call fails.
    pub(super) async fn keep(&self) -> EngineError {
        self.has_begun.cancelled().await;
        let longest_pause = self.longest_pause();
        loop {
            let due = self.pace.lock().next_call(longest_pause);
            if Instant::now() < due {
                tokio::select! {
                    () = past(Some(due)) => {}
                    () = self.has_news.notified() => {}
                }
            } else if let Err(error) = self.advance(|_, _, _| ()).await {
                return error;
            }
        }
    }

    /// Calls the judge now, and returns what a finding needs.
    pub(super) async fn judge_for_finding(&self) -> Result<Judged, EngineError> {
        self.advance(|judge, moment, status| {
            // The finding covers all that the judge has announced so far.
            self.has_changed.notified().now_or_never();
            self.has_judged.notified().now_or_never();
            judge.news.earliest_date = None;
            let pauses = moment.watch.as_ref().map(|watch| watch.pauses.clone()).unwrap_or_default();
            let question = Question::new(self.plan.clone(), judge, moment.now, false, &moment.behind, pauses);
            Judged { question, status: status.clone() }
        })
        .await
    }

    /// Takes the checkpoints that were made for the last [finding](Self::judge_for_finding), unless a reading has come
    /// too late for them meanwhile.
    pub(super) async fn adopt(&self, checkpoints: Vec<(Timestamp, Digest)>) {
        let mut judge = self.judge.lock().await;
        let Some(judge) = judge.as_mut() else { return };
        for (until, blob) in checkpoints {
            if judge.news.earliest_date.is_none_or(|date| until <= date) {
                judge.verdict.add(until, blob);
                // A blob to which no row refers is deleted after ten minutes, and the next round may come later than that.
                judge.news.needs_checkpoint = true;
                self.call_soon();
            }
        }
    }

    /// Stores the checkpoint for the successor and for the final finding.
    pub(super) async fn finish(&self) -> Result<(), EngineError> {
        self.advance(|judge, _, _| judge.news.needs_checkpoint = true).await
    }

    /// Reads the new blocks, judges them, and commits the alarms. Calls `take` before the checkpoint is stored.
    async fn advance<T>(
        &self,
        take: impl FnOnce(&mut Judge, &Moment, &Status) -> T,
    ) -> Result<T, EngineError> {
        let Self { concluder, inquiry, .. } = *self;
        let journal = concluder.journal.as_ref();
        let mut slot = self.judge.lock().await;
        let mut judge = match slot.take() {
            Some(judge) => judge,
            None => {
                self.await_predecessor().await?;
                let mut judge = Box::pin(Judge::resume(journal, inquiry, &concluder.clock)).await?;
                self.present.restore(std::mem::take(&mut judge.latest), concluder.clock.now());
                judge
            }
        };
        self.pace.lock().begin_call();
        self.has_room.notify_one();

        let Call { mut judge, moment, outcome, took } = if self.plan.site.is_some() {
            Box::pin(replay::judge_copies(self, judge)).await?
        } else {
            // A step may catch up at any moment. Its round must then be among the blocks, so this comes first.
            let behind = behind(journal, concluder.executor.sources(), inquiry, false).await?;
            judge.read(journal, inquiry).await?;
            let room = self.room_for(!judge.is_quick(&self.plan)).await?;
            let moment = Moment::of(journal, inquiry, &concluder.clock, behind).await?;
            self.call(judge, moment, room, Judge::advance).await?
        };
        let has_changed = self.pace.lock().end_call(&outcome, took, self);
        if std::mem::take(&mut judge.news.needs_finding) || has_changed {
            self.has_changed.notify_one();
        }
        self.has_judged.notify_one();

        let taken = take(&mut judge, &moment, &outcome.status);
        self.present.set_status(outcome.status);
        let rounds_per_checkpoint =
            self.max_unseen() as usize * self.plan.steps.iter().filter(|step| counts(step)).count();
        let news = &judge.news;
        if news.needs_checkpoint || news.rounds >= rounds_per_checkpoint || judge.is_far_from_checkpoint() {
            judge.latest = self.present.checkpoint(moment.now);
            judge = judge.store(journal, &inquiry.id).await?;
        }
        *slot = Some(judge);
        Ok(taken)
    }

    /// Waits until a long call may begin. Returns `None` if the call is not long.
    async fn room_for(&self, is_long: bool) -> Result<Option<Room>, EngineError> {
        if !is_long {
            return Ok(None);
        }
        let tenant = &self.inquiry.bounds.tenant;
        let slot = self.concluder.slots.wait(Some(tenant), 1).await;
        Ok(Some(Arc::new((slot, self.concluder.guard(tenant, "judge", &self.inquiry.id).await?))))
    }

    /// Calls the judge and commits its transitions. With `room`, the call gets a thread of its own.
    async fn call(
        &self,
        mut judge: Judge,
        moment: Moment,
        room: Option<Room>,
        method: Method,
    ) -> Result<Call, EngineError> {
        let concluder = self.concluder;
        let is_quick = room.is_none();
        let plan = self.plan.clone();
        let work = move |stop: &AtomicBool| {
            let _held = room;
            let began = std::time::Instant::now();
            let judged = method(&mut judge, &plan, &moment, stop);
            (judge, moment, judged, began.elapsed())
        };
        let (judge, moment, judged, took) = if is_quick {
            work(&AtomicBool::new(false))
        } else {
            concluder.draw(work, std::future::pending()).await?
        };
        let (outcome, alarm_rounds) = judged.ok_or_else(|| EngineError::Unjudged {
            message: "judging the readings takes too long".to_owned(),
        })?;
        self.commit(&outcome.transitions, alarm_rounds).await?;
        Ok(Call { judge, moment, outcome, took })
    }

    /// Commits the transitions of one topic in order, and different topics concurrently. Then has the journal keep the
    /// rounds that opened alarms.
    async fn commit(&self, transitions: &[Transition], rounds: Vec<(usize, u32)>) -> Result<(), EngineError> {
        let Self { concluder, inquiry, .. } = *self;
        let mut topics = Vec::new();
        for own in transitions.chunk_by(|a, b| a.topic() == b.topic()) {
            topics.push(async move {
                for one in own {
                    concluder
                        .change(&inquiry.id, "changing an alarm", LineageChange::Alarm(one.clone()))
                        .await?;
                }
                Ok::<_, EngineError>(())
            });
        }
        futures::future::try_join_all(topics).await?;
        // A site keeps its own rounds.
        if !rounds.is_empty() && self.plan.site.is_none() {
            let command =
                Command::KeepRounds { inquiry: inquiry.id.clone(), rounds, at: concluder.clock.now() };
            commit(concluder.journal.as_ref(), "keeping the rounds of alarms", command).await?;
        }
        Ok(())
    }

    async fn await_predecessor(&self) -> Result<(), EngineError> {
        let Concluder { journal, clock, .. } = self.concluder;
        while clock.now().abs_diff(self.inquiry.submitted) < PREDECESSOR.0
            && let Some(predecessor) = journal.replaced(&self.inquiry.id).await?
            && journal.outline(&predecessor).await?.is_some_and(|one| one.running)
        {
            tokio::time::sleep(PREDECESSOR.1).await;
        }
        Ok(())
    }
}

impl Pace {
    fn next_call(&self, longest_pause: Duration) -> Instant {
        let pause = if self.is_wanted || !self.unseen.is_empty() {
            Duration::ZERO
        } else if self.has_running_delay {
            longest_pause.min(DELAY_CHECK)
        } else {
            longest_pause
        };
        self.earliest_call.max(self.last_call + pause)
    }

    fn begin_call(&mut self) {
        self.unseen.clear();
        self.is_wanted = false;
        self.last_call = Instant::now();
        self.earliest_call = self.last_call + MIN_PAUSE;
    }

    /// Returns whether a finding would show other states than at the last call.
    fn end_call(&mut self, outcome: &Outcome, took: Duration, alarms: &Alarms<'_>) -> bool {
        if self.earliest_call > self.last_call {
            self.earliest_call = self.earliest_call.max(self.last_call + took.saturating_mul(SHARE));
        }
        self.has_running_delay = outcome.has_running_delay;
        let vitals = &alarms.concluder.vitals;
        vitals.note_judged(&alarms.inquiry.id);
        vitals.expect(
            &alarms.inquiry.id,
            Some(self.earliest_call.max(self.last_call + alarms.longest_pause())),
        );

        let is_same = self.status.as_ref().is_some_and(|last| outcome.status.shows_the_same_as(last));
        if !is_same {
            self.status = Some(outcome.status.clone());
        }
        !is_same
    }
}
