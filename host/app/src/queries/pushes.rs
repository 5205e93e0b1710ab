//! What the host needs from an inquiry's plan to accept a push.

use std::sync::Arc;

use inquisitor_journal::Route;
use inquisitor_manifest::plan::Plan;
use inquisitor_manifest::spec::Parameters;
use inquisitor_sources::Router;
use inquisitor_values::{DataFormat, InquiryId};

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
    router: Option<Router>,
}

impl PushTarget {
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
        Some(Arc::new(PushTarget { parameters, router: Router::of(&plan) }))
    };
    let read = async { Ok(from_plan(app, id, of_plan).await?.flatten()) };
    Ok(Option::clone(&*app.caches.recent.get_or_make(id, REUSE, read).await?))
}
