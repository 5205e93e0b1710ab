//! The endpoints with which people manage a tenant's sites.

use std::sync::Arc;

use http::StatusCode;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::sites::{NewSite, SiteChange, SiteInvitation, Sites};
use inquisitor_api_types::templates::AppliedTemplates;
use inquisitor_app::App;
use inquisitor_app::admission::site_changes as admission;
use inquisitor_app::queries::sites;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{Path, Query, TenantQuery};
use super::json::Json;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list_sites, add_site))
        .routes(routes!(change_site, remove_site))
        .routes(routes!(revoke_key))
        .routes(routes!(give_up))
}

/// List a tenant's sites.
#[utoipa::path(
    get, path = "/v1/sites", tag = "monitoring", params(TenantQuery),
    responses((status = 200, description = "The sites.", body = Sites), OfSomething)
)]
async fn list_sites(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
) -> Result<axum::Json<Sites>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    Ok(axum::Json(sites::list(&app, &principal, &tenant).await?))
}

/// Add a site, or get a code for a computer that replaces it.
///
/// The code works once, within a day. A computer that has joined before keeps its key until the code is used.
#[utoipa::path(
    post, path = "/v1/sites", tag = "monitoring", request_body = NewSite, params(TenantQuery),
    responses(
        (status = 201, description = "The line to run at the site.", body = SiteInvitation),
        (status = 409, description = "The cluster has not switched to the newest data format.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn add_site(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
    Json(new): Json<NewSite>,
) -> Result<(StatusCode, axum::Json<SiteInvitation>)> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    Ok((StatusCode::CREATED, axum::Json(admission::invite(&app, &principal, &tenant, new).await?)))
}

/// Change a site's labels, values, receivers or wait.
///
/// The site then gets the watches of the templates that select it.
#[utoipa::path(
    post, path = "/v1/sites/{name}", tag = "monitoring", request_body = SiteChange,
    params(("name" = String, Path, description = "Name of the site."), TenantQuery),
    responses(
        (status = 200, description = "The site is changed. A template may still have failed.", body = AppliedTemplates),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn change_site(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
    Json(change): Json<SiteChange>,
) -> Result<axum::Json<AppliedTemplates>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    Ok(axum::Json(admission::change(&app, &principal, &tenant, &name, change).await?))
}

/// Remove a site.
#[utoipa::path(
    delete, path = "/v1/sites/{name}", tag = "monitoring",
    params(("name" = String, Path, description = "Name of the site."), TenantQuery),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "A running watch names the site.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove_site(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::remove(&app, &principal, &tenant, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Revoke a site's key and its unused code.
#[utoipa::path(
    delete, path = "/v1/sites/{name}/key", tag = "monitoring",
    params(("name" = String, Path, description = "Name of the site."), TenantQuery),
    responses((status = 204, description = "They are revoked. The site's watches stay."), OfSomething)
)]
async fn revoke_key(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::revoke(&app, &principal, &tenant, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Stop waiting for the readings that a site has taken until now.
///
/// The periods that have ended close without them.
#[utoipa::path(
    post, path = "/v1/sites/{name}/give-up", tag = "monitoring",
    params(("name" = String, Path, description = "Name of the site."), TenantQuery),
    responses((status = 204, description = "Nothing waits for them."), OfSomething)
)]
async fn give_up(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::give_up(&app, &principal, &tenant, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}
