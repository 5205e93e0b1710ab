//! Watches. A watch is a continuous inquiry as users see it: it keeps its identity across edits, and it has
//! sensors.

use std::collections::BTreeMap;

use inquisitor_conductor::{Summary, SummaryStage};
use inquisitor_engine::Revisions;
use inquisitor_journal::LineageStore as _;
use inquisitor_manifest::plan::PlannedInstrument;
use inquisitor_values::{InquiryId, Timestamp};

use super::inquiries;
use super::search::natural_order;
use crate::error::Result;
use crate::gate::Principal;
use crate::state::App;

/// Returns whether an inquiry is continuous, is running, and has no pending request for cancellation.
pub fn is_watching(inquiry: &Summary) -> bool {
    inquiry.continuous && inquiry.stage == SummaryStage::Running && inquiry.cancel_requested.is_none()
}

/// Returns the running watches of one tenant, or of all tenants, newest first.
pub async fn running(app: &App, tenant: Option<&str>) -> Result<Vec<Summary>> {
    Ok(inquiries::running_of(app, tenant).await?.0.into_iter().filter(is_watching).collect())
}

/// Returns the running watches that the principal sees, in the order of their names.
pub async fn seen(app: &App, principal: &Principal) -> Result<Vec<Summary>> {
    let mut all = inquiries::running(app, principal.filter()).await?.0;
    all.retain(is_watching);
    all.sort_by_cached_key(|watch| natural_order(&watch.name));
    Ok(all)
}

/// Returns the newest version of this inquiry, which is the result of its latest edit.
pub async fn newest(app: &App, principal: &Principal, id: &InquiryId) -> Result<Summary> {
    inquiries::readable(app, principal, id).await?;
    inquiries::readable(app, principal, &app.conductor.lineage(id).await?.1.newest).await
}

/// Returns the instruments that edits have removed from a watch, each with its last definition.
pub async fn retired(app: &App, watch: &Summary) -> Result<BTreeMap<String, PlannedInstrument>> {
    let all = Revisions::of(app.conductor.as_ref(), &watch.id, &(Timestamp::MIN..Timestamp::MAX)).await?;
    let earlier = all.earlier.iter().flat_map(|one| &one.plan.instruments);
    let removed = earlier.filter(|(id, _)| !all.newest.plan.instruments.contains_key(*id));
    Ok(removed.map(|(id, instrument)| (id.clone(), instrument.clone())).collect())
}
