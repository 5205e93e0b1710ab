//! How much tenants have stored, and how much they may store.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use inquisitor_access::obstacle::{Obstacle, Obstacles};
use inquisitor_conductor::{Conductor, Usage, Volume};
use inquisitor_executor::{NoRoom, Storage, Work};
use inquisitor_folder::confine::AllowedBy;
use inquisitor_manifest::show_size as size;
use inquisitor_policy::Tenant;
use inquisitor_values::TenantName;
use parking_lot::RwLock;
use tokio::sync::Mutex;

use crate::capacity;

/// How often the storage of tenants is measured.
pub(crate) const EVERY: Duration = Duration::from_secs(60);

/// The maximum age of a storage measurement on which a refusal is based. If a tenant seems to be over its
/// quota and the measurement is older, storage is measured again first.
const FRESH: Duration = Duration::from_secs(5);

/// The rule names in a violation of the quota. They are the names of the policy's fields.
const INQUIRIES_RULE: &str = "quota.inquiries";
const BYTES_RULE: &str = "quota.bytes";

const MIB: u64 = 1 << 20;
/// A number of bytes and a duration. If the disk had at least this many bytes free, its free space is not
/// checked again for this duration. The disk cannot fill up that fast, and this avoids a check for each
/// reading.
const PLENTY: (u64, Duration) = (1 << 30, Duration::from_millis(100));

/// The storage use of each tenant: the last measurement, plus the data that this host has accepted since.
pub(crate) struct Quotas {
    conductor: Arc<Conductor>,
    pub(crate) data_dir: PathBuf,
    usage: RwLock<BTreeMap<TenantName, Usage>>,
    measured: Mutex<Option<Instant>>,
    /// When the disk was last seen to have at least as many free bytes as [`PLENTY`] specifies.
    had_plenty: RwLock<Option<Instant>>,
}

impl Quotas {
    pub(crate) fn new(conductor: Arc<Conductor>, data_dir: PathBuf) -> Self {
        Self {
            conductor,
            data_dir,
            usage: RwLock::default(),
            measured: Mutex::default(),
            had_plenty: RwLock::default(),
        }
    }

    pub(crate) fn of(&self, tenant: &TenantName) -> Usage {
        self.usage.read().get(tenant).copied().unwrap_or_default()
    }

    /// Adds newly stored data to a tenant's usage. The next measurement replaces this estimate.
    pub(crate) fn add(&self, tenant: &TenantName, inquiries: u64, bytes: u64) {
        let mut usage = self.usage.write();
        let stored = usage.entry(tenant.clone()).or_default();
        stored.inquiries += inquiries;
        stored.bytes += bytes;
    }

    /// Subtracts a removed inquiry from the tenant's count. The inquiry's bytes still count until the next
    /// measurement.
    pub(crate) fn remove_inquiry(&self, tenant: &TenantName) {
        if let Some(stored) = self.usage.write().get_mut(tenant) {
            stored.inquiries = stored.inquiries.saturating_sub(1);
        }
    }

    pub(crate) async fn measure(&self) {
        let mut measured = self.measured.lock().await;
        self.measure_now(&mut measured).await;
    }

    async fn measure_now(&self, measured: &mut Option<Instant>) {
        let before = self.usage.read().clone();
        match self.conductor.usage().await {
            Ok(mut measured) => {
                let mut usage = self.usage.write();
                // Add the usage that arrived during the measurement. Some of that usage may be counted twice
                // until the next measurement.
                for (tenant, now) in usage.iter() {
                    let then = before.get(tenant).copied().unwrap_or_default();
                    let stored = measured.entry(tenant.clone()).or_default();
                    stored.inquiries += now.inquiries.saturating_sub(then.inquiries);
                    stored.bytes += now.bytes.saturating_sub(then.bytes);
                }
                *usage = measured;
            }
            Err(error) => tracing::warn!(%error, "what tenants have stored could not be measured"),
        }
        *measured = Some(Instant::now());
    }

    /// Measures storage again if the tenant seems to have reached its quota.
    pub(crate) async fn measure_if_full(&self, tenant: &Tenant) {
        if obstacles(self.of(&tenant.name), tenant).is_empty() {
            return;
        }
        let mut measured = self.measured.lock().await;
        if measured.is_none_or(|at| at.elapsed() >= FRESH) {
            self.measure_now(&mut measured).await;
        }
    }

    /// Returns whether the disk has room for `bytes` more. If the system does not report its free space,
    /// assumes that there is room.
    fn is_on_disk(&self, bytes: u64, work: Work) -> bool {
        if bytes < PLENTY.0 && self.had_plenty.read().is_some_and(|at| at.elapsed() < PLENTY.1) {
            return true;
        }
        let Ok(volume) = Volume::of(&self.data_dir) else { return true };
        *self.had_plenty.write() =
            if volume.has_room_for_accepted(PLENTY.0) { Some(Instant::now()) } else { None };
        match work {
            Work::Once => volume.has_room_for_accepted(bytes),
            Work::Watch => volume.has_room_for_watches(bytes),
        }
    }
}

/// Admits the data that instruments produce, as long as the tenant's quota and the disk have room for the
/// data.
impl Storage for Quotas {
    fn is_full(&self, work: Work) -> bool {
        !self.is_on_disk(0, work)
    }

    fn is_low(&self) -> bool {
        Volume::of(&self.data_dir).is_ok_and(Volume::is_low)
    }

    fn admit(&self, tenant: &TenantName, bytes: u64, work: Work) -> Result<(), NoRoom> {
        if !self.is_on_disk(bytes, work) {
            return Err(NoRoom("the disk of this host is almost full".to_owned()));
        }
        let registry = self.conductor.registry();
        // The inquiry is already stored, so only the quota on bytes applies.
        let stored = Usage { inquiries: 0, ..self.of(tenant) };
        let full = registry.tenant(tenant).map(|known| obstacles(stored, known));
        if let Some(first) = full.unwrap_or_default().into_iter().next() {
            return Err(NoRoom(first.message));
        }
        self.add(tenant, 0, bytes);
        Ok(())
    }
}

/// Returns the quotas that the tenant has reached. The list is empty if the tenant may store more.
pub(crate) fn obstacles(stored: Usage, tenant: &Tenant) -> Vec<Obstacle> {
    let over = |rule: &str, option, has: u64, most: Option<u64>, show: fn(u64) -> String| {
        let most = most.filter(|most| has >= *most)?;
        let message = format!(
            "the tenant has {} stored, of {} that it may; `inquisitor inquiry rm --older-than 30d` makes room",
            show(has),
            show(most)
        );
        let allowed_by = AllowedBy::Administrator(option, show(has.saturating_mul(2)));
        Some(Obstacle { rule: rule.to_owned(), message, allowed_by })
    };
    let quota = &tenant.policy.quota;
    let inquiries =
        over(INQUIRIES_RULE, "--quota-inquiries", stored.inquiries, quota.inquiries, |n| n.to_string());
    // Round up to whole MiB, or most sizes would be shown in bytes.
    let about = |bytes: u64| size(if bytes > MIB { bytes.next_multiple_of(MIB) } else { bytes });
    let bytes = over(BYTES_RULE, "--quota-bytes", stored.bytes, quota.bytes, about);
    inquiries.into_iter().chain(bytes).collect()
}

/// Returns whether the quota or the memory for watches is the only reason for a refusal.
pub(crate) fn is_only_obstacle(obstacles: &Obstacles) -> bool {
    let violations = &obstacles.violations;
    !violations.is_empty()
        && violations
            .iter()
            .all(|violation| [INQUIRIES_RULE, BYTES_RULE, capacity::RULE].contains(&violation.rule.as_str()))
}
