//! The files in this host's directory of declared manifests, and their states.

use std::sync::Arc;

use axum::Json;
use inquisitor_api_types::manifests::{DeclaredManifest, DeclaredManifests, ListQuery};
use inquisitor_app::App;
use inquisitor_app::queries::manifests;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path, Query};
use super::problems::{OfSomething, Usual};
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list)).routes(routes!(show))
}

/// List declared manifests.
///
/// Returns the files in this host's directory of declared manifests, with their states and mistakes. A
/// tenant's key sees the files of that tenant. Only host-wide keys see files that could not be parsed.
#[utoipa::path(
    get,
    path = "/v1/manifests",
    tag = "manifests",
    params(ListQuery),
    responses(
        (status = 200, description = "A page of them.", body = DeclaredManifests),
        Usual,
    )
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<ListQuery>,
) -> Result<Json<DeclaredManifests>> {
    Ok(Json(manifests::list(&app, &principal, query).await?))
}

/// Show a declared manifest.
#[utoipa::path(
    get,
    path = "/v1/manifests/{file}",
    tag = "manifests",
    params(("file" = String, Path, description = "Name of the file in the directory.", example = "cold-chain.yaml")),
    responses(
        (status = 200, description = "How it stands.", body = DeclaredManifest),
        OfSomething,
    )
)]
async fn show(
    Caller(app, principal): Caller,
    Path(file): Path<String>,
    _: NoQuery,
) -> Result<Json<DeclaredManifest>> {
    Ok(Json(manifests::show(&app, &principal, &file).await?))
}
