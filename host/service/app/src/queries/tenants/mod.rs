//! Lists and finds the tenants that a principal sees.

pub mod narrowing;
pub mod policy;

use inquisitor_access::error::Result;
use inquisitor_access::gate::{Action, Principal};
use inquisitor_api_types::page::Page;
use inquisitor_api_types::policy::Policy;
use inquisitor_api_types::tenants::{ListQuery, Stored, Tenant};
use inquisitor_api_types::time::Rfc3339;
use inquisitor_policy as stored;
use inquisitor_values::TenantName;

use super::page;
use crate::state::App;

/// A tenant as clients see it.
pub fn view(tenant: &stored::Tenant, app: &App) -> Tenant {
    let usage = app.quotas.of(&tenant.name);
    Tenant {
        name: tenant.name.to_string(),
        description: tenant.description.clone(),
        policy: policy::view(&tenant.policy),
        created: Rfc3339(tenant.created),
        stored: Stored { inquiries: usage.inquiries, bytes: usage.bytes },
    }
}

/// A page of tenants, sorted by name.
pub async fn list(app: &App, principal: &Principal, query: ListQuery) -> Result<Page<Tenant>> {
    app.gate.require(principal, Action::TenantRead).await?;
    let limit = page::limit(query.limit)?;
    let registry = app.conductor.registry();
    let after = query.cursor.unwrap_or_default();
    let found: Vec<&stored::Tenant> = registry
        .tenants()
        .filter(|tenant| *tenant.name > *after && principal.sees_tenant(&tenant.name))
        .collect();
    Ok(page::of(&found, limit, |tenant| view(tenant, app), |tenant| tenant.name.to_string()))
}

/// The tenant of this name.
pub async fn show(app: &App, principal: &Principal, name: &str) -> Result<Tenant> {
    let registry = app.conductor.registry();
    let tenant = principal.tenant(&registry, name)?;
    let _permit = app.gate.permit(principal, Action::TenantRead, name, Some(&tenant.name)).await?;
    Ok(view(tenant, app))
}

/// Returns the stored record of a tenant that the principal sees, as the basis of a change.
pub fn find(app: &App, principal: &Principal, name: &str) -> Result<stored::Tenant> {
    Ok(principal.tenant(&app.conductor.registry(), name)?.clone())
}

/// Returns the names of the tenants that a host-wide key can choose from. Any other key has no choice.
pub fn choices(app: &App, principal: &Principal) -> Vec<TenantName> {
    if principal.sees().is_some() {
        return Vec::new();
    }
    app.conductor.registry().tenants().map(|tenant| tenant.name.clone()).collect()
}

/// Returns the policy of the principal's own tenant. A role that is limited to some watches does not see it.
pub fn own_policy(app: &App, principal: &Principal) -> Option<Policy> {
    if principal.is_limited() {
        return None;
    }
    let registry = app.conductor.registry();
    Some(policy::view(&registry.tenant(principal.sees()?)?.policy))
}
