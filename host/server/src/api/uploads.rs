//! The status of uploads that a client did not wait for (`Prefer: respond-async`).

use std::sync::Arc;

use axum::Json;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use super::auth::Caller;
use super::extract::{NoQuery, Path};
use super::problems::OfSomething;
use crate::app::App;
use crate::gate::Action;
use crate::problem::{Problem, Result};

pub use crate::plugins::{Upload, UploadStatus};

pub(super) fn routes() -> OpenApiRouter<Arc<App>> {
    OpenApiRouter::new().routes(routes!(upload))
}

/// Status of an upload.
///
/// For an upload that was sent with `Prefer: respond-async`. This host remembers the last 1000 of them in memory.
#[utoipa::path(
    get,
    path = "/v1/uploads/{id}",
    tag = "plugins",
    params(("id" = String, Path, description = "Id of the upload, from `Location` of the 202.")),
    responses((status = 200, description = "How far it is.", body = Upload), OfSomething)
)]
async fn upload(Caller(app, principal): Caller, Path(id): Path<String>, _: NoQuery) -> Result<Json<Upload>> {
    let missing = || {
        Problem::not_found(
            "there is no such upload; its status is forgotten after a restart and after many others",
        )
    };
    let (tenant, upload) = app.plugins.uploads.get(&id).ok_or_else(missing)?;
    if !principal.sees_of(tenant.as_deref()) {
        return Err(missing());
    }
    app.gate.permit(&principal, Action::PluginRead, &id, tenant.as_deref()).await.map(drop)?;
    Ok(Json(upload))
}
