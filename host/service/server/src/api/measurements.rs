//! A tenant's measurements, for Prometheus.

use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse as _, Response};
use http::header;
use inquisitor_app::App;
use inquisitor_app::queries::{history, measurements};
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::binary::Binary;
use super::extract::{self, Query};
use super::large;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(show)).routes(routes!(remote_read))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct MeasurementsQuery {
    /// The tenant whose inquiries are shown, for keys that do not belong to a tenant. Defaults to `default`.
    #[param(max_length = 63)]
    tenant: Option<String>,
}

/// Get the measurements of a tenant's inquiries, for Prometheus.
///
/// The response is in Prometheus' text format 0.0.4. For each manifest, it covers the running inquiry, or
/// else the last inquiry. It contains the present value of each sensor, the health of each instrument, the
/// requirements, the estimates and the verdict.
#[utoipa::path(
    get,
    path = "/v1/metrics",
    tag = "inquiries",
    params(MeasurementsQuery),
    responses(
        (status = 200, description = "The measurements.", body = String, content_type = "text/plain; version=0.0.4"),
        OfSomething,
    )
)]
async fn show(Caller(app, principal): Caller, Query(query): Query<MeasurementsQuery>) -> Result<Response> {
    let text = measurements::text(&app, &principal, query.tenant.as_deref()).await?;
    Ok(([(header::CONTENT_TYPE, "text/plain; version=0.0.4; charset=utf-8")], text).into_response())
}

/// Read the stored readings of a tenant's watches, by Prometheus' remote read.
///
/// The series are those of `inquisitor_reading` and `inquisitor_reading_total` in `/v1/metrics`. A query with too many samples is refused.
#[utoipa::path(
    post,
    path = "/v1/prometheus/read",
    tag = "monitoring",
    params(MeasurementsQuery),
    request_body(description = "A `ReadRequest`, packed with Snappy.", content((inline(Binary) = "application/x-protobuf"))),
    responses(
        (status = 200, description = "A `ReadResponse`, packed with Snappy.", content((inline(Binary) = "application/x-protobuf"))),
        (status = 413, description = "The request is too large.", body = inquisitor_api_types::problem::Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remote_read(
    Caller(app, principal): Caller,
    Query(query): Query<MeasurementsQuery>,
    body: Body,
) -> Result<Response> {
    let request = extract::body(body, history::MAX_REQUEST as u64).await?;
    let turn = app.budgets.large_response(principal.sees()).await?;
    let packed = Box::pin(history::read(&app, &principal, query.tenant.as_deref(), &request)).await?;
    let headers = [(header::CONTENT_TYPE, "application/x-protobuf"), (header::CONTENT_ENCODING, "snappy")];
    Ok((headers, large::body(turn, packed.into())).into_response())
}
