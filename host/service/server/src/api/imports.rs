//! The history of an earlier system.

use std::sync::Arc;

use axum::Json;
use axum::body::Body;
use http::HeaderMap;
use inquisitor_api_types::imports::{Imported, NewImport};
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::admission::imports::Importer;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::{self, NoQuery, expect_type};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

/// The size of a request's body. The most readings that one request may have take about 3 MB.
const MAX_BYTES: u64 = 8 << 20;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(import))
}

/// Add readings from before the watch began.
///
/// Ranges chart and judge them, and mark them as imported. They raise no alarm and change no period. A request can
/// be repeated, because a reading with the same time and value is added only once.
#[utoipa::path(
    post, path = "/v1/inquiries/{id}/imports", tag = "monitoring", request_body = NewImport,
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 200, description = "What became of the readings.", body = Imported),
        (status = 409, description = "The inquiry has ended or is not continuous, or an earlier import has another value for one of the times.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn import(
    Caller(app, principal): Caller,
    Named(id): Named,
    _: NoQuery,
    headers: HeaderMap,
    body: Body,
) -> Result<Json<Imported>> {
    let importer = Importer::new(&app, &principal, &id).await?;
    expect_type(&headers, &["application/json"])?;
    let body = extract::body(body, MAX_BYTES).await?;
    let parsed = app.in_turn(&principal, move || serde_json::from_slice::<NewImport>(&body)).await?;
    let new = parsed.map_err(|error| HttpError::bad_request(format!("the body is no import: {error}")))?;
    Ok(Json(importer.import(&app, &principal, new).await?))
}
