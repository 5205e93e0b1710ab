//! Reserves devices for one procedure, from its first step to its end.
//!
//! All inquiries are driven on the leader, so the leader's memory orders those that wait. A new leader has no such
//! memory. It relies on the journal instead: a procedure that has begun and not ended holds its devices.

use std::time::Duration;

use inquisitor_executor::{Device, Devices};
use inquisitor_journal::{Inquiry, Journal, Status};
use inquisitor_values::{InquiryId, TenantName};
use tokio::sync::watch;

use crate::error::EngineError;

/// How often a waiting procedure checks whether an interrupted one has been cleaned up.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// A device that another inquiry holds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    /// The device.
    pub device: Device,
    /// The inquiry that holds the device. `None` if it belongs to another tenant.
    pub inquiry: Option<InquiryId>,
}

/// Returns the device that a procedure waits for before its first step, according to the journal.
///
/// # Errors
/// If the journal cannot be read.
pub async fn device_holder(journal: &dyn Journal, inquiry: &Inquiry) -> Result<Option<Holder>, EngineError> {
    if inquiry.status != Status::Running || inquiry.has_begun() || !inquiry.plan.holds_devices() {
        return Ok(None);
    }
    let wanted = Claim::of(inquiry);
    for id in journal.unfinished().await? {
        if id == inquiry.id || journal.outline(&id).await?.is_none_or(|outline| outline.continuous) {
            continue;
        }
        let Some(other) = journal.inquiry(&id).await? else { continue };
        if other.status == Status::Running
            && other.has_begun()
            && other.plan.holds_devices()
            && let Some(holder) = Claim::of(&other).blocking(&wanted)
        {
            return Ok(Some(holder));
        }
    }
    Ok(None)
}

/// The devices that an inquiry holds or waits for.
#[derive(Clone)]
struct Claim {
    inquiry: InquiryId,
    tenant: TenantName,
    devices: Devices,
    is_granted: bool,
}

impl Claim {
    fn of(inquiry: &Inquiry) -> Self {
        Self {
            inquiry: inquiry.id.clone(),
            tenant: inquiry.bounds.tenant.clone(),
            devices: Devices::of_plan(&inquiry.plan),
            is_granted: inquiry.has_begun(),
        }
    }

    /// Describes this claim to the owner of `wanted`, if both need the same device.
    fn blocking(&self, wanted: &Self) -> Option<Holder> {
        let device = self.devices.shared_with(&wanted.devices)?;
        Some(self.holder(device, &wanted.tenant))
    }

    fn holder(&self, device: &Device, asking_tenant: &TenantName) -> Holder {
        let inquiry = if self.tenant == *asking_tenant { Some(self.inquiry.clone()) } else { None };
        Holder { device: device.clone(), inquiry }
    }
}

/// The claims of the procedures that this host drives, oldest first.
#[derive(Default)]
pub(crate) struct Holds(watch::Sender<Vec<Claim>>);

/// Holds an inquiry's devices until it is dropped.
pub(crate) struct Hold<'a> {
    holds: &'a Holds,
    inquiry: &'a InquiryId,
}

impl Drop for Hold<'_> {
    fn drop(&mut self) {
        self.holds.0.send_modify(|claims| {
            // Remove only one claim, because a new drive of the inquiry may have begun before this one is dropped.
            if let Some(own) = claims.iter().position(|claim| claim.inquiry == *self.inquiry) {
                claims.remove(own);
            }
        });
    }
}

impl Holds {
    /// Waits until a procedure has its devices. `waiting` is called each time it has to wait for another holder.
    pub(crate) async fn take<'a>(
        &'a self,
        journal: &dyn Journal,
        inquiry: &'a Inquiry,
        waiting: impl Fn(&Holder),
    ) -> Result<Hold<'a>, EngineError> {
        let own = Claim::of(inquiry);
        self.0.send_modify(|claims| claims.push(own.clone()));
        let hold = Hold { holds: self, inquiry: &inquiry.id };
        if own.is_granted || own.devices.is_empty() {
            return Ok(hold);
        }
        let mut changes = self.0.subscribe();
        let mut reported = None;
        loop {
            let mut holder = first_in_the_way(&changes.borrow_and_update(), &own);
            if holder.is_none() {
                holder = device_holder(journal, inquiry).await?;
            }
            let Some(holder) = holder else { break };
            if reported.as_ref() != Some(&holder) {
                waiting(&holder);
                reported = Some(holder);
            }
            let _ = tokio::time::timeout(POLL_INTERVAL, changes.changed()).await;
        }
        self.0.send_modify(|claims| {
            for claim in claims.iter_mut().filter(|claim| claim.inquiry == inquiry.id) {
                claim.is_granted = true;
            }
        });
        Ok(hold)
    }

    /// Waits until no other inquiry holds an exclusive device of a step, but no longer than `patience`.
    ///
    /// # Errors
    /// Returns the holder that is still in the way.
    pub(crate) async fn wait_for_step(
        &self,
        inquiry: &Inquiry,
        devices: &Devices,
        patience: Duration,
    ) -> Result<(), Holder> {
        let holder = |claims: &Vec<Claim>| {
            let mut others = claims.iter().filter(|claim| claim.is_granted && claim.inquiry != inquiry.id);
            others.find_map(|claim| {
                // Another tenant's manifest cannot make a watch wait.
                let device = if claim.tenant != inquiry.bounds.tenant && inquiry.plan.is_continuous() {
                    devices.exclusive_among(&claim.devices)?
                } else {
                    claim.devices.conflict_with(devices)?
                };
                Some(claim.holder(device, &inquiry.bounds.tenant))
            })
        };
        let mut changes = self.0.subscribe();
        let _ = tokio::time::timeout(patience, changes.wait_for(|claims| holder(claims).is_none())).await;
        holder(&self.0.borrow()).map_or(Ok(()), Err)
    }

    /// Returns whether no procedure holds or waits for a device.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }
}

/// Returns the claim that `own` waits for: one that is granted, or else one that came earlier.
fn first_in_the_way(claims: &[Claim], own: &Claim) -> Option<Holder> {
    let granted = claims.iter().filter(|claim| claim.is_granted && claim.inquiry != own.inquiry);
    let earlier = claims.iter().take_while(|claim| claim.inquiry != own.inquiry);
    granted.chain(earlier).find_map(|claim| claim.blocking(own))
}
