//! Lists and finds the tenants that a principal sees.

pub mod policy;

use inquisitor_policy as stored;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::page::{self, Page};
use crate::app::App;
use crate::gate::{Action, Principal};
use crate::problem::Result;
use policy::Policy;

pub use inquisitor_conductor::Usage as Stored;

/// Somebody who shares the host with others and sees nothing of them.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Tenant {
    /// Name.
    #[schema(example = "acme")]
    pub name: String,
    /// What it is for.
    pub description: String,
    /// What it may do.
    pub policy: Policy,
    /// When it was created (RFC 3339).
    pub created: String,
    /// What it has stored; measured each minute.
    #[serde(default)]
    pub stored: Stored,
}

impl Tenant {
    pub(crate) fn new(tenant: &stored::Tenant, app: &App) -> Self {
        Self {
            name: tenant.name.clone(),
            description: tenant.description.clone(),
            policy: Policy::from(&tenant.policy),
            created: inquisitor_ledger::rfc3339(tenant.created),
            stored: app.quotas.of(&tenant.name),
        }
    }
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ListQuery {
    /// Tenants on a page.
    #[param(minimum = 1, maximum = 500, default = 50)]
    limit: Option<usize>,
    /// Where to go on: `next` of the page before.
    cursor: Option<String>,
}

/// A page of tenants, sorted by name.
pub(crate) async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Tenant>> {
    app.gate.require(principal, Action::TenantRead).await?;
    let limit = page::limit(query.limit)?;
    let registry = app.conductor.registry();
    let after = query.cursor.unwrap_or_default();
    let found: Vec<&stored::Tenant> = registry
        .tenants()
        .filter(|tenant| tenant.name > after && principal.sees_tenant(&tenant.name))
        .collect();
    Ok(page::of(&found, limit, |tenant| Tenant::new(tenant, app), |tenant| tenant.name.clone()))
}

/// The tenant of this name.
pub(crate) async fn show(app: &App, principal: &Principal, name: &str) -> Result<Tenant> {
    let registry = app.conductor.registry();
    let tenant = principal.tenant(&registry, name)?;
    let _permit = app.gate.permit(principal, Action::TenantRead, name, Some(name)).await?;
    Ok(Tenant::new(tenant, app))
}
