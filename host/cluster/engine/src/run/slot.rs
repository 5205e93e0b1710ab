//! Finds the slot in which the next attempt at a step runs.

use std::time::Duration;

use inquisitor_executor::{Device, Devices, LONGEST_IDLE, Work};
use inquisitor_journal::execution::is_worker;
use inquisitor_manifest::plan::PlannedStep;
use inquisitor_manifest::spec::Capabilities;
use inquisitor_sources::keeps_listening;
use inquisitor_values::Failure;

use super::context::Run;
use super::holds::Holder;
use crate::placement::{Affinity, DeviceWork, OwnSlots, Slot, WhenFull};

/// After this many consecutive attempts were lost with their executors, the next attempt runs on this host.
const MAX_LOST: u32 = 3;
/// If this host runs no steps, a step fails after this many consecutive lost attempts. The limit is higher
/// than [`MAX_LOST`], because a rolling update may interrupt a long step several times.
const MAX_LOST_ELSEWHERE: u32 = 10;

impl Run<'_> {
    /// Returns the slot for the next attempt, after `lost` consecutive attempts were lost. A step without an
    /// instrument runs here without waiting for a slot. A step that may have crashed its executor goes back
    /// to that executor.
    pub(super) async fn slot(&self, position: usize, lost: u32) -> Slot {
        let tenant = &self.inquiry.bounds.tenant;
        let step = &self.inquiry.plan.steps[position];
        if step.action.instrument().is_none() || self.inquiry.plan.site.is_some() {
            return self.pool.here(tenant);
        }
        // A cleanup does not wait for room on the disk. Nor do the steps before it, because a device may be on.
        let work = if self.continuous { Work::Watch } else { Work::Once };
        if !step.is_cleanup && self.executor.disk().is_full(work) {
            if !self.continuous && self.inquiry.plan.has_cleanup() {
                return self
                    .pool
                    .refuse(Failure::Host { message: "the disk of the host is full".to_owned() });
            }
            self.executor.disk().wait_for_room(work).await;
        }
        let granted = self.inquiry.plan.capabilities_of_step(step);
        if !self.holds.is_empty() && !self.holds_devices {
            let patience = self.executor.attempt_timeout(self.inquiry);
            if let Err(holder) =
                self.holds.wait_for_step(self.inquiry, &Devices::of(&granted), patience).await
            {
                return self.pool.refuse(held_by(holder));
            }
        }
        if !granted.serial.is_empty() {
            return self.slot_with_ports(step, &granted.serial, lost).await;
        }
        if keeps_listening(&self.inquiry.plan, step) {
            // A listening step runs on this host, because its messages are buffered here.
            return self.pool.here(tenant);
        }
        if let Some(slot) = self.slot_at_suspect(position).await {
            return slot;
        }
        let takes_steps = self.own_slots().slots > 0;
        if lost >= MAX_LOST_ELSEWHERE && !takes_steps {
            let message = format!("{lost} attempts in a row were lost with the hosts that ran them");
            return self.pool.refuse(Failure::Unavailable { message, retry_after: None });
        }
        let must_run_here = lost >= MAX_LOST && takes_steps;
        if let Some(named) = self.inquiry.plan.named_device(step)
            && granted.exclusive.is_empty()
            && !must_run_here
        {
            let device = Device::at(&named.address);
            let at_device = |work| self.pool.at_device(tenant, &device, work, || self.own_slots());
            if step.is_cleanup || self.holds_devices {
                return at_device(DeviceWork::Procedure).await;
            }
            if !self.continuous {
                return at_device(DeviceWork::Other).await;
            }
            return self
                .preferring_home(step, &granted, |when_full| at_device(DeviceWork::Watch(when_full)))
                .await;
        }
        // The other steps of a procedure stay on one host, so that its cleanup can tell when their calls have ended.
        if !granted.exclusive.is_empty() || step.is_cleanup || (self.holds_devices && granted.may_connect()) {
            return self.pool.in_turn(self.own_slots()).await;
        }
        if must_run_here {
            return self.pool.here(tenant);
        }
        if takes_steps && self.inquiry.plan.only_reads_pushed_rows(step) {
            // The rows are here. If such steps waited for slots, each few of them would need a commit of their own.
            return self.pool.here(tenant);
        }
        if self.inquiry.plan.probe_interval(step).is_none() {
            return self.pool.slot(tenant, || self.own_slots(), &Affinity::Any).await;
        }
        let home = self.homes.lock().get(&position).map(|home| home.executor.clone());
        let find_slot = |when_full| {
            let affinity = home.clone().map_or(Affinity::NewHome, |home| Affinity::Home(home, when_full));
            async move { self.pool.slot(tenant, || self.own_slots(), &affinity).await }
        };
        let slot = self.preferring_home(step, &granted, find_slot).await;
        // Decide whether later rounds of the step should return to this executor. They do if the executor is
        // a worker. If it is a member, they do only if the instrument may still have a connection open there.
        let stays = granted.may_connect()
            || !granted.http.is_empty()
            || slot.elsewhere.as_ref().is_some_and(|(name, _)| is_worker(name));
        let mut homes = self.homes.lock();
        match stays {
            true => homes.insert(position, self.pool.home(&slot)),
            false => homes.remove(&position),
        };
        slot
    }

    /// Lets a step that may still be connected wait for a slot at its home. Elsewhere it would need a new sandbox and a
    /// second connection, which many devices refuse. After half of its interval the step moves, because its home is then
    /// short of slots and not just busy with rounds that are due at the same time.
    async fn preferring_home<F: Future<Output = Slot>>(
        &self,
        step: &PlannedStep,
        granted: &Capabilities,
        find_slot: impl Fn(WhenFull) -> F,
    ) -> Slot {
        if let Some(interval) = self.inquiry.plan.probe_interval(step)
            && interval <= LONGEST_IDLE
            && granted.may_connect()
            && let Ok(slot) =
                tokio::time::timeout(Duration::from(interval) / 2, find_slot(WhenFull::Wait)).await
        {
            return slot;
        }
        find_slot(WhenFull::Move).await
    }

    fn own_slots(&self) -> OwnSlots {
        OwnSlots {
            slots: self.executor.offered_slots(),
            in_flight: self.executor.call_slots().taken(),
            is_only_tenant: self.journal.has_one_tenant(),
        }
    }

    /// Returns a slot at the executor that this step is suspected of having crashed, provided that the
    /// executor comes back in time and runs steps.
    async fn slot_at_suspect(&self, position: usize) -> Option<Slot> {
        let tenant = &self.inquiry.bounds.tenant;
        let (executor, until) = self.suspects.get(position).executor?;
        if executor == self.executor.name() {
            return (self.own_slots().slots > 0).then(|| self.pool.here(tenant));
        }
        let back = tokio::time::timeout_at(until, self.pool.slot_at(tenant, &executor)).await;
        back.inspect_err(|_| self.suspects.did_not_return(position)).ok()?
    }

    /// Finds a slot for a step that uses serial ports. Such a step can run only on the host that has the
    /// ports, even if earlier attempts were lost there.
    async fn slot_with_ports(&self, step: &PlannedStep, ports: &[String], lost: u32) -> Slot {
        if lost >= MAX_LOST {
            let message = format!("the member with the step's serial port lost {lost} attempts in a row");
            return self.pool.refuse(Failure::Unavailable { message, retry_after: None });
        }
        let own = self.executor.serial_ports().names();
        let slot = self.pool.with_ports(ports, self.executor.name(), &own).await;
        if slot.elsewhere.is_some() && keeps_listening(&self.inquiry.plan, step) {
            let message = "the instrument reads a stream on the leader, but its serial port is on another member; \
                           grant the port only to the instrument that uses it";
            return self.pool.refuse(Failure::Failed { message: message.to_owned() });
        }
        slot
    }
}

fn held_by(Holder { device, inquiry }: Holder) -> Failure {
    let message = match inquiry {
        Some(inquiry) => format!("the inquiry {inquiry} holds {device}"),
        None => format!("another tenant holds {device}"),
    };
    Failure::Unavailable { message, retry_after: None }
}
