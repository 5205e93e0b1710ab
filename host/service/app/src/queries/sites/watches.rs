//! Finds the watches of each site, and what this host has of their logs.

use std::collections::BTreeMap;
use std::sync::Arc;

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::Principal;
use inquisitor_conductor::Summary;
use inquisitor_journal::sites::{Copied, SealMark};
use inquisitor_site::protocol::{Holding, Holdings};
use inquisitor_values::{InquiryId, TenantName};

use crate::queries::plan::facts;
use crate::queries::watches::is_watching;
use crate::queries::{inquiries, labels};
use crate::state::{App, SiteIndex};

/// The running inquiries that name one site, newest first.
#[derive(Clone, Default)]
pub(crate) struct SiteWatches(Arc<[Summary]>);

impl SiteWatches {
    /// Includes those that are ending.
    pub(crate) fn all(&self) -> &[Summary] {
        &self.0
    }

    /// Returns those that the site must run.
    pub(crate) fn watching(&self) -> Vec<Summary> {
        self.0.iter().filter(|watch| is_watching(watch)).cloned().collect()
    }

    pub(crate) fn is_any_ending(&self) -> bool {
        !self.0.iter().all(is_watching)
    }

    /// Returns the inquiry that takes the rounds of a watch. One that is ending waits for the last of them.
    pub(crate) fn taking(&self, watch: &str) -> Option<&Summary> {
        self.0.iter().find(|one| one.manifest_id == watch)
    }
}

pub(crate) async fn watches_of(app: &App, tenant: &TenantName, site: &str) -> Result<SiteWatches> {
    Ok(SiteWatches(index(app, tenant).await?.watches.get(site).cloned().unwrap_or_default()))
}

/// Gives a principal whose role is limited to some labels the running watches that have them. The labels of a single
/// instrument do not count, because the role holds for whole watches.
pub async fn with_selected_watches(app: &App, mut principal: Principal) -> Result<Principal> {
    let selectors = principal.selectors();
    if let Some(tenant) = principal.sees().filter(|_| !selectors.is_empty()) {
        let index = index(app, tenant).await?;
        let selected =
            index.labels.iter().filter(|(_, labels)| selectors.iter().any(|one| one.selects(labels)));
        principal.selected = selected.map(|(id, _)| id.clone()).collect();
    }
    Ok(principal)
}

/// Each request of each site needs this, so it is made again only after the ledger has grown.
async fn index(app: &App, tenant: &TenantName) -> Result<Arc<SiteIndex>> {
    let ledger_size = app.conductor.ledger_checkpoint()?.size;
    if let Some(known) = app.caches.sites.lock().get(tenant).filter(|known| known.ledger_size == ledger_size)
    {
        return Ok(known.clone());
    }
    let (running, is_cut) = inquiries::running_of(app, Some(tenant)).await?;
    if is_cut {
        // A site would stop the watches that are left out.
        return Err(AppError::unavailable("the tenant has too many running inquiries to list", 60));
    }
    let mut watches: BTreeMap<String, Vec<Summary>> = BTreeMap::new();
    let mut labels = Vec::new();
    for watch in running.into_iter().filter(|one| one.continuous) {
        let planned = facts(app, &watch.id).await?;
        labels.push((watch.manifest_id.clone(), labels::of(app, tenant, &planned)?.of_watch().clone()));
        if let Some(site) = planned.site.clone() {
            watches.entry(site).or_default().push(watch);
        }
    }
    let index = Arc::new(SiteIndex {
        ledger_size,
        labels,
        watches: watches.into_iter().map(|(site, own)| (site, own.into())).collect(),
    });
    app.caches.sites.lock().insert(tenant.clone(), index.clone());
    Ok(index)
}

/// Returns the site that the plan of an inquiry names.
pub(crate) async fn site_of(app: &App, inquiry: &InquiryId) -> Result<Option<String>> {
    Ok(facts(app, inquiry).await?.site.clone())
}

/// Returns what this host has of the `named` watches in one computer's log.
pub(crate) fn holdings(
    app: &App,
    tenant: &TenantName,
    log: u64,
    watches: &SiteWatches,
    mut named: Vec<String>,
) -> Result<Holdings> {
    named.sort_unstable();
    named.dedup();
    let mut holdings = Holdings::new();
    for watch in named {
        let name = Copied::name(log, &watch);
        let Copied(positions) = app.conductor.saved(tenant, &name)?.unwrap_or_default();
        let seals = app.conductor.saved::<SealMark>(tenant, &name)?.unwrap_or_default();
        let takes_more = watches.taking(&watch).is_some();
        holdings.insert(watch, Holding { positions, seals, takes_more });
    }
    Ok(holdings)
}
