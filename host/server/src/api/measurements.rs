//! A tenant's measurements, for Prometheus.

use std::sync::Arc;

use axum::response::{IntoResponse as _, Response};
use http::header;
use inquisitor_app::App;
use inquisitor_app::queries::measurements;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::Query;
use super::problems::OfSomething;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(show))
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
/// else the last inquiry. It contains the estimates with their uncertainties, the requirements, the verdict,
/// and each instrument's last value and agreement. The host caches the response for a second, or for twenty
/// times as long as it took to compute.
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
