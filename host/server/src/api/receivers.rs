//! The receivers that a tenant keeps, and tests of receivers.

use std::sync::Arc;

use http::StatusCode;
use inquisitor_manifest::spec::Receiver;
use serde::Deserialize;
use utoipa::IntoParams;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::{NoQuery, Path, Query};
use super::json::Json;
use super::problems::OfSomething;
use crate::admission::receivers as admission;
use crate::app::App;
use crate::problem::{Problem, Result};
use crate::queries::receivers;
use crate::saved::NamedReceiver;

pub use crate::admission::receivers::{TestResult, TestResults};
pub use crate::queries::receivers::{FailingReceiver, ReceiverSummary, Receivers};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(save, remove))
        .routes(routes!(test_named))
        .routes(routes!(test_inquiry))
}

#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct TenantQuery {
    /// The tenant. Without it, that of the key, else `default`.
    #[param(max_length = 63)]
    tenant: Option<String>,
}

/// List the receivers of a tenant, and those that fail.
#[utoipa::path(
    get, path = "/v1/receivers", tag = "monitoring", params(TenantQuery),
    responses((status = 200, description = "The receivers, without their secrets.", body = Receivers), OfSomething)
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
) -> Result<axum::Json<Receivers>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    receivers::list(&app, &principal, &tenant).await.map(axum::Json)
}

/// Add or replace a receiver.
///
/// Its address and its secrets are never shown again. Running inquiries that name it use it at once.
#[utoipa::path(
    put, path = "/v1/receivers/{name}", tag = "monitoring", request_body = Receiver,
    params(("name" = String, Path, description = "Name of the receiver."), TenantQuery),
    responses(
        (status = 200, description = "It is saved.", body = ReceiverSummary),
        (status = 409, description = "A member is not upgraded, or a heartbeat would replace a receiver of alarms.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn save(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
    Json(receiver): Json<Receiver>,
) -> Result<axum::Json<ReceiverSummary>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::save(&app, &principal, (&tenant, &name), NamedReceiver { receiver, origin: None }, false)
        .await
        .map(axum::Json)
}

/// Remove a receiver.
#[utoipa::path(
    delete, path = "/v1/receivers/{name}", tag = "monitoring",
    params(("name" = String, Path, description = "Name of the receiver."), TenantQuery),
    responses(
        (status = 204, description = "It is removed."),
        (status = 409, description = "A running inquiry names it.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<StatusCode> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::remove(&app, &principal, &tenant, &name).await.map(|()| StatusCode::NO_CONTENT)
}

/// Send a test to a receiver.
#[utoipa::path(
    post, path = "/v1/receivers/{name}/test", tag = "monitoring",
    params(("name" = String, Path, description = "Name of the receiver."), TenantQuery),
    responses((status = 200, description = "Whether it accepted the test.", body = TestResults), OfSomething)
)]
async fn test_named(
    Caller(app, principal): Caller,
    Path(name): Path<String>,
    Query(query): Query<TenantQuery>,
) -> Result<axum::Json<TestResults>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    admission::test_named(&app, &principal, &tenant, &name).await.map(axum::Json)
}

/// Send a test to each receiver of an inquiry's alarms.
#[utoipa::path(
    post, path = "/v1/inquiries/{id}/receivers/test", tag = "monitoring",
    params(("id" = String, Path, description = "Id of the inquiry, or of its manifest.")),
    responses(
        (status = 200, description = "Whether each accepted the test.", body = TestResults),
        (status = 409, description = "The inquiry has ended, or has no receiver.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn test_inquiry(
    Caller(app, principal): Caller,
    Named(id): Named,
    _: NoQuery,
) -> Result<axum::Json<TestResults>> {
    admission::test_inquiry(&app, &principal, &id).await.map(axum::Json)
}
