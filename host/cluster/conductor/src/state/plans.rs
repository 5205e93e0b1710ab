//! Keeps the decoded plans of watches. Nearly every request about a watch reads its plan, and a range reads that of each
//! revision. A plan never changes, and its clones share their instruments and steps.

use std::collections::HashMap;

use inquisitor_manifest::plan::{Plan, memory_of};
use inquisitor_policy::Bounds;
use inquisitor_values::InquiryId;
use lru::LruCache;
use parking_lot::Mutex;

use crate::error::Result;
use crate::state::record::PlanRow;
use crate::storage::encoding::decode_json;

/// The memory of all plans here, in bytes. Those of running watches cost less, because their drivers share them.
const MAX_BYTES: usize = 32 << 20;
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

pub(crate) struct Plans(Mutex<Cached>);

struct Cached {
    /// Each plan with the bytes that it shares with no earlier one.
    plans: LruCache<InquiryId, (Planned, usize)>,
    /// For each id of a manifest, the inquiry whose plan was decoded last. The next one is probably like it.
    latest: HashMap<String, InquiryId>,
    bytes: usize,
}

impl Default for Plans {
    fn default() -> Self {
        Self(Mutex::new(Cached { plans: LruCache::unbounded(), latest: HashMap::new(), bytes: 0 }))
    }
}

impl Plans {
    /// Returns the plan of an inquiry that exists. `read` is called unless the plan is here.
    pub(crate) fn get(&self, id: &InquiryId, read: impl FnOnce() -> Result<PlanRow>) -> Result<Planned> {
        if let Some((planned, _)) = self.0.lock().plans.get(id) {
            return Ok(planned.clone());
        }
        let row = read()?;
        let mut planned = Planned {
            plan: decode_json("a plan", &row.plan)?,
            bounds: decode_json("the bounds of an inquiry", &row.bounds)?,
            base_dir: row.base_dir,
        };
        if planned.plan.is_continuous() {
            let bytes = self.share(&mut planned.plan, memory_of(&row.plan)) + memory_of(&row.bounds);
            self.0.lock().put(id, planned.clone(), bytes);
        }
        Ok(planned)
    }

    /// Lets a plan of `bytes` share what it can with another revision. Returns the bytes that are left.
    fn share(&self, plan: &mut Plan, bytes: usize) -> usize {
        let Some(other) = self.0.lock().latest_of(&plan.manifest_id) else { return bytes };
        let instruments = plan.instruments.len().max(1);
        let own_instruments = plan.instruments.share_with(&other.instruments);
        let own_steps = if plan.steps.share_with(&other.steps) { 0 } else { plan.steps.len() };
        // The other fields count as one more instrument.
        bytes.min(
            bytes / instruments * (own_instruments + 1) + instruments * ENTRY_BYTES + own_steps * STEP_BYTES,
        )
    }
}

impl Cached {
    fn latest_of(&self, manifest_id: &str) -> Option<Plan> {
        Some(self.plans.peek(self.latest.get(manifest_id)?)?.0.plan.clone())
    }

    fn put(&mut self, id: &InquiryId, planned: Planned, bytes: usize) {
        self.latest.insert(planned.plan.manifest_id.clone(), id.clone());
        self.bytes += bytes;
        if let Some((_, replaced)) = self.plans.put(id.clone(), (planned, bytes)) {
            self.bytes -= replaced;
        }
        while self.bytes > MAX_BYTES
            && let Some((oldest, (planned, bytes))) = self.plans.pop_lru()
        {
            self.bytes -= bytes;
            if self.latest.get(&planned.plan.manifest_id) == Some(&oldest) {
                self.latest.remove(&planned.plan.manifest_id);
            }
        }
    }
}
