//! Tests of a driver with executors whose behavior each test scripts.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use inquisitor_executor::LeaseWorker;
use inquisitor_journal::events::{Event, Observer, Silent};
use inquisitor_journal::execution::{
    Assignment, Executor, Executors as _, InstrumentMessage, Lost, Offer, OnMessage,
};
use inquisitor_journal::{
    Abort, Answer, Applied, Command, Inquiry, Journal as _, Refusal, Status, StepResult,
};
use inquisitor_model::reading::Observation;
use inquisitor_testing::{EPOCH, Heard, MemoryJournal, plan};
use inquisitor_values::Failure;
use tokio::sync::Notify;

use crate::drive::Drive;
use crate::engine::Engine;
use crate::testing::{IT, engine};

/// How a test executor handles an attempt.
enum Does {
    Record(StepResult),
    Lose,
    Vanish,
    Decline,
    LoseAfter(Duration),
    Hang,
}

struct Remote {
    does: Does,
    /// The assignments that this fake executor received.
    given: Mutex<Vec<Assignment>>,
    begun: Notify,
    /// Attempts that were dropped before their end.
    dropped: AtomicUsize,
}

impl Remote {
    fn that(does: Does) -> Arc<Self> {
        Arc::new(Self { does, given: Mutex::default(), begun: Notify::new(), dropped: AtomicUsize::new(0) })
    }

    fn calls(&self) -> usize {
        self.given.lock().unwrap().len()
    }
}

struct Dropped<'a>(&'a AtomicUsize, bool);

impl Drop for Dropped<'_> {
    fn drop(&mut self) {
        self.0.fetch_add(usize::from(!self.1), Ordering::SeqCst);
    }
}

#[async_trait]
impl Executor for Remote {
    async fn run(&self, assignment: &Assignment, on_message: OnMessage) -> Result<Answer, Lost> {
        self.given.lock().unwrap().push(assignment.clone());
        self.begun.notify_one();
        let mut dropped = Dropped(&self.dropped, false);
        on_message(InstrumentMessage::Progress { fraction: 0.5, message: "half".into() });
        match &self.does {
            Does::LoseAfter(time) => tokio::time::sleep(*time).await,
            Does::Hang => std::future::pending().await,
            Does::Record(_) | Does::Lose | Does::Vanish | Does::Decline => {}
        }
        dropped.1 = true;
        match &self.does {
            Does::Record(result) => Ok(Answer::without_call(result.clone(), EPOCH, EPOCH)),
            Does::Vanish => Err(Lost::silently("nothing was heard of it")),
            Does::Decline => Err(Lost::unstarted("it is stopping")),
            _ => Err(Lost::new("it went away")),
        }
    }
}

fn well() -> Does {
    Does::Record(StepResult::Inline(Observation::default()))
}

fn offer(engine: &Engine, name: &str, executor: &Arc<impl Executor + 'static>, slots: u32) {
    engine.pool().offer(name, executor.clone(), Offer { slots, busy: 0 });
}

async fn driven(engine: &Engine, observer: Arc<dyn Observer>) -> Inquiry {
    engine.drive(&IT, observer, Drive::once()).await.unwrap()
}

/// Returns the executor and the attempt number of the last attempt at a step.
fn last(inquiry: &Inquiry, step: usize) -> (&str, u32) {
    let state = &inquiry.steps[&step];
    assert!(state.record.is_some(), "step {step} has its record");
    (&state.executor, state.token.attempt)
}

fn records(journal: &MemoryJournal, step: usize) -> usize {
    journal.count(&format!("record it {step} "))
}

/// The positions of the self-test step and of the step that follows the observation.
const FIRST: usize = 0;
const ANALYSIS: usize = 2;

#[tokio::test(start_paused = true)]
async fn what_is_lost_with_an_executor_goes_to_another_and_is_recorded_once() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", "execution: { retry_policy: { max_attempts: 1 } }"));
    let b = Remote::that(Does::Lose);
    let c = Remote::that(well());
    offer(&engine, "b", &b, 300);
    offer(&engine, "c", &c, 200);
    let heard = Arc::new(Heard::default());
    let ended = driven(&engine, heard.clone()).await;
    assert!(matches!(ended.status, Status::Concluded { .. }), "{:?}", ended.status);
    assert_eq!(last(&ended, FIRST), ("c", 2));
    assert!(ended.steps[&FIRST].earlier.is_empty(), "a lost attempt is no failed one");
    assert_eq!((records(&journal, FIRST), b.calls()), (1, 1));
    assert_eq!(last(&ended, ANALYSIS), ("test", 1), "what calls no instrument stays with the driver");
    let heard = heard.0.lock().unwrap();
    let lost: Vec<&Event> = heard.iter().filter(|event| matches!(event, Event::StepLost { .. })).collect();
    let [Event::StepLost { executor, attempt: 1, reason, .. }] = lost.as_slice() else { panic!("{lost:?}") };
    assert_eq!((executor.as_str(), reason.as_str()), ("b", "it went away"));
    assert!(heard.iter().any(|event| matches!(event, Event::StepProgress { fraction: 0.5, .. })));
    let token = c.given.lock().unwrap()[0].token;
    assert_eq!(token.attempt, 2);
}

#[tokio::test(start_paused = true)]
async fn what_somebody_may_have_died_of_goes_back_to_it() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", ""));
    let b = Remote::that(Does::Vanish);
    let again = Remote::that(well());
    let c = Remote::that(well());
    offer(&engine, "b", &b, 300);
    offer(&engine, "c", &c, 200);
    let comes_back = async {
        b.begun.notified().await;
        tokio::time::sleep(Duration::from_secs(12)).await;
        assert_eq!((c.calls(), journal.count("lease")), (0, 1), "nobody else is tried");
        offer(&engine, "b", &again, 100);
    };
    let (ended, ()) = tokio::join!(driven(&engine, Arc::new(Silent)), comes_back);
    assert_eq!(last(&ended, FIRST), ("b", 2));
    assert_eq!(again.given.lock().unwrap()[0].crashes, 0, "it knows itself whether it died");
}

#[tokio::test(start_paused = true)]
async fn who_does_not_come_back_counts_as_dead_of_it() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", ""));
    let c = Remote::that(well());
    offer(&engine, "b", &Remote::that(Does::Vanish), 300);
    offer(&engine, "c", &c, 200);
    let ended = driven(&engine, Arc::new(Silent)).await;
    assert_eq!(last(&ended, FIRST), ("c", 2));
    let told: Vec<u32> = c.given.lock().unwrap().iter().map(|assignment| assignment.crashes).collect();
    assert_eq!(told, [1, 0], "of this step, and of no other");
}

#[tokio::test(start_paused = true)]
async fn lost_attempts_are_none_of_those_that_a_manifest_allows() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    let more = "execution: { retry_policy: { max_attempts: 2, backoff_factor: 2.0 } }";
    journal.submit("it", "default", plan("", more));
    let failure = Failure::Unavailable { message: "busy".into(), retry_after: None };
    let d = Remote::that(Does::Record(StepResult::Failed(failure)));
    offer(&engine, "b", &Remote::that(Does::Lose), 400);
    offer(&engine, "c", &Remote::that(Does::Lose), 300);
    offer(&engine, "d", &d, 200);
    let ended = driven(&engine, Arc::new(Silent)).await;
    assert_eq!(last(&ended, FIRST), ("d", 4));
    assert_eq!(ended.steps[&FIRST].earlier.len(), 1, "two attempts that failed, beside two that were lost");
    assert_eq!(records(&journal, FIRST), 2);
}

#[tokio::test(start_paused = true)]
async fn what_was_lost_too_often_runs_here() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", "execution: { retry_policy: { max_attempts: 1 } }"));
    let remotes: Vec<Arc<Remote>> = (0..4).map(|_| Remote::that(Does::Lose)).collect();
    for (remote, name) in remotes.iter().zip(["b", "c", "d", "e"]) {
        offer(&engine, name, remote, 200);
    }
    let ended = driven(&engine, Arc::new(Silent)).await;
    assert_eq!(last(&ended, FIRST), ("test", 4));
    let calls: Vec<usize> = remotes.iter().map(|remote| remote.calls()).collect();
    // The fourth executor's one call belongs to the next step.
    assert_eq!(calls, [1, 1, 1, 1]);
    assert_eq!(last(&ended, 1).0, "test");
}

#[tokio::test(start_paused = true)]
async fn an_attempt_elsewhere_ends_when_the_inquiry_does() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", ""));
    let b = Remote::that(Does::Hang);
    offer(&engine, "b", &b, 200);
    let drive = Drive::once();
    let cancel = async {
        b.begun.notified().await;
        drive.end.cancel();
    };
    let (ended, ()) = tokio::join!(engine.drive(&IT, Arc::new(Silent), drive.clone()), cancel);
    assert!(matches!(ended.unwrap().status, Status::Aborted { reason: Abort::Cancelled, .. }));
    assert_eq!((b.calls(), b.dropped.load(Ordering::SeqCst)), (1, 1));
}

#[tokio::test(start_paused = true)]
async fn a_record_that_comes_after_the_lease_was_given_to_another_is_refused() {
    /// An executor that simulates a late result. While its own attempt runs, it delivers the record of the
    /// executor that was lost earlier.
    struct Late {
        journal: Arc<MemoryJournal>,
        lost: Arc<Remote>,
    }

    #[async_trait]
    impl Executor for Late {
        async fn run(&self, assignment: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
            let nothing = StepResult::Inline(Observation::default());
            let record = Answer::without_call(nothing, EPOCH, EPOCH);
            let lost = self.lost.given.lock().unwrap()[0].clone();
            let late = Command::Record {
                inquiry: lost.inquiry,
                step: lost.step,
                round: lost.round,
                token: lost.token,
                record: Box::new(record.clone().into()),
                is_final: true,
            };
            if lost.step == assignment.step {
                let applied = self.journal.propose(late).await.unwrap();
                assert_eq!(applied, Applied::Refused(Refusal::LeaseLost));
            }
            Ok(record)
        }
    }

    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", ""));
    let lost = Remote::that(Does::Lose);
    offer(&engine, "b", &lost, 300);
    offer(&engine, "c", &Arc::new(Late { journal: journal.clone(), lost: lost.clone() }), 200);
    let ended = driven(&engine, Arc::new(Silent)).await;
    assert_eq!((last(&ended, FIRST), records(&journal, FIRST)), (("c", 2), 1));
}

#[tokio::test(start_paused = true)]
async fn a_connected_instrument_waits_for_its_full_worker_for_half_an_interval() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan(", probeInterval: 10s, capabilities: { tcp: ['meter:5025'] }", ""));
    let home = Remote::that(well());
    let other = Remote::that(well());
    let set_busy = |busy| engine.pool().offer("worker/home", home.clone(), Offer { slots: 200, busy });
    let pass = |seconds| tokio::time::sleep(Duration::from_secs(seconds));
    set_busy(0);
    let drive = Drive::continuous();
    let play = async {
        pass(15).await;
        offer(&engine, "worker/other", &other, 200);
        let calls = home.calls();
        // The next rounds are due after 20 and 30 seconds.
        set_busy(200);
        pass(9).await;
        set_busy(0);
        pass(1).await;
        assert_eq!((home.calls() - calls, other.calls()), (1, 0));
        set_busy(200);
        pass(11).await;
        assert_eq!((home.calls() - calls, other.calls()), (1, 1));
        drive.end.cancel();
    };
    let (ended, ()) = tokio::join!(engine.drive(&IT, Arc::new(Silent), drive.clone()), play);
    ended.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_round_whose_executor_is_lost_when_its_time_is_over_is_recorded_as_failed() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan(", probeInterval: 10s", ""));
    // This executor gets only observations, because it is offered after the self-test.
    let b = Remote::that(Does::LoseAfter(Duration::from_secs(25)));
    let drive = Drive::continuous();
    let play = async {
        while journal.count("record it 0 ") == 0 {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        tokio::time::sleep(Duration::from_secs(5)).await;
        offer(&engine, "b", &b, 200);
        tokio::time::sleep(Duration::from_secs(60)).await;
        drive.end.cancel();
    };
    let (ended, ()) = tokio::join!(engine.drive(&IT, Arc::new(Silent), drive.clone()), play);
    let ended = ended.unwrap();
    let failed = ended.steps[&1].history.iter().find_map(|(round, record)| match &record.result {
        StepResult::Failed(Failure::Host { message }) if message.contains("the executor `b` was lost") => {
            Some((*round, message.clone()))
        }
        _ => None,
    });
    let (round, message) = failed.unwrap_or_else(|| panic!("{:?}", ended.steps[&1]));
    assert_eq!(round, 1, "{message}");
    assert!(ended.steps[&1].round >= 5, "it went on: {:?}", ended.steps[&1]);
}

#[tokio::test(start_paused = true)]
async fn a_step_that_waits_for_a_place_is_handed_back_at_once() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    journal.submit("it", "default", plan("", ""));
    let _all = engine.executor().call_slots().wait(None, usize::MAX).await;
    engine.pool().offer("b", Remote::that(well()), Offer { slots: 1, busy: 1 });
    let drive = Drive::once();
    let hand_back = async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        drive.hand_back.cancel();
    };
    let (left, ()) = tokio::join!(engine.drive(&IT, Arc::new(Silent), drive.clone()), hand_back);
    assert_eq!(left.unwrap().status, Status::Running);
    assert_eq!(journal.count("lease"), 0);
}

#[tokio::test(start_paused = true)]
async fn calls_are_told_where_they_were_made() {
    let caches = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (journal, engine) = engine(caches.0.path());
    journal.submit("it", "default", plan("", "execution: { retry_policy: { max_attempts: 1 } }"));
    let runtime = crate::testing::runtime(caches.1.path());
    let (_, other) = crate::testing::engine_of(runtime, journal.clone(), Default::default());
    let there = Arc::new(Heard::default());
    let here = Arc::new(Heard::default());
    let worker = LeaseWorker::new(other.executor().clone(), there.clone());
    worker.open();
    offer(&engine, "c", &worker, 200);
    let ended = driven(&engine, here.clone()).await;
    assert_eq!(last(&ended, FIRST), ("c", 1));
    let calls = |heard: &Heard| {
        heard.0.lock().unwrap().iter().filter(|event| matches!(event, Event::Called { .. })).count()
    };
    assert_eq!((calls(&there), calls(&here)), (2, 0));
}

fn submit_unrepeatable(journal: &MemoryJournal) {
    let mut plan = plan("", "");
    plan.steps[FIRST].at_most_once = true;
    journal.submit("it", "default", plan);
}

fn failure(inquiry: &Inquiry, step: usize) -> String {
    match &inquiry.steps[&step].record.as_ref().unwrap().result {
        StepResult::Failed(failure) => failure.to_string(),
        _ => String::new(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_step_that_must_not_be_repeated_runs_again_only_if_it_never_began() {
    let busy =
        Does::Record(StepResult::Failed(Failure::Unavailable { message: "busy".into(), retry_after: None }));
    for (does, attempts, expected) in [
        (Does::Lose, 1, "`repeatable: true`"),
        (Does::Vanish, 1, "`repeatable: true`"),
        (busy, 1, "busy"),
        (Does::Decline, 2, ""),
    ] {
        let cache = tempfile::tempdir().unwrap();
        let (journal, engine) = engine(cache.path());
        submit_unrepeatable(&journal);
        offer(&engine, "b", &Remote::that(does), 300);
        offer(&engine, "c", &Remote::that(well()), 200);
        let ended = driven(&engine, Arc::new(Silent)).await;
        let failure = failure(&ended, FIRST);
        assert_eq!(last(&ended, FIRST).1, attempts, "{failure}");
        assert!(failure.contains(expected) && failure.is_empty() == expected.is_empty(), "{failure}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_new_driver_does_not_repeat_such_a_step_either() {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    submit_unrepeatable(&journal);
    let hanging = Remote::that(Does::Hang);
    offer(&engine, "b", &hanging, 300);
    tokio::select! {
        ended = driven(&engine, Arc::new(Silent)) => panic!("{ended:?}"),
        () = hanging.begun.notified() => {}
    }
    let next = Remote::that(well());
    offer(&engine, "b", &next, 300);
    let ended = driven(&engine, Arc::new(Silent)).await;
    assert!(failure(&ended, FIRST).contains("may have had its effect"), "{:?}", ended.steps[&FIRST]);
    assert!(next.given.lock().unwrap().iter().all(|given| given.step != FIRST));
}
