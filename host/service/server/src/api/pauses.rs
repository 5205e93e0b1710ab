//! Planned pauses of alarms.

use std::sync::Arc;

use http::StatusCode;
use inquisitor_api_types::pauses::{NewPause, Pause, Pauses};
use inquisitor_api_types::problem::Problem;
use inquisitor_app::queries::pauses;
use inquisitor_app::{App, admission};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::{NoQuery, Path};
use super::json::Json;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(list, plan)).routes(routes!(end))
}

/// List the pauses of an inquiry.
#[utoipa::path(
    get, path = "/v1/inquiries/{id}/pauses", tag = "monitoring",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses((status = 200, description = "The pauses.", body = Pauses), OfSomething)
)]
async fn list(Caller(app, principal): Caller, Named(id): Named, _: NoQuery) -> Result<axum::Json<Pauses>> {
    Ok(axum::Json(pauses::list(&app, &principal, &id).await?))
}

/// Schedule a pause of an inquiry's alarms.
///
/// No alarm opens during a pause, and no reminder is sent. Readings during the pause are judged like all
/// others, and reports show the pause.
#[utoipa::path(
    post, path = "/v1/inquiries/{id}/pauses", tag = "monitoring", request_body = NewPause,
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 201, description = "It is planned.", body = Pause),
        (status = 409, description = "The inquiry has ended, or has no alarms.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn plan(
    Caller(app, principal): Caller,
    Named(id): Named,
    _: NoQuery,
    Json(new): Json<NewPause>,
) -> Result<(StatusCode, axum::Json<Pause>)> {
    let pause = admission::alarms::pause(&app, &principal, &id, new).await?;
    Ok((StatusCode::CREATED, axum::Json(pause)))
}

/// End a pause now, or cancel a pause that has not begun.
#[utoipa::path(
    post, path = "/v1/inquiries/{id}/pauses/{pause}/end", tag = "monitoring",
    params(
        ("id" = String, Path, description = "Id of the inquiry, or of its manifest."),
        ("pause" = u64, Path, description = "Id of the pause."),
    ),
    responses(
        (status = 204, description = "It has ended."),
        (status = 409, description = "The inquiry has ended.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn end(
    Caller(app, principal): Caller,
    Named(id): Named,
    Path((_id, pause)): Path<(String, u64)>,
    _: NoQuery,
) -> Result<StatusCode> {
    admission::alarms::end_pause(&app, &principal, &id, pause).await?;
    Ok(StatusCode::NO_CONTENT)
}
