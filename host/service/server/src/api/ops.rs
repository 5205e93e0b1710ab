//! Routes about the host itself: liveness, readiness, status and metrics.

use std::sync::Arc;

use axum::extract::State;
use axum::response::{IntoResponse as _, Response};
use http::{StatusCode, header};
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::status::{Health, HostStatus, Ready};
use inquisitor_app::App;
use inquisitor_app::duties::metrics::scrape;
use inquisitor_app::queries::status;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::NoQuery;
use super::problems::Usual;
use crate::problem::Result;

/// Returns the routes that require no API key.
pub(super) fn open_routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(health)).routes(routes!(ready)).routes(routes!(metrics))
}

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(host_status))
}

/// Check that the host is alive.
///
/// Use this route for liveness probes. It succeeds as long as the process can answer requests.
#[utoipa::path(
    get, path = "/health", tag = "host", security(()),
    responses((status = 200, description = "It lives.", body = Health))
)]
pub(crate) async fn health() -> axum::Json<Health> {
    axum::Json(Health { status: "ok".to_owned() })
}

/// Check whether the host is ready for requests.
///
/// Use this route for readiness probes. A host is not ready while it is loading its plugins, cannot commit,
/// or is stopping. However, in a pod without `STRICT_READINESS`, a member that has no leader counts as ready
/// while too few of its peers exist to form a majority.
#[utoipa::path(
    get, path = "/ready", tag = "host", security(()),
    responses(
        (status = 200, description = "Requests may come.", body = Ready),
        (status = 503, description = "They should go elsewhere; `reasons` says why.", body = Ready),
    )
)]
async fn ready(State(app): State<Arc<App>>) -> (StatusCode, axum::Json<Ready>) {
    answer_probe(status::probe(&app).await)
}

pub(crate) fn answer_probe(ready: Ready) -> (StatusCode, axum::Json<Ready>) {
    let status = if ready.reasons.is_empty() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    (status, axum::Json(ready))
}

/// Show a summary of the host's status.
///
/// Requires a host-wide key.
#[utoipa::path(
    get, path = "/v1/status", tag = "host",
    responses((status = 200, description = "The host at a glance.", body = HostStatus), Usual)
)]
async fn host_status(Caller(app, principal): Caller, _: NoQuery) -> Result<axum::Json<HostStatus>> {
    Ok(axum::Json(status::host(&app, &principal).await?.0))
}

/// Get this host's metrics in Prometheus' text format 0.0.4. Requires no key.
#[utoipa::path(
    get,
    path = "/metrics",
    tag = "host",
    security(()),
    responses(
        (status = 200, description = "The metrics", body = String, content_type = "text/plain; version=0.0.4"),
        (status = 500, description = "A defect of this host", body = Problem, content_type = "application/problem+json"),
    )
)]
async fn metrics(State(app): State<Arc<App>>) -> Result<Response> {
    Ok(answer_scrape(scrape(&app).await?))
}

pub(crate) fn answer_scrape(text: bytes::Bytes) -> Response {
    ([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response()
}
