//! Finds the procedures that an operator can start, and the cleanups that have failed.
//!
//! A procedure is known by its tenant and its manifest id. Its text is that of its declared file. Without such a
//! file, it is the text of its latest inquiry.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use inquisitor_access::error::{AppError, Result, shortened};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::inquiries::InquirySummary;
use inquisitor_conductor::{InquiryFilter, Summary};
use inquisitor_journal::AttemptStore as _;
use inquisitor_journal::saved::{FailedCleanup, Saved};
use inquisitor_manifest::parse_bytes;
use inquisitor_values::{TenantName, Timestamp, WatchId};

use super::inquiries;
use super::plan::from_plan;
use crate::procedure::{Procedure, Source};
use crate::state::App;

/// The maximum number of pages of inquiries that one search reads.
const MAX_PAGES: usize = 10;
/// The maximum number of plans that [`list`] reads to find procedures without inputs.
const MAX_PLANS: usize = 100;
/// The maximum number of procedures that [`list`] finds among earlier inquiries.
const MAX_EARLIER: usize = 200;

/// A procedure in the list of procedures.
pub struct Listed {
    /// The tenant that owns its inquiries.
    pub tenant: TenantName,
    /// The manifest's id.
    pub manifest_id: String,
    /// The manifest's name.
    pub name: String,
    /// The file that declares it, if there is one.
    pub file: Option<String>,
    /// When its latest inquiry was submitted.
    pub last_run: Option<Timestamp>,
}

/// Returns the declared procedures and those among the recent inquiries, sorted by tenant and manifest id.
pub async fn list(app: &App, principal: &Principal) -> Result<Vec<Listed>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let mut found = BTreeMap::new();
    for procedure in app.declared.get().procedures.iter().filter(|one| principal.sees_manifest(&one.watch()))
    {
        let Procedure { tenant, manifest_id, name, source, .. } = procedure.as_ref();
        let Source::Declared { file } = source else { continue };
        let listed = Listed {
            tenant: tenant.clone(),
            manifest_id: manifest_id.clone(),
            name: name.clone(),
            file: Some(file.clone()),
            last_run: None,
        };
        found.insert(procedure.watch(), listed);
    }
    let room = found.len() + MAX_EARLIER;
    let filter = principal.filter();
    let mut seen = BTreeSet::new();
    let mut plans_read = 0;
    for inquiry in search(app, &filter, usize::MAX).await?.0 {
        let key = inquiry.watch();
        if !seen.insert(key.clone()) {
            continue;
        }
        if let Some(declared) = found.get_mut(&key) {
            declared.last_run = Some(inquiry.submitted);
            continue;
        }
        let needs_plan = inquiry.inputs.is_empty();
        if inquiry.continuous || found.len() == room || (needs_plan && plans_read == MAX_PLANS) {
            continue;
        }
        plans_read += usize::from(needs_plan);
        if is_procedure(app, &inquiry).await? {
            let Summary { tenant, manifest_id, name, submitted, .. } = inquiry;
            found.insert(key, Listed { tenant, manifest_id, name, file: None, last_run: Some(submitted) });
        }
    }
    Ok(found.into_values().collect())
}

/// Finds a procedure by its usable file, or else by its latest inquiry.
pub async fn find(
    app: &App,
    principal: &Principal,
    tenant: Option<&str>,
    manifest_id: &str,
) -> Result<Arc<Procedure>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let tenant = app.gate.tenant_of(principal, tenant)?;
    let missing = || {
        let id = shortened(manifest_id);
        AppError::not_found(format!("the tenant `{tenant}` has no procedure with the manifest id `{id}`"))
    };
    if !principal.has_watch(manifest_id) {
        return Err(missing());
    }
    let directory = app.declared.get();
    let declared =
        directory.procedures.iter().find(|one| one.tenant == tenant && one.manifest_id == manifest_id);
    if let Some(declared) = declared {
        return Ok(declared.clone());
    }
    let latest = search(app, &of_manifest(WatchId::new(&tenant, manifest_id)), 1)
        .await?
        .0
        .pop()
        .ok_or_else(missing)?;
    if !is_procedure(app, &latest).await? {
        return Err(missing());
    }
    let text = Bytes::from(app.conductor.blob(&latest.manifest).await?);
    let parse = move || {
        let manifest = parse_bytes("manifest", &text).manifest?;
        Some(Procedure::new(&latest.tenant, &manifest, text, Source::Earlier(latest.id)))
    };
    Ok(Arc::new(app.in_turn(principal, parse).await?.ok_or_else(missing)?))
}

async fn is_procedure(app: &App, inquiry: &Summary) -> Result<bool> {
    if !inquiry.inputs.is_empty() {
        return Ok(!inquiry.continuous);
    }
    Ok(from_plan(app, &inquiry.id, |plan| plan.is_procedure()).await? == Some(true))
}

pub(super) fn of_manifest(watch: WatchId) -> InquiryFilter {
    InquiryFilter { tenant: Some(watch.tenant), manifest: Some(watch.id), ..InquiryFilter::default() }
}

/// Returns at most `limit` inquiries that pass the filter, newest first. The flag is true if older inquiries
/// were not examined.
pub(super) async fn search(app: &App, filter: &InquiryFilter, limit: usize) -> Result<(Vec<Summary>, bool)> {
    let mut found = Vec::new();
    let mut before = None;
    for _ in 0..MAX_PAGES {
        let page = app.conductor.inquiries(filter, before, limit - found.len()).await?;
        found.extend(page.items);
        before = page.next;
        if before.is_none() || found.len() == limit {
            break;
        }
    }
    Ok((found, before.is_some()))
}

/// Returns the failed cleanups whose devices nobody has made safe yet.
pub async fn failed_cleanups(app: &App, principal: &Principal) -> Result<Vec<Saved<FailedCleanup>>> {
    app.gate.require(principal, Action::InquiryRead).await?;
    let mut seen = Vec::new();
    for cleanup in app.conductor.all_saved::<FailedCleanup>(principal.sees())? {
        if super::inquiries::is_seen(app, principal, &cleanup.value.inquiry).await? {
            seen.push(cleanup);
        }
    }
    Ok(seen)
}

/// The maximum number of other running inquiries that the page links to.
const MAX_OTHERS: usize = 8;

/// Returns the running inquiries of a procedure besides the inquiry `shown`, newest first.
pub async fn other_runs(
    app: &App,
    principal: &Principal,
    procedure: &Procedure,
    shown: &str,
) -> Result<Vec<InquirySummary>> {
    let mut others = Vec::new();
    for id in app.conductor.all_running_of(&procedure.watch(), MAX_OTHERS)? {
        if id.as_str() != shown {
            others.push(inquiries::summary(inquiries::readable(app, principal, &id).await?));
        }
    }
    Ok(others)
}
