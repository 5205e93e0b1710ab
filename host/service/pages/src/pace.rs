//! Tells live pages when to refresh, so that any number of open pages uses only a small fraction of one
//! processor.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::HeaderName;
use inquisitor_access::gate::Principal;
use inquisitor_values::TenantName;
use parking_lot::Mutex;

/// The header that the page's script sends when it refreshes the page. The response has the same header, with
/// the number of milliseconds until the next refresh.
static REFRESH: HeaderName = HeaderName::from_static("inquisitor-refresh");

const MIN_PAUSE: Duration = Duration::from_secs(2);
/// The shortest pause of an operator's page. The operator waits for each question and each result.
const MIN_STATION_PAUSE: Duration = Duration::from_millis(300);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// The server spends at most 1/`SHARE` of its time on refreshing one kind of page.
const SHARE: u32 = 30;
/// An estimate of the time that a request takes outside of its handler.
const OVERHEAD: Duration = Duration::from_millis(1);

/// The refresh schedule for each combination of tenant and kind of page.
#[derive(Default)]
pub(super) struct Schedule(Mutex<HashMap<(Option<TenantName>, String), Refreshes>>);

struct Refreshes {
    /// When the last refresh was answered.
    answered: Instant,
    /// The time of the latest scheduled refresh.
    scheduled: Instant,
}

impl Schedule {
    /// Schedules a page's next refresh after the refreshes that are already scheduled, and returns the delay
    /// until then.
    fn next(&self, key: (Option<TenantName>, String), began: Instant, now: Instant) -> Duration {
        let shortest = if key.1 == "procedures" { MIN_STATION_PAUSE } else { MIN_PAUSE };
        let mut all = self.0.lock();
        all.retain(|_, refreshes| refreshes.scheduled > now);
        let own = all.entry(key).or_insert(Refreshes { answered: began, scheduled: now });
        // Do not count time before the previous refresh was answered. After a restart, all pages refresh at
        // once and wait for each other, and that waiting time must count only once.
        let took = now - began.max(own.answered);
        own.answered = now;
        own.scheduled = (own.scheduled + (took + OVERHEAD) * SHARE).min(now + MAX_PAUSE);
        (own.scheduled - now).max(shortest)
    }
}

pub(super) async fn refreshes(
    State(schedule): State<Arc<Schedule>>,
    request: Request,
    next: Next,
) -> Response {
    if !request.headers().contains_key(&REFRESH) {
        return next.run(request).await;
    }
    let tenant = request.extensions().get::<Principal>().and_then(|principal| principal.tenant.clone());
    let kind = request.uri().path().split('/').nth(1).unwrap_or_default().to_owned();
    let began = Instant::now();
    let mut response = next.run(request).await;
    let pause = schedule.next((tenant, kind), began, Instant::now());
    response.headers_mut().insert(&REFRESH, u64::try_from(pause.as_millis()).unwrap_or(u64::MAX).into());
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_pages_refresh_less_often_and_do_not_slow_another_tenant() {
        let schedule = Schedule::default();
        let began = Instant::now();
        let next = |tenant: &str| {
            schedule.next((Some(tenant.into()), String::new()), began, began + Duration::from_millis(99))
        };
        // All of the requests waited during the same 99 ms, so that time is counted only once.
        let pauses: Vec<u64> = (0..3000).map(|_| next("many").as_secs()).collect();
        assert_eq!([pauses[0], pauses[200], pauses[2999]], [3, 9, 60]);
        assert_eq!(next("one").as_secs(), 3);
    }

    #[test]
    fn a_quick_page_refreshes_every_two_seconds() {
        let now = Instant::now();
        assert_eq!(Schedule::default().next((None, String::new()), now, now), MIN_PAUSE);
    }
}
