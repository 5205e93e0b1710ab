//! Chooses where the next attempt runs: where most slots are free, and at this host if it makes no difference.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use inquisitor_journal::execution::{Executor, Executors, Offer};
use inquisitor_resources::shares::share;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

/// The other executors that attempts can be given to. While there are none, everything runs here.
///
/// The conductor keeps the pool up to date through [`Executors`].
#[derive(Default)]
pub struct Pool {
    state: Mutex<State>,
    /// A slot became free, or the offers changed.
    changed: Notify,
}

#[derive(Default)]
struct State {
    /// Executors that take attempts, by name.
    offers: BTreeMap<String, (Arc<dyn Executor>, Offer)>,
    /// Attempts under way by executor, also at executors that take no more.
    given: BTreeMap<String, usize>,
    /// Attempts that run here.
    here: usize,
    /// Attempts that run anywhere, by tenant.
    tenants: BTreeMap<String, usize>,
}

/// This host's own slots.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnSlots {
    pub(crate) slots: usize,
    /// Calls under way.
    pub(crate) in_flight: usize,
}

/// A slot for an attempt, taken until this is dropped.
pub(crate) struct Slot {
    pool: Arc<Pool>,
    tenant: String,
    /// Name and executor; `None` for a slot of this host.
    pub(crate) elsewhere: Option<(String, Arc<dyn Executor>)>,
}

enum Choice {
    Here,
    There(String, Arc<dyn Executor>),
}

impl Executors for Pool {
    fn offer(&self, name: &str, executor: Arc<dyn Executor>, offer: Offer) {
        self.state().offers.insert(name.to_owned(), (executor, offer));
        self.changed.notify_waiters();
    }

    fn withdraw(&self, name: &str) {
        if self.state().offers.remove(name).is_some() {
            // Those who waited for one of its slots have to choose again.
            self.changed.notify_waiters();
        }
    }

    fn retain(&self, keeps: &dyn Fn(&str) -> bool) {
        self.state().offers.retain(|name, _| keeps(name));
        self.changed.notify_waiters();
    }
}

impl Pool {
    /// The names of the executors that take attempts.
    pub fn names(&self) -> Vec<String> {
        self.state().offers.keys().cloned().collect()
    }

    /// A slot of this host, even if none is free.
    pub(crate) fn here(self: &Arc<Self>, tenant: &str) -> Slot {
        let mut state = self.state();
        state.here += 1;
        self.take(&mut state, tenant, None)
    }

    fn take(
        self: &Arc<Self>,
        state: &mut State,
        tenant: &str,
        elsewhere: Option<(String, Arc<dyn Executor>)>,
    ) -> Slot {
        *state.tenants.entry(tenant.to_owned()).or_default() += 1;
        Slot { pool: self.clone(), tenant: tenant.to_owned(), elsewhere }
    }

    /// Wait for a slot: at the executor `before` if it has a free one, else where most are free. No tenant gets the last quarter
    /// of all slots. If there are no other executors, the slot is here at once, and the attempt waits for its turn later.
    pub(crate) async fn slot(
        self: &Arc<Self>,
        tenant: &str,
        own: impl Fn() -> OwnSlots,
        before: Option<&str>,
    ) -> Slot {
        loop {
            let mut changed = pin!(self.changed.notified());
            // From here on no change is missed.
            changed.as_mut().enable();
            if let Some(slot) = self.try_slot(tenant, own(), before) {
                return slot;
            }
            changed.await;
        }
    }

    /// A slot at this executor as soon as it takes attempts, even if none is free.
    pub(crate) async fn slot_at(self: &Arc<Self>, tenant: &str, name: &str) -> Slot {
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            if let Some(slot) = self.try_slot_at(tenant, name) {
                return slot;
            }
            changed.await;
        }
    }

    fn try_slot_at(self: &Arc<Self>, tenant: &str, name: &str) -> Option<Slot> {
        let mut state = self.state();
        let (executor, _) = state.offers.get(name)?;
        let elsewhere = Some((name.to_owned(), executor.clone()));
        *state.given.entry(name.to_owned()).or_default() += 1;
        Some(self.take(&mut state, tenant, elsewhere))
    }

    fn try_slot(self: &Arc<Self>, tenant: &str, own: OwnSlots, before: Option<&str>) -> Option<Slot> {
        let mut state = self.state();
        match state.choose(tenant, own, before)? {
            Choice::Here => {
                state.here += 1;
                Some(self.take(&mut state, tenant, None))
            }
            Choice::There(name, executor) => {
                *state.given.entry(name.clone()).or_default() += 1;
                Some(self.take(&mut state, tenant, Some((name, executor))))
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    /// The executor `before` if it has a free slot, else the one with the most. If this host has as many, it wins: running here
    /// needs no network. `None` if nobody has a slot for the tenant.
    fn choose(&self, tenant: &str, own: OwnSlots, before: Option<&str>) -> Option<Choice> {
        if self.offers.is_empty() {
            return Some(Choice::Here);
        }
        let slots = own.slots + self.offers.values().map(|(_, offer)| offer.slots as usize).sum::<usize>();
        if self.tenants.get(tenant).is_some_and(|has| *has >= share(slots)) {
            return None;
        }
        let free_here = own.slots.saturating_sub(self.here.max(own.in_flight));
        if free_here > 0 && before.is_some_and(|before| !self.offers.contains_key(before)) {
            return Some(Choice::Here);
        }
        let mut best = (free_here, None);
        for (name, (executor, offer)) in &self.offers {
            let given = self.given.get(name).copied().unwrap_or(0);
            let free = (offer.slots as usize).saturating_sub(offer.busy as usize).saturating_sub(given);
            if free > 0 && before == Some(name) {
                return Some(Choice::There(name.clone(), executor.clone()));
            }
            if free > best.0 {
                best = (free, Some((name, executor)));
            }
        }
        match best {
            (0, _) => None,
            (_, None) => Some(Choice::Here),
            (_, Some((name, executor))) => Some(Choice::There(name.clone(), executor.clone())),
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        let mut state = self.pool.state();
        if let Some(has) = state.tenants.get_mut(&self.tenant) {
            *has = has.saturating_sub(1);
            if *has == 0 {
                state.tenants.remove(&self.tenant);
            }
        }
        match &self.elsewhere {
            None => state.here = state.here.saturating_sub(1),
            Some((name, _)) => {
                if let Some(given) = state.given.get_mut(name) {
                    *given = given.saturating_sub(1);
                    if *given == 0 {
                        state.given.remove(name);
                    }
                }
            }
        }
        drop(state);
        // Wake all who wait: the tenant of the first may already have its full share.
        self.pool.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use async_trait::async_trait;
    use futures::FutureExt as _;
    use inquisitor_journal::StepRecord;
    use inquisitor_journal::execution::{Assignment, Lost, OnMessage};

    use super::*;

    struct Nobody;

    #[async_trait]
    impl Executor for Nobody {
        async fn run(&self, _: &Assignment, _: OnMessage) -> Result<StepRecord, Lost> {
            Err(Lost::new("nobody"))
        }
    }

    fn offer(pool: &Pool, name: &str, slots: u32, busy: u32) {
        pool.offer(name, Arc::new(Nobody), Offer { slots, busy });
    }

    fn own(slots: usize) -> OwnSlots {
        OwnSlots { slots, in_flight: 0 }
    }

    fn name(slot: &Slot) -> &str {
        slot.elsewhere.as_ref().map_or("here", |(name, _)| name)
    }

    #[test]
    fn attempts_go_where_most_is_free_and_stay_here_where_it_makes_no_difference() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 2, 0);
        offer(&pool, "c", 3, 1);
        let taken: Vec<Slot> = (0..6).map(|_| pool.try_slot("a", own(2), None).unwrap()).collect();
        let names: Vec<&str> = taken.iter().map(name).collect();
        assert_eq!(names, ["here", "b", "c", "here", "b", "c"]);
        assert!(pool.try_slot("a", own(2), None).is_none(), "every slot is taken");
        drop(taken);
        assert!(pool.state().given.is_empty() && pool.state().here == 0);
    }

    #[test]
    fn an_instrument_stays_where_it_is_connected() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 2, 0);
        offer(&pool, "c", 9, 0);
        let at = |before| pool.try_slot("a", own(1), Some(before)).unwrap();
        let taken = [at("b"), at("b"), at("b"), at("here"), at("here")];
        assert_eq!(taken.each_ref().map(name), ["b", "b", "c", "here", "c"]);
    }

    #[test]
    fn a_host_that_is_alone_runs_everything_itself() {
        let pool = Arc::new(Pool::default());
        let taken: Vec<Slot> = (0..10).map(|_| pool.try_slot("a", own(1), None).unwrap()).collect();
        assert!(taken.iter().all(|slot| name(slot) == "here"));
    }

    #[test]
    fn calls_that_nobody_placed_take_places_too() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 1, 0);
        let slot = pool.try_slot("a", OwnSlots { slots: 4, in_flight: 4 }, None).unwrap();
        assert_eq!(name(&slot), "b");
    }

    #[tokio::test]
    async fn who_waits_gets_the_place_that_becomes_free() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 1, 0);
        let taken = pool.slot("a", || own(0), None).await;
        let mut waiting = Box::pin(pool.slot("a", || own(0), None));
        assert!(waiting.as_mut().now_or_never().is_none());
        drop(taken);
        assert_eq!(name(&waiting.await), "b");
    }

    #[tokio::test]
    async fn who_waits_for_executors_that_go_runs_here() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 1, 1);
        let mut waiting = Box::pin(pool.slot("a", || own(0), None));
        assert!(waiting.as_mut().now_or_never().is_none());
        pool.withdraw("b");
        assert_eq!(name(&waiting.await), "here");
    }

    #[tokio::test]
    async fn one_that_no_longer_waits_keeps_the_place_from_nobody() {
        let pool = Arc::new(Pool::default());
        offer(&pool, "b", 1, 0);
        let taken = pool.slot("a", || own(0), None).await;
        let mut first = Box::pin(pool.slot("a", || own(0), None));
        let mut second = Box::pin(pool.slot("a", || own(0), None));
        assert!(first.as_mut().now_or_never().is_none() && second.as_mut().now_or_never().is_none());
        drop(taken);
        drop(first);
        assert_eq!(name(&second.await), "b");
    }
}
