//! Describes a call as a user of devices, and decides whose idle connection it closes.

use inquisitor_manifest::spec::Trust;
use inquisitor_values::{InquiryId, InstrumentId, TenantName};

use crate::attempt::Attempt;
use crate::devices::{Device, Devices};

/// A call, or the idle session that it has left, as far as turns are concerned.
#[derive(Clone)]
pub(crate) struct User {
    pub(super) tenant: TenantName,
    pub(super) inquiry: InquiryId,
    pub(super) instrument: InstrumentId,
    pub(super) kind: CallKind,
    /// The devices that it is granted.
    pub(super) granted: Devices,
    /// The device at which its plugin needs turns.
    pub(super) named: Option<Device>,
    /// The certificates with which the host connects to that device.
    pub(super) tls: Vec<Trust>,
    /// The unit behind that device.
    pub(super) unit: Option<String>,
    /// Whether it changes the device's settings when it connects.
    pub(super) has_setup: bool,
    pub(super) is_of_procedure: bool,
    /// Whether the named device has not answered the last call of this tenant.
    pub(super) may_be_locked_out: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum CallKind {
    Cleanup,
    Poll,
    /// A step of a procedure, in the one session of its instrument.
    InSharedSession,
    Other,
}

impl User {
    pub(crate) fn new(attempt: &Attempt<'_>) -> Self {
        let Attempt { inquiry, step, .. } = *attempt;
        let plan = &inquiry.plan;
        let named = plan.named_device(step);
        let kind = if step.is_cleanup {
            CallKind::Cleanup
        } else if plan.probe_interval(step).is_some() {
            CallKind::Poll
        } else if attempt.shares_session() {
            CallKind::InSharedSession
        } else {
            CallKind::Other
        };
        let capabilities = plan.capabilities_of_step(step);
        let device = named.as_ref().map(|named| Device::at(&named.address));
        let tls = capabilities.tls.iter().filter(|trust| Some(Device::at(&trust.to)) == device);
        Self {
            tenant: inquiry.bounds.tenant.clone(),
            inquiry: inquiry.id.clone(),
            instrument: step.action.instrument().unwrap_or_default().into(),
            kind,
            granted: Devices::of(&capabilities),
            tls: tls.cloned().collect(),
            named: device,
            has_setup: named.as_ref().is_some_and(|named| named.has_setup),
            is_of_procedure: named.is_some()
                && kind != CallKind::Poll
                && (plan.holds_devices() || plan.has_cleanup()),
            may_be_locked_out: false,
            unit: named.and_then(|named| named.unit),
        }
    }

    pub(crate) fn granted(&self) -> &Devices {
        &self.granted
    }

    pub(crate) fn tenant(&self) -> &TenantName {
        &self.tenant
    }

    /// Returns the device that it names, and those that it needs exclusively.
    pub(crate) fn claimed_devices(&self) -> impl Iterator<Item = &Device> {
        self.named.iter().chain(self.granted.exclusive())
    }

    /// Returns whether the call may talk to one of these devices.
    pub(crate) fn may_use(&self, devices: &Devices) -> bool {
        self.granted.clone().narrowed_to(self.named.as_slice()).shared_with(devices).is_some()
    }

    /// Returns whether both name one device at which their plugins need turns.
    pub(crate) fn shares_device_with(&self, other: &Self) -> bool {
        self.named.is_some() && self.named == other.named
    }

    /// Returns whether the grants let this call take over the connection of an idle session. At an exclusive address,
    /// each instrument can rely on its own setup having been sent last.
    pub(crate) fn may_take_over(&self, idle: &Self) -> bool {
        self.tenant == idle.tenant
            && self.shares_device_with(idle)
            && self.tls == idle.tls
            && self.granted.conflict_with(&idle.granted).is_none()
    }

    /// Returns whether this call ends the idle session of another step.
    pub(crate) fn displaces(&self, idle: &Self, is_listening: bool) -> bool {
        if self.granted.conflict_with(&idle.granted).is_some() {
            return true;
        }
        // A listener would lose messages.
        if !self.shares_device_with(idle) || is_listening {
            return false;
        }
        // Tenants leave each other alone, unless the device may accept only one connection.
        if self.tenant != idle.tenant {
            return self.may_be_locked_out && !idle.has_setup;
        }
        // A setup such as `*RST` would be repeated in the middle of the procedure.
        !(self.is_of_procedure && idle.has_setup)
    }
}
