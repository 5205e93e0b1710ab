//! How much each tenant has stored.

use std::collections::{BTreeMap, HashMap, HashSet};

use inquisitor_ledger::Hash;
use inquisitor_manifest::plan::Plan;
use inquisitor_policy::PluginRecord;
use inquisitor_values::{InquiryId, TenantName};
use serde::{Deserialize, Serialize};

use crate::command::parts::digest;
use crate::error::{ConductorError, Result};
use crate::state::cursors::inboxes;
use crate::state::keys::{inquiry_prefix, number_of};
use crate::state::lineages;
use crate::state::list::decode_id;
use crate::state::record::{InquiryRow, InquiryStage, PlanRow};
use crate::state::references::named_by;
use crate::state::rows::{ReadRows, View};
use crate::state::store::StateStore;
use crate::state::table::Table;
use crate::storage::blobs::Blobs;
use crate::storage::encoding::{decode, decode_json};

/// The number of inquiries that are read in one transaction.
const SLICE: usize = 500;

/// The storage usage of one tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Usage {
    /// The number of stored inquiries, whether or not they have ended.
    pub inquiries: u64,
    /// The total size in bytes of the tenant's inquiries and uploaded plugins. An inquiry's size includes its
    /// manifest, submitted files, pushed rows, readings and reports. Data that several inquiries share are
    /// counted for each of them.
    pub bytes: u64,
}

/// The cached size of an ended inquiry. The size changes only when the inquiry's readings are removed.
struct Ended {
    tenant: TenantName,
    bytes: u64,
    has_readings: bool,
}

/// Measures what tenants have stored, and remembers the sizes of ended inquiries.
#[derive(Default)]
pub(crate) struct Meter {
    /// The cached sizes of ended inquiries, keyed by sequence number.
    ended: HashMap<u64, Ended>,
}

impl Meter {
    /// Returns the storage usage of each tenant, omitting tenants that store nothing.
    pub(crate) fn measure(
        &mut self,
        store: &StateStore,
        blobs: &Blobs,
    ) -> Result<BTreeMap<TenantName, Usage>> {
        let mut usage: BTreeMap<TenantName, Usage> = BTreeMap::new();
        let mut add = |tenant: &TenantName, inquiries: u64, bytes: u64| {
            let usage = usage.entry(tenant.clone()).or_default();
            usage.inquiries += inquiries;
            usage.bytes += bytes;
        };
        for row in View::new(store)?.iter(Table::Plugins, &[])? {
            let plugin: PluginRecord = decode("a plugin", &row?.1)?;
            if let Some(tenant) = &plugin.tenant {
                add(tenant, 0, plugin.size);
            }
        }
        let mut removed: HashSet<u64> = self.ended.keys().copied().collect();
        let mut from = 0_u64;
        loop {
            let view = View::new(store)?;
            let slice = view.range(Table::Order, &from.to_be_bytes(), &[u8::MAX; 9], SLICE, false)?;
            let Some((last, _)) = slice.last() else { break };
            from = number_of(last)? + 1;
            for (sequence, id) in slice {
                let sequence = number_of(&sequence)?;
                let id = decode_id(id)?;
                let has_readings = !view.has(Table::RemovedReadings, id.as_bytes())?;
                removed.remove(&sequence);
                if let Some(ended) =
                    self.ended.get(&sequence).filter(|ended| ended.has_readings == has_readings)
                {
                    add(&ended.tenant, 1, ended.bytes);
                    continue;
                }
                let Some(row) = view.row::<InquiryRow>(Table::Inquiries, id.as_bytes())? else { continue };
                let bytes = size_of(&view, blobs, &id, &row.manifest)?;
                add(&row.tenant, 1, bytes);
                if row.stage != InquiryStage::Running {
                    self.ended.insert(sequence, Ended { tenant: row.tenant, bytes, has_readings });
                }
            }
        }
        self.ended.retain(|sequence, _| !removed.contains(sequence));
        Ok(usage)
    }
}

/// Returns the size in bytes of an inquiry's rows and of the blobs that they refer to, excluding plugins.
fn size_of(view: &View, blobs: &Blobs, id: &InquiryId, manifest: &str) -> Result<u64> {
    let blob = |digest| Ok::<_, ConductorError>(blobs.size(&Hash(digest))?.unwrap_or(0));
    let manifest = digest(manifest)?;
    let mut bytes = match view.get(Table::Manifests, &manifest)? {
        Some(text) => text.len() as u64,
        None => blob(manifest)?,
    };
    if let Some(plan) = view.get(Table::Plans, id.as_bytes())? {
        bytes += plan.len() as u64;
        let plan: PlanRow = decode("a plan", &plan)?;
        // Components are not counted here. An uploaded component counts once, for the tenant that uploaded
        // it.
        let plan: Plan = decode_json("a plan", &plan.plan)?;
        for sent in plan.sent_files().values() {
            bytes += blob(digest(&sent.blob)?)?;
        }
    }
    bytes += lineages::bytes_of(view, id)?;
    bytes += inboxes(view, id)?.iter().map(|(_, head)| head.unread).sum::<u64>();
    if let Some(end) = view.get(Table::Ends, id.as_bytes())? {
        bytes += end.len() as u64;
        for report in named_by(Table::Ends, &end)? {
            bytes += blob(report)?;
        }
    }
    for table in [Table::Records, Table::KeptRounds, Table::Blocks, Table::Log] {
        for record in view.iter(table, &inquiry_prefix(id))? {
            let (_, record) = record?;
            bytes += record.len() as u64;
            for named in named_by(table, &record)? {
                bytes += blob(named)?;
            }
        }
    }
    Ok(bytes)
}
