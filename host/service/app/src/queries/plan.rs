//! Reads the plan of an inquiry within the memory budget, because plans may be large.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_access::error::Result;
use inquisitor_journal::AttemptStore as _;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Calibration;
use inquisitor_resources::shares::Share;
use inquisitor_values::InquiryId;

use crate::state::{App, PlanFacts};

/// Reserves the memory that is needed to read an inquiry's plan, plus `more` MiB, and waits if necessary.
/// Reserves nothing and returns `None` if the total is less than one MiB, or if the inquiry does not exist.
pub(super) async fn room_for_plan(app: &App, id: &InquiryId, more: usize) -> Result<Option<Share>> {
    let Some(outline) = app.conductor.outline(id).await? else { return Ok(None) };
    // Reserve twice the plan's size, because serde first reads a tagged enum into a buffer.
    Ok(match ((2 * outline.plan_memory) >> 20) + more {
        0 => None,
        mib => Some(app.budgets.reading.wait(Some(&outline.tenant), mib).await),
    })
}

/// Loads an inquiry's plan and applies `take` to extract a small value from it. Returns `None` if there is no
/// such inquiry.
pub async fn from_plan<T: Send + 'static>(
    app: &App,
    id: &InquiryId,
    take: impl FnOnce(Plan) -> T + Send + 'static,
) -> Result<Option<T>> {
    let room = room_for_plan(app, id, 0).await?;
    let take = move |plan| {
        let _held = room;
        take(plan)
    };
    Ok(app.conductor.plan_into(id, take).await?)
}

/// Returns the facts of an inquiry's plan. They are empty if there is no such inquiry.
pub(crate) async fn facts(app: &App, id: &InquiryId) -> Result<Arc<PlanFacts>> {
    if let Some(known) = app.caches.plan_facts.get(id) {
        return Ok(known);
    }
    let Some(facts) = from_plan(app, id, |plan| Arc::new(PlanFacts::of(&plan))).await? else {
        return Ok(Arc::default());
    };
    app.caches.plan_facts.keep(id, &facts);
    Ok(facts)
}

/// Returns the calibrations that an inquiry read from certificates, by path.
pub async fn certificates(app: &App, id: &InquiryId) -> Result<BTreeMap<String, Calibration>> {
    let take = |plan: Plan| {
        plan.calibrations_from_files().map(|(path, one)| (path.to_owned(), one.clone())).collect()
    };
    Ok(from_plan(app, id, take).await?.unwrap_or_default())
}
