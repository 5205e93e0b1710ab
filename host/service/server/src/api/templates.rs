//! The endpoints for manifests that many sites run.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use http::{HeaderMap, StatusCode};
use inquisitor_access::gate::Action;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::templates::{AppliedTemplates, Templates};
use inquisitor_app::App;
use inquisitor_app::admission::templates::{self, Mode};
use inquisitor_app::queries::sites;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{self, Path, Query, TenantQuery, expect_type};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list_templates, apply_template)).routes(routes!(remove_template))
}

#[derive(Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ApplyQuery {
    /// Tell what would happen at each site, and change nothing.
    dry_run: Option<bool>,
    /// Start a new verdict at each site, even if its manifest is unchanged.
    restart: Option<bool>,
}

/// List a tenant's templates.
#[utoipa::path(
    get, path = "/v1/templates", tag = "monitoring", params(TenantQuery),
    responses((status = 200, description = "The templates.", body = Templates), OfSomething)
)]
async fn list_templates(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
) -> Result<Json<Templates>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    Ok(Json(sites::templates::list(&app, &principal, &tenant).await?))
}

/// Apply a manifest for many sites.
///
/// Each site that `sites` selects gets a watch with its own values, also if it is added later. One site's failure holds up no
/// other.
#[utoipa::path(
    post, path = "/v1/templates", tag = "monitoring", params(ApplyQuery),
    request_body(
        description = "A manifest with `sites`.",
        content((String = "application/yaml"), (ref("#/components/schemas/Manifest") = "application/json")),
    ),
    responses(
        (status = 200, description = "The template is saved. The body has the result at each site, which may be an error.", body = AppliedTemplates),
        (status = 413, description = "The template is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is said to be no manifest.", body = Problem, content_type = "application/problem+json"),
        (status = 422, description = "The manifest has mistakes at every site.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn apply_template(
    Caller(app, principal): Caller,
    Query(query): Query<ApplyQuery>,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<AppliedTemplates>> {
    app.gate.require(&principal, Action::SiteManage).await?;
    expect_type(&headers, &["application/yaml", "application/x-yaml", "text/yaml", "application/json"])?;
    let bytes = extract::body(body, app.config.max_body_bytes).await?;
    let text =
        str::from_utf8(&bytes).map_err(|_| HttpError::bad_request("the manifest is not UTF-8 text"))?;
    let mode = match query {
        ApplyQuery { dry_run: Some(true), .. } => Mode::DryRun,
        ApplyQuery { restart: Some(true), .. } => Mode::Restart,
        _ => Mode::Apply,
    };
    Ok(Json(templates::apply(&app, &principal, text, mode).await?))
}

/// Remove a template.
#[utoipa::path(
    delete, path = "/v1/templates/{id}", tag = "monitoring",
    params(("id" = String, Path, description = "Id of the template."), TenantQuery),
    responses((status = 204, description = "It is removed. Its watches go on."), OfSomething)
)]
async fn remove_template(
    Caller(app, principal): Caller,
    Path(id): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    templates::remove(&app, &principal, &tenant, &id).await?;
    Ok(StatusCode::NO_CONTENT)
}
