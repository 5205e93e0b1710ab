//! How many watches fit into the host's memory. Every accepted watch runs at once, so one that does not fit is refused.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::obstacle::Obstacle;
use inquisitor_conductor::{Conductor, InquiryFilter, InquiryState, Summary};
use inquisitor_folder::confine::AllowedBy;
use inquisitor_journal::AttemptStore as _;
use inquisitor_manifest::plan::{Plan, memory_of};
use inquisitor_resources::shares::share;
use inquisitor_values::json::Json as _;
use inquisitor_values::{InquiryId, TenantName};
use tokio::sync::Mutex;

/// The rule of a refusal.
pub(crate) const RULE: &str = "watches";

/// What a running watch and each of its steps take beside the plan. `cargo xtask bench breadth` shows the memory of both.
const WATCH_BYTES: usize = 64 << 10;
const STEP_BYTES: usize = 32 << 10;

/// An older count is not used, because other members accept watches too.
const FRESH: Duration = Duration::from_secs(10);

/// The memory of the running watches, as far as it is known.
pub(crate) struct Capacity {
    /// The bytes that all watches may take.
    whole: usize,
    counted: Mutex<Option<Counted>>,
}

/// The bytes of each tenant's watches, including those that this member has admitted since the count.
struct Counted {
    at: Instant,
    tenants: BTreeMap<TenantName, usize>,
}

/// What a submission would add to the running watches.
pub(crate) struct Demand {
    tenant: TenantName,
    bytes: usize,
    is_edit: bool,
}

impl Demand {
    /// Returns `None` if the plan is no watch, or no larger than the inquiry that it replaces.
    pub(crate) async fn of(
        conductor: &Conductor,
        tenant: &TenantName,
        plan: &Plan,
        replaced: Option<InquiryId>,
    ) -> Result<Option<Self>> {
        if !plan.is_continuous() {
            return Ok(None);
        }
        let json = plan.to_json().map_err(|error| AppError::internal(&error))?;
        let mut bytes = bytes_of(plan.steps.len(), memory_of(&json));
        if let Some(id) = &replaced
            && let Some(watch) = conductor.summary(id).await?
        {
            bytes = bytes.saturating_sub(bytes_of_running(conductor, &watch).await?);
        }
        Ok((bytes > 0).then(|| Self { tenant: tenant.clone(), bytes, is_edit: replaced.is_some() }))
    }
}

impl Capacity {
    pub(crate) fn new(mib: usize) -> Self {
        Self { whole: mib << 20, counted: Mutex::default() }
    }

    /// Returns why the host has no room for a watch, if it has none.
    pub(crate) async fn obstacle(&self, conductor: &Conductor, demand: &Demand) -> Result<Option<Obstacle>> {
        let mut counted = self.counted.lock().await;
        // The count does not know which watches have ended since, so only a new one leads to a refusal.
        if counted.as_ref().is_some_and(|known| known.at.elapsed() < FRESH && self.fits(known, demand)) {
            return Ok(None);
        }
        let known = counted.insert(count(conductor).await?);
        if self.fits(known, demand) {
            return Ok(None);
        }
        let message = format!(
            "the host has no memory for this watch, because its running watches may take {} MiB, and those of one tenant {} MiB; \
             end another watch, or give the host more memory",
            self.whole >> 20,
            share(self.whole) >> 20,
        );
        let allowed_by = AllowedBy::Operator("--max-memory", "SIZE".to_owned());
        Ok(Some(Obstacle { rule: RULE.to_owned(), message, allowed_by }))
    }

    /// Counts a watch that was admitted.
    pub(crate) async fn add(&self, Demand { tenant, bytes, .. }: Demand) {
        if let Some(known) = &mut *self.counted.lock().await {
            *known.tenants.entry(tenant).or_default() += bytes;
        }
    }

    fn fits(&self, known: &Counted, demand: &Demand) -> bool {
        // A full host still lets its watches be corrected.
        let whole = if demand.is_edit { self.whole + self.whole / 16 } else { self.whole };
        let own = known.tenants.get(&demand.tenant).copied().unwrap_or(0);
        own + demand.bytes <= share(whole) && known.tenants.values().sum::<usize>() + demand.bytes <= whole
    }
}

async fn count(conductor: &Conductor) -> Result<Counted> {
    let filter = InquiryFilter { state: Some(InquiryState::Running), ..InquiryFilter::default() };
    let mut counted = Counted { at: Instant::now(), tenants: BTreeMap::new() };
    let mut before = None;
    loop {
        let page = conductor.inquiries(&filter, before, usize::MAX).await?;
        for watch in page.items.iter().filter(|one| one.continuous && one.cancel_requested.is_none()) {
            *counted.tenants.entry(watch.tenant.clone()).or_default() +=
                bytes_of_running(conductor, watch).await?;
        }
        before = page.next;
        if before.is_none() {
            return Ok(counted);
        }
    }
}

async fn bytes_of_running(conductor: &Conductor, watch: &Summary) -> Result<usize> {
    let outline = conductor.outline(&watch.id).await?;
    Ok(outline.map_or(0, |outline| bytes_of(watch.steps as usize, outline.plan_memory)))
}

fn bytes_of(steps: usize, plan_memory: usize) -> usize {
    WATCH_BYTES + steps * STEP_BYTES + plan_memory
}
