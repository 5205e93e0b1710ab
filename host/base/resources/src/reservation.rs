//! The memory of one call, which grows with the call.
//!
//! A call begins with what it needs at first, because most instruments need little and most manifests set no limit. It
//! grows for as long as that needs no wait. Then it waits once for the most that it may ever use. It never waits again, so
//! calls cannot deadlock.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::memory::{LITTLE, MemoryPool};
use crate::shares::{Claim, Share};

/// The memory of one call, in MiB. It is returned when the last clone is dropped. The default covers any amount.
#[derive(Clone, Default)]
pub struct Reservation(Option<Arc<Shared>>);

struct Shared {
    pool: MemoryPool,
    tenant: String,
    /// The most that the call may ever use.
    most: usize,
    state: Mutex<State>,
}

struct State {
    held: Held,
    /// The total time of the waits that have ended.
    waited: Duration,
    waiting_since: Option<Instant>,
}

enum Held {
    /// A share of the pool for small calls.
    Small(Share),
    /// A share of the pool for large requests. `None` after the call has given it up to wait for more.
    Large(Option<Share>),
    Most(Share),
    /// The call has returned its share while it waits for a device. The function puts the next share in its place.
    Suspended(Claim, fn(Share) -> Self),
}

impl Reservation {
    /// Waits until a call can begin with `first` MiB. `most` is what its limits allow.
    pub async fn new(pool: &MemoryPool, tenant: &str, first: usize, most: usize) -> Self {
        let first = first.min(most);
        let held = if first <= LITTLE {
            Held::Small(pool.small_calls().wait(Some(tenant), first).await)
        } else {
            Held::Large(Some(pool.large().wait(Some(tenant), first).await))
        };
        Self(Some(Arc::new(Shared {
            pool: pool.clone(),
            tenant: tenant.to_owned(),
            most,
            state: Mutex::new(State { held, waited: Duration::ZERO, waiting_since: None }),
        })))
    }

    /// Extends the reservation to `amount` MiB if that needs no wait. Returns whether it covers that amount now.
    pub fn try_cover(&self, amount: usize) -> bool {
        let Some(shared) = &self.0 else { return true };
        let amount = amount.min(shared.most);
        match &mut shared.state.lock().held {
            Held::Most(_) => true,
            Held::Small(share) | Held::Large(Some(share)) if amount <= share.amount() => true,
            Held::Small(share) => amount <= LITTLE && share.resize(amount),
            Held::Large(Some(share)) => share.resize(amount),
            Held::Large(None) | Held::Suspended(..) => false,
        }
    }

    /// Waits until the reservation covers `amount` MiB.
    pub async fn cover(&self, amount: usize) {
        let Some(shared) = &self.0 else { return };
        if self.try_cover(amount) {
            return;
        }
        let _waiting = Waiting::begin(shared);
        let share = shared.pool.large().wait(Some(&shared.tenant), shared.most).await;
        shared.state.lock().held = Held::Most(share);
    }

    /// Returns the memory to the pool until [`Self::resume`]. The caller accounts for what the call keeps meanwhile.
    pub fn suspend(&self) {
        let Some(shared) = &self.0 else { return };
        let mut state = shared.state.lock();
        state.held = match std::mem::replace(&mut state.held, Held::Large(None)) {
            Held::Small(share) => Held::Suspended(share.release(), Held::Small),
            Held::Large(Some(share)) => Held::Suspended(share.release(), |share| Held::Large(Some(share))),
            Held::Most(share) => Held::Suspended(share.release(), Held::Most),
            without_share => without_share,
        };
    }

    /// Waits for `first`, and then for the memory that was [suspended](Self::suspend). Neither wait uses up the call's time.
    pub async fn resume(&self, first: impl Future<Output = ()>) {
        let Some(shared) = &self.0 else { return first.await };
        let _waiting = Waiting::begin(shared);
        first.await;
        let held = std::mem::replace(&mut shared.state.lock().held, Held::Large(None));
        let held = match held {
            Held::Suspended(claim, hold) => hold(claim.wait().await),
            held => held,
        };
        shared.state.lock().held = held;
    }

    /// Returns how long the call has waited for more memory so far.
    pub fn waited(&self) -> Duration {
        let Some(shared) = &self.0 else { return Duration::ZERO };
        let state = shared.state.lock();
        state.waited + state.waiting_since.map_or(Duration::ZERO, |since| since.elapsed())
    }

    /// Sleeps until `deadline`, which is postponed by all the time that the call waits for memory. A shortage of the
    /// host must not use up the time limit of a call.
    pub async fn sleep_until(&self, deadline: Instant) {
        loop {
            let waited = self.waited();
            tokio::time::sleep_until(deadline + waited).await;
            if self.waited() == waited {
                return;
            }
        }
    }
}

/// Ends a wait, also if its future is dropped.
struct Waiting<'a>(&'a Shared);

impl<'a> Waiting<'a> {
    fn begin(shared: &'a Shared) -> Self {
        let mut state = shared.state.lock();
        state.waiting_since = Some(Instant::now());
        // A call must not wait for a pool of which it holds a part. New calls queue behind it, so the memory that is
        // not counted meanwhile stays bounded.
        if let Held::Large(share) = &mut state.held {
            *share = None;
        }
        Self(shared)
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        if let Some(since) = state.waiting_since.take() {
            state.waited += since.elapsed();
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{sleep, timeout};

    use super::*;

    const MINUTE: Duration = Duration::from_secs(60);
    /// The instrument memory of a host with 2 GiB, and the most that a call with the default limits may use.
    const WHOLE: usize = 1600;
    const MOST: usize = 322;

    async fn small_call(pool: &MemoryPool) -> Reservation {
        timeout(MINUTE, Reservation::new(pool, "a", 4, MOST)).await.unwrap()
    }

    #[tokio::test(start_paused = true)]
    async fn small_calls_begin_and_grow_a_little_beside_a_large_task() {
        let pool = MemoryPool::new(WHOLE);
        let _large = pool.wait(Some("a"), WHOLE).await;
        let mut calls = Vec::new();
        for _ in 0..50 {
            calls.push(small_call(&pool).await);
        }
        assert!(calls[0].try_cover(LITTLE));
        assert!(!calls[0].try_cover(LITTLE + 1));
        timeout(MINUTE, pool.wait(Some("a"), 1)).await.expect("judging waits for no call");
    }

    #[tokio::test(start_paused = true)]
    async fn a_dozen_interpreters_wait_for_their_devices_at_once_and_hold_up_no_small_call() {
        let pool = MemoryPool::new(WHOLE);
        let mut interpreters = Vec::new();
        while let Ok(call) = timeout(MINUTE, Reservation::new(&pool, "a", 65, MOST)).await {
            interpreters.push(call);
        }
        assert!(interpreters.len() >= 12);
        small_call(&pool).await;
    }

    #[tokio::test(start_paused = true)]
    async fn calls_that_all_grow_to_their_limit_take_turns() {
        let pool = MemoryPool::new(WHOLE);
        let mut calls = tokio::task::JoinSet::new();
        for first in [4, 65].repeat(15) {
            let pool = pool.clone();
            calls.spawn(async move {
                let call = Reservation::new(&pool, "a", first, MOST).await;
                for amount in [8, 80, 200, MOST] {
                    call.cover(amount).await;
                    sleep(Duration::from_secs(1)).await;
                }
            });
        }
        timeout(2 * MINUTE, calls.join_all()).await.expect("no deadlock");
        assert_eq!(pool.large().taken() + pool.small_calls().taken(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_suspended_call_holds_nothing_and_gets_as_much_again() {
        let pool = MemoryPool::new(WHOLE);
        let call = small_call(&pool).await;
        call.suspend();
        assert_eq!(pool.small_calls().taken(), 0);
        call.resume(sleep(MINUTE)).await;
        assert_eq!((pool.small_calls().taken(), call.waited()), (4, MINUTE));
    }

    #[tokio::test(start_paused = true)]
    async fn a_wait_for_memory_postpones_the_deadline() {
        let pool = MemoryPool::new(WHOLE);
        let large = pool.wait(Some("b"), WHOLE).await;
        let call = small_call(&pool).await;
        let began = Instant::now();
        let release = async {
            sleep(10 * MINUTE).await;
            drop(large);
        };
        tokio::join!(call.cover(100), release, call.sleep_until(began + MINUTE));
        assert_eq!(began.elapsed(), 11 * MINUTE);
    }
}
