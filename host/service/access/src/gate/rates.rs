//! Rate limits of tenants. Each member counts requests separately, so a cluster of three allows three times
//! the limit.

use std::collections::HashMap;
use std::num::NonZeroU32;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use governor::clock::{Clock as _, DefaultClock};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use inquisitor_conductor::Registry;
use inquisitor_policy::{Rates, Tenant};
use inquisitor_values::TenantName;
use parking_lot::{Mutex, MutexGuard};

use crate::error::{AppError, Result};

/// The limiters of the tenants that have sent requests. The limiters of removed tenants are dropped once a
/// minute.
#[derive(Default)]
pub(super) struct RateLimits {
    tenants: Mutex<HashMap<TenantName, Arc<Limiters>>>,
}

/// The limiters of one tenant. They are replaced when its `rates` change.
struct Limiters {
    rates: Rates,
    requests: Option<DefaultDirectRateLimiter>,
    submissions: Option<DefaultDirectRateLimiter>,
    uploads: Option<DefaultDirectRateLimiter>,
    under_way: Arc<AtomicU32>,
}

/// A guard for a request in progress. The request counts against the tenant's limit on concurrent requests
/// until the guard is dropped.
#[derive(Default)]
pub struct Slot {
    under_way: Option<Arc<AtomicU32>>,
}

impl Drop for Slot {
    fn drop(&mut self) {
        if let Some(under_way) = &self.under_way {
            under_way.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl RateLimits {
    /// Counts a request against the tenant's limits. The request counts as in progress until the returned
    /// slot is dropped.
    pub(super) fn request(&self, tenant: &Tenant) -> Result<Slot> {
        let limiters = self.of(tenant);
        check(limiters.requests.as_ref(), "requests", "second", limiters.rates.requests_per_second)?;
        let Some(limit) = limiters.rates.concurrent_requests else { return Ok(Slot::default()) };
        // Increment before checking, so that two simultaneous requests cannot both take the last slot.
        // Dropping the slot undoes the increment.
        let slot = Slot { under_way: Some(limiters.under_way.clone()) };
        let others = limiters.under_way.fetch_add(1, Ordering::Relaxed);
        if others >= limit {
            let detail = format!("the tenant may have {limit} requests under way at once, and has");
            return Err(AppError::limit_reached(detail, 1));
        }
        Ok(slot)
    }

    /// Counts a submission against the tenant's rate limit, and fails if the limit is exceeded.
    pub(super) fn submission(&self, tenant: &Tenant) -> Result<()> {
        let limiters = self.of(tenant);
        check(limiters.submissions.as_ref(), "inquiries", "minute", limiters.rates.submissions_per_minute)
    }

    /// Counts an upload against the tenant's rate limit, and fails if the limit is exceeded.
    pub(super) fn upload(&self, tenant: &Tenant) -> Result<()> {
        let limiters = self.of(tenant);
        check(limiters.uploads.as_ref(), "uploads", "hour", limiters.rates.uploads_per_hour)
    }

    /// Drops the limiters of tenants that are not in `registry`.
    pub(super) fn forget_all_but(&self, registry: &Registry) {
        self.lock().retain(|name, _| registry.tenant(name).is_some());
    }

    fn of(&self, tenant: &Tenant) -> Arc<Limiters> {
        let rates = tenant.policy.rates;
        let mut tenants = self.lock();
        if let Some(known) = tenants.get(&tenant.name)
            && known.rates == rates
        {
            return known.clone();
        }
        // The policy has changed. Keep the count of requests in progress, and reset all rate limiters.
        let under_way = tenants.get(&tenant.name).map(|known| known.under_way.clone()).unwrap_or_default();
        let limiters = Arc::new(Limiters::new(rates, under_way));
        tenants.insert(tenant.name.clone(), limiters.clone());
        limiters
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<TenantName, Arc<Limiters>>> {
        self.tenants.lock()
    }
}

impl Limiters {
    fn new(rates: Rates, under_way: Arc<AtomicU32>) -> Self {
        let limiter = |count: Option<u32>, quota: fn(NonZeroU32) -> Quota| {
            count.and_then(NonZeroU32::new).map(|count| RateLimiter::direct(quota(count)))
        };
        Self {
            rates,
            requests: limiter(rates.requests_per_second, Quota::per_second),
            submissions: limiter(rates.submissions_per_minute, Quota::per_minute),
            uploads: limiter(rates.uploads_per_hour, Quota::per_hour),
            under_way,
        }
    }
}

/// Counts one use against a rate limit, and fails if the limit is exceeded. With a `limit` of 0, `limiter` is
/// `None` and every use fails.
fn check(
    limiter: Option<&DefaultDirectRateLimiter>,
    what: &str,
    per: &str,
    limit: Option<u32>,
) -> Result<()> {
    let wait = match (limiter, limit) {
        (_, None) => return Ok(()),
        (None, Some(_)) => {
            let detail = format!("the tenant's policy allows no {what} at all");
            return Err(AppError::limit_reached(detail, 3600));
        }
        (Some(limiter), Some(_)) => match limiter.check() {
            Ok(()) => return Ok(()),
            Err(not_until) => not_until.wait_time_from(DefaultClock::default().now()),
        },
    };
    let seconds = wait.as_secs() + 1;
    let limit = limit.unwrap_or_default();
    let detail = format!("the tenant may have {limit} {what} in a {per}; ask again in {seconds} s");
    Err(AppError::limit_reached(detail, seconds))
}

#[cfg(test)]
mod tests {
    use inquisitor_policy::Policy;
    use inquisitor_values::Timestamp;

    use super::*;

    fn tenant(rates: Rates) -> Tenant {
        let policy = Policy { rates, ..Policy::default() };
        Tenant { name: "acme".into(), description: String::new(), policy, created: Timestamp::EPOCH }
    }

    #[test]
    fn requests_at_once_are_bounded_and_given_back() {
        let limits = RateLimits::default();
        let tenant = tenant(Rates { concurrent_requests: Some(2), ..Rates::default() });
        let one = limits.request(&tenant).unwrap();
        let _two = limits.request(&tenant).unwrap();
        assert!(matches!(limits.request(&tenant), Err(AppError::LimitReached { .. })));
        assert!(matches!(limits.request(&tenant), Err(AppError::LimitReached { .. })));
        drop(one);
        assert!(limits.request(&tenant).is_ok());
    }

    #[test]
    fn a_rate_bounds_and_says_when_to_come_back() {
        let limits = RateLimits::default();
        let slow = tenant(Rates { submissions_per_minute: Some(3), ..Rates::default() });
        for _ in 0..3 {
            limits.submission(&slow).unwrap();
        }
        let error = limits.submission(&slow).unwrap_err();
        assert!(
            matches!(error, AppError::LimitReached { retry_after_seconds: Some(1..=21), .. }),
            "{error:?}"
        );
        limits.upload(&slow).unwrap();
        // Changing the policy resets the rate limiters.
        limits.submission(&tenant(Rates { submissions_per_minute: Some(4), ..Rates::default() })).unwrap();
    }

    #[test]
    fn a_rate_of_nothing_allows_nothing() {
        let limits = RateLimits::default();
        let none = tenant(Rates { uploads_per_hour: Some(0), ..Rates::default() });
        assert!(matches!(limits.upload(&none), Err(AppError::LimitReached { .. })));
    }
}
