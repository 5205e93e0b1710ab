//! The reports of an inquiry.

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use http::{HeaderMap, StatusCode, header};
use inquisitor_access::error::shortened;
use inquisitor_api_types::inquiries::{Artifact, Artifacts};
use inquisitor_app::App;
use inquisitor_app::queries::inquiries;
use inquisitor_report::media_type;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::binary::Binary;
use super::download;
use super::extract::{NoQuery, Path, has_already};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list)).routes(routes!(artifact))
}

/// List the reports of an inquiry. The list is empty until the inquiry has concluded.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/artifacts",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The reports.", body = Artifacts), OfSomething)
)]
async fn list(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<Json<Artifacts>> {
    Ok(Json(inquiries::artifacts(&app, &principal, &id).await?))
}

/// Download a report of an inquiry.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/artifacts/{name}",
    tag = "inquiries",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("name" = String, Path, description = "Name of the report.", example = "detailed_report.html"),
        ("If-None-Match" = Option<String>, Header, description = "`ETag` of an earlier answer."),
    ),
    responses(
        (status = 200, description = "The report.", content(
            (String = "text/markdown"), (String = "text/html"), (Object = "application/json"), (String = "image/svg+xml"), (inline(Binary) = "application/pdf"), (inline(Binary) = "application/octet-stream"),
        ), headers(("ETag" = String, description = "Its digest."))),
        (status = 304, description = "The client has it."),
        OfSomething,
    )
)]
async fn artifact(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, name)): Path<(String, String)>,
    _: NoQuery,
    headers: HeaderMap,
) -> Result<Response> {
    let artifacts = inquiries::artifacts(&app, &principal, &id).await?;
    // The name is only compared with the names of the inquiry's artifacts. It is never used as a file path.
    let found = artifacts.items.into_iter().find(|known| known.name == name);
    let artifact = found.ok_or_else(|| {
        HttpError::not_found(format!("the inquiry {id} has no report `{}`", shortened(&name)))
    })?;
    let Artifact { name, digest, .. } = &artifact;
    let tag = [(header::ETAG, format!("\"{digest}\""))];
    if has_already(&headers, digest) {
        return Ok((StatusCode::NOT_MODIFIED, tag).into_response());
    }
    let turn = app.budgets.large_response(principal.sees()).await?;
    let bytes = inquiries::artifact_content(&app, &id, &artifact).await?;
    Ok((tag, download::response(turn, name, media_type(name), bytes)).into_response())
}
