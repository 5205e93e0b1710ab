//! Tests of the dispatcher with an in-memory journal.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use inquisitor_journal::events::Silent;
use inquisitor_journal::{Abort, Command, Journal as _, Status};
use inquisitor_testing::{EPOCH, MemoryJournal, plan};
use inquisitor_values::InquiryId;

use super::queue::Waiting;
use super::state::{DispatcherState, MAX_LINE, State};
use super::{Counts, DispatchConfig, Dispatcher};
use crate::testing::engine;

fn dispatcher(config: DispatchConfig) -> (tempfile::TempDir, Arc<MemoryJournal>, Dispatcher) {
    let cache = tempfile::tempdir().unwrap();
    let (journal, engine) = engine(cache.path());
    (cache, journal, Dispatcher::new(Arc::new(engine), Arc::new(Silent), config))
}

/// Waits on the test's clock until `holds` returns true.
async fn until(holds: impl Fn() -> bool) {
    for _ in 0..10_000 {
        if holds() {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("it never came to hold");
}

fn has_ended(journal: &MemoryJournal, id: &InquiryId) -> bool {
    journal.get(id).status != Status::Running
}

#[tokio::test(start_paused = true)]
async fn what_has_not_ended_is_driven_at_the_start_and_what_comes_later_when_it_is_woken() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig { max_running: 2 });
    for id in ["a", "b", "c"] {
        journal.submit(id, "default", plan("", ""));
    }
    dispatcher.start();
    until(|| ["a", "b", "c"].iter().all(|id| has_ended(&journal, &InquiryId::new(*id)))).await;
    journal.submit("d", "default", plan("", ""));
    dispatcher.wake(&InquiryId::new("d"));
    until(|| has_ended(&journal, &InquiryId::new("d"))).await;
    until(|| dispatcher.counts() == Counts::default()).await;
}

#[test]
fn a_tenant_with_too_many_waiting_inquiries_keeps_out_nobody_else() {
    let waiting = |tenant: &str, number: usize| Waiting {
        inquiry: InquiryId::new(format!("{tenant}{number}")),
        tenant: tenant.into(),
        failures: 0,
        slots: 1,
    };
    let mut state = State { stage: DispatcherState::Driving, ..State::default() };
    let taken = (0..MAX_LINE + 10).filter(|number| state.line_up(waiting("a", *number))).count();
    assert_eq!(taken, MAX_LINE);
    assert!(state.line_up(waiting("b", 0)));
    assert!(!state.take_refill(), "the journal would be read for each that ends");
    for _ in 0..MAX_LINE / 2 {
        assert_eq!(state.queue.pop(|tenant| tenant == "a").unwrap().tenant, "a");
    }
    assert!(!state.line_up(waiting("a", MAX_LINE + 11)), "it would overtake those in the journal");
    assert!(state.take_refill() && !state.take_refill());
    assert!(state.line_up(waiting("a", MAX_LINE)));
}

#[tokio::test(start_paused = true)]
async fn watches_need_no_slot() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig { max_running: 1 });
    for id in ["x", "y"] {
        journal.submit(id, "default", plan(", probeInterval: 10s", ""));
    }
    journal.submit("z", "default", plan("", ""));
    dispatcher.start();
    until(|| has_ended(&journal, &InquiryId::new("z"))).await;
    until(|| dispatcher.counts() == Counts { queued: 0, running: 0, continuous: 2 }).await;
    journal.propose(Command::Cancel { inquiry: "x".into(), at: EPOCH }).await.unwrap();
    dispatcher.cancel(&InquiryId::new("x"));
    until(|| has_ended(&journal, &InquiryId::new("x"))).await;
    until(|| dispatcher.counts() == Counts { queued: 0, running: 0, continuous: 1 }).await;
}

#[tokio::test(start_paused = true)]
async fn one_that_waits_is_cancelled_ahead_of_its_turn() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig { max_running: 1 });
    // Retries keep the first inquiry busy for minutes.
    let slow = "execution: { retry_policy: { max_attempts: 10, backoff_factor: 10.0 } }";
    journal.submit("a", "default", plan("", slow));
    journal.submit("b", "default", plan("", ""));
    dispatcher.start();
    until(|| dispatcher.counts() == Counts { queued: 1, running: 1, continuous: 0 }).await;
    journal.propose(Command::Cancel { inquiry: "b".into(), at: EPOCH }).await.unwrap();
    dispatcher.cancel(&InquiryId::new("b"));
    until(|| has_ended(&journal, &InquiryId::new("b"))).await;
    assert!(matches!(journal.get("b").status, Status::Aborted { reason: Abort::Cancelled, .. }));
    assert!(!has_ended(&journal, &InquiryId::new("a")));
}

#[tokio::test(start_paused = true)]
async fn a_journal_that_fails_is_tried_again() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig::default());
    journal.submit("a", "default", plan("", ""));
    journal.unavailable.store(3, Ordering::SeqCst);
    dispatcher.start();
    until(|| has_ended(&journal, &InquiryId::new("a"))).await;
    assert_eq!(journal.unavailable.load(Ordering::SeqCst), 0);
}

#[tokio::test(start_paused = true)]
async fn only_an_inquiry_that_holds_devices_keeps_its_slot_until_it_is_tried_again() {
    for (holds_devices, first) in [(true, "a"), (false, "b")] {
        let (_cache, journal, dispatcher) = dispatcher(DispatchConfig { max_running: 1 });
        journal.submit("a", "default", plan("", &format!("execution: {{ hold_devices: {holds_devices} }}")));
        journal.submit("b", "default", plan("", ""));
        journal.unavailable.store(1, Ordering::SeqCst);
        dispatcher.start();
        until(|| journal.count("lease") > 0).await;
        assert_eq!(journal.log.lock().unwrap()[0], format!("lease {first} 0 0"));
    }
}

#[tokio::test(start_paused = true)]
async fn a_member_that_no_longer_leads_drives_nothing_until_it_leads_again() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig::default());
    journal.submit("x", "default", plan(", probeInterval: 10s", ""));
    dispatcher.start();
    until(|| journal.count("record x 1") >= 2).await;
    dispatcher.pause();
    let before = journal.log.lock().unwrap().len();
    dispatcher.wake(&InquiryId::new("x"));
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(journal.log.lock().unwrap().len(), before);
    assert_eq!(dispatcher.counts(), Counts::default());
    dispatcher.resume();
    until(|| journal.log.lock().unwrap().len() > before).await;
}

#[tokio::test(start_paused = true)]
async fn stopping_starts_nothing_new_and_leaves_the_rest_to_the_next_start() {
    let (_cache, journal, dispatcher) = dispatcher(DispatchConfig::default());
    journal.submit("x", "default", plan(", probeInterval: 10s", ""));
    dispatcher.start();
    until(|| journal.count("record x 1") >= 2).await;
    dispatcher.stop(Duration::from_secs(5)).await;
    assert_eq!(dispatcher.counts(), Counts::default());
    let before = journal.log.lock().unwrap().len();
    tokio::time::sleep(Duration::from_secs(60)).await;
    assert_eq!(journal.log.lock().unwrap().len(), before);
    assert_eq!(journal.get("x").status, Status::Running);
}
