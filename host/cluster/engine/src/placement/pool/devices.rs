//! Keeps the attempts at one device on one executor, because each executor gives out turns by itself.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use inquisitor_executor::Device;
use inquisitor_values::TenantName;
use tokio::time::Instant;

use super::{Affinity, OwnSlots, Pool, Slot, count_down};
use crate::placement::choice::WhenFull;

/// How long a device keeps its home after its last attempt has begun. No idle connection lasts as long.
const MEMORY: Duration = Duration::from_secs(300);

pub(super) type DeviceHomes = HashMap<(TenantName, Device), DeviceHome>;

/// The executor that has run the last attempt at a device.
pub(super) struct DeviceHome {
    /// `None` for this host.
    executor: Option<String>,
    /// The attempts in progress share one slot, because only one of them has its turn.
    slot: Weak<Slot>,
    last_used: Instant,
}

/// What an attempt at a device is a part of.
#[derive(Clone, Copy)]
pub(crate) enum DeviceWork {
    Watch(WhenFull),
    /// A procedure or a cleanup, which waits for no free slot.
    Procedure,
    Other,
}

impl Pool {
    /// Waits for a slot at the executor that talks to a device. The device moves only while it has no attempt.
    pub(crate) async fn at_device(
        self: &Arc<Self>,
        tenant: &TenantName,
        device: &Device,
        work: DeviceWork,
        own: impl Fn() -> OwnSlots,
    ) -> Slot {
        let key = (tenant.clone(), device.clone());
        let attempt = || self.try_at_device(&key, work, own());
        let home = self.device_homes.lock().get(&key).map(|home| home.executor.clone());
        let shared = match home {
            Some(home) => self.wait_at_home(tenant, home.as_deref(), attempt).await,
            None => self.wait_for(attempt).await,
        };
        let mut slot = self.uncounted(shared.elsewhere.clone(), None);
        slot.shared = Some(shared);
        slot
    }

    fn try_at_device(
        self: &Arc<Self>,
        key: &(TenantName, Device),
        work: DeviceWork,
        own: OwnSlots,
    ) -> Option<Arc<Slot>> {
        let (tenant, _) = key;
        let mut homes = self.device_homes.lock();
        if !homes.contains_key(key) {
            let is_unused =
                |home: &DeviceHome| home.last_used.elapsed() > MEMORY && home.slot.strong_count() == 0;
            for (_, unused) in homes.extract_if(|_, home| is_unused(home)) {
                self.leave(&unused);
            }
        }
        let home = homes.get(key);
        let at_home = home.and_then(|home| self.slot_at_home(home));
        if let Some(shared) = home.and_then(|home| home.slot.upgrade()) {
            return at_home.map(|_| shared);
        }
        let slot = Arc::new(match (work, home) {
            (DeviceWork::Procedure, _) => at_home.or_else(|| self.try_in_turn(own))?,
            (DeviceWork::Watch(when_full), Some(home)) => {
                self.try_slot(tenant, own, &Affinity::Home(home.executor.clone(), when_full))?
            }
            (DeviceWork::Other, Some(home)) => {
                self.try_slot(tenant, own, &Affinity::Home(home.executor.clone(), WhenFull::Move))?
            }
            (DeviceWork::Watch(_), None) => self.try_slot(tenant, own, &Affinity::NewHome)?,
            (DeviceWork::Other, None) => self.try_slot(tenant, own, &Affinity::Any)?,
        });
        let executor = slot.elsewhere.as_ref().map(|(name, _)| name.clone());
        if let Some(name) = &executor {
            *self.state().homes.entry(name.clone()).or_default() += 1;
        }
        let home = DeviceHome { executor, slot: Arc::downgrade(&slot), last_used: Instant::now() };
        if let Some(former) = homes.insert(key.clone(), home) {
            self.leave(&former);
        }
        Some(slot)
    }

    /// Returns `None` if the home takes no more attempts.
    fn slot_at_home(self: &Arc<Self>, home: &DeviceHome) -> Option<Slot> {
        let Some(name) = &home.executor else { return Some(self.uncounted(None, None)) };
        let state = self.state();
        let (executor, _) = state.offers.get(name).filter(|(_, offer)| offer.slots > 0)?;
        Some(self.uncounted(Some((name.clone(), executor.clone())), None))
    }

    fn leave(&self, home: &DeviceHome) {
        if let Some(name) = &home.executor {
            count_down(&mut self.state().homes, name);
        }
    }
}
