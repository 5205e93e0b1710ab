//! Counts the tries of each step since it last got a complete answer.
//!
//! A transient failure fails the step, so that the engine retries it. When the retries are used up, the
//! source instead keeps the rows that it has. The count spans rounds, because a short round has no time for
//! its retries.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::context::Request;

/// How long a step's count is kept after its last try.
const KEPT_FOR: Duration = Duration::from_secs(3600);

/// The number of attempts and the time of the latest attempt, keyed by inquiry and step.
#[derive(Default)]
pub(super) struct Tries(Mutex<HashMap<(String, String), (u32, Instant)>>);

impl Tries {
    /// Counts an attempt, and returns whether it is the last one allowed.
    pub(super) fn begin(&self, request: Request<'_>) -> bool {
        let mut all = self.0.lock();
        all.retain(|_, (_, latest)| latest.elapsed() < KEPT_FOR);
        let (tries, latest) = all.entry(key(request)).or_insert((0, Instant::now()));
        (*tries, *latest) = (tries.saturating_add(1), Instant::now());
        *tries >= request.inquiry.plan.execution.max_attempts
    }

    pub(super) fn succeed(&self, request: Request<'_>) {
        self.0.lock().remove(&key(request));
    }
}

fn key(request: Request<'_>) -> (String, String) {
    (request.inquiry.id.to_string(), request.step.to_owned())
}
