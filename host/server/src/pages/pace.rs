//! Tells live pages when to ask again, so that any number of them takes a small part of one processor.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use http::HeaderName;
use parking_lot::Mutex;

use crate::gate::Principal;

/// A script sends this header when it refreshes a page. In the response it has the milliseconds until the next refresh.
static REFRESH: HeaderName = HeaderName::from_static("inquisitor-refresh");

const MIN_PAUSE: Duration = Duration::from_secs(2);
const MAX_PAUSE: Duration = Duration::from_secs(60);
/// The refreshes of one kind of page take one part in this many of the time.
const SHARE: u32 = 40;
/// An estimate of the time that a request takes outside of its handler.
const OVERHEAD: Duration = Duration::from_millis(1);

/// The time of the last refresh that was scheduled, by tenant and kind of page.
#[derive(Default)]
pub(super) struct Schedule(Mutex<HashMap<(Option<String>, String), Instant>>);

impl Schedule {
    /// Schedules the next refresh of a page behind those of the others, and returns the time until then.
    fn next(&self, key: (Option<String>, String), took: Duration, now: Instant) -> Duration {
        let mut scheduled = self.0.lock();
        scheduled.retain(|_, last| *last > now);
        let last = scheduled.entry(key).or_insert(now);
        *last = (*last + (took + OVERHEAD) * SHARE).min(now + MAX_PAUSE);
        (*last - now).max(MIN_PAUSE)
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
    let pause = schedule.next((tenant, kind), began.elapsed(), Instant::now());
    response.headers_mut().insert(&REFRESH, u64::try_from(pause.as_millis()).unwrap_or(u64::MAX).into());
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_pages_refresh_less_often_and_do_not_slow_another_tenant() {
        let (schedule, now) = (Schedule::default(), Instant::now());
        let next = |tenant: &str| {
            schedule.next((Some(tenant.to_owned()), String::new()), Duration::from_millis(1), now)
        };
        let pauses: Vec<u64> = (0..1000).map(|_| next("many").as_secs()).collect();
        assert_eq!([pauses[0], pauses[24], pauses[199], pauses[999]], [2, 2, 16, 60]);
        assert_eq!(next("one"), MIN_PAUSE);
    }
}
