//! Loads the readings and the finding for the chart of an inquiry or of one of its periods.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_api_types::periods::Period;
use inquisitor_decision::Observations;
use inquisitor_decision::numbers::Numbers;
use inquisitor_decision::revisions::Combined;
use inquisitor_engine::{Depth, Revisions};
use inquisitor_manifest::earlier::EarlierVersions;
use inquisitor_model::finding::Finding;
use inquisitor_values::InquiryId;
use inquisitor_values::json::Json as _;

use super::{inquiries, periods, range, recent};
use crate::state::{App, off_thread};

/// How far back a chart reads. This is about as much as the engine keeps for a finding.
const DEPTH: Depth = Depth { each: 1_000_000, readings: 1_000_000 };

/// Calls `draw` with the finding and the numeric readings, on a thread that may block.
pub async fn draw<T: Send + 'static>(
    app: &App,
    principal: &Principal,
    id: &InquiryId,
    period: Option<&str>,
    draw: impl FnOnce(&Finding, &Numbers<'_>) -> T + Send + 'static,
) -> Result<T> {
    let Some(name) = period else {
        inquiries::check_has_readings(app, principal, id).await?;
        let stored = inquiries::latest_finding(app, id).await?;
        let stored =
            stored.ok_or_else(|| AppError::not_found("the inquiry has no finding, so it has no chart"))?;
        let finding = off_thread(move || Finding::from_json(&stored.json)).await?;
        let finding: Finding = finding.map_err(|error| AppError::internal(&error))?;
        return recent::latest(app, principal, id, |_| true, DEPTH, move |numbers| draw(&finding, numbers))
            .await;
    };
    let (finding, plan, observed) = periods::charted(app, principal, id, name).await?;
    let in_memory = match &observed {
        Observations::Whole(all) => all.iter().map(|one| one.observation.len()).sum(),
        // One part, and the compressed readings of all parts.
        Observations::Divided(_) => DEPTH.readings,
    };
    let room = recent::room(app, principal, in_memory).await;
    recent::judged(app, principal, plan, observed, room, move |numbers| draw(&finding, numbers)).await
}

/// Returns the earlier versions of sensors and requirements in a period's finding, so that a page groups the sensors as
/// their charts do. `name` is the name under which the caller has read `period`.
pub async fn earlier_versions(app: &App, name: &str, period: &Period) -> Result<EarlierVersions> {
    let id = InquiryId::new(&period.inquiry);
    let revisions = if range::is_range(name) {
        range::find(app, &id, name).await?.0
    } else {
        Revisions::of(app.conductor.as_ref(), &id, &(period.from.0..period.until.0)).await?
    };
    off_thread(move || Combined::of(&revisions.newest.plan, &revisions.replaced()).plan.earlier).await
}
