//! Reads the templates of a tenant.

use inquisitor_access::error::{AppError, Result};
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::templates::{TemplateSummary, Templates};
use inquisitor_journal::saved::Saved;
use inquisitor_journal::sites::{SavedTemplate, Site};
use inquisitor_manifest::Template;
use inquisitor_values::{TenantName, Timestamp};

use crate::state::App;

/// A saved template, parsed.
pub(crate) struct StoredTemplate {
    pub(crate) template: Template,
    pub(crate) revision: u64,
    pub(crate) saved: Timestamp,
}

impl StoredTemplate {
    pub(crate) fn selects(&self, site: &Saved<Site>) -> bool {
        self.template.selector.selects(&site.value.labels_with_name(&site.name))
    }
}

pub(crate) fn all(app: &App, tenant: &TenantName) -> Result<Vec<StoredTemplate>> {
    let mut all = Vec::new();
    for Saved { value, at, .. } in app.conductor.all_saved::<SavedTemplate>(Some(tenant))? {
        let template = Template::parse(&value.text).map_err(AppError::Damaged)?;
        all.extend(template.map(|template| StoredTemplate { template, revision: value.revision, saved: at }));
    }
    Ok(all)
}

/// Lists the templates without their texts, which may have passwords.
pub async fn list(app: &App, principal: &Principal, tenant: &TenantName) -> Result<Templates> {
    app.gate.permit(principal, Action::SiteRead, "", Some(tenant)).await.map(drop)?;
    let sites = app.conductor.all_saved::<Site>(Some(tenant))?;
    let mut items = Vec::new();
    for stored in all(app, tenant)? {
        let is_listed = |site: &&Saved<Site>| {
            stored.selects(site) && principal.has_watch(&stored.template.watch_at(&site.name))
        };
        let sites = Vec::from_iter(sites.iter().filter(is_listed).map(|site| site.name.clone()));
        if !sites.is_empty() || !principal.is_limited() {
            items.push(TemplateSummary { id: stored.template.id, selector: stored.template.sites, sites });
        }
    }
    Ok(Templates { items })
}
