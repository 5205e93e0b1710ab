//! Routes for the cluster's status and for the operator's actions on the cluster.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::raft::{Raft, Transfer};
use inquisitor_app::App;
use inquisitor_app::admission::cluster;
use inquisitor_app::queries::status;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path};
use super::json::Json;
use super::problems::{OfSomething, Usual};
use crate::problem::Result;

/// Returns the routes that require no API key.
pub(super) fn open_routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(raft_status))
}

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new()
        .routes(routes!(transfer))
        .routes(routes!(snapshot))
        .routes(routes!(switch_format))
        .routes(routes!(remove))
}

/// Show the cluster's status, as this member sees it.
#[utoipa::path(
    get, path = "/raft/status", tag = "host", security(()),
    responses(
        (status = 200, description = "What this member says of consensus.", body = Raft),
        (status = 500, description = "A defect of this host.", body = Problem, content_type = "application/problem+json"),
    )
)]
async fn raft_status(State(app): State<Arc<App>>) -> Result<axum::Json<Raft>> {
    Ok(axum::Json(status::raft(&app).await?))
}

/// Transfer leadership to another member.
///
/// If `to` is omitted, a member that is not the leader does nothing. You can therefore send the request to
/// any member before you stop it. Requires a host-wide key.
#[utoipa::path(
    post, path = "/v1/raft/transfer-leader", tag = "host", request_body = Transfer,
    responses(
        (status = 200, description = "How the cluster stands now.", body = Raft),
        (status = 409, description = "There is no such voter, or it did not come to lead.", body = Problem, content_type = "application/problem+json"),
        (status = 413, description = "The body is too large.", body = Problem, content_type = "application/problem+json"),
        (status = 415, description = "The body is not JSON.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
async fn transfer(
    Caller(app, principal): Caller,
    _: NoQuery,
    Json(transfer): Json<Transfer>,
) -> Result<axum::Json<Raft>> {
    Ok(axum::Json(cluster::transfer_leader(&app, &principal, transfer.to.as_deref()).await?))
}

/// Create a Raft snapshot.
///
/// The member that receives the request writes its latest state changes to disk, so that its Raft log can be
/// purged. Members also create snapshots automatically. Requires a host-wide key.
#[utoipa::path(
    post, path = "/v1/raft/snapshot", tag = "host",
    responses((status = 202, description = "It is being made."), Usual)
)]
async fn snapshot(Caller(app, principal): Caller, _: NoQuery) -> Result<StatusCode> {
    cluster::snapshot(&app, &principal).await?;
    Ok(StatusCode::ACCEPTED)
}

/// Switch to the newest data format.
///
/// An upgraded cluster switches by itself after a day. This request switches at once, which rules out a rollback to
/// the previous release. It changes nothing if the cluster has the newest format. Requires a host-wide key.
#[utoipa::path(
    post, path = "/v1/raft/switch-format", tag = "host",
    responses(
        (status = 200, description = "The cluster has the newest format.", body = Raft),
        (status = 409, description = "A member or a worker is not known to read the format.", body = Problem, content_type = "application/problem+json"),
        Usual,
    )
)]
async fn switch_format(Caller(app, principal): Caller, _: NoQuery) -> Result<axum::Json<Raft>> {
    Ok(axum::Json(cluster::switch_format(&app, &principal).await?))
}

/// Remove a member from the cluster.
///
/// This works whether or not the member is running. Data that only this member held are lost. To add a
/// member, start it with a list of peers that names other members of the cluster. Requires a host-wide key.
#[utoipa::path(
    delete, path = "/v1/raft/members/{name}", tag = "host",
    params(("name" = String, Path, description = "Name of the member.")),
    responses(
        (status = 204, description = "It is no member any more."),
        (status = 409, description = "It leads, or is the last one.", body = Problem, content_type = "application/problem+json"),
        OfSomething,
    )
)]
async fn remove(Caller(app, principal): Caller, Path(name): Path<String>, _: NoQuery) -> Result<StatusCode> {
    cluster::remove_member(&app, &principal, &name).await?;
    Ok(StatusCode::NO_CONTENT)
}
