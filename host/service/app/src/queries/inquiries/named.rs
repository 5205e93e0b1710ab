//! Resolves the id of a manifest to an inquiry.

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::Principal;
use inquisitor_conductor::InquiryFilter;
use inquisitor_journal::LineageStore as _;
use inquisitor_values::{InquiryId, WatchId};

use crate::state::App;

/// The maximum number of inquiries that are listed in the error for an ambiguous id.
const MAX_LISTED: usize = 10;

/// Resolves a manifest id to the running inquiry of that manifest, or to its latest inquiry if none is
/// running. A name that is not a manifest id is returned unchanged.
pub async fn resolve(app: &App, principal: &Principal, name: String) -> Result<InquiryId> {
    if name.contains(char::is_control) || (name.contains('-') && uuid::Uuid::try_parse(&name).is_ok()) {
        return Ok(InquiryId::new(name));
    }
    let registry = app.conductor.registry();
    let mut running = Vec::new();
    let watches = Vec::from_iter(
        registry
            .tenants()
            .map(|one| WatchId::new(&one.name, &name))
            .filter(|watch| principal.sees_manifest(watch)),
    );
    for watch in &watches {
        for id in app.conductor.all_running_of(watch, MAX_LISTED)? {
            // Skip a predecessor, which keeps running briefly alongside its successor.
            if app.conductor.lineage(&id).await?.0.successor.is_none() {
                running.push((id, &watch.tenant));
            }
        }
    }
    if running.is_empty() && !watches.is_empty() {
        let filter = InquiryFilter {
            tenant: principal.tenant.clone(),
            manifest: Some(name.clone()),
            ..Default::default()
        };
        let ended = app.conductor.inquiries(&filter, None, usize::MAX).await?.items;
        running.extend(watches.iter().filter_map(|watch| {
            Some((ended.iter().find(|one| one.tenant == watch.tenant)?.id.clone(), &watch.tenant))
        }));
    }
    if running.len() > 1 {
        let listed = Vec::from_iter(
            running.iter().take(MAX_LISTED).map(|(id, tenant)| format!("{id} (tenant {tenant})")),
        );
        return Err(AppError::conflict(format!(
            "several inquiries have the manifest id `{}`; name one of them: {}",
            shortened(&name),
            listed.join(", ")
        )));
    }
    Ok(running.pop().map_or(InquiryId::new(name), |(id, _)| id))
}
