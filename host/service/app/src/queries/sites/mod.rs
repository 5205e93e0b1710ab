//! Lists a tenant's sites and their watches.

pub(crate) mod alarms;
pub(crate) mod assignments;

use std::collections::{BTreeMap, HashMap};

use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::sites::{SiteReport, SiteState, SiteSummary, Sites, WatchProblem};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_conductor::Summary;
use inquisitor_journal::saved::Saved;
use inquisitor_journal::sites::{Site, SiteProblem, SiteStatus};
use inquisitor_site::Membership;
use inquisitor_values::{InquiryId, TenantName, Timestamp};

use super::plan::from_plan;
use super::{inquiries, watches};
use crate::state::{App, LinkState};

/// The part of a site that a change concerns. The ledger has it after the site's name and a slash.
pub(crate) const CODE: &str = "code";
pub(crate) const KEY: &str = "key";
pub(crate) const BACKLOG: &str = "backlog";

/// Lists the sites of a tenant.
pub async fn list(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Sites> {
    app.gate.permit(principal, Action::SiteRead, "", Some(tenant)).await.map(drop)?;
    Ok(Sites { items: summaries(app, tenant).await? })
}

pub(super) async fn summaries(app: &App, tenant: &TenantName) -> Result<Vec<SiteSummary>> {
    let sites = app.conductor.all_saved::<Site>(Some(tenant))?;
    if sites.is_empty() {
        return Ok(Vec::new());
    }
    let mut watches = watches_by_site(app, tenant).await?;
    let now = Timestamp::now();
    let mut all = Vec::new();
    for Saved { name, value: site, .. } in sites {
        let status = app.conductor.saved::<SiteStatus>(tenant, &name)?;
        let own = watches.remove(&name).unwrap_or_default();
        all.push(SiteSummary {
            state: state(&site, status.as_ref(), now),
            wait_seconds: site.wait.as_secs(),
            settled_until: Rfc3339(site.settled_until(status.as_ref(), now)),
            watches: own.into_iter().map(|watch| watch.manifest_id).collect(),
            report: status.map(report),
            name,
        });
    }
    Ok(all)
}

pub(crate) fn state(site: &Site, status: Option<&SiteStatus>, now: Timestamp) -> SiteState {
    match status {
        None if site.key.is_none() => SiteState::NotJoined,
        Some(_) if site.key.is_none() => SiteState::Revoked,
        Some(status) if status.is_in_contact(now) => SiteState::Connected,
        _ => SiteState::Unreachable,
    }
}

fn report(status: SiteStatus) -> SiteReport {
    let problem = |SiteProblem { watch, message }| WatchProblem { watch, message };
    SiteReport {
        contact: Rfc3339(status.contact),
        backlog_readings: status.backlog_readings,
        backlog_bytes: status.backlog_bytes,
        clock_offset_seconds: status.clock_offset_ms as f64 / 1000.0,
        version: status.version,
        receivers: status.receivers,
        problems: status.problems.into_iter().map(problem).collect(),
    }
}

/// Returns the names of the sites that the tenant's watches can have.
pub fn names(app: &App, tenant: &TenantName) -> Result<Vec<String>> {
    Ok(app.conductor.all_saved::<Site>(Some(tenant))?.into_iter().map(|site| site.name).collect())
}

/// Returns the last reports of the sites in the tenants that the principal sees.
pub fn statuses(app: &App, principal: &Principal) -> Result<Vec<Saved<SiteStatus>>> {
    Ok(app.conductor.all_saved::<SiteStatus>(principal.sees())?)
}

/// Returns the state of this host's link to its centre, or `None` if it is no site.
pub fn own_link(app: &App) -> Option<LinkState> {
    let Membership { name, centre, .. } = &app.config.site.as_ref()?.membership;
    Some(LinkState { site: name.clone(), centre: centre.to_string(), ..app.uplink.state.read().clone() })
}

pub(crate) fn find(app: &App, tenant: &TenantName, name: &str) -> Result<Site> {
    app.conductor.saved(tenant, name)?.ok_or_else(|| {
        AppError::not_found(format!(
            "there is no site `{}`; `inquisitor site list` shows the sites",
            shortened(name)
        ))
    })
}

/// Returns the running watches of a site, newest first.
pub(crate) async fn watches_of(app: &App, tenant: &TenantName, site: &str) -> Result<Vec<Summary>> {
    Ok(watches_by_site(app, tenant).await?.remove(site).unwrap_or_default())
}

async fn watches_by_site(app: &App, tenant: &TenantName) -> Result<BTreeMap<String, Vec<Summary>>> {
    let (running, is_cut) = inquiries::running_of(app, Some(tenant)).await?;
    if is_cut {
        // A site would stop the watches that are left out.
        return Err(AppError::unavailable("the tenant has too many running inquiries to list", 60));
    }
    let known = app.caches.sites.lock().get(tenant).cloned().unwrap_or_default();
    let mut sites = HashMap::new();
    let mut all: BTreeMap<String, Vec<Summary>> = BTreeMap::new();
    for watch in running.into_iter().filter(watches::is_watching) {
        let site = match known.get(&watch.id) {
            Some(site) => site.clone(),
            None => from_plan(app, &watch.id, |plan| plan.site).await?.flatten(),
        };
        sites.insert(watch.id.clone(), site.clone());
        if let Some(site) = site {
            all.entry(site).or_default().push(watch);
        }
    }
    app.caches.sites.lock().insert(tenant.clone(), sites);
    Ok(all)
}

/// Returns the site that the plan of an inquiry names.
pub(crate) async fn site_of(app: &App, tenant: &TenantName, inquiry: &InquiryId) -> Result<Option<String>> {
    let known = app.caches.sites.lock().get(tenant).and_then(|sites| sites.get(inquiry).cloned());
    match known {
        Some(site) => Ok(site),
        // Most tenants have no sites, and a plan may be large.
        None if names(app, tenant)?.is_empty() => Ok(None),
        None => Ok(from_plan(app, inquiry, |plan| plan.site).await?.flatten()),
    }
}
