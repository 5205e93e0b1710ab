//! The endpoints that manage a tenant's layouts of files.

use std::sync::Arc;

use http::StatusCode;
use inquisitor_api_types::layouts::SavedLayouts;
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::admission::layouts as admission;
use inquisitor_app::queries::layouts;
use inquisitor_substrate::layout::FileLayout;
use serde_json::json;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{Path, Query, TenantQuery};
use super::json::Json;
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list_layouts)).routes(routes!(save_layout, remove_layout))
}

/// List the layouts of files that a tenant has saved.
#[utoipa::path(
    get, path = "/v1/layouts", tag = "inquiries", params(TenantQuery),
    responses(
        (status = 200, description = "The layouts.", body = SavedLayouts),
        (status = 409, description = "The cluster has not switched to the newest data format.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn list_layouts(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
) -> Result<axum::Json<SavedLayouts>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    let all = layouts::list(&app, &principal, &tenant).await?;
    Ok(axum::Json(SavedLayouts { items: all.iter().map(|layout| json!(layout)).collect() }))
}

/// Add or replace a layout.
///
/// The body has the fields of a layout's file. Running inquiries keep the layouts that they began with.
#[utoipa::path(
    put, path = "/v1/layouts/{name}", tag = "inquiries", request_body = Object,
    params(("name" = String, Path, description = "Name of the layout."), TenantQuery),
    responses(
        (status = 204, description = "It is saved."),
        (status = 409, description = "The cluster has not switched to the newest data format.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn save_layout(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
    Json(layout): Json<FileLayout>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    if layout.name != name {
        return Err(HttpError::bad_request("the layout's `name` differs from the name in the path"));
    }
    admission::save(&app, &principal, &tenant, layout).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Remove a layout.
#[utoipa::path(
    delete, path = "/v1/layouts/{name}", tag = "inquiries",
    params(("name" = String, Path, description = "Name of the layout."), TenantQuery),
    responses((status = 204, description = "It is removed."), OfSomething)
)]
async fn remove_layout(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::remove(&app, &principal, &tenant, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}
