//! Fair shares: a semaphore whose units no single tenant can take entirely. The host uses it for slots, memory and open files.
//!
//! - One tenant may hold three quarters of the units. A tenant that holds nothing yet may take more, for one large task.
//! - Tenants that already hold units leave one eighth free for a tenant that holds nothing.
//! - Tenants take turns. If too few units are free for the next request, the requests behind it wait too, unless each tenant has a
//!   guaranteed minimum.
//! - Requests without a tenant come from the host or its operator, and may take everything.

use std::collections::{HashMap, VecDeque};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

/// A pool of units that tenants share. Clones refer to the same pool.
#[derive(Clone)]
pub struct Shares(Arc<Shared>);

struct Shared {
    whole: usize,
    /// The guaranteed minimum: the number of units that each tenant may hold even if the pool is exhausted.
    least: usize,
    /// Returns the number of units that are in use outside this pool.
    lent: Box<dyn Fn() -> usize + Send + Sync>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    taken: usize,
    /// The number of units that each tenant holds. Tenants that hold none have no entry.
    tenants: HashMap<String, usize>,
    /// A queue of waiting requests for each tenant. The first tenant is served next.
    turns: VecDeque<(Option<String>, VecDeque<Waiting>)>,
}

struct Waiting {
    amount: usize,
    ready: oneshot::Sender<Share>,
}

/// Units taken from a pool. Dropping this value returns them.
pub struct Share {
    of: Shares,
    tenant: Option<String>,
    amount: usize,
}

/// The right to wait for the units of a [`Share`] again.
pub struct Claim {
    of: Shares,
    tenant: Option<String>,
    amount: usize,
}

/// Which limit kept a request from getting units.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Exhausted {
    /// The request would exceed the limit for one tenant.
    #[error("this tenant has {limit} {what} already, which is as many as one may have of this host")]
    Tenant {
        /// The maximum number of units that one tenant may hold.
        limit: usize,
        /// A name for the pool's units in the error message, such as `requests under way`.
        what: &'static str,
    },
    /// Too few units are free.
    #[error("this host has {limit} {what} already, and takes no more")]
    Host {
        /// The total number of units in the pool.
        limit: usize,
        /// A name for the pool's units in the error message, such as `requests under way`.
        what: &'static str,
    },
}

enum Refusal {
    /// The request would exceed the limit for one tenant.
    Tenant,
    /// Too few units are free in the pool.
    Whole,
}

impl Shares {
    /// Creates a pool of `whole` units. The pool always has at least one unit.
    pub fn new(whole: usize) -> Self {
        Self::with_least(whole, 0)
    }

    /// Creates a pool of `whole` units, or of one unit if `whole` is zero. Each tenant may always hold
    /// `least` units, even if the pool is exhausted. Use this for units that may be held indefinitely.
    pub fn with_least(whole: usize, least: usize) -> Self {
        Self(Arc::new(Shared { whole: whole.max(1), least, lent: Box::new(|| 0), state: Mutex::default() }))
    }

    /// Creates a pool of `whole` units, of which `lent` returns how many are in use elsewhere. Those units may never come
    /// back, so a request does not wait for them while the pool is otherwise unused.
    pub fn less_lent(whole: usize, lent: impl Fn() -> usize + Send + Sync + 'static) -> Self {
        Self(Arc::new(Shared {
            whole: whole.max(1),
            least: 0,
            lent: Box::new(lent),
            state: Mutex::default(),
        }))
    }

    /// Takes `amount` units without waiting.
    ///
    /// # Errors
    /// If too few units are free, or the tenant would exceed its own limit. `what` names the units in the
    /// error message, such as `requests under way`.
    pub fn take(&self, tenant: Option<&str>, amount: usize, what: &'static str) -> Result<Share, Exhausted> {
        let amount = amount.clamp(1, self.0.whole);
        let mut state = self.state();
        match state.refuses(tenant, amount, &self.0) {
            None => Ok(self.give(&mut state, tenant, amount)),
            Some(Refusal::Tenant) => Err(Exhausted::Tenant { limit: self.share(), what }),
            Some(Refusal::Whole) => Err(Exhausted::Host { limit: self.0.whole, what }),
        }
    }

    /// Waits for `amount` units. A request for more units than exist gets all of them.
    pub async fn wait(&self, tenant: Option<&str>, amount: usize) -> Share {
        let amount = amount.clamp(1, self.0.whole);
        loop {
            // If the caller drops this future, the request must not block the requests behind it. `given` is
            // dropped first, which marks the request as abandoned. Dropping `_next` then serves the remaining
            // requests.
            let _next = Next(self);
            let (ready, given) = oneshot::channel();
            self.state().push(tenant, Waiting { amount, ready });
            self.serve();
            // This fails only if the queue is dropped, but the queue lives as long as `self`.
            if let Ok(share) = given.await {
                return share;
            }
        }
    }

    /// Returns the number of requests that wait.
    pub fn waiting(&self) -> usize {
        let state = self.state();
        let requests = state.turns.iter().flat_map(|(_, queue)| queue);
        requests.filter(|request| !request.ready.is_closed()).count()
    }

    /// Returns the number of units that are taken.
    pub fn taken(&self) -> usize {
        self.state().taken
    }

    /// Returns the total number of units.
    pub fn whole(&self) -> usize {
        self.0.whole
    }

    /// Returns whether the tenant would get `amount` units without waiting.
    pub fn has_room(&self, tenant: Option<&str>, amount: usize) -> bool {
        self.state().refuses(tenant, amount.clamp(1, self.0.whole), &self.0).is_none()
    }

    /// Returns whether a request for `amount` units would have to wait because too few units are free, rather
    /// than because of the tenant's own limit.
    pub fn is_taken_by_others(&self, tenant: Option<&str>, amount: usize) -> bool {
        matches!(self.state().refuses(tenant, amount.clamp(1, self.0.whole), &self.0), Some(Refusal::Whole))
    }

    fn share(&self) -> usize {
        share(self.0.whole)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock()
    }

    fn give(&self, state: &mut State, tenant: Option<&str>, amount: usize) -> Share {
        state.add(tenant, amount);
        Share { of: self.clone(), tenant: tenant.map(str::to_owned), amount }
    }

    /// Grants the waiting requests for which enough units are free.
    fn serve(&self) {
        // Collects the shares that could not be delivered because their request was just abandoned. Dropping
        // a share takes the lock, so these shares are dropped only after the lock is released.
        let mut returned = Vec::new();
        let mut state = self.state();
        while let Some((tenant, waiting)) = state.next(&self.0) {
            let share = self.give(&mut state, tenant.as_deref(), waiting.amount);
            returned.extend(waiting.ready.send(share).err());
        }
        drop(state);
        drop(returned);
    }
}

/// Returns the maximum number of units that one tenant may hold in a pool of `whole` units.
pub fn share(whole: usize) -> usize {
    whole - whole / 4
}

impl State {
    fn add(&mut self, tenant: Option<&str>, amount: usize) {
        self.taken += amount;
        if let Some(tenant) = tenant {
            match self.tenants.get_mut(tenant) {
                Some(has) => *has += amount,
                None => drop(self.tenants.insert(tenant.to_owned(), amount)),
            }
        }
    }

    fn remove(&mut self, tenant: Option<&str>, amount: usize) {
        self.taken = self.taken.saturating_sub(amount);
        if let Some(tenant) = tenant
            && let Some(has) = self.tenants.get_mut(tenant)
        {
            *has = has.saturating_sub(amount);
            if *has == 0 {
                self.tenants.remove(tenant);
            }
        }
    }

    fn refuses(&self, tenant: Option<&str>, amount: usize, of: &Shared) -> Option<Refusal> {
        let has = tenant.and_then(|tenant| self.tenants.get(tenant)).copied().unwrap_or(0);
        let in_use = if self.taken == 0 { 0 } else { self.taken + (of.lent)() };
        if tenant.is_some() && has + amount <= of.least {
            None
        } else if has > 0 && has + amount > share(of.whole) {
            Some(Refusal::Tenant)
        } else if in_use + amount > of.whole - if has > 0 { of.whole / 8 } else { 0 } {
            Some(Refusal::Whole)
        } else {
            None
        }
    }

    fn push(&mut self, tenant: Option<&str>, waiting: Waiting) {
        match self.turns.iter_mut().find(|(known, _)| known.as_deref() == tenant) {
            Some((_, line)) => line.push_back(waiting),
            None => self.turns.push_back((tenant.map(str::to_owned), VecDeque::from([waiting]))),
        }
    }

    /// Removes and returns the next waiting request, if enough units are free for it.
    fn next(&mut self, of: &Shared) -> Option<(Option<String>, Waiting)> {
        let mut at = 0;
        while let Some((tenant, line)) = self.turns.get_mut(at) {
            while line.front().is_some_and(|waiting| waiting.ready.is_closed()) {
                line.pop_front();
            }
            let Some(amount) = line.front().map(|waiting| waiting.amount) else {
                self.turns.remove(at);
                continue;
            };
            let tenant = tenant.clone();
            match self.refuses(tenant.as_deref(), amount, of) {
                // This tenant is at its own limit, which does not hold up other tenants.
                Some(Refusal::Tenant) => at += 1,
                // A tenant behind this one may still be below its guaranteed minimum.
                Some(Refusal::Whole) if of.least > 0 => at += 1,
                Some(Refusal::Whole) => return None,
                None => {
                    let (_, mut line) = self.turns.remove(at)?;
                    let waiting = line.pop_front()?;
                    if !line.is_empty() {
                        self.turns.push_back((tenant.clone(), line));
                    }
                    return Some((tenant, waiting));
                }
            }
        }
        None
    }
}

struct Next<'a>(&'a Shares);

impl Drop for Next<'_> {
    fn drop(&mut self) {
        self.0.serve();
    }
}

impl Claim {
    /// Waits for the units.
    pub async fn wait(self) -> Share {
        self.of.wait(self.tenant.as_deref(), self.amount).await
    }
}

impl Share {
    /// Returns the units to the pool for now.
    pub fn release(self) -> Claim {
        Claim { of: self.of.clone(), tenant: self.tenant.clone(), amount: self.amount }
    }

    /// Returns the number of units.
    pub fn amount(&self) -> usize {
        self.amount
    }

    /// Changes the number of units without waiting. Returns false, and changes nothing, if too few are free.
    pub fn resize(&mut self, amount: usize) -> bool {
        let amount = amount.max(1);
        let tenant = self.tenant.as_deref();
        if amount > self.amount {
            let mut state = self.of.state();
            if state.refuses(tenant, amount - self.amount, &self.of.0).is_some() {
                return false;
            }
            state.add(tenant, amount - self.amount);
        } else if amount < self.amount {
            self.of.state().remove(tenant, self.amount - amount);
            self.of.serve();
        }
        self.amount = amount;
        true
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut state = self.of.state();
        state.remove(self.tenant.as_deref(), self.amount);
        // This tenant has just had its turn, so move it to the back of the queue.
        if let Some(at) = state.turns.iter().position(|(known, _)| *known == self.tenant)
            && let Some(line) = state.turns.remove(at)
        {
            state.turns.push_back(line);
        }
        drop(state);
        self.of.serve();
    }
}

impl std::fmt::Debug for Share {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Share").field("tenant", &self.tenant).field("amount", &self.amount).finish()
    }
}

#[cfg(test)]
mod tests {
    use std::future::Future;
    use std::pin::Pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    type Waits<'a> = Pin<Box<dyn Future<Output = Share> + 'a>>;

    /// Polls the future once, and returns the share if it has been granted.
    fn poll(waits: &mut Waits<'_>) -> Option<Share> {
        match waits.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            Poll::Ready(share) => Some(share),
            Poll::Pending => None,
        }
    }

    #[test]
    fn one_tenant_leaves_a_quarter_to_the_others() {
        let slots = Shares::new(8);
        let of = |tenant| slots.take(tenant, 1, "streams");
        let mut taken: Vec<Share> = (0..6).map(|_| of(Some("a")).unwrap()).collect();
        assert!(of(Some("a")).unwrap_err().to_string().starts_with("this tenant has 6 streams"));
        taken.push(of(Some("b")).unwrap());
        taken.push(of(None).unwrap());
        assert_eq!(slots.taken(), 8);
        assert!(of(Some("b")).unwrap_err().to_string().starts_with("this host has 8 streams"));
        assert!(of(None).is_err());
        drop(taken);
        assert_eq!((slots.taken(), slots.state().tenants.len()), (0, 0));
    }

    #[test]
    fn who_stands_above_tenants_may_take_all_and_there_is_always_one() {
        let slots = Shares::new(3);
        let _all: Vec<Share> = (0..3).map(|_| slots.take(None, 1, "things").unwrap()).collect();
        let none = Shares::new(0);
        let _one = none.take(Some("a"), 1, "things").unwrap();
        assert!(none.take(Some("a"), 1, "things").is_err());
    }

    #[test]
    fn who_waits_has_its_turn_by_tenant_and_holds_back_no_other_tenant() {
        let slots = Shares::new(4);
        let mut of_a: Vec<Share> = (0..3).map(|_| slots.take(Some("a"), 1, "").unwrap()).collect();
        let mut next_a: Vec<Waits<'_>> = (0..3).map(|_| Box::pin(slots.wait(Some("a"), 1)) as _).collect();
        assert!(next_a.iter_mut().all(|waits| poll(waits).is_none()), "it has its three quarters");
        let mut b: Waits<'_> = Box::pin(slots.wait(Some("b"), 1));
        let of_b = poll(&mut b).unwrap();
        let mut c: Waits<'_> = Box::pin(slots.wait(Some("c"), 1));
        assert!(poll(&mut c).is_none());
        of_a.pop();
        assert!(poll(&mut next_a[0]).is_none(), "it had one just now");
        let _of_c = poll(&mut c).unwrap();
        drop(of_b);
        assert!(poll(&mut next_a[0]).is_some());
    }

    #[test]
    fn whoever_had_all_of_it_stands_behind_those_who_waited() {
        let memory = Shares::new(8);
        let all = memory.take(Some("a"), 8, "").unwrap();
        let mut again: Waits<'_> = Box::pin(memory.wait(Some("a"), 8));
        let mut other: Waits<'_> = Box::pin(memory.wait(Some("b"), 8));
        assert!(poll(&mut again).is_none() && poll(&mut other).is_none());
        drop(all);
        assert!(poll(&mut again).is_none() && poll(&mut other).is_some());
    }

    #[test]
    fn each_tenant_has_the_least_whatever_others_hold() {
        let slots = Shares::with_least(4, 2);
        let _all: Vec<Share> = (0..4).map(|_| slots.take(None, 1, "").unwrap()).collect();
        let mut of_a: Waits<'_> = Box::pin(slots.wait(Some("a"), 3));
        assert!(poll(&mut of_a).is_none());
        let _of_b = [slots.take(Some("b"), 1, "").unwrap(), slots.take(Some("b"), 1, "").unwrap()];
        assert!(slots.take(Some("b"), 1, "").is_err());
        let mut of_c: Waits<'_> = Box::pin(slots.wait(Some("c"), 1));
        assert!(poll(&mut of_c).is_some());
    }

    #[test]
    fn what_is_large_waits_for_the_rest_and_is_not_overtaken() {
        let memory = Shares::new(100);
        let small = memory.take(Some("a"), 30, "").unwrap();
        let mut large: Waits<'_> = Box::pin(memory.wait(Some("b"), 1000));
        let mut later: Waits<'_> = Box::pin(memory.wait(Some("c"), 10));
        assert!(poll(&mut large).is_none() && poll(&mut later).is_none());
        drop(small);
        let all = poll(&mut large).unwrap();
        assert_eq!((memory.taken(), poll(&mut later).is_none()), (100, true));
        drop(all);
        assert!(poll(&mut later).is_some());
    }

    #[test]
    fn a_share_grows_within_its_tenants_limit_and_frees_units_when_it_shrinks() {
        let memory = Shares::new(8);
        let mut share = memory.take(Some("a"), 2, "").unwrap();
        assert!(share.resize(6));
        assert!(!share.resize(7));
        let mut other: Waits<'_> = Box::pin(memory.wait(Some("b"), 4));
        assert!(poll(&mut other).is_none());
        assert_eq!(memory.waiting(), 1);
        assert!(share.resize(4));
        assert_eq!(memory.waiting(), 0);
        assert!(poll(&mut other).is_some());
        drop(share);
        assert_eq!(memory.taken(), 0);
    }

    #[test]
    fn one_that_gives_up_lets_the_next_one_through() {
        let memory = Shares::new(100);
        let _held = memory.take(Some("a"), 30, "").unwrap();
        let mut large: Waits<'_> = Box::pin(memory.wait(Some("b"), 80));
        let mut small: Waits<'_> = Box::pin(memory.wait(Some("c"), 10));
        assert!(poll(&mut large).is_none() && poll(&mut small).is_none());
        drop(large);
        assert!(poll(&mut small).is_some());
    }
}
