//! Reads the plan of an inquiry within the memory budget, because plans may be large.

use inquisitor_journal::AttemptStore as _;
use inquisitor_manifest::plan::Plan;
use inquisitor_resources::shares::Share;
use inquisitor_values::InquiryId;

use crate::error::Result;
use crate::state::App;

/// Wait for the memory that reading the plan of an inquiry takes, and for `more` MiB. `None` if that is less than one MiB.
pub(super) async fn room_for_plan(app: &App, id: &InquiryId, more: usize) -> Result<Option<Share>> {
    let Some(outline) = app.conductor.outline(id).await? else { return Ok(None) };
    // Twice, because serde reads a tagged enum into a buffer first.
    Ok(match ((2 * outline.plan_memory) >> 20) + more {
        0 => None,
        mib => Some(app.budgets.reading.wait(Some(&outline.tenant), mib).await),
    })
}

/// Take something small from the plan of an inquiry. `None` if there is no such inquiry.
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
