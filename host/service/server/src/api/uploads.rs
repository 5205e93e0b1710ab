//! The status of uploads that a client did not wait for (`Prefer: respond-async`).

use std::sync::Arc;

use axum::Json;
use inquisitor_access::gate::Action;
use inquisitor_api_types::plugins::{Upload, UploadStatus};
use inquisitor_app::App;
use inquisitor_app::plugins::UploadRecord;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path};
use super::problems::OfSomething;
use crate::problem::{HttpError, Result};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(upload))
}

/// Show the status of a plugin upload.
///
/// This works for uploads that were sent with `Prefer: respond-async`. This host keeps the last 1000 such
/// uploads in memory.
#[utoipa::path(
    get,
    path = "/v1/uploads/{id}",
    tag = "plugins",
    params(("id" = String, Path, description = "Id of the upload, from `Location` of the 202.")),
    responses((status = 200, description = "How far it is.", body = Upload), OfSomething)
)]
async fn upload(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Json<Upload>> {
    let missing = || {
        HttpError::not_found(
            "there is no such upload; its status is forgotten after a restart and after many others",
        )
    };
    let upload = app.plugins.uploads.get(&id).ok_or_else(missing)?;
    if !principal.sees_of(upload.tenant.as_ref()) {
        return Err(missing());
    }
    app.gate.permit(&principal, Action::PluginRead, &id, upload.tenant.as_ref()).await.map(drop)?;
    Ok(Json(view(upload)))
}

/// Converts an upload record into the form that clients see.
pub(super) fn view(upload: UploadRecord) -> Upload {
    let UploadRecord { id, digest, size, result, .. } = upload;
    let pending = Upload { id, status: UploadStatus::Pending, digest, size, plugin: None, problem: None };
    match result {
        None => pending,
        Some(Ok(plugin)) => Upload { status: UploadStatus::Done, plugin: Some(plugin), ..pending },
        Some(Err(error)) => {
            Upload { status: UploadStatus::Failed, problem: Some(HttpError::App(error).problem()), ..pending }
        }
    }
}
