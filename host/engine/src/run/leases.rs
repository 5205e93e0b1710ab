//! The leases that a driver keeps from round to round. The record of each round also renews the lease, so a
//! poll needs only one journal command.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Substrate;
use inquisitor_values::{TimeSpan, Timestamp};
use parking_lot::Mutex;
use tokio::sync::Notify;

/// The interval at which round records are proposed to the journal. A record waits for the next multiple of
/// this interval, so that the rounds of all inquiries can share one commit.
const TICK: TimeSpan = TimeSpan::from_millis(500);

#[derive(Default)]
pub(crate) struct Leases {
    /// The Raft term in which each step's lease was granted, by step position.
    terms: Mutex<BTreeMap<usize, u64>>,
    /// Counts the rounds that wait for their tick. Each waiting round holds a clone of this `Arc`.
    waiting: Arc<()>,
    freed: Notify,
}

/// Returns whether the step is a poll. A poll may run a round under its existing lease, before the journal
/// knows of that round. A step is a poll only if losing such a round costs no more than one missed
/// measurement.
///
/// Other steps need a lease for each round. The lease fixes which pushed rows the round reads, and proves
/// that the host may use a broker's session or an exclusive device.
pub(super) fn is_poll(plan: &Plan, step: &PlannedStep) -> bool {
    plan.probe_interval(step).is_some()
        && !step.at_most_once
        && !plan.source_of_step(step).is_some_and(Substrate::is_read_once)
        && plan.capabilities_of_step(step).exclusive.is_empty()
}

impl Leases {
    pub(super) fn term(&self, position: usize) -> Option<u64> {
        self.terms.lock().get(&position).copied()
    }

    pub(super) fn keep(&self, position: usize, term: u64) {
        self.terms.lock().insert(position, term);
    }

    /// Waits until the next multiple of [`TICK`]. Returns at once if the step's next round is due before that
    /// time or shortly after it.
    pub(super) async fn tick(&self, now: Timestamp, next_round: Timestamp) {
        let wait = TICK - now.since(now.round_down(TICK));
        if now + wait + TICK / 4 <= next_round {
            let _waits = self.waiting.clone();
            self.freed.notify_one();
            tokio::time::sleep(wait.into()).await;
        }
    }

    /// Returns the number of rounds that have finished and are only waiting for the next [`TICK`]. These
    /// rounds do not count against the plan's `max_workers`.
    pub(crate) fn awaiting_commit(&self) -> usize {
        Arc::strong_count(&self.waiting) - 1
    }

    /// Waits until another round begins to wait for the next [`TICK`], and so stops counting against the
    /// plan's `max_workers`.
    pub(crate) async fn freed_worker(&self) {
        self.freed.notified().await;
    }
}
