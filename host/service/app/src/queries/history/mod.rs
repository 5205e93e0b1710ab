//! Serves the stored readings of a tenant's watches by Prometheus' remote read, as the series `inquisitor_reading` and
//! `inquisitor_reading_total`.
//!
//! An answer is whole or refused. A chart from a part of the readings would look like a complete one.

mod found;
mod held;
mod packed;
mod protocol;
mod selection;
mod watch;

use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_conductor::{InquiryFilter, MAX_PAGE, Summary};
use inquisitor_journal::LineageStore as _;

use self::found::{Found, MAX_SAMPLES};
use self::packed::PackedMessage;
pub use self::protocol::MAX_REQUEST;
use self::protocol::ReadRequest;
use self::selection::Selection;
use super::present_values;
use crate::state::{App, off_thread};

/// The maximum numbers of queries in a request, and of matchers in a query. Prometheus sends one query.
const MAX_QUERIES: usize = 16;
const MAX_MATCHERS: usize = 64;
/// The maximum number of pages of a tenant's inquiries that are searched for watches.
const MAX_PAGES: usize = 100;

/// Answers a packed request with a packed response. The default tenant is the principal's own.
pub async fn read(app: &App, principal: &Principal, tenant: Option<&str>, body: &[u8]) -> Result<Vec<u8>> {
    let tenant = app.gate.tenant_of(principal, tenant)?;
    app.gate.permit(principal, Action::InquiryRead, "", Some(&tenant)).await.map(drop)?;
    let queries = ReadRequest::unpack(body)?.queries;
    if queries.len() > MAX_QUERIES || queries.iter().any(|query| query.matchers.len() > MAX_MATCHERS) {
        return Err(AppError::invalid(format!(
            "a request has at most {MAX_QUERIES} queries of {MAX_MATCHERS} matchers"
        )));
    }
    let principal = principal.within(Some(tenant.clone()));
    let mut response = PackedMessage::default();
    let mut room = MAX_SAMPLES;
    for query in queries {
        let selection = Arc::new(off_thread(move || Selection::of(query)).await??);
        let mut found = Found::new(selection.clone(), room);
        let watches = watches(app, &principal, &selection).await?;
        let present = present_values::of_watches(app, &watches).await;
        for watch in &watches {
            found = found.add_watch(app, &principal, watch, present.get(&watch.watch())).await?;
        }
        let (result, samples) = off_thread(move || found.into_result(room)).await??;
        room -= samples;
        response.push(result)?;
    }
    off_thread(move || response.into_block()).await?
}

/// Returns the newest inquiry of each selected watch, including those that have ended.
async fn watches(app: &App, principal: &Principal, selection: &Selection) -> Result<Vec<Arc<Summary>>> {
    let mut found = Vec::new();
    if selection.end < selection.start
        || !selection.passes_tenant(principal.tenant.as_deref().unwrap_or_default())
    {
        return Ok(found);
    }
    let filter =
        InquiryFilter { manifest: selection.only("inquiry").map(str::to_owned), ..principal.filter() };
    let mut before = None;
    for _ in 0..MAX_PAGES {
        let page = app.conductor.inquiries(&filter, before, MAX_PAGE).await?;
        for inquiry in page.items {
            if inquiry.continuous
                && selection.passes("inquiry", &inquiry.manifest_id)
                && app.conductor.lineage(&inquiry.id).await?.1.newest == inquiry.id
            {
                found.push(Arc::new(inquiry));
            }
        }
        before = page.next;
        if before.is_none() {
            return Ok(found);
        }
    }
    Err(AppError::invalid(
        "the tenant has too many inquiries to search; select an `inquiry`, or remove old ones",
    ))
}
