//! Tracks the executors and their slots, and lets attempts wait for a free slot.

mod awaited;
mod devices;

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use inquisitor_journal::execution::{Executor, Executors, Offer};
use inquisitor_resources::shares::share;
use inquisitor_values::{Failure, TenantName};
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;
use tokio::time::{Instant, timeout_at};

use self::awaited::AwaitedHome;
use self::devices::DeviceHomes;
pub(crate) use self::devices::DeviceWork;
use super::choice::{Affinity, Candidate, choose};
use super::ports::{Attached, Unplaced, host_of};

/// How long an attempt waits for a member with the required serial port to appear. A new leader needs a
/// moment to hear from the members.
const PORT_PATIENCE: Duration = Duration::from_secs(3);

/// The most attempts at one executor that wait without a slot. Each is a request on the connection to that executor, which
/// takes 4,096.
const MAX_LENT: usize = 2048;

/// The executors of other hosts that can run attempts. While the pool is empty, every attempt runs on this
/// host, unless this host accepts no steps.
///
/// The leader keeps the pool up to date through [`Executors`].
#[derive(Default)]
pub struct Pool {
    state: Mutex<State>,
    /// Lock this before `state`.
    device_homes: Mutex<DeviceHomes>,
    /// Notified when a slot becomes free, or when the slots that the executors offer change.
    changed: Notify,
    /// Counts the attempts that wait for a slot. Each waiting attempt holds a clone of this `Arc`.
    waiting: Arc<()>,
}

#[derive(Default)]
struct State {
    /// Executors that take attempts, by name.
    offers: BTreeMap<String, (Arc<dyn Executor>, Offer)>,
    /// The serial port names of each executor, including executors that accept no new attempts.
    ports: BTreeMap<String, Vec<String>>,
    /// The number of attempts in progress at each executor, including executors that accept no new attempts.
    given: BTreeMap<String, usize>,
    /// For each executor, the number of attempts that have [lent](Slot::lend) their slots. They are not in `given`.
    lent: BTreeMap<String, usize>,
    /// The number of attempts that run on this host.
    here: usize,
    /// The number of running attempts of each tenant, on all hosts.
    tenants: BTreeMap<TenantName, usize>,
    /// For each executor, the number of continuous steps and devices whose home it is.
    homes: BTreeMap<String, usize>,
    /// For each tenant and executor, the number of steps that have their home there and wait for a slot.
    awaited: BTreeMap<AwaitedHome, usize>,
    /// For each executor, the sequence number of the last choice that selected it.
    chosen_at: BTreeMap<String, u64>,
    choices: u64,
    /// The executor that runs all attempts which need exclusive access to an address. It is used only if this
    /// host runs no steps.
    turn_keeper: Option<String>,
    /// The number of attempts in progress at the `turn_keeper`.
    at_turn_keeper: usize,
}

/// The slots of the other executors, and the demand for slots.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Capacity {
    /// The total slots of all executors that accept attempts, excluding this host.
    pub slots: usize,
    /// Attempts that wait for a slot.
    pub waiting: usize,
}

/// The assignment of a continuous step to the executor that runs its rounds. The step is included in that
/// executor's count in `State::homes` until this value is dropped.
pub(crate) struct Home {
    pool: Arc<Pool>,
    /// The name of the executor, or `None` for this host.
    pub(crate) executor: Option<String>,
}

/// This host's own slots.
#[derive(Debug, Clone, Copy)]
pub(crate) struct OwnSlots {
    pub(crate) slots: usize,
    /// The number of calls in progress.
    pub(crate) in_flight: usize,
    /// Whether the cluster has only one tenant, so that no slots need to be kept free for other tenants.
    pub(crate) is_only_tenant: bool,
}

/// A slot for an attempt, taken until this is dropped.
pub(crate) struct Slot {
    pool: Arc<Pool>,
    tenant: TenantName,
    /// The name and handle of the executor that owns the slot, or `None` for a slot of this host.
    pub(crate) elsewhere: Option<(String, Arc<dyn Executor>)>,
    /// If set, the attempt does not run and ends with this failure.
    pub(crate) refusal: Option<Failure>,
    /// Lock this before the state of the pool.
    counted: Mutex<Counted>,
    /// The slot of the attempt's device.
    shared: Option<Arc<Slot>>,
}

/// The limit that a slot counts against.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Counted {
    /// The slot counts against the slots of its executor, and against its tenant's share.
    Slots,
    /// The slot counts only towards the number of attempts at the executor that schedules exclusive access
    /// (`turn_keeper`).
    Turns,
    /// The attempt waits for its device or its server, and counts only against [`MAX_LENT`].
    Lent,
    /// The slot counts against no limit. An attempt that may wait for its turn at a device must not block
    /// other attempts while it waits.
    Not,
}

impl Executors for Pool {
    fn offer(&self, name: &str, executor: Arc<dyn Executor>, offer: Offer) {
        self.state().offers.insert(name.to_owned(), (executor, offer));
        self.changed.notify_waiters();
    }

    fn set_serial_ports(&self, name: &str, ports: Vec<String>) {
        self.state().ports.insert(name.to_owned(), ports);
    }

    fn withdraw(&self, name: &str) {
        if self.state().offers.remove(name).is_some() {
            // Attempts that were waiting for a slot of this executor have to choose again.
            self.changed.notify_waiters();
        }
    }

    fn retain(&self, keeps: &dyn Fn(&str) -> bool) {
        self.state().offers.retain(|name, _| keeps(name));
        self.state().ports.retain(|name, _| keeps(name));
        self.state().chosen_at.retain(|name, _| keeps(name));
        self.changed.notify_waiters();
    }
}

impl Pool {
    /// The names of the executors that take attempts.
    pub fn names(&self) -> Vec<String> {
        self.state().offers.keys().cloned().collect()
    }

    /// Returns the total slots of the other executors plus `own`, the slots of this host.
    pub(crate) fn step_slots(&self, own: usize) -> usize {
        own + self.capacity().slots
    }

    /// The slots of the other executors, and the demand for slots.
    pub fn capacity(&self) -> Capacity {
        Capacity { slots: self.state().slots(), waiting: Arc::strong_count(&self.waiting) - 1 }
    }

    /// Records the slot's executor as the home of a continuous step, until the returned value is dropped.
    pub(crate) fn home(self: &Arc<Self>, slot: &Slot) -> Home {
        let executor = slot.elsewhere.as_ref().map(|(name, _)| name.clone());
        if let Some(name) = &executor {
            *self.state().homes.entry(name.clone()).or_default() += 1;
        }
        Home { pool: self.clone(), executor }
    }

    /// Takes a slot on this host, even if all its slots are in use.
    pub(crate) fn here(self: &Arc<Self>, tenant: &TenantName) -> Slot {
        let mut state = self.state();
        state.here += 1;
        self.take(&mut state, tenant, None)
    }

    fn take(
        self: &Arc<Self>,
        state: &mut State,
        tenant: &TenantName,
        elsewhere: Option<(String, Arc<dyn Executor>)>,
    ) -> Slot {
        *state.tenants.entry(tenant.clone()).or_default() += 1;
        Slot {
            pool: self.clone(),
            tenant: tenant.clone(),
            elsewhere,
            refusal: None,
            counted: Mutex::new(Counted::Slots),
            shared: None,
        }
    }

    /// Returns a slot for an attempt that needs exclusive access to an address. Each host schedules such
    /// access independently, so all these attempts must run on a single host. This host is used if it runs
    /// steps. Otherwise one other executor is used, and is replaced only after all its attempts have ended.
    pub(crate) async fn in_turn(self: &Arc<Self>, own: OwnSlots) -> Slot {
        self.wait_for(|| self.try_in_turn(own)).await
    }

    fn try_in_turn(self: &Arc<Self>, own: OwnSlots) -> Option<Slot> {
        if own.slots > 0 {
            return Some(self.uncounted(None, None));
        }
        let State { offers, turn_keeper, at_turn_keeper, .. } = &mut *self.state();
        let mut open = offers.iter().filter(|(_, (_, offer))| offer.slots > 0);
        let kept = open.clone().find(|(name, _)| turn_keeper.as_ref() == Some(name));
        let (name, (executor, _)) = kept.or_else(|| open.next().filter(|_| *at_turn_keeper == 0))?;
        *turn_keeper = Some(name.clone());
        *at_turn_keeper += 1;
        let slot = self.uncounted(Some((name.clone(), executor.clone())), None);
        *slot.counted.lock() = Counted::Turns;
        Some(slot)
    }

    /// Returns a slot that makes the attempt fail with `failure` instead of running.
    pub(crate) fn refuse(self: &Arc<Self>, failure: Failure) -> Slot {
        self.uncounted(None, Some(failure))
    }

    fn uncounted(
        self: &Arc<Self>,
        elsewhere: Option<(String, Arc<dyn Executor>)>,
        refusal: Option<Failure>,
    ) -> Slot {
        Slot {
            pool: self.clone(),
            tenant: TenantName::default(),
            elsewhere,
            refusal,
            counted: Mutex::new(Counted::Not),
            shared: None,
        }
    }

    /// Returns a slot on the host that has the `needed` serial ports, or a slot that refuses the attempt if
    /// there is no such host. `here` is the name of this host, and `own` lists its ports.
    pub(crate) async fn with_ports(self: &Arc<Self>, needed: &[String], here: &str, own: &[String]) -> Slot {
        let deadline = Instant::now() + PORT_PATIENCE;
        loop {
            let mut changed = pin!(self.changed.notified());
            changed.as_mut().enable();
            let unplaced = match self.try_with_ports(needed, here, own) {
                Ok(slot) => return slot,
                Err(unplaced) => unplaced,
            };
            if !unplaced.may_pass() || Instant::now() >= deadline {
                return self.refuse(unplaced.into());
            }
            // A timeout is ignored here, so that the loop checks one last time after the deadline.
            let _ = timeout_at(deadline, changed).await;
        }
    }

    fn try_with_ports(
        self: &Arc<Self>,
        needed: &[String],
        here: &str,
        own: &[String],
    ) -> Result<Slot, Unplaced> {
        let state = self.state();
        let mut hosts = vec![Attached { host: here, ports: own, is_available: true }];
        for (host, ports) in &state.ports {
            hosts.push(Attached { host, ports, is_available: state.offers.contains_key(host) });
        }
        let other = host_of(needed, &hosts)?.and_then(|host| state.offers.get_key_value(host));
        Ok(self.uncounted(other.map(|(name, (executor, _))| (name.clone(), executor.clone())), None))
    }

    /// Waits for a slot by the rules of [`choose`]. If there are several tenants, none may take more than
    /// three quarters of the slots. If this host is the only one that runs steps, a local slot is returned at
    /// once, and the attempt later waits in the local executor.
    pub(crate) async fn slot(
        self: &Arc<Self>,
        tenant: &TenantName,
        own: impl Fn() -> OwnSlots,
        affinity: &Affinity,
    ) -> Slot {
        let attempt = || self.try_slot(tenant, own(), affinity);
        match affinity {
            Affinity::Home(home, _) => self.wait_at_home(tenant, home.as_deref(), attempt).await,
            Affinity::Any | Affinity::NewHome => self.wait_for(attempt).await,
        }
    }

    /// Waits until the named executor announces its slots, and returns a slot there even if none is free.
    /// Returns `None` if the executor turns out to run no steps.
    pub(crate) async fn slot_at(self: &Arc<Self>, tenant: &TenantName, name: &str) -> Option<Slot> {
        self.wait_for(|| {
            let mut state = self.state();
            let takes_steps = state.offers.get(name)?.1.slots > 0;
            Some(if takes_steps { self.take_at(&mut state, tenant, name) } else { None })
        })
        .await
    }

    /// Waits until another executor has slots.
    pub(crate) async fn until_offered(&self) {
        self.wait_for(|| (self.state().slots() > 0).then_some(())).await;
    }

    /// Calls `attempt` after each change of the pool, until it returns a value.
    async fn wait_for<T>(&self, attempt: impl Fn() -> Option<T>) -> T {
        let _waiting = self.waiting.clone();
        loop {
            let mut changed = pin!(self.changed.notified());
            // Register for notifications before checking, so that no change is missed.
            changed.as_mut().enable();
            if let Some(found) = attempt() {
                return found;
            }
            changed.await;
        }
    }

    fn take_at(self: &Arc<Self>, state: &mut State, tenant: &TenantName, name: &str) -> Option<Slot> {
        let elsewhere = Some((name.to_owned(), state.offers.get(name)?.0.clone()));
        *state.given.entry(name.to_owned()).or_default() += 1;
        state.choices += 1;
        state.chosen_at.insert(name.to_owned(), state.choices);
        Some(self.take(state, tenant, elsewhere))
    }

    fn try_slot(self: &Arc<Self>, tenant: &TenantName, own: OwnSlots, affinity: &Affinity) -> Option<Slot> {
        let mut state = self.state();
        match state.choose(tenant, own, affinity)? {
            None => {
                state.here += 1;
                Some(self.take(&mut state, tenant, None))
            }
            Some(name) => self.take_at(&mut state, tenant, &name),
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn slots(&self) -> usize {
        self.offers.values().map(|(_, offer)| offer.slots as usize).sum()
    }

    /// Chooses an executor and returns its name, or `Some(None)` for this host. Returns `None` if no executor
    /// has a slot for the tenant.
    fn choose(&self, tenant: &TenantName, own: OwnSlots, affinity: &Affinity) -> Option<Option<String>> {
        let others = self.slots();
        if others == 0 {
            return (own.slots > 0).then_some(None);
        }
        if !own.is_only_tenant
            && self.tenants.get(tenant).is_some_and(|has| *has >= share(own.slots + others))
        {
            return None;
        }
        let is_awaited = |name: Option<&str>| {
            self.awaited.keys().any(|(owner, home)| owner == tenant && home.as_deref() == name)
        };
        let mut candidates = Vec::new();
        if own.slots > 0 {
            let free = own.slots.saturating_sub(self.here.max(own.in_flight));
            candidates.push(Candidate {
                name: None,
                free,
                homes: 0,
                is_awaited: is_awaited(None),
                chosen_at: 0,
            });
        }
        for (name, (_, offer)) in self.offers.iter().filter(|(_, (_, offer))| offer.slots > 0) {
            let taken = offer.busy as usize + self.given.get(name).copied().unwrap_or(0);
            candidates.push(Candidate {
                name: Some(name),
                free: (offer.slots as usize).saturating_sub(taken),
                homes: self.homes.get(name).copied().unwrap_or(0),
                is_awaited: is_awaited(Some(name)),
                chosen_at: self.chosen_at.get(name).copied().unwrap_or(0),
            });
        }
        Some(choose(&candidates, affinity)?.name.map(str::to_owned))
    }
}

/// Decrements the count for `key`, and removes the entry when it reaches 0.
fn count_down<K: Ord>(counts: &mut BTreeMap<K, usize>, key: &K) {
    match counts.get_mut(key) {
        Some(count) if *count > 1 => *count -= 1,
        _ => drop(counts.remove(key)),
    }
}

impl Drop for Home {
    fn drop(&mut self) {
        if let Some(name) = &self.executor {
            count_down(&mut self.pool.state().homes, name);
        }
    }
}

impl Slot {
    /// Lets another attempt have the slot, because this one waits and takes no call slot of its executor meanwhile.
    pub(crate) fn lend(&self) {
        if let Some(shared) = &self.shared {
            return shared.lend();
        }
        let mut counted = self.counted.lock();
        let mut state = self.pool.state();
        if *counted != Counted::Slots {
            return;
        }
        if let Some((name, _)) = &self.elsewhere {
            let lent = state.lent.entry(name.clone()).or_default();
            if *lent >= MAX_LENT {
                return;
            }
            *lent += 1;
        }
        *counted = Counted::Lent;
        self.stop_counting(&mut state);
        self.pool.changed.notify_waiters();
    }

    fn stop_counting(&self, state: &mut State) {
        count_down(&mut state.tenants, &self.tenant);
        match &self.elsewhere {
            None => state.here = state.here.saturating_sub(1),
            Some((name, _)) => count_down(&mut state.given, name),
        }
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        // With its last attempt, a device becomes free to move.
        if self.shared.take().and_then(Arc::into_inner).is_some() {
            self.pool.changed.notify_waiters();
        }
        let counted = *self.counted.get_mut();
        // A slot that counts against nothing may be dropped while the state is locked.
        if counted == Counted::Not {
            return;
        }
        let mut state = self.pool.state();
        match counted {
            Counted::Not => {}
            Counted::Lent => {
                return self.elsewhere.iter().for_each(|(name, _)| count_down(&mut state.lent, name));
            }
            Counted::Turns => state.at_turn_keeper -= 1,
            Counted::Slots => self.stop_counting(&mut state),
        }
        drop(state);
        // Wake all waiters, because the first waiter's tenant may already have its full share.
        self.pool.changed.notify_waiters();
    }
}

#[cfg(test)]
mod tests;
