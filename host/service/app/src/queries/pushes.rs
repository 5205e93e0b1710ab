//! Finds the inquiry that gets pushed rows, and what the host needs from its plan to accept them.

use std::collections::HashSet;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::Principal;
use inquisitor_journal::{AttemptStore as _, LineageStore as _, Route};
use inquisitor_manifest::ParameterProblem;
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_sources::Router;
use inquisitor_substrate::lost::Marker;
use inquisitor_substrate::message::{Decoder, ExpectedUnit};
use inquisitor_values::{InquiryId, TenantName, Timestamp, WatchId};

use super::inquiries;
use super::plan::from_plan;
use crate::state::App;

/// A plan never changes, so its target is reused for as long as the cache allows. Reading the plan of a thousand
/// sensors for each request would cost more than the rows.
const REUSE: u32 = 100_000;

/// To find out whether a manifest id is known, the host searches this many of the tenant's most recent
/// inquiries.
const LOOKED_AT: usize = 100;
/// How many seconds a client should wait when the manifest has no running inquiry.
const RETRY_AFTER: u64 = 10;

/// The parts of a plan that a push needs.
pub struct PushTarget {
    /// The parameters of its source.
    parameters: Parameters,
    /// The units in which its instruments take the pushed values.
    units: Arc<[ExpectedUnit]>,
    manifest_id: String,
    router: Option<Router>,
}

impl PushTarget {
    /// Builds the decoder for the inquiry's rows.
    pub fn decoder(&self) -> Result<Decoder> {
        let decoder = Decoder::new(&self.parameters)
            .map_err(|problems| AppError::conflict(ParameterProblem::list(&problems)))?;
        Ok(decoder.expecting(self.units.clone()))
    }

    /// Keeps the body of a push among the recent messages of its watch.
    pub fn note(&self, app: &App, tenant: &TenantName, body: &[u8], received: Timestamp) {
        let watch = WatchId::new(tenant, &self.manifest_id);
        app.execution.executor.sources().recent_messages().note(&watch, None, body, received);
    }

    /// Finds out which steps get each of these JSON lines.
    pub fn route(&self, lines: &str) -> Routed {
        let Some(router) = &self.router else { return Routed::default() };
        let routes = router.routes(lines);
        let selected: HashSet<&u32> = routes.iter().flat_map(|route| &route.lines).collect();
        let is_row = |line: &str| Marker::of_row(&serde_json::from_str(line).unwrap_or_default()).is_none();
        let numbered = (0..).zip(lines.lines());
        let unselected = numbered.filter(|(number, line)| !selected.contains(number) && is_row(line)).count();
        // Routes save nothing if each row goes nearly everywhere.
        let numbers: usize = routes.iter().map(|route| route.lines.len()).sum();
        Routed { routes: if numbers <= lines.len() { Some(routes) } else { None }, unselected }
    }
}

/// Where the rows of a push go.
#[derive(Default)]
pub struct Routed {
    /// `None` if every step gets all rows.
    pub routes: Option<Vec<Route>>,
    /// The number of rows that certainly no instrument selects, such as those of a probe that was replaced.
    pub unselected: usize,
}

/// Returns the target of an inquiry, or `None` if the inquiry takes no rows.
pub async fn target(app: &App, id: &InquiryId) -> Result<Option<Arc<PushTarget>>> {
    let of_plan = |plan: Plan| {
        // Rows for the watch of a site are pushed to that site.
        let parameters = plan.pushed_source()?.parameters().clone();
        let reads_rows =
            |one: &&PlannedInstrument| matches!(plan.source_of(one), Some(Substrate::Push { .. }));
        let units = plan.instruments.values().filter(reads_rows).flat_map(ExpectedUnit::of).collect();
        let router = Router::of(&plan);
        Some(Arc::new(PushTarget { parameters, units, manifest_id: plan.manifest_id, router }))
    };
    let read = async { Ok(from_plan(app, id, of_plan).await?.flatten()) };
    Ok(Option::clone(&*app.caches.recent.get_or_make(id, REUSE, read).await?))
}

/// Returns the inquiry that gets the rows that are sent to `id`, which is its newest successor. Fails if the key may not
/// push to the manifest of that inquiry.
pub async fn recipient(app: &App, principal: &Principal, id: &InquiryId) -> Result<InquiryId> {
    let (_, lineage) = app.conductor.lineage(id).await?;
    let newest = app.conductor.summary(&lineage.newest).await?.ok_or_else(|| inquiries::missing(id))?;
    app.gate.may_push_to(principal, &newest.manifest_id).await?;
    Ok(lineage.newest)
}

/// Catches up with the cluster, and returns whether `recipient` still gets the rows that are sent to `id`.
pub async fn is_still_recipient(app: &App, id: &InquiryId, recipient: &InquiryId) -> Result<bool> {
    app.conductor.linearize().await?;
    let (_, lineage) = app.conductor.lineage(id).await?;
    Ok(lineage.newest == *recipient)
}

/// Returns the inquiry that gets the rows that are sent to a manifest. Fails if none is running.
pub async fn recipient_of_manifest(app: &App, watch: &WatchId) -> Result<InquiryId> {
    match app.conductor.running_of(watch)? {
        Some(inquiry) => Ok(inquiry),
        None => Err(not_running(app, watch).await?),
    }
}

/// Catches up with the cluster after the inquiry `refusing` has refused a manifest's rows, and returns the inquiry that
/// has replaced it. Returns `None` if that inquiry goes on, and fails if it ends without a successor.
pub async fn next_recipient(app: &App, watch: &WatchId, refusing: &InquiryId) -> Result<Option<InquiryId>> {
    app.conductor.linearize().await?;
    if let Some(newest) = app.conductor.running_of(watch)?
        && newest != *refusing
    {
        return Ok(Some(newest));
    }
    let outline = app.conductor.outline(refusing).await?;
    if outline.is_some_and(|outline| outline.cancel_requested || !outline.running) {
        return Err(not_running(app, watch).await?);
    }
    Ok(None)
}

/// Returns the error for a manifest without a running inquiry. Clients drop their rows if the manifest is not found, but
/// resend them if it is unavailable. So only an unknown manifest counts as not found.
async fn not_running(app: &App, watch: &WatchId) -> Result<AppError> {
    let recent = app.conductor.recent(&watch.tenant, LOOKED_AT).await?;
    let name = shortened(&watch.id);
    if recent.iter().any(|inquiry| inquiry.manifest_id == watch.id) {
        return Ok(AppError::unavailable(
            format!("no inquiry of the manifest `{name}` runs now"),
            RETRY_AFTER,
        ));
    }
    Ok(AppError::not_found(format!("there is no manifest `{name}`; name the `id` of one that was submitted")))
}
