//! The endpoints that manage a tenant's receivers and send test notices to receivers.

use std::sync::Arc;

use http::{HeaderMap, StatusCode};
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::receivers::{ReceiverSummary, Receivers, TestResults};
use inquisitor_app::App;
use inquisitor_app::admission::receivers as admission;
use inquisitor_app::queries::receivers;
use inquisitor_manifest::spec::Receiver;
use inquisitor_notices::NamedReceiver;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::{Caller, Named};
use super::extract::{NoQuery, Path, Query, TenantQuery};
use super::json::Json;
use super::problems::OfSomething;
use super::revision;
use crate::problem::Result;

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(list))
        .routes(routes!(save, remove))
        .routes(routes!(test_named))
        .routes(routes!(test_inquiry))
}

/// List the receivers of a tenant, and show which receivers are failing.
#[utoipa::path(
    get, path = "/v1/receivers", tag = "monitoring", params(TenantQuery),
    responses((status = 200, description = "The receivers, without their secrets.", body = Receivers), OfSomething)
)]
async fn list(
    Caller(app, principal): Caller,
    Query(query): Query<TenantQuery>,
) -> Result<axum::Json<Receivers>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    Ok(axum::Json(receivers::list(&app, &principal, &tenant).await?))
}

/// Add or replace a receiver.
///
/// The receiver's address and secrets are never shown again. A change applies at once to running inquiries
/// that use the receiver.
#[utoipa::path(
    put, path = "/v1/receivers/{name}", tag = "monitoring", request_body = Receiver,
    params(
        ("name" = String, Path, description = "Name of the receiver."),
        TenantQuery,
        ("If-Match" = Option<String>, Header, description = "The `revision` of the receiver to replace, in quotes."),
    ),
    responses(
        (status = 200, description = "It is saved.", body = ReceiverSummary),
        (status = 412, description = "Somebody else has changed or removed the receiver.", body = Problem, content_type = "application/problem+json"),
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
    headers: HeaderMap,
    Json(receiver): Json<Receiver>,
) -> Result<axum::Json<ReceiverSummary>> {
    let tenant = app.gate.tenant_of(&principal, query.tenant.as_deref())?;
    let named = NamedReceiver::new(receiver, None);
    let expected = revision::expected(&headers)?;
    Ok(axum::Json(
        admission::save(&app, &principal, (&tenant, &name), named, expected.as_deref(), false).await?,
    ))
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
    admission::remove(&app, &principal, &tenant, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Send a test notice to a receiver.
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
    Ok(axum::Json(admission::test_named(&app, &principal, &tenant, &name).await?))
}

/// Send a test notice to each receiver of an inquiry's alarms.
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
    Ok(axum::Json(admission::test_inquiry(&app, &principal, &id).await?))
}
