//! Tells devices apart, and finds those that a step is granted.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;

use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::spec::Capabilities;

/// A device, as far as the host can tell one from another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Device {
    /// The serial port with this name.
    Serial(String),
    /// The device at this `host:port`.
    Tcp(String),
}

impl Device {
    /// Returns the device at a `host:port`, or the serial port with this name.
    pub fn at(address: &str) -> Self {
        if address.contains(':') { Self::tcp(address) } else { Self::Serial(address.to_owned()) }
    }

    /// Creates a TCP device with a normalized address, so that different ways to write an address give the
    /// same device. A host name and the IP address that it resolves to remain different devices.
    fn tcp(authority: &str) -> Self {
        if let Ok(address) = authority.parse::<SocketAddr>() {
            return Self::Tcp(SocketAddr::new(address.ip().to_canonical(), address.port()).to_string());
        }
        let (host, port) = authority.rsplit_once(':').unwrap_or((authority, ""));
        Self::Tcp(format!(
            "{}:{}",
            host.trim_end_matches('.').to_ascii_lowercase(),
            port.trim_start_matches('0')
        ))
    }
}

impl fmt::Display for Device {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Serial(name) => write!(formatter, "the serial port `{name}`"),
            Self::Tcp(address) => write!(formatter, "the device `{address}`"),
        }
    }
}

/// The devices that an instrument may reach, each mapped to whether the instrument needs exclusive access to
/// it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Devices(BTreeMap<Device, bool>);

impl Devices {
    /// Returns the devices that these capabilities grant.
    pub fn of(granted: &Capabilities) -> Self {
        // A device that takes commands by UDP must be held during a procedure too.
        let addresses = granted.tcp.iter().chain(&granted.udp);
        let mut devices: BTreeMap<_, _> = addresses.map(|to| (Device::tcp(to), false)).collect();
        devices.extend(granted.exclusive.iter().map(|to| (Device::tcp(to), true)));
        devices.extend(granted.serial.iter().map(|name| (Device::Serial(name.clone()), true)));
        Self(devices)
    }

    /// Returns the devices of a step. An HTTP server counts as a device only if the step is a cleanup.
    pub fn of_step(plan: &Plan, step: &PlannedStep) -> Self {
        let mut granted = plan.capabilities_of_step(step);
        if step.is_cleanup {
            granted.tcp.append(&mut granted.http);
        }
        Self::of(&granted)
    }

    /// Returns the devices that a step may talk to: the one that its instrument names, or else all that it is granted.
    pub(crate) fn used_by(plan: &Plan, step: &PlannedStep) -> Self {
        let named = plan.named_device(step).map(|named| Device::at(&named.address));
        Self::of(&plan.capabilities_of_step(step)).narrowed_to(named.as_slice())
    }

    /// Returns those devices that are `known` to be used, or all if none is.
    pub(crate) fn narrowed_to(mut self, known: &[Device]) -> Self {
        if known.iter().any(|device| self.0.contains_key(device)) {
            self.0.retain(|device, _| known.contains(device));
        }
        self
    }

    /// Returns the devices of all steps of a plan.
    pub fn of_plan(plan: &Plan) -> Self {
        let mut devices = BTreeMap::new();
        for step in &plan.steps {
            for (device, is_exclusive) in Self::of_step(plan, step).0 {
                *devices.entry(device).or_default() |= is_exclusive;
            }
        }
        Self(devices)
    }

    /// Returns each device, and whether it is exclusive.
    pub fn iter(&self) -> impl Iterator<Item = (&Device, bool)> {
        self.0.iter().map(|(device, is_exclusive)| (device, *is_exclusive))
    }

    /// Returns a device that both sets contain.
    pub fn shared_with(&self, others: &Self) -> Option<&Device> {
        self.0.keys().find(|device| others.0.contains_key(device))
    }

    /// Returns whether the set has no device.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns a device that both sets contain, and that at least one of them marks as exclusive.
    pub fn conflict_with(&self, others: &Self) -> Option<&Device> {
        let conflicts =
            |(device, mine): &(&Device, bool)| others.0.get(device).is_some_and(|theirs| *mine || *theirs);
        self.iter().find(conflicts).map(|(device, _)| device)
    }

    /// Returns a device that this set marks as exclusive, and that the other contains.
    pub fn exclusive_among(&self, others: &Self) -> Option<&Device> {
        self.exclusive().find(|device| others.0.contains_key(device))
    }

    pub(crate) fn has_exclusive(&self) -> bool {
        self.exclusive().next().is_some()
    }

    pub(crate) fn has_exclusive_address(&self) -> bool {
        self.exclusive().any(|device| matches!(device, Device::Tcp(_)))
    }

    pub(crate) fn exclusive(&self) -> impl Iterator<Item = &Device> {
        self.0.iter().filter(|(_, is_exclusive)| **is_exclusive).map(|(device, _)| device)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_exclusive_grant_is_enough_for_a_conflict() {
        let address = |to: &str, is_exclusive: bool| {
            let tcp = vec![to.to_owned()];
            let exclusive = if is_exclusive { tcp.clone() } else { Vec::new() };
            Devices::of(&Capabilities { tcp, exclusive, ..Capabilities::default() })
        };
        assert!(address("Meter.lab.:5025", true).conflict_with(&address("meter.lab:5025", false)).is_some());
        assert!(address("[::ffff:10.0.0.7]:1", false).conflict_with(&address("10.0.0.7:1", true)).is_some());
        assert!(address("a:1", false).conflict_with(&address("a:1", false)).is_none());
        assert!(address("a:1", true).conflict_with(&address("a:2", true)).is_none());
    }
}
