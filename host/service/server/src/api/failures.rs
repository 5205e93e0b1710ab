//! The failed rounds of an inquiry, and captures of rounds.

use std::sync::Arc;

use axum::Json;
use inquisitor_api_types::failures::{CaptureQuery, CapturedRound, FailedRounds, FailuresQuery};
use inquisitor_api_types::problem::Problem;
use inquisitor_app::App;
use inquisitor_app::queries::{captures, failures};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::Query;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(failed_rounds)).routes(routes!(capture))
}

/// List the latest failed rounds, with their logs.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/failures",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest."), FailuresQuery),
    responses((status = 200, description = "The rounds, also from before an edit.", body = FailedRounds), OfSomething)
)]
async fn failed_rounds(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<FailuresQuery>,
) -> Result<Json<FailedRounds>> {
    Ok(Json(failures::list(&app, &principal, &id, query.step.as_deref()).await?))
}

/// Capture a round as a test of its plugin.
#[utoipa::path(
    get,
    path = "/v1/inquiries/{id}/capture",
    tag = "inquiries",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest."), CaptureQuery),
    responses(
        (status = 200, description = "The recording.", body = CapturedRound),
        (status = 409, description = "The round was not recorded in full.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn capture(
    Caller(app, principal): Caller,
    Named(id): Named,
    Query(query): Query<CaptureQuery>,
) -> Result<Json<CapturedRound>> {
    Ok(Json(captures::capture(&app, &principal, &id, &query).await?))
}
