//! Keeps the decoded plans of watches. Nearly every request about a watch reads its plan, and a range reads that of each
//! revision. A plan never changes, and its clones share their instruments and steps.

use inquisitor_manifest::plan::{Plan, memory_of};
use inquisitor_policy::Bounds;
use inquisitor_resources::sized_cache::SizedCache;
use inquisitor_values::InquiryId;

use crate::error::Result;
use crate::state::record::PlanRow;
use crate::storage::encoding::decode_json;

/// The memory of all plans here, in bytes, unless the host has asked for more. Those of running watches cost less, because
/// their drivers share them.
const MAX_BYTES: usize = 32 << 20;
const MAX_LATEST_BYTES: usize = 1 << 20;
/// What an instrument or a step costs if a plan shares its content but not the whole list, and what a step costs otherwise.
const ENTRY_BYTES: usize = 64;
const STEP_BYTES: usize = 512;

/// The decoded form of a [`PlanRow`]. The bounds have no secrets yet.
#[derive(Clone)]
pub(crate) struct Planned {
    pub(crate) plan: Plan,
    pub(crate) base_dir: Option<String>,
    pub(crate) bounds: Bounds,
}

pub(crate) struct Plans {
    /// Each plan counts with the bytes that it shares with no earlier one.
    plans: SizedCache<InquiryId, Planned>,
    /// For each id of a manifest, the inquiry whose plan was decoded last. The next one is probably like it.
    latest: SizedCache<String, InquiryId>,
}

impl Default for Plans {
    fn default() -> Self {
        Self { plans: SizedCache::new(MAX_BYTES), latest: SizedCache::new(MAX_LATEST_BYTES) }
    }
}

impl Plans {
    pub(crate) fn grow_to(&self, max_bytes: usize) {
        self.plans.grow_to(max_bytes);
    }

    /// Returns the plan of an inquiry that exists. `read` is called unless the plan is here.
    pub(crate) fn get(&self, id: &InquiryId, read: impl FnOnce() -> Result<PlanRow>) -> Result<Planned> {
        if let Some(planned) = self.plans.get(id) {
            return Ok(planned);
        }
        let row = read()?;
        let mut planned = Planned {
            plan: decode_json("a plan", &row.plan)?,
            bounds: decode_json("the bounds of an inquiry", &row.bounds)?,
            base_dir: row.base_dir,
        };
        if planned.plan.is_continuous() {
            let bytes = self.share(&mut planned.plan, memory_of(&row.plan)) + memory_of(&row.bounds);
            self.plans.put(id.clone(), planned.clone(), bytes);
            let manifest_id = &planned.plan.manifest_id;
            self.latest.put(manifest_id.clone(), id.clone(), ENTRY_BYTES + manifest_id.len() + id.len());
        }
        Ok(planned)
    }

    /// Lets a plan of `bytes` share what it can with another revision. Returns the bytes that are left.
    fn share(&self, plan: &mut Plan, bytes: usize) -> usize {
        let latest = self.latest.get(&plan.manifest_id).and_then(|id| self.plans.get(&id));
        let Some(Planned { plan: other, .. }) = latest else { return bytes };
        let instruments = plan.instruments.len().max(1);
        let own_instruments = plan.instruments.share_with(&other.instruments);
        let own_steps = if plan.steps.share_with(&other.steps) { 0 } else { plan.steps.len() };
        // The other fields count as one more instrument.
        bytes.min(
            bytes / instruments * (own_instruments + 1) + instruments * ENTRY_BYTES + own_steps * STEP_BYTES,
        )
    }
}
