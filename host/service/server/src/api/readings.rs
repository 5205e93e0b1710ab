//! The readings of an inquiry, as pages of JSON or as CSV.

use std::sync::Arc;

use axum::Json;
use axum::response::{IntoResponse as _, Response};
use http::HeaderMap;
use inquisitor_api_types::page::Page;
use inquisitor_api_types::readings::{Format, ReadingItem, ReadingsQuery};
use inquisitor_app::App;
use inquisitor_app::queries::readings;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::download;
use super::extract::{Query, prefers};
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list))
}

/// List the readings of an inquiry.
///
/// Readings are sorted by step in plan order, then by round, then in the order in which the instrument
/// returned them. JSON is paginated. CSV (RFC 4180, with a header) contains all readings, including the
/// archived readings of a continuous inquiry and its predecessors. In CSV, everything except numbers is
/// quoted. A text that a spreadsheet would interpret as a formula gets a leading apostrophe.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/readings",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest."), ReadingsQuery),
    responses(
        (status = 200, description = "The readings.", content(
            (Page<ReadingItem> = "application/json"),
            (String = "text/csv"),
        )),
        OfSomething,
    )
)]
async fn list(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<ReadingsQuery>,
    headers: HeaderMap,
) -> Result<Response> {
    let is_csv = match query.format {
        Some(format) => format == Format::Csv,
        None => prefers(&headers, "text/csv", "application/json"),
    };
    if !is_csv {
        return Ok(Json(readings::list(&app, &principal, &id, query).await?).into_response());
    }
    let lines = readings::csv(app, principal, &id, query).await?;
    Ok(download::csv(&format!("readings-{id}.csv"), lines))
}
