//! What the host needs from an inquiry's plan to accept a push.

use std::sync::Arc;

use inquisitor_journal::Route;
use inquisitor_manifest::plan::{Plan, PlannedInstrument};
use inquisitor_manifest::spec::{Parameters, Substrate};
use inquisitor_sources::{Router, WatchName};
use inquisitor_substrate::message::ExpectedUnit;
use inquisitor_values::{DataFormat, InquiryId, Timestamp};

use super::plan::from_plan;
use crate::error::Result;
use crate::state::App;

/// A plan never changes, so its target is reused for as long as the cache allows. Reading the plan of a thousand
/// sensors for each request would cost more than the rows.
const REUSE: u32 = 100_000;

/// An inquiry that takes pushed rows.
pub struct PushTarget {
    /// The parameters of its source.
    pub parameters: Parameters,
    /// The units in which its instruments take the pushed values.
    pub units: Arc<[ExpectedUnit]>,
    manifest_id: String,
    router: Option<Router>,
}

impl PushTarget {
    /// Keeps the body of a push among the recent messages of its watch.
    pub fn note(&self, app: &App, tenant: &str, body: &[u8], received: Timestamp) {
        let watch = WatchName { tenant: tenant.to_owned(), manifest_id: self.manifest_id.clone() };
        app.execution.executor.sources().recent_messages().note(&watch, None, body, received);
    }

    /// Returns the routes of these JSON lines, or `None` if every step gets all of them.
    pub fn routes(&self, lines: &str, format: DataFormat) -> Option<Vec<Route>> {
        if format < DataFormat::V10 {
            return None;
        }
        let routes = self.router.as_ref()?.routes(lines);
        // Routes save nothing if each row goes nearly everywhere.
        let numbers: usize = routes.iter().map(|route| route.lines.len()).sum();
        if numbers <= lines.len() { Some(routes) } else { None }
    }
}

/// Returns the target of an inquiry, or `None` if the inquiry takes no rows.
pub async fn target(app: &App, id: &InquiryId) -> Result<Option<Arc<PushTarget>>> {
    let of_plan = |plan: Plan| {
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
