//! Routes for the cluster's status and for the operator's actions on the cluster.

use std::sync::Arc;

use axum::extract::State;
use http::StatusCode;
use inquisitor_api_types::problem::Problem;
use inquisitor_api_types::raft::{Raft, Transfer};
use inquisitor_app::App;
use inquisitor_app::gate::Action;
use inquisitor_app::queries::status;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path};
use super::json::Json;
use super::problems::{OfSomething, Usual};
use crate::problem::{HttpError, Result};

/// Returns the routes that require no API key.
pub(super) fn open_routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(raft_status))
}

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(transfer)).routes(routes!(snapshot)).routes(routes!(remove))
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
    let resource = transfer.to.as_deref().unwrap_or_default();
    let permit = app.gate.permit(&principal, Action::HostManage, resource, None).await?;
    let leads = *app.conductor.leads().borrow();
    let has_others = app.conductor.members().iter().filter(|member| member.voter).count() > 1;
    if transfer.to.is_some() || (leads && has_others) {
        app.gate.record(permit).await?;
        let handed = app.conductor.transfer_leader(transfer.to.as_deref()).await;
        handed.map_err(|error| HttpError::conflict(error.to_string()))?;
    }
    let Some(wanted) = transfer.to else { return Ok(axum::Json(status::raft(&app).await?)) };
    // Catch up before checking the leader. This member may not have learned the election's result yet, and
    // another election may have happened since.
    app.conductor.linearize().await?;
    let raft = status::raft(&app).await?;
    match raft.members.iter().find(|member| member.leader && member.name != wanted) {
        Some(other) => Err(HttpError::conflict(format!("{} won a later election; try again", other.name))),
        None => Ok(axum::Json(raft)),
    }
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
    let permit = app.gate.permit(&principal, Action::HostManage, "snapshot", None).await?;
    app.gate.record(permit).await?;
    app.conductor.snapshot().await?;
    Ok(StatusCode::ACCEPTED)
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
    let permit = app.gate.permit(&principal, Action::HostManage, &name, None).await?;
    if !app.conductor.members().iter().any(|member| member.name == name) {
        let name: String = name.chars().take(64).collect();
        return Err(HttpError::not_found(format!("there is no member `{name}`")));
    }
    app.gate.record(permit).await?;
    app.conductor.remove_member(&name).await.map_err(|error| HttpError::conflict(error.to_string()))?;
    Ok(StatusCode::NO_CONTENT)
}
