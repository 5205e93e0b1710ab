//! Counts the steps that wait for a slot at their home, so that other steps do not move into those slots.

use inquisitor_values::TenantName;

use super::{Pool, count_down};

/// A tenant, and the name of an executor or `None` for this host. Tenants are counted apart, because the steps of a
/// tenant that has its full share wait although slots are free.
pub(super) type AwaitedHome = (TenantName, Option<String>);

/// Counts one step in `State::awaited` until it is dropped.
struct Waiter<'a> {
    pool: &'a Pool,
    home: AwaitedHome,
}

impl Pool {
    /// Calls `attempt` until it returns a value, and counts a step as waiting for `home` meanwhile.
    pub(super) async fn wait_at_home<T>(
        &self,
        tenant: &TenantName,
        home: Option<&str>,
        attempt: impl Fn() -> Option<T>,
    ) -> T {
        if let Some(found) = attempt() {
            return found;
        }
        let home = (tenant.clone(), home.map(str::to_owned));
        *self.state().awaited.entry(home.clone()).or_default() += 1;
        let _waiter = Waiter { pool: self, home };
        self.wait_for(attempt).await
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let mut state = self.pool.state();
        count_down(&mut state.awaited, &self.home);
        let was_last = !state.awaited.contains_key(&self.home);
        drop(state);
        if was_last {
            // Other steps may now move to this executor.
            self.pool.changed.notify_waiters();
        }
    }
}
