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
use inquisitor_model::format;
use inquisitor_site::Membership;
use inquisitor_values::{TenantName, TimeSpan, Timestamp};

use super::plan::from_plan;
use super::{inquiries, watches};
use crate::state::{App, LinkState};

/// The part of a site that a change concerns. The ledger has it after the site's name and a slash.
pub(crate) const CODE: &str = "code";
pub(crate) const KEY: &str = "key";
pub(crate) const BACKLOG: &str = "backlog";

/// A site that is in contact and has no backlog is less than this behind.
const CAUGHT_UP: TimeSpan = TimeSpan::MINUTE;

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
        _ if site.key.is_none() => SiteState::NotJoined,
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

/// Returns the last reports of the sites that do not run all their watches, in the tenants that the principal sees.
pub fn with_problems(app: &App, principal: &Principal) -> Result<Vec<Saved<SiteStatus>>> {
    let mut all = app.conductor.all_saved::<SiteStatus>(principal.sees())?;
    all.retain(|status| !status.value.problems.is_empty());
    Ok(all)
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

/// Refuses a change after which the readings that are still at this site would have no instrument.
pub(crate) fn require_caught_up(app: &App, tenant: &TenantName, site: Option<&str>) -> Result<()> {
    let Some(name) = site else { return Ok(()) };
    let Some(status) = app.conductor.saved::<SiteStatus>(tenant, name)? else { return Ok(()) };
    let now = Timestamp::now();
    let site = find(app, tenant, name)?;
    let settled = site.settled_until(Some(&status), now);
    let is_given_up = site.waits_from > status.contact || now.since(status.contact) > site.wait;
    if is_given_up || site.key.is_none() || now.since(settled) < CAUGHT_UP {
        return Ok(());
    }
    Err(AppError::conflict(format!(
        "the site `{name}` has not forwarded its readings since {}, and this change would lose them; wait for the site, or \
         give them up on the page Sites or with `inquisitor site give-up {name}`",
        format::time(settled)
    )))
}
