//! The leases that a driver keeps from round to round. A block renews the leases of its rounds, so a round
//! needs no command of its own.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_executor::Device;
use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_sources::keeps_listening;
use parking_lot::Mutex;
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct Leases {
    /// The Raft term in which each step's lease was granted, by step position.
    terms: Mutex<BTreeMap<usize, u64>>,
    /// Counts the [`Exemption`]s, each of which holds a clone of this `Arc`.
    exemptions: Arc<()>,
    /// Counts the rounds that use or wait for each device, in the same way.
    at_devices: Mutex<BTreeMap<Device, Arc<()>>>,
    freed: Notify,
}

/// While a round holds this, it does not count against the plan's `max_workers`.
pub(crate) struct Exemption {
    _counted: Arc<()>,
}

/// Returns whether each round of the step needs a lease of its own. That lease shows a later driver that a command may have
/// been sent, and proves that this host may use an exclusive device.
///
/// Any other round runs under its step's last lease, before the journal knows of it. If it is lost, a poll is missed, and
/// the rows of an inbox wait for the next round.
pub(super) fn needs_own_lease(plan: &Plan, step: &PlannedStep) -> bool {
    plan.probe_interval(step).is_none()
        || step.at_most_once
        || !plan.capabilities_of_step(step).exclusive.is_empty()
}

/// Returns whether the rows of a step wait in an inbox. Its later rounds need no worker, and a missed one loses nothing.
pub(crate) fn reads_inbox(plan: &Plan, step: &PlannedStep) -> bool {
    keeps_listening(plan, step) || plan.only_reads_pushed_rows(step)
}

impl Leases {
    pub(super) fn term(&self, position: usize) -> Option<u64> {
        self.terms.lock().get(&position).copied()
    }

    pub(super) fn keep(&self, position: usize, term: u64) {
        self.terms.lock().insert(position, term);
    }

    /// Frees the worker of a round that keeps no instrument busy.
    pub(crate) fn exempt(&self) -> Exemption {
        self.freed.notify_one();
        Exemption { _counted: self.exemptions.clone() }
    }

    /// Lets all rounds at one device share a worker, because all but one of them only wait for their turns.
    pub(super) fn share_worker(&self, device: Device) -> Exemption {
        self.freed.notify_one();
        Exemption { _counted: self.at_devices.lock().entry(device).or_default().clone() }
    }

    /// Returns the number of rounds that need no worker.
    pub(crate) fn exempt_rounds(&self) -> usize {
        let rounds = |counter: &Arc<()>| Arc::strong_count(counter) - 1;
        let mut at_devices = self.at_devices.lock();
        at_devices.retain(|_, counter| rounds(counter) > 0);
        let waiting: usize = at_devices.values().map(|counter| rounds(counter).saturating_sub(1)).sum();
        rounds(&self.exemptions) + waiting
    }

    /// Waits until another round gets an [`Exemption`].
    pub(crate) async fn freed_worker(&self) {
        self.freed.notified().await;
    }
}
