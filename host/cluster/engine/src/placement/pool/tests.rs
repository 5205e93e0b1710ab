use std::sync::LazyLock;

use async_trait::async_trait;
use futures::FutureExt as _;
use inquisitor_executor::Device;
use inquisitor_journal::Answer;
use inquisitor_journal::execution::{Assignment, Lost, OnMessage};

use super::*;
use crate::placement::choice::WhenFull;

static TENANT: LazyLock<TenantName> = LazyLock::new(|| TenantName::new("a"));

struct Nobody;

#[async_trait]
impl Executor for Nobody {
    async fn run(&self, _: &Assignment, _: OnMessage) -> Result<Answer, Lost> {
        Err(Lost::new("nobody"))
    }
}

fn offer(pool: &Pool, name: &str, slots: u32, busy: u32) {
    pool.offer(name, Arc::new(Nobody), Offer { slots, busy });
}

fn own(slots: usize) -> OwnSlots {
    OwnSlots { slots, in_flight: 0, is_only_tenant: false }
}

fn name(slot: &Slot) -> &str {
    slot.elsewhere.as_ref().map_or("here", |(name, _)| name)
}

#[test]
fn attempts_go_where_most_is_free_and_stay_here_where_it_makes_no_difference() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 2, 0);
    offer(&pool, "c", 3, 1);
    let taken: Vec<Slot> = (0..6).map(|_| pool.try_slot(&TENANT, own(2), &Affinity::Any).unwrap()).collect();
    let names: Vec<&str> = taken.iter().map(name).collect();
    assert_eq!(names, ["here", "b", "c", "here", "b", "c"]);
    assert!(pool.try_slot(&TENANT, own(2), &Affinity::Any).is_none(), "every slot is taken");
    drop(taken);
    assert!(pool.state().given.is_empty() && pool.state().here == 0);
}

#[test]
fn an_instrument_stays_where_it_is_connected() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 2, 0);
    offer(&pool, "c", 9, 0);
    let at = |home: &str| {
        let affinity = Affinity::Home((home != "here").then(|| home.to_owned()), WhenFull::Move);
        pool.try_slot(&TENANT, own(1), &affinity).unwrap()
    };
    let taken = [at("b"), at("b"), at("b"), at("here"), at("here")];
    assert_eq!(taken.each_ref().map(name), ["b", "b", "c", "here", "c"]);
}

#[test]
fn a_host_that_is_alone_runs_everything_itself() {
    let pool = Arc::new(Pool::default());
    let taken: Vec<Slot> = (0..10).map(|_| pool.try_slot(&TENANT, own(1), &Affinity::Any).unwrap()).collect();
    assert!(taken.iter().all(|slot| name(slot) == "here"));
}

#[test]
fn calls_that_nobody_placed_take_places_too() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 1, 0);
    let slot = pool.try_slot(&TENANT, OwnSlots { in_flight: 4, ..own(4) }, &Affinity::Any).unwrap();
    assert_eq!(name(&slot), "b");
}

#[tokio::test(start_paused = true)]
async fn a_step_waits_briefly_for_the_member_with_its_port() {
    let (pool, needed) = (Arc::new(Pool::default()), ["bus".to_owned()]);
    pool.set_serial_ports("b", needed.to_vec());
    let refusal = pool.with_ports(&needed, "a", &[]).await.refusal.clone().unwrap();
    assert!(refusal.to_string().contains("is on the member `b`"), "{refusal}");

    let mut waiting = Box::pin(pool.with_ports(&needed, "a", &[]));
    assert!(waiting.as_mut().now_or_never().is_none());
    offer(&pool, "b", 1, 0);
    let slot = waiting.await;
    assert_eq!(name(&slot), "b");
    assert!(pool.state().given.is_empty(), "waiting for a turn takes no slot");
}

#[tokio::test]
async fn who_waits_gets_the_place_that_becomes_free() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 1, 0);
    let taken = pool.slot(&TENANT, || own(0), &Affinity::Any).await;
    let mut waiting = Box::pin(pool.slot(&TENANT, || own(0), &Affinity::Any));
    assert!(waiting.as_mut().now_or_never().is_none());
    drop(taken);
    assert_eq!(name(&waiting.await), "b");
}

#[tokio::test]
async fn who_waits_for_executors_that_go_runs_here() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 1, 1);
    let mut waiting = Box::pin(pool.slot(&TENANT, || OwnSlots { in_flight: 1, ..own(1) }, &Affinity::Any));
    assert!(waiting.as_mut().now_or_never().is_none());
    pool.withdraw("b");
    assert_eq!(name(&waiting.await), "here");
}

#[tokio::test]
async fn while_no_member_takes_steps_an_attempt_waits_for_a_worker() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "member", 0, 0);
    assert!(pool.slot_at(&TENANT, "member").await.is_none());
    let mut waiting = Box::pin(pool.slot(&TENANT, || own(0), &Affinity::Any));
    assert!(waiting.as_mut().now_or_never().is_none());
    assert_eq!(pool.capacity(), Capacity { slots: 0, waiting: 1 });
    offer(&pool, "worker/a", 1, 0);
    assert_eq!(name(&waiting.await), "worker/a");
    assert_eq!(pool.capacity(), Capacity { slots: 1, waiting: 0 });
}

#[tokio::test]
async fn one_executor_gives_out_all_turns_until_it_leaves() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "worker/b", 1, 0);
    assert_eq!(name(&pool.in_turn(own(1)).await), "here");
    assert_eq!(name(&pool.in_turn(own(0)).await), "worker/b");
    offer(&pool, "worker/a", 9, 0);
    let running = pool.in_turn(own(0)).await;
    assert_eq!(name(&running), "worker/b");
    pool.withdraw("worker/b");
    let mut next = Box::pin(pool.in_turn(own(0)));
    assert!(next.as_mut().now_or_never().is_none(), "the device is still in use");
    drop(running);
    assert_eq!(name(&next.await), "worker/a");
}

#[tokio::test]
async fn one_that_no_longer_waits_keeps_the_place_from_nobody() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "b", 1, 0);
    let taken = pool.slot(&TENANT, || own(0), &Affinity::Any).await;
    let mut first = Box::pin(pool.slot(&TENANT, || own(0), &Affinity::Any));
    let mut second = Box::pin(pool.slot(&TENANT, || own(0), &Affinity::Any));
    assert!(first.as_mut().now_or_never().is_none() && second.as_mut().now_or_never().is_none());
    drop(taken);
    drop(first);
    assert_eq!(name(&second.await), "b");
}

#[test]
fn the_attempts_at_a_device_share_one_slot_and_move_only_together() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "worker/a", 1, 0);
    offer(&pool, "worker/b", 1, 0);
    let own = || OwnSlots { is_only_tenant: true, ..own(0) };
    let at = |address: &str, work| pool.at_device(&TENANT, &Device::at(address), work, own).now_or_never();
    let polls =
        ["x:1", "y:1", "x:1", "y:1"].map(|address| at(address, DeviceWork::Watch(WhenFull::Move)).unwrap());
    assert_eq!(polls.each_ref().map(name), ["worker/a", "worker/b", "worker/a", "worker/b"]);
    assert!(at("z:1", DeviceWork::Watch(WhenFull::Move)).is_none(), "every slot is taken");
    drop(polls);

    let cleanup = at("y:1", DeviceWork::Procedure).unwrap();
    assert_eq!(name(&cleanup), "worker/b", "the watch is still connected there");
    pool.withdraw("worker/b");
    assert!(at("y:1", DeviceWork::Watch(WhenFull::Move)).is_none());
    drop(cleanup);
    assert_eq!(name(&at("y:1", DeviceWork::Watch(WhenFull::Move)).unwrap()), "worker/a");
}

#[test]
fn a_step_moves_only_to_a_slot_that_no_step_of_its_tenant_waits_for() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "worker/a", 9, 9);
    offer(&pool, "worker/b", 9, 9);
    let at_a = Affinity::Home(Some("worker/a".into()), WhenFull::Move);
    let at_b = Affinity::Home(Some("worker/b".into()), WhenFull::Move);
    let mut of_a = Box::pin(pool.slot(&TENANT, || own(0), &at_a));
    let mut of_b = Box::pin(pool.slot(&TENANT, || own(0), &at_b));
    assert!(of_a.as_mut().now_or_never().is_none() && of_b.as_mut().now_or_never().is_none());

    offer(&pool, "worker/b", 9, 7);
    assert!(of_a.as_mut().now_or_never().is_none());
    assert_eq!(name(&pool.try_slot(&TenantName::new("other"), own(0), &at_a).unwrap()), "worker/b");
    assert_eq!(name(&pool.try_slot(&TENANT, own(0), &Affinity::Any).unwrap()), "worker/b");

    assert!(of_a.as_mut().now_or_never().is_none());
    drop(of_b);
    assert_eq!(name(&of_a.now_or_never().unwrap()), "worker/b");
}

#[test]
fn devices_do_not_swap_places_while_all_workers_are_full() {
    let pool = Arc::new(Pool::default());
    offer(&pool, "worker/a", 1, 0);
    offer(&pool, "worker/b", 1, 0);
    let own = || OwnSlots { is_only_tenant: true, ..own(0) };
    let devices = ["x:1", "y:1"].map(Device::at);
    let poll = |device| Box::pin(pool.at_device(&TENANT, device, DeviceWork::Watch(WhenFull::Move), own));
    let first_round = devices.each_ref().map(|device| poll(device).now_or_never().unwrap());
    assert_eq!(first_round.each_ref().map(name), ["worker/a", "worker/b"]);
    drop(first_round);

    offer(&pool, "worker/a", 1, 1);
    offer(&pool, "worker/b", 1, 1);
    let [mut x, mut y] = devices.each_ref().map(poll);
    assert!(x.as_mut().now_or_never().is_none() && y.as_mut().now_or_never().is_none());
    offer(&pool, "worker/b", 1, 0);
    assert!(x.as_mut().now_or_never().is_none());
    assert_eq!(name(&y.now_or_never().unwrap()), "worker/b");
}
