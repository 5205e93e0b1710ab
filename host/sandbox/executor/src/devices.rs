//! Schedules access to devices that serve one client at a time: serial ports, and addresses that a manifest
//! marks as exclusive.
//!
//! A call queues three times for each device: among the calls of its inquiry, among the inquiries of its
//! tenant, and among the tenants. Each queue is first come, first served, so an inquiry with a thousand steps
//! delays another inquiry by only one call. All calls take their devices in ascending order, so they cannot
//! deadlock.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;

use inquisitor_manifest::plan::{Plan, PlannedStep};
use inquisitor_manifest::show_duration;
use inquisitor_manifest::spec::Capabilities;
use inquisitor_values::{Failure, InquiryId, TenantName};
use parking_lot::Mutex;
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, timeout_at};

/// The longest time that a call waits for a device, regardless of the manifest's attempt timeout.
const LONGEST_WAIT: Duration = Duration::from_secs(1800);

/// A device, as far as the host can tell one from another.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Device {
    /// The serial port with this name.
    Serial(String),
    /// The device at this `host:port`.
    Tcp(String),
}

impl Device {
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

    pub(crate) fn has_exclusive_address(&self) -> bool {
        self.exclusive().any(|device| matches!(device, Device::Tcp(_)))
    }

    fn exclusive(&self) -> impl Iterator<Item = &Device> {
        self.0.iter().filter(|(_, is_exclusive)| **is_exclusive).map(|(device, _)| device)
    }
}

/// The level of a device's queue: the calls of one inquiry, the inquiries of one tenant, or all tenants.
#[derive(PartialEq, Eq, Hash)]
enum Among {
    CallsOf(String),
    InquiriesOf(TenantName),
    Tenants,
}

type Queue = tokio::sync::Mutex<()>;

/// The queues of all devices. A queue exists only while a call holds it or waits in it.
#[derive(Default)]
pub(crate) struct Turns(Mutex<HashMap<(Device, Among), Weak<Queue>>>);

/// A guard that reserves a call's exclusive devices until it is dropped.
pub(crate) struct Turn {
    _queues: Vec<OwnedMutexGuard<()>>,
}

impl Turns {
    /// Waits until the call has all of its exclusive devices, but no longer than `patience`.
    pub(crate) async fn wait(
        &self,
        devices: &Devices,
        tenant: &TenantName,
        inquiry: &InquiryId,
        patience: Duration,
    ) -> Result<Turn, Failure> {
        let exclusive: Vec<&Device> = devices.exclusive().collect();
        let patience = patience.min(LONGEST_WAIT);
        let deadline = Instant::now() + patience;
        let mut queues = Vec::new();
        for device in exclusive {
            for among in
                [Among::CallsOf(inquiry.to_string()), Among::InquiriesOf(tenant.clone()), Among::Tenants]
            {
                let queue = self.queue(device, among);
                let Ok(first) = timeout_at(deadline, queue.lock_owned()).await else {
                    let waited = show_duration(patience.into());
                    let message = format!("other steps kept {device} busy for {waited}");
                    return Err(Failure::Unavailable { message, retry_after: None });
                };
                queues.push(first);
            }
        }
        Ok(Turn { _queues: queues })
    }

    fn queue(&self, device: &Device, among: Among) -> Arc<Queue> {
        let mut queues = self.0.lock();
        let key = (device.clone(), among);
        if let Some(queue) = queues.get(&key).and_then(Weak::upgrade) {
            return queue;
        }
        queues.retain(|_, queue| queue.strong_count() > 0);
        let queue = Arc::new(Queue::new(()));
        queues.insert(key, Arc::downgrade(&queue));
        queue
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;

    use super::*;

    const PATIENCE: Duration = Duration::from_secs(90);

    fn ports(names: &[&str]) -> Devices {
        let serial = names.iter().map(|name| (*name).to_owned()).collect();
        Devices::of(&Capabilities { serial, ..Capabilities::default() })
    }

    /// Returns the inquiries in the order in which they get their turns. Each call is given as (tenant,
    /// inquiry, ports).
    async fn order(calls: &[(&str, &str, &[&str])]) -> String {
        let turns = &Turns::default();
        let order = &Mutex::new(String::new());
        join_all(calls.iter().map(|&(tenant, inquiry, names)| async move {
            let _turn =
                turns.wait(&ports(names), &tenant.into(), &InquiryId::new(inquiry), PATIENCE).await.unwrap();
            order.lock().push_str(inquiry);
            tokio::time::sleep(Duration::from_secs(1)).await;
        }))
        .await;
        order.lock().clone()
    }

    #[tokio::test(start_paused = true)]
    async fn many_calls_do_not_crowd_out_another_inquiry_or_tenant() {
        let bus: &[&str] = &["bus"];
        assert_eq!(
            order(&[("t", "a", bus), ("t", "a", bus), ("t", "a", bus), ("t", "b", bus)]).await,
            "abaa"
        );
        assert_eq!(
            order(&[("t", "a", bus), ("t", "b", bus), ("t", "c", bus), ("u", "d", bus)]).await,
            "adbc"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn devices_in_any_order_do_not_deadlock() {
        let order = order(&[("t", "a", &["y"]), ("t", "b", &["y", "x"]), ("u", "c", &["x", "y", "x"])]).await;
        assert_eq!(order, "abc");
    }

    #[tokio::test(start_paused = true)]
    async fn the_wait_is_bounded() {
        let turns = Turns::default();
        let bus = ports(&["bus"]);
        let _held = turns.wait(&bus, &"t".into(), &InquiryId::new("a"), PATIENCE).await.unwrap();
        let failure = turns.wait(&bus, &"u".into(), &InquiryId::new("b"), PATIENCE).await.err().unwrap();
        assert!(failure.to_string().contains("other steps kept the serial port `bus` busy for"), "{failure}");
    }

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
